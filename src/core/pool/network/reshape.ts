import { clipSpans, joinSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { lastAddress } from '../../../base/net/cidr.ts';
import { Allocation, ownerKey, ownerOf } from '../allocation/allocation.ts';
import { AllocationIds } from '../allocation/derived-id.ts';
import { Assignable } from '../space/assignable.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import type { Network } from './network.ts';
import { cursorAt, regionsOf } from '../space/network-pools.ts';
import { foldVm } from '../../../base/uuid.ts';

// The approximate times to read and to copy one allocation, in the units of {@link Steps}.
const READ = 6;
const COPY = 16;

/** A network that replaces another network, or a part of it. */
export interface ReshapePart {
  readonly cidr: Cidr;
  readonly gateway: bigint | undefined;
}

/**
 * Returns the allocations that do not fit into the networks that replace `network`, because they would span two of them, or include a
 * network, broadcast, or gateway address.
 *
 * @param parts the new networks, in address order
 * @param limit the maximum number of results
 */
export function misplacedIn(network: Network, parts: readonly ReshapePart[], limit: number): Allocation[] {
  const spaces = parts.map(({ cidr, gateway }) => {
    return new Assignable(
      cidr,
      gateway,
      { excluded: [], subnet_length: network.settings.subnet_length },
      [],
      network.origin,
    );
  });
  const misplaced: Allocation[] = [];
  let at = 0;
  // Examine only the allocations that touch a non-host address or the last address of a part, because no others can be misplaced.
  const others = subtractSpans([network.assignable.space], joinSpans(spaces.flatMap(({ hostSpans }) => hostSpans)));
  const ends = spaces.map(({ space: { last } }) => ({ first: last, last }));
  for (const allocation of network.touching(joinSpans([...others, ...ends]))) {
    if (misplaced.length >= limit) break;
    const { offset: first, last, attributes } = allocation;
    while (first > (spaces[at]?.space.last ?? first)) at++;
    if (!spaces[at]?.isForHosts({ first, last }, attributes.prefix_length !== undefined)) misplaced.push(allocation);
  }
  return misplaced;
}

/** Converts a CIDR to a span of offsets in a network. */
export function offsetSpanOf({ origin }: Network, block: Cidr): Span {
  return { first: block.base - origin, last: lastAddress(block) - origin };
}

/** Finds an allocation whose owner also has an allocation in another of these networks. */
export function* findSharedOwner(networks: readonly Network[]): Steps<LocatedAllocation | undefined> {
  const used = networks.filter(({ count }) => count > 0);
  if (used.length < 2) return undefined;

  const owners = new Map<string, Network>();
  for (const network of used) {
    for (const allocation of network.allocations()) {
      yield READ;
      const key = ownerKey({ ...ownerOf(allocation), vm_id: foldVm(allocation.vm_id) });
      if (key === undefined) continue;
      if ((owners.get(key) ?? network) !== network) return { network, allocation };
      if (network !== used.at(-1)) owners.set(key, network);
    }
  }
  return undefined;
}

/** Copies the reservations, released addresses, and allocations of a network to the networks that replace it. */
export function* copyContents(from: Network, parts: readonly Network[]): Steps {
  const ids = new AllocationIds();
  const coolingOnly = from.released?.coolingOnly() ?? [];
  const returnable = from.released?.returnable() ?? [];

  for (const to of parts) {
    const { first, last } = offsetSpanOf(from, to.cidr);
    const shift = from.origin - to.origin;

    for (const reservation of from.reservations.values()) {
      if (reservation.first < first || reservation.last > last) continue;
      to.reserve({ ...reservation, first: reservation.first + shift, last: reservation.last + shift });
      yield COPY;
    }

    // A released range that spans two new networks can no longer be returned to its owner.
    const cool = (cooling: CoolingSpan, isSuperseded: boolean): number => {
      const begin = max(cooling.offset, first);
      const end = min(cooling.last, last);
      if (begin > end) return 1;
      const isWhole = begin === cooling.offset && end === cooling.last;
      to.cool({ ...cooling, offset: begin + shift, last: end + shift }, isSuperseded || !isWhole);
      return COPY;
    };
    for (const cooling of coolingOnly) yield cool(cooling, true);
    for (const cooling of returnable) yield cool(cooling, false);

    for (const allocation of from.allocations(first)) {
      if (allocation.offset > last) break;
      // Skip an allocation that spans two parts, which another node may have made since the decision. This copy is then stale, and will be
      // discarded.
      if (allocation.offset < first || allocation.last > last) continue;
      const { offset, allocated_at, attributes } = allocation;
      // After a move, store the ID that clients know, because it may be derived from the former VRF.
      const storedId = to.vrf === from.vrf ? allocation.storedId : ids.of({ network: from, allocation });
      to.put(new Allocation(allocation, offset + shift, allocation.last + shift, allocated_at, attributes, storedId));
      yield COPY;
    }
  }
}

/** Copies the search cursors of a network to the networks that replace it, so that allocation continues where it left off. */
export function copyCursors(from: Network, parts: readonly Network[]): void {
  for (const to of parts) {
    const { first, last } = offsetSpanOf(from, to.cidr);
    const shift = from.origin - to.origin;
    for (const { cursor, spans } of regionsOf(from)) {
      if (cursor.doubt) {
        const { share, until } = cursor.doubt;
        for (const span of clipSpans(spans, first, last)) cursorAt(to, span.first + shift).doubt = { share, until };
      }

      if (cursor.last === undefined || cursor.last < first || cursor.last > last) continue;
      cursorAt(to, cursor.last + shift).last = cursor.last + shift;
    }
  }
}

const max = (a: bigint, b: bigint) => (a > b ? a : b);
const min = (a: bigint, b: bigint) => (a < b ? a : b);
