import { MOST_FREE_BLOCKS } from '../api/limits.ts';
import { rangeOf } from '../net/placement.ts';
import { formatRange, type Range } from '../net/range.ts';
import { PoolError } from '../errors.ts';
import type { Carving } from '../service/carving.ts';
import type { TreeEntry } from '../service/containers.ts';
import type { Scope } from '../service/scope.ts';

/** An entry of the tree, with the free space of a container. */
export interface SpacedEntry extends TreeEntry {
  readonly free?: { readonly free_ranges: readonly string[] } | undefined;
}

/** Adds their free space to the containers of a tree, except to those that have too many free blocks. */
export async function* withFreeRanges(
  carving: Carving,
  scope: Scope,
  slices: AsyncIterable<readonly TreeEntry[]>,
): AsyncGenerator<SpacedEntry[]> {
  const freeOf = async (container: string) => {
    const ranges: Range[] = [];
    let count = 0;
    for await (const blocks of carving.blocks(scope, container, { status: 'free' })) {
      if ((count += blocks.length) > MOST_FREE_BLOCKS) return undefined;
      for (const { cidr } of blocks) {
        const [range, before] = [rangeOf(cidr), ranges.at(-1)];
        if (before?.last === range.first - 1n) ranges[ranges.length - 1] = { ...before, last: range.last };
        else ranges.push(range);
      }
    }
    return { free_ranges: ranges.map(formatRange) };
  };
  // Together, so that the containers of a slice share one barrier of a cluster.
  for await (const slice of slices) {
    yield await Promise.all(
      slice.map(async (entry) => {
        if (entry.block.kind !== 'container') return entry;
        return { ...entry, free: await freeOf(entry.block.id).catch(unlessRemoved) };
      }),
    );
  }
}

/** A container may be removed while the list is made. */
function unlessRemoved(error: unknown): undefined {
  if (!(error instanceof PoolError) || error.code !== 'network_not_found') throw error;
}
