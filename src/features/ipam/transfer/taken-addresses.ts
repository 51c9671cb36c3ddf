import type { Span } from '../../../base/collections/span.ts';
import { SparseOffsets } from '../../../base/collections/sparse-offsets.ts';
import { lastOffsetOf } from '../../../core/pool/events/event-records.ts';
import type { Network } from '../../../core/pool/network/network.ts';

/** The address or the range of an event. */
interface Place {
  readonly ip: string;
  readonly end_ip?: string | undefined;
}

/** The addresses that earlier rows of an import allocate in existing networks. Unlike earmarks, they affect no other request. */
export class TakenAddresses {
  readonly #offsets = new Map<Network, SparseOffsets>();

  add(network: Network, place: Place): void {
    const { first, last } = spanOfPlace(network, place);
    const { space } = network.assignable;
    const offsets = this.#offsets.get(network) ?? new SparseOffsets(space.first, space.last - space.first + 1n);
    offsets.add(first, last);
    this.#offsets.set(network, offsets);
  }

  /** Returns the last offset of the first run of taken addresses that overlaps a place, if there is one. */
  endIn(network: Network, place: Place): bigint | undefined {
    const { first, last } = spanOfPlace(network, place);
    const offsets = this.#offsets.get(network);
    const taken = offsets?.next(first);
    return offsets && taken !== undefined && taken <= last ? offsets.gap(taken) - 1n : undefined;
  }
}

/** @param place must be in the network */
export function spanOfPlace(network: Network, place: Place): Span {
  const first = network.offsetOf(place.ip) ?? 0n;
  return { first, last: lastOffsetOf(network, place, first) };
}
