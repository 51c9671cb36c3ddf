// Decides whether a host may register addresses that it serves and the pool has lost.
import { PoolError } from '../../../base/errors.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import { latestStartOf } from '../../../core/pool/allocation/epoch.ts';
import { addedRangeAdvice } from '../../../core/pool/reservation/growth.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { tenantRealm } from '../../../core/roster/realm.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { heldAt, isReservedByUser } from '../holds/held-addresses.ts';
import type { ResolvedNic } from './domain.ts';
import { staleRequestError } from './epoch.ts';
import type { DeclarationTerms, VmSituation } from './situation.ts';
import type { HostOptions } from './options.ts';

/**
 * Returns the terms for registering a VM again. A recovery is not a start, so it creates no new epoch, and uses the epoch that the agent
 * remembers. If two hosts have the VM after a restore, the host with the higher epoch wins.
 */
export function termsOfRecovery(options: HostOptions, _scope: Scope, situation: VmSituation): DeclarationTerms {
  const { hosts } = options;
  const { local, request, nics, holders, isOrphan, stored } = situation;
  const { vmId, epoch: sent } = request;
  const [holder] = holders;
  const restoredAt = local.mustRegister(vmId) ? hosts.all.get(local.name)?.report.restored_at : undefined;
  const isRepair = restoredAt !== undefined;

  const lead = sent === undefined ? 0 : sent - stored;
  const laterHost = (lead < 0 ? holder : undefined) ?? laterHostOfDeleted(situation);
  if (!isRepair) {
    if (lead < 0) throw staleRequestError(vmId, sent ?? 0, stored, holder);
    for (const nic of nics) refuseReserved(vmId, nic);
  } else if (laterHost !== undefined) {
    const text = `${vmId} has started on host ${laterHost} since it ran on ${local.name}: stop it on ${local.name}`;
    throw new PoolError('host_mismatch', text, { field: 'host', vm_id: vmId, host: laterHost });
  } else if (lead === 0) {
    refuseRegistered(options, restoredAt, situation);
  }

  return {
    report: { host: local.name },
    force: request.force || isOrphan || (isRepair && holder !== undefined),
    epoch: latestStartOf(stored, sent),
    outsideRanges: true,
    inExclusion: true,
    // The backup may be older than a VM that a user has recorded in a reservation.
    inReservation: isRepair,
    isInUse: isRepair,
  };
}

/** Returns the host on which a VM started after it ran on this host, if deleting the VM has erased the epoch of that start. */
function laterHostOfDeleted({ local, request: { epoch, lastStart } }: VmSituation): string | undefined {
  if (!epoch || !lastStart || lastStart.epoch <= epoch || lastStart.hosts.includes(local.name)) return undefined;
  return lastStart.hosts[0];
}

/**
 * Refuses to take a VM from another host that has registered it since the restore. This applies when the epochs cannot decide between the
 * hosts. A host may then overrule the backup, but not another host, because either host may have an outdated cache.
 *
 * @param restoredAt when this host was told to register its VMs again, in milliseconds since 1970
 */
function refuseRegistered(
  { hosts, roster, realms }: HostOptions,
  restoredAt: number,
  { local: { name }, existing }: VmSituation,
): void {
  for (const { network, allocation } of existing) {
    const { vm_id, allocated_at, attributes } = allocation;
    const { host } = attributes;
    if (host === undefined || isOnHost(attributes, name) || !hosts.serves(host, network.id)) continue;

    // An agent that the data lacked is told only at its first report, which may be long after the loss.
    const lostAt = roster.lostAt(tenantRealm(realms.tenantOf(network))) ?? restoredAt;
    if (allocated_at < Math.min(lostAt, restoredAt)) continue;

    const text =
      `Host ${host} has also registered ${vm_id} after the restore. If the VM runs there, stop it on ${name}; ` +
      `otherwise run ippool vm move ${shellWord(vm_id)} --to ${shellWord(name)} --force --from ${shellWord(host)}`;
    throw new PoolError('host_mismatch', text, { field: 'host', vm_id, host });
  }
}

/**
 * Refuses to recover an address in a user's reservation. Stored data from before 0.2.0 has no hold for the release of such an
 * address, so the agent mistakes the release for lost data, and must not undo it.
 */
function refuseReserved(vmId: string, { resolved, ips = [] }: ResolvedNic): void {
  for (const network of resolved) {
    for (const ip of ips) {
      const offset = network.offsetOf(ip);
      if (offset === undefined || !isReservedByUser(network, offset)) continue;
      const allocation = network.byOffset(offset);
      const guestId = allocation ? guestIdOf(allocation) : heldAt(network, offset)?.owner.vm_id;
      if (guestId !== undefined && isSameVm(guestId, vmId)) continue;
      const advice = addedRangeAdvice(
        network.reservationIndex.fromGrowth.filter(({ first, last }) => first <= offset && offset <= last),
      );
      const text =
        advice === undefined ? `${ip} was released, and is reserved` : `${ip} is not available yet: ${advice}`;
      throw new PoolError('address_reserved', text, { ip, network: network.id });
    }
  }
}
