import { PoolError } from '../../../base/errors.ts';
import { parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import { decideAddContainer } from '../../../core/pool/decide/container.ts';
import { type NetworkToRestore, restoreNetwork, restoreReservation } from '../../../core/pool/decide/restore.ts';
import type { Restorable } from '../../../core/pool/events/events.ts';
import { violation } from '../../../core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../core/pool/address-space.ts';
import type { ImportContainerOptions } from './import-container.ts';

/**
 * Recreates the deletion of a network or container from an export, so that it can be restored on this server too.
 *
 * @returns undefined if this server already has the network or container, deleted or not
 * @throws PoolError `invalid_request`; `forbidden` for a caller that may not add networks to the VRF
 */
export function importDeleted(
  { scope, origin, pool, visibility }: ImportContainerOptions,
  spec: NetworkToRestore & { readonly kept_until: number },
): Deletion | undefined {
  const { id, vrf, cidr, kept_until: until, deleted_at: since = origin.at, reservations = [] } = spec;
  visibility.requireVrf(scope, vrf);

  const isSame = (other: Deletion) =>
    other.network === id || (other.cidr === cidr && (other.vrf ?? DEFAULT_VRF) === vrf && other.kept.until === until);
  if (pool.find(id) ?? pool.tree.find(id) ?? pool.deleted.at(origin.at).find(isSame)) return undefined;

  const vrfField = vrf === DEFAULT_VRF ? {} : { vrf };
  const state = new AddressSpace();
  const events: Restorable['events'][number][] = [];
  const add = (event: Restorable['events'][number]) => {
    const problem = violation(state, event);
    if (problem !== undefined) throw new PoolError('invalid_request', problem, { field: 'networks' });
    state.apply(event);
    events.push(event);
  };

  const parsed = parseCidr(cidr);
  if (spec.kind === 'container' && parsed) {
    const { created_at, updated_at } = spec;
    for (const event of decideAddContainer(state, id, { ...spec, cidr: parsed }, origin)) {
      if (event.type === 'container_added') add({ ...event, created_at, updated_at });
    }
  } else {
    add(restoreNetwork(spec, vrfField, origin));
  }

  const network = state.find(id);
  if (network) {
    for (const reservation of reservations) {
      const event = restoreReservation(network, reservation, origin);
      if (event) add(event);
    }
  }

  const type = spec.kind === 'container' ? 'container_removed' : 'network_removed';
  return { type, network: id, ...vrfField, cidr, kept: { since, until, events }, ...origin };
}
