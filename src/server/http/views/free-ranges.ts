import { MAX_FREE_BLOCKS } from '../../../api/values/limits.ts';
import { PoolError } from '../../../base/errors.ts';
import { cidrRangeOf } from '../../../base/net/placement.ts';
import { formatRange, type Range } from '../../../base/net/range.ts';
import type { Block, TreeEntry, Containers } from '../../../features/ipam/networks/containers.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Carving } from '../../../features/ipam/networks/carving.ts';

interface Services {
  readonly carving: Carving;
  readonly containers: Containers;
}

/** An entry of the tree, with the free space of a container. */
export interface SpacedEntry extends TreeEntry {
  readonly free?: { readonly free_ranges: readonly string[] } | undefined;
}

/** Adds the free ranges to each container of a tree, unless the container has too many free blocks. */
export async function* withFreeRanges(
  { carving, containers }: Services,
  scope: Scope,
  slices: AsyncIterable<readonly TreeEntry[]>,
): AsyncGenerator<SpacedEntry[]> {
  /** Computes the free ranges by joining adjacent free blocks. Its cost does not depend on the number of children. */
  const joinFreeBlocks = async ({ id }: Block) => {
    const ranges: Range[] = [];
    let count = 0;
    for await (const blocks of carving.blocks(scope, id, { status: 'free' })) {
      count += blocks.length;
      if (count > MAX_FREE_BLOCKS) return undefined;

      for (const { cidr } of blocks) {
        const range = cidrRangeOf(cidr);
        const before = ranges.at(-1);
        if (before?.last === range.first - 1n) ranges[ranges.length - 1] = { ...before, last: range.last };
        else ranges.push(range);
      }
    }
    return ranges;
  };

  /** Computes the gaps between the children that a limited caller may see, so that it reveals nothing about hidden networks. */
  const findGaps = async ({ id, cidr }: Block) => {
    const ranges: Range[] = [];
    let rest = cidrRangeOf(cidr);
    for await (const children of containers.children(scope, id)) {
      for (const { first, last } of children.map(({ block }) => cidrRangeOf(block.cidr))) {
        if (first > rest.first) ranges.push({ ...rest, last: first - 1n });
        rest = { ...rest, first: last + 1n };
      }
      if (ranges.length > MAX_FREE_BLOCKS) return undefined;
    }
    return rest.first > rest.last ? ranges : [...ranges, rest];
  };

  const spaced = async (entry: TreeEntry): Promise<SpacedEntry> => {
    if (entry.block.kind !== 'container') return entry;
    const ranges = await (isLimited(scope) ? findGaps : joinFreeBlocks)(entry.block).catch(unlessRemoved);
    return { ...entry, free: ranges && { free_ranges: ranges.map(formatRange) } };
  };

  // The containers of a slice are read concurrently, so that they share one barrier in a cluster.
  for await (const slice of slices) yield await Promise.all(slice.map(spaced));
}

/** Ignores the error for a container that was removed while the tree was being listed. */
function unlessRemoved(error: unknown): undefined {
  if (!(error instanceof PoolError) || error.code !== 'network_not_found') throw error;
}
