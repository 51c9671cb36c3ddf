import { joinSpans, subtractSpans } from '../../collections/span.ts';
import type { Allocation } from '../allocation.ts';
import { Assignable } from '../space/assignable.ts';
import type { Network } from '../network.ts';
import type { NetworkShape } from '../network-shape.ts';

/**
 * Allocations that a new shape of their network has no place for: outside its ranges, or on the network, broadcast, or
 * gateway address. An allocation that is outside the ranges already, such as a guest's static address, may stay there.
 *
 * @param limit how many at most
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
