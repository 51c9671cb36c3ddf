import { spanAt } from '../../../base/collections/span.ts';
import { type Allocation, ownerKey } from '../allocation/allocation.ts';
import type { Network } from '../network/network.ts';

/** A span of addresses about which two parts of the state disagree. */
export interface Inconsistency {
  /** `double` means that an address in use could be given to another owner. `lost` means that an address will never become free. */
  readonly kind: 'double' | 'lost';
  readonly first: bigint;
  readonly last: bigint;
  readonly problem: string;
}

/**
 * Checks that a network's allocations, indexes, cool-downs, and free set agree with each other. Each step reads the current state, so the
 * network may change between two steps.
 *
 *     assignable    |--------------------------------------|
 *     allocations       [---]      [-]
 *     cooling                [--]
 *     earmarked                         []
 *     free          [--]         [-]  [-]  [--------------]
 *
 * @returns undefined for a step without a finding
 */
export function* checkConsistency(network: Network): Generator<Inconsistency | undefined, void, void> {
  if (isUntouched(network)) return; // reading `free` would allocate its bitset
  for (const allocation of network.allocations()) yield checkIndexes(network, allocation);
  for (let at = network.assignable.space.first; ;) {
    // Look the span up again, because the spans may have changed since the last step.
    const first = network.assignable.nextAssignable(at);
    const span = first === undefined ? undefined : spanAt(network.assignable.spans, first);
    if (first === undefined || !span) return;
    const found = checkSpan(network, first, span.last);
    at = found.last + 1n;
    yield 'kind' in found ? found : undefined;
  }
}

/** Whether nothing is allocated or cooling, and all assignable addresses are free. */
function isUntouched({ count, released, available, assignable }: Network): boolean {
  if (count > 0 || released) return false;
  return available === assignable.size;
}

/** Checks that the indexes find an allocation, and that its addresses are not free. */
function checkIndexes(network: Network, allocation: Allocation): Inconsistency | undefined {
  const { offset: first, last, attributes } = allocation;
  const isThis = (other: Allocation | undefined) => other?.offset === first;
  const place = (problem: string) => ({ kind: 'double', first, last, problem }) as const;
  if (ownerKey(allocation) !== undefined && !isThis(network.byOwner(allocation))) {
    return place('is allocated, but its owner has another address or none');
  }
  if (attributes.mac !== undefined && !network.byMac(attributes.mac).some(isThis)) {
    return place('is allocated with a MAC that does not lead to it');
  }
  const free = network.free.next(first);
  if (free !== undefined && free <= last) return place('is allocated and free');
  // A heap cannot be searched cheaply, so a lease that is missing from it is detected only when it should be the next to expire.
  const isMissing = attributes.expires_at !== undefined && attributes.expires_at < (network.leases.next ?? Infinity);
  return isMissing ? { kind: 'lost', first, last, problem: 'has a lease that will never be released' } : undefined;
}

/**
 * Checks that the assignable offset `first` is either free or in use, and not both free and cooling. Returns an inconsistency, or the last
 * offset of the run that has the same state.
 */
function checkSpan(network: Network, first: bigint, end: bigint): Inconsistency | { readonly last: bigint } {
  const { free, freeSpace, released } = network;
  if (free.has(first)) {
    const last = free.gap(first, end + 1n) - 1n;
    const [cooling] = released?.from(first) ?? [];
    const isCooling = cooling !== undefined && cooling.offset <= last;
    return isCooling ? { kind: 'double', first, last: cooling.last, problem: 'is cooling and free' } : { last };
  }
  const claim = network.byOffset(first) ?? released?.at(first) ?? freeSpace.earmarkIn({ first, last: first });
  if (claim) return claim;
  const rest = { first, last: end };
  const [cooling] = released?.from(first) ?? [];
  const starts = [free.next(first), network.within(rest)?.offset, cooling?.offset, freeSpace.earmarkIn(rest)?.offset];
  const next = starts.reduce<bigint>((lowest, at = lowest) => (at < lowest ? at : lowest), end + 1n);
  return { kind: 'lost', first, last: next - 1n, problem: 'is not free, and nobody has it' };
}
