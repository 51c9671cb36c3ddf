import type { AddressSpace } from '../../pool/address-space.ts';
import type { PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';

export interface Hold {
  readonly network: Network;
  readonly ip: string;
  /** The name of a token. */
  readonly chargedTo: string | undefined;
}

/** Counts the addresses that are held but not allocated after some events, in the networks in which these events allocate. */
export function countHolds(pool: AddressSpace, events: readonly PoolEvent[], counts: (hold: Hold) => boolean): number {
  const holds = new Map<string, Hold>();
  const isAllocated = new Map<string, boolean>();
  for (const id of new Set(events.flatMap((event) => (event.type === 'ip_allocated' ? event.network : [])))) {
    const network = pool.find(id);
    if (network) for (const hold of freeHoldsIn(network)) holds.set(`${id} ${hold.ip}`, hold);
  }
  for (const event of events) {
    if (event.type === 'ip_allocated' || event.type === 'ip_released')
      isAllocated.set(`${event.network} ${event.ip}`, event.type === 'ip_allocated');
    if (event.type !== 'reservation_added' || !event.held_for) continue;
    // A hold follows the release that causes it.
    const key = `${event.network} ${event.range}`;
    if (isAllocated.get(key) === false)
      holds.set(key, { network: pool.network(event.network), ip: event.range, chargedTo: event.charged_to });
  }
  return [...holds].filter(([key, hold]) => isAllocated.get(key) !== true && counts(hold)).length;
}

function freeHoldsIn(network: Network): Hold[] {
  return [...network.reservations.values()]
    .filter(({ held_for, first }) => held_for && !network.byOffset(first))
    .map(({ first, charged_to }) => ({ network, ip: network.ipAt(first), chargedTo: charged_to }));
}
