// Decides whether a guest may run on a host: at a start, at an incoming migration, and when it gets a NIC.
import { PoolError } from '../../../base/errors.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { LOSS } from '../../../base/wait-words.ts';
import type { HostTable } from '../host-state/table.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { awaitedStartError } from '../holds/awaited-hosts.ts';
import { disputedStartError, findDisputeOf } from '../holds/disputed-addresses.ts';
import { livingHostsOf, placementOf } from '../vms/placement.ts';
import { networksOfNics, type ReportedDomain } from './domain.ts';
import { nextEpoch, staleRequestError } from './epoch.ts';
import { formerHostsOf, hasUnansweredHold } from './holds.ts';
import type { VmOnHost } from './local-vm.ts';
import type { DeclarationTerms, VmSituation } from './situation.ts';
import type { HostOptions } from './options.ts';

export function termsOfStart(options: HostOptions, scope: Scope, situation: VmSituation): DeclarationTerms {
  if (!situation.request.force) refuseSecondStart(options, situation);
  return inNextEpoch(options, scope, situation, termsOnHost(situation));
}

/**
 * Returns the terms for attaching a NIC. It is treated as part of a start, or of an incoming migration, because a hypervisor may report
 * their NICs one by one.
 */
export function termsOfAttachment(options: HostOptions, scope: Scope, situation: VmSituation): DeclarationTerms {
  const { local, existing } = situation;
  const isIncoming = existing.some(({ allocation }) => allocation.attributes.migrating_to === local.name);
  return isIncoming
    ? inNextEpoch(options, scope, situation, termsOnHost(situation))
    : termsOfStart(options, scope, situation);
}

export function termsOfMigration(options: HostOptions, scope: Scope, situation: VmSituation): DeclarationTerms {
  const source = situation.request.force ? undefined : sourceOfMigration(options.hosts, situation);
  const report = { host: situation.local.name, migrating: true };
  return inNextEpoch(options, scope, situation, { ...termsOnHost(situation), report, source });
}

function termsOnHost({ local, request, isOrphan }: VmSituation): DeclarationTerms {
  return { report: { host: local.name }, force: request.force || isOrphan };
}

/** @throws PoolError `stale_request` if the VM has started or moved since the agent last saw it */
function inNextEpoch(
  { transactions }: HostOptions,
  scope: Scope,
  { request, existing, stored }: VmSituation,
  terms: DeclarationTerms,
): DeclarationTerms {
  const { vmId, epoch: sent } = request;
  if (sent !== undefined && sent < stored) {
    // Check the placement first. If the request would be refused in any epoch, that error is more useful than `stale_request`.
    placementOf({ ...scope, host: undefined }, { vmId, nics: [], ...terms }, existing);
    throw staleRequestError(vmId, sent, stored);
  }
  return { ...terms, epoch: nextEpoch(stored, sent, transactions.now()) };
}

/**
 * Refuses a start while a host has yet to register its VMs after a restore, because that host may be running any VM, whatever the backup
 * says. Once the host has reported, only the VMs in its disputes are refused.
 */
export function refuseAwaited({ hosts, hostWait }: HostOptions, { id, local, nics }: ReportedDomain): void {
  const { name } = local;
  const dispute = findDisputeOf(
    hosts,
    local.servedWith(networksOfNics(nics)),
    id,
    nics.map(({ mac }) => mac),
  );
  if (dispute) throw markedIfTaken(disputedStartError(dispute), local.get(id));
  if (hosts.mustRegister(name)) {
    const text = `${LOSS}. The agent on ${name} has not registered all its VMs again: see ippool host show ${shellWord(name)}`;
    throw new PoolError('agents_pending', text, { host: name });
  }
  const network = networksOfNics(nics).find((each) => hostWait.awaitsAgentIn(each));
  if (!network) return;
  throw markedIfTaken(awaitedStartError(hosts, network.id, hostWait.agentsAwaitedIn(network)), local.get(id));
}

/**
 * After `agents_pending`, an agent starts a VM from its cache. If the pool has just taken the VM from that host, the agent may not know yet,
 * so `is_taken` tells it. The code stays the same, because a Proxmox node would answer `host_mismatch` by taking the VM over.
 */
function markedIfTaken(error: PoolError, { vm, held, awaited }: VmOnHost): PoolError {
  const isTaken = awaited !== 'this_host' && vm.nics.length === 0 && held.length > 0;
  return isTaken ? new PoolError(error.code, error.message, { ...error.details, is_taken: true }) : error;
}

/**
 * Like {@link refuseAwaited}, for the claim of a running guest (see takeovers.ts). It does not wait for the VM's former host, which is
 * usually dead; takeovers.ts checks that host. It does wait for all other hosts, because they may have got the VM or its address after the
 * backup.
 */
export function refuseAwaitedClaim(
  { hosts, hostWait }: HostOptions,
  { id, local, nics }: ReportedDomain,
  { holders }: VmSituation,
): void {
  const macs = nics.map(({ mac }) => mac);
  const dispute = findDisputeOf(hosts, local.servedWith(networksOfNics(nics)), id, macs, local.name);
  if (dispute) throw disputedStartError(dispute);
  for (const network of networksOfNics(nics)) {
    const others = hostWait
      .agentsAwaitedIn(network)
      .filter(({ name }) => name !== local.name && !holders.includes(name));
    if (others.length > 0) throw awaitedStartError(hosts, network.id, others);
  }
}

/**
 * Refuses a start if the guest may be running on a host other than the one on which the pool places it. That host is either the other end
 * of a migration whose outcome has not been reported, or a host for which a released address of the VM is still held.
 */
function refuseSecondStart(options: HostOptions, situation: VmSituation): void {
  const { hosts } = options;
  const { local, request, existing } = situation;
  const migrating = existing.flatMap((each) =>
    each.allocation.attributes.migrating_to === undefined ? [] : livingHostsOf(options, each),
  );
  const host = [...migrating, ...rivalsOf(hosts, situation)].find(
    (other) => other !== local.name && !request.vacated?.includes(other),
  );
  if (host === undefined) return;
  const text = `${request.vmId} may be running on host ${host}: wait until its agent has reported, or set force if the VM does not run there`;
  // An agent reports on a new hold within seconds. `awaited` in the error makes the starting agent wait for that report.
  const isAwaited = hasUnansweredHold(hosts, host, request.vmId, networksOfNics(situation.nics));
  throw new PoolError('host_mismatch', text, {
    field: 'host',
    vm_id: request.vmId,
    host,
    ...(isAwaited && { awaited: [host] }),
  });
}

/**
 * Determines the source host of an incoming migration, and refuses the migration while that host is uncertain, because a failed migration
 * returns the VM to its source.
 *
 * @returns the source host if only the VM's holds show it; undefined if the VM's addresses already name it
 */
function sourceOfMigration(hosts: HostTable, situation: VmSituation): string | undefined {
  const { local, request, existing } = situation;
  const targets = existing.flatMap(({ allocation }) => allocation.attributes.migrating_to ?? []);
  const rivals = targets.length > 0 ? [] : rivalsOf(hosts, situation);
  const awaited = rivals.length > 1 ? rivals : targets.filter((target) => target !== local.name);
  if (awaited.length === 0) return rivals[0];
  const text = `It is not known yet on which host ${request.vmId} runs: wait until the agent on ${awaited.join(' and ')} has reported, or declare a host dead that is off`;
  throw new PoolError('host_mismatch', text, { field: 'host', vm_id: request.vmId, awaited });
}

/** Returns the other hosts that may be running the VM according to its holds. There are none once the VM has started again. */
function rivalsOf(hosts: HostTable, { local, request, nics, existing }: VmSituation): string[] {
  if (hasStarted(existing)) return [];
  const networks = networksOfNics(nics);
  return formerHostsOf(hosts, request.vmId, networks, request.lastStart).filter((host) => host !== local.name);
}
