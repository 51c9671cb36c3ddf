import { PoolError } from '../../../base/errors.ts';
import { hostChange, isOnHost, type VmHostReport, placedOn } from '../../../core/pool/decide/host.ts';
import { type AttributesSpec, merge } from '../../../core/pool/decide/update.ts';
import { latestStartOf } from '../../../core/pool/allocation/epoch.ts';
import type { Attributes } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { handOverError, permittedReport } from '../../../core/engine/scope/host-token.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { tenantRealm } from '../../../core/roster/realm.ts';
import type { Declaration } from './declaration.ts';
import type { VmOptions } from './options.ts';
import { highestEpochOf } from './vm.ts';

/** Where a VM runs after a declaration. */
export interface VmPlacement {
  /** The host of each declared address. */
  readonly host: string | null;
  readonly migrating_to: string | null;
  /**
   * The epoch of each new address. Unless the declaration sets one, it is the epoch of the VM's latest start, which would otherwise be lost
   * when the older addresses are released.
   */
  readonly epoch: number | undefined;
  /** Whether the declaration reports a host; otherwise, existing addresses keep theirs. */
  readonly isReported: boolean;
}

/**
 * Determines the host, the migration target, and the epoch that a VM has after a declaration.
 *
 * @param allocations the VM's allocations on any host
 * @throws PoolError `host_mismatch` if another host has the VM; `forbidden`
 */
export function placementOf(
  scope: Scope,
  declaration: Declaration,
  allocations: readonly LocatedAllocation[],
): VmPlacement {
  const all = allocations.map(({ allocation }) => allocation.attributes);
  const { host: caller } = scope;
  const report = permittedReport(caller, declaration.report);
  if (caller !== undefined) {
    const foreign = allocations.find(({ allocation }) => !isOnHost(allocation.attributes, caller));
    if (foreign) throw handOverError(caller, foreign, allocations);
  }

  const placed = all.filter(({ host }) => host !== undefined);
  if (report && !report.migrating && !declaration.force) refuseTakeover(declaration.vmId, report, placed);
  const current = placed.find(({ migrating_to }) => migrating_to !== undefined) ?? placed[0] ?? {};
  const before = declaration.source === undefined ? current : { host: declaration.source };
  const { host = null, migrating_to = null } = merge(before, changeOf(before, report, declaration));
  const epoch = declaration.epoch ?? latestStartOf(highestEpochOf(allocations));
  return { host, migrating_to, epoch, isReported: report !== undefined };
}

/** What is known about the hosts with an agent, and about those without one. */
type KnownHosts = Pick<VmOptions, 'hosts' | 'roster' | 'realms'>;

/** Whether an operator has declared a host dead, with or without an agent, and the host has not reported since. */
export function isOff({ hosts, roster }: KnownHosts, name: string): boolean {
  return hosts.all.has(name) ? hosts.isDead(name) : roster.isRetired(name);
}

/**
 * Returns the hosts that have an address or are receiving it, and are not off. A host without an agent stays retired while only tenants or
 * plain requests use it. So it counts as living for an address that it has got or started since, and for a tenant that has heard from it.
 */
export function livingHostsOf(known: KnownHosts, { network, allocation }: LocatedAllocation): string[] {
  const { hosts, roster, realms } = known;
  return placedOn(allocation.attributes).filter((name) => {
    if (hosts.all.has(name)) return !hosts.isDead(name);
    if (!roster.isRetired(name) || roster.isUsedSinceRetirement(name, allocation)) return true;
    return roster.ofHost(name).some(({ realm }) => realm === tenantRealm(realms.tenantOf(network)));
  });
}

/**
 * Returns a host other than the target on which a VM may be running: a host that has the VM or is receiving it, and is not declared dead.
 */
export function livingRivalOf(
  known: KnownHosts,
  allocations: readonly LocatedAllocation[],
  target: string,
): string | undefined {
  return allocations.flatMap((each) => livingHostsOf(known, each)).find((host) => host !== target);
}

/** Whether a VM is placed on other hosts than the reported one, and all of them are declared dead. Taking it over then needs no `force`. */
export function isStranded(
  known: KnownHosts,
  allocations: readonly LocatedAllocation[],
  report: VmHostReport | undefined,
): boolean {
  if (!report || livingRivalOf(known, allocations, report.host) !== undefined) return false;
  return allocations.some(
    ({ allocation: { attributes } }) => attributes.host !== undefined && !isOnHost(attributes, report.host),
  );
}

/**
 * Refuses to release addresses during a migration, because either host may be running the guest until the migration has ended.
 *
 * @param allocations those of the VM before the declaration, on any host
 * @throws PoolError `host_mismatch` if a migration is pending, or the declaration begins one
 */
export function refuseReleaseInMigration(
  { vmId, report }: Declaration,
  allocations: readonly LocatedAllocation[],
): void {
  if (!isMigrating(allocations, report)) return;
  const text =
    `Nothing was changed: ${vmId} cannot lose an address during a migration. ` +
    'List all its NICs and networks, and remove them in another request after the migration has ended';
  throw new PoolError('host_mismatch', text, { field: 'nics', vm_id: vmId });
}

/** As {@link refuseReleaseInMigration}, for a request that would replace an address. */
export function refuseReplacementInMigration(
  { vmId, report }: Pick<Declaration, 'vmId' | 'report'>,
  allocations: readonly LocatedAllocation[],
): void {
  if (!isMigrating(allocations, report)) return;
  const text = `Nothing was changed: ${vmId} is migrating. Replace its address after the migration has ended`;
  throw new PoolError('host_mismatch', text, { vm_id: vmId });
}

function isMigrating(allocations: readonly LocatedAllocation[], report: VmHostReport | undefined): boolean {
  return allocations.some(({ allocation }) => {
    const { host, migrating_to } = allocation.attributes;
    return migrating_to !== undefined || (report?.migrating === true && host !== undefined && host !== report.host);
  });
}

function changeOf(before: Attributes, report: VmHostReport | undefined, { force }: Declaration): AttributesSpec {
  if (!report || report.migrating !== undefined) return hostChange(before, report);
  if (force) return hostChange(before, { ...report, migrating: false });
  // Change nothing if the VM is already on this host. A declaration may be repeated at any time, so it neither means that the VM starts nor
  // ends a migration.
  return isOnHost(before, report.host) ? {} : hostChange(before, report);
}

function refuseTakeover(vm_id: string, report: VmHostReport, placed: readonly Attributes[]): void {
  const host = placed.find((attributes) => !isOnHost(attributes, report.host))?.host;
  if (host === undefined) return;
  const text = `${vm_id} runs on host ${host}, not on ${report.host}: set migrating for a live migration, or force if it no longer runs there`;
  throw new PoolError('host_mismatch', text, { field: 'host', vm_id, host });
}
