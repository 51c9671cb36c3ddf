import type { PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { offsetSpanOf } from '../../../core/pool/network/reshape.ts';
import { addressSpaceOf, networkAdded } from '../../../core/pool/snapshot/snapshot.ts';
import type { RemainingGrowth } from './growth-steps.ts';

/** A network with the numbers of its allocations and reservations. */
export interface CountedNetwork {
  readonly network: Network;
  readonly allocations: number;
  readonly reservations: number;
}

/** The networks before a change, and the networks that replace them. */
export interface ReshapedNetworks {
  /** Empty if there was nothing to change. */
  readonly before: readonly CountedNetwork[];
  readonly after: readonly CountedNetwork[];
  readonly growth?: RemainingGrowth | undefined;
}

/** Describes the effect of a commit on a network. It does not require the commit to be applied, so a dry run gives the same result. */
export function reshapedBy(pool: AddressSpace, network: Network, events: readonly PoolEvent[]): ReshapedNetworks {
  const event = events.find(({ type }) => type === 'networks_reshaped' || type === 'network_updated');
  const countOf = (wanted: PoolEvent['type']) => events.filter(({ type }) => type === wanted).length;
  const isReshaped = event?.type === 'networks_reshaped';

  const networks = [network, ...((isReshaped && event.merged) || []).flatMap((id) => pool.find(id) ?? [])];
  const before = networks.map((each) => ({
    network: addressSpaceOf([networkAdded(each)]).network(each.id), // a copy, because the network changes
    allocations: each.count,
    reservations: each.reservations.size,
  }));
  if (!isReshaped && event?.type !== 'network_updated') return { before: [], after: before };

  const { at: updated_at, actor, request_id } = event;
  const after = (isReshaped ? event.parts : [event]).map(({ gateway, cidr = network.cidrText, ...settings }) => {
    const { network: id } = settings;
    const created_at = id === network.id ? network.created_at : updated_at;
    const vrf = (isReshaped ? event.to_vrf : undefined) ?? network.vrf;
    const where = { vrf, cidr, ...(typeof gateway === 'string' && { gateway }) };
    const times = { at: updated_at, created_at, updated_at };
    const part = addressSpaceOf([
      { ...settings, ...where, type: 'network_added', actor, request_id, ...times },
    ]).network(id);
    const reservations = network.reservations.size + countOf('reservation_added') - countOf('reservation_removed');
    return { network: part, ...countIn(networks, part), ...(!isReshaped && { reservations }) };
  });
  return { before, after };
}

/** Counts the allocations and reservations of `networks` that lie within a CIDR. */
function countIn(networks: readonly Network[], { cidr }: Pick<Network, 'cidr'>): Omit<CountedNetwork, 'network'> {
  const counts = { allocations: 0, reservations: 0 };
  for (const network of networks) {
    const { first, last } = offsetSpanOf(network, cidr);
    counts.allocations += network.contentsOf({ first, last }).count;
    for (const each of network.reservations.values()) {
      if (each.first >= first && each.last <= last) counts.reservations++;
    }
  }
  return counts;
}
