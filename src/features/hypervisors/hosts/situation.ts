import { PoolError } from '../../../base/errors.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isUuid } from '../../../base/uuid.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Declaration } from '../vms/declaration.ts';
import { livingHostsOf } from '../vms/placement.ts';
import { highestEpochOf, isSameAllocation } from '../vms/vm.ts';
import type { LocalRequest, ReportedDomain, ResolvedNic } from './domain.ts';
import { type DomainVm, inRealmsOf, vmOf } from './domain-vm.ts';
import { belongsTo, type LocalVms } from './local-vm.ts';
import type { HostOptions } from './options.ts';

/** A request, and what the pool knows about its VM. */
export interface VmSituation {
  readonly local: LocalVms;
  readonly request: LocalRequest;
  readonly nics: readonly ResolvedNic[];
  readonly vm: DomainVm;
  /** The allocations of the VM in the realms of these NICs, on any host. */
  readonly existing: readonly LocatedAllocation[];
  /** The other hosts on which some of those allocations are placed. */
  readonly holders: readonly string[];
  /** Whether there are `holders`, and each of them was declared dead or was found not to run the VM any more; see takeovers.ts. */
  readonly isOrphan: boolean;
  /** The epoch of the VM, or 0. */
  readonly stored: number;
}

/** The fields of a declaration that depend on the request's reason. */
export type DeclarationTerms = Pick<
  Declaration,
  'report' | 'source' | 'force' | 'epoch' | 'outsideRanges' | 'inReservation' | 'inExclusion' | 'isInUse'
>;

/** @throws PoolError as {@link vmOf} */
export function situationOf(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
  request: LocalRequest,
): VmSituation {
  const { id, local, nics } = domain;
  const vm = vmOf(options, scope, domain);
  const existing = inRealmsOf(options, domain, [...vm.allocations, ...vm.superseded]);
  const holders = existing.flatMap(({ allocation: { attributes } }) =>
    attributes.host === undefined || isOnHost(attributes, local.name) ? [] : [attributes.host],
  );
  const living = existing.flatMap((each) => livingHostsOf(options, each));
  const isOrphan =
    holders.length > 0 && holders.every((holder) => !living.includes(holder) || request.vacated?.includes(holder));
  const localEpoch = local.allocationsOf(id).length > 0 ? local.epochOf(id) : 0;
  const stored = Math.max(highestEpochOf(existing), localEpoch);
  const situation = { local, request, nics, vm, existing, holders, isOrphan, stored };
  const isFirstLink = vm.joining.length === vm.allocations.length;
  if (scope.host !== undefined && !isFirstLink) refuseStranger(options, domain, situation);
  return situation;
}

/**
 * Limits which VMs a host's token may take over. The request must contain both the VM's ID and one of its MACs, and the VM's current hosts
 * must have agents, or be declared dead. A MAC does not count if its address is on the requesting host, because that host may have added
 * the address itself.
 *
 * A VM that a user has entered under a name instead of a UUID can only be linked, not taken: a name is easy to guess, and a host can
 * release a VM that it has taken.
 */
function refuseStranger(
  options: HostOptions,
  { id, isRestored, past }: ReportedDomain,
  { local: { name }, request: { epoch }, nics, existing, holders, stored }: VmSituation,
): void {
  if (existing.length === 0 || (holders.length === 0 && belongsTo(name, existing))) return;
  const knowsMac = existing.some(
    ({ allocation: { attributes } }) => !isOnHost(attributes, name) && nics.some(({ mac }) => mac === attributes.mac),
  );
  const isMadeByHost = existing.every((each) => past?.madeByHosts.some((one) => isSameAllocation(one, each)));
  const isEntered = !isUuid(id) && !hasStarted(existing) && !isMadeByHost;
  const living = existing.flatMap((each) => livingHostsOf(options, each));
  const mayLose = (holder: string) => options.hosts.all.has(holder) || !living.includes(holder);
  // After a restore, the host may also take a VM that a user entered, because the user may have moved it to this host after the backup.
  if (knowsMac && (!isEntered || isRestored) && holders.every(mayLose)) return;

  // A host with an outdated cache must give the VM up, as in recovery-terms.ts. Its token may not learn which host has the VM.
  if (isRestored && holders.length > 0 && epoch !== undefined && epoch < stored) {
    const text = `${id} has started on another host since it ran on ${name}: stop it on ${name}`;
    throw new PoolError('host_mismatch', text, { field: 'vm_id', started_elsewhere: true });
  }

  const move = command('vm move', id, '--to', name, '--force', ...vrfFlagOf(existing[0]?.network.vrf));
  const text = `This VM has addresses that the token of ${name} cannot take over: assign the VM to ${name} with a token that is not limited to a host (${move})`;
  throw new PoolError('host_mismatch', text, { field: 'vm_id' });
}
