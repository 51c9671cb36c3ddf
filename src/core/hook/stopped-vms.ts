// A host's token may start a VM that no host runs. Every other move between hosts needs a handover; see ../engine/scope/host-token.ts.
import { affectedByAll } from '../engine/commit/decision.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { addressesWithId, vmsAmong } from '../engine/scope/vm-identity.ts';
import { hasOwnCleanup } from '../host-lists/other-programs.ts';
import { markOf } from '../own-labels.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { hostChange, isOnHost, type VmHostReport } from '../pool/decide/host.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import type { Origin } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';

/**
 * Gives a VM to the host that starts it, if the VM has no host, or its host has reported its stop. Returns its addresses as they were,
 * or none if it has not moved.
 *
 * @param networks those of the start, which tell the VM from its namesakes in other VRFs and tenants
 */
export function takeStoppedVm(
  core: Core,
  scope: Scope,
  vmId: string,
  report: VmHostReport,
  networks: readonly Network[],
): Promise<LocatedAllocation[]> {
  const { realms, transactions, now } = core;
  const anyHost = { ...scope, host: undefined };
  const affected = () => {
    const wanted = new Set(networks.map((network) => realms.keyOf(network)));
    const vms = vmsAmong(realms, addressesWithId(core, scope, vmId, now()));
    const own = vms.filter((vm) => realms.of(vm).some((realm) => wanted.has(realm))).flat();
    const found = own.filter(({ allocation }) => !isOnHost(allocation.attributes, report.host));
    return { ...affectedByAll(found), found };
  };

  return transactions.commit(anyHost, affected, (origin, _earmark, { found }) => {
    const fixed = found.filter(({ allocation }) => !allocation.attributes.floating);
    if (!fixed.every(isIdle)) return { events: [], result: [] };

    const events = fixed.flatMap(({ network, allocation }) =>
      decideUpdate(network, allocation, hostChange(allocation.attributes, report), origin),
    );
    return { events, result: fixed };
  });
}

/** Undoes {@link takeStoppedVm} after a start has failed, unless another start has succeeded. */
export function returnStoppedVm(core: Core, scope: Scope, before: readonly LocatedAllocation[]): Promise<void> {
  const decide = (origin: Origin) => {
    const events = before.flatMap(({ network, allocation: former }) => {
      const current = core.pool.find(network.id) === network ? network.byOwner(former) : undefined;
      if (!current || !isOnHost(current.attributes, scope.host ?? '')) return [];
      const { host = null } = former.attributes;
      const hasStarted =
        host === null ? current.attributes.running_since !== undefined : !markOf(current.attributes.meta, 'isStopped');
      return hasStarted ? [] : decideUpdate(network, current, { host, migrating_to: null }, origin);
    });
    return { events, result: undefined };
  };
  return core.transactions.commit(
    { ...scope, host: undefined, sender: undefined },
    () => affectedByAll(before),
    decide,
  );
}

/** An address is not idle if an agent or a runtime answers for it, or a third host is starting its VM. */
function isIdle({ allocation: { attributes } }: LocatedAllocation): boolean {
  const { host, meta, epoch, linked_uuid, migrating_to } = attributes;
  if (hasOwnCleanup(attributes) || (epoch ?? linked_uuid ?? migrating_to) !== undefined) return false;
  return host === undefined || markOf(meta, 'isStopped') === true;
}
