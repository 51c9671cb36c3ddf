import { joinSpans, subtractSpans } from '../../../base/collections/span.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { Assignable } from '../space/assignable.ts';
import type { Network } from '../network/network.ts';
import type { NetworkShape } from '../network/network-shape.ts';

/**
 * Returns the allocations that would not fit a new shape of their network, because they would be outside its ranges, or on the network,
 * broadcast, or gateway address. An allocation that is already outside the ranges, such as a guest's static address, may stay there.
 *
 * @param limit the maximum number of results
 */
export function orphansOf(network: Network, { cidr, gateway, settings }: NetworkShape, limit: number): Allocation[] {
  const assignable = new Assignable(cidr, gateway, settings, [], network.origin);
  const orphans: Allocation[] = [];
  const outside = [assignable.hostSpans, assignable.rangeSpans].flatMap((spans) =>
    subtractSpans([network.assignable.space], spans),
  );
  for (const allocation of network.touching(joinSpans(outside))) {
    if (orphans.length >= limit) break;
    const { offset: first, last, attributes } = allocation;
    const isPrefix = attributes.prefix_length !== undefined;
    const leavesRanges = network.assignable.isInRanges({ first, last }) && !assignable.isInRanges({ first, last });
    if (leavesRanges || !assignable.isForHosts({ first, last }, isPrefix)) orphans.push(allocation);
  }
  return orphans;
}
