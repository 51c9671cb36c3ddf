import type { ListedNetwork } from '../../client/client.ts';
import { BITS } from '../../base/net/address.ts';
import { type Cidr, formatCidr, lastAddress, sizeOf } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';

/** The usual prefix length of a network, by family. */
const USUAL_LENGTH = { 4: 24, 6: 64 } as const;

/** The free space between two children of a container. */
export interface ContainerGap {
  readonly container: ListedNetwork;
  readonly range: Range;
  /** The range as the fewest possible CIDRs, in address order. */
  readonly blocks: readonly Cidr[];
}

/**
 * Returns a function that finds the gaps which follow a row of the tree. A gap belongs to the row before it, so that it appears on exactly
 * one page.
 *
 * @param containers the containers that are shown, and those around them; other entries are ignored
 * @param isLastPage if false, the row after the last one is unknown, so only the gaps that adjoin the last row are found
 */
export function gapFinder(
  containers: readonly ListedNetwork[],
  isLastPage: boolean,
): (row: ListedNetwork, isOpen: boolean, next: ListedNetwork | undefined) => ContainerGap[] {
  const byId = new Map(containers.map((container) => [container.id, { container, free: freeRangesOf(container) }]));
  return (row, isOpen, next) => {
    const range = parseRange(row.cidr);
    if (!range) return [];
    const isInside = row.kind === 'container' && isOpen;
    const following = next?.vrf === row.vrf ? parseRange(next.cidr) : undefined;
    const end = following?.family === range.family ? following.first : next || isLastPage ? Infinity : 0;
    const gaps: ContainerGap[] = [];
    let at = isInside ? range.first : range.last + 1n;
    for (let around = byId.get(isInside ? row.id : (row.parent ?? '')); around;) {
      const { container, free } = around;
      // A provider's subnet that is not in the plan has no row, so several gaps may follow one row.
      for (const gap of free) {
        if (gap.first < at || (gap.first > at && gap.first >= end)) continue;
        gaps.push({ container, range: gap, blocks: blocksOf(gap) });
        at = gap.last + 1n;
      }
      around = byId.get(container.parent ?? '');
    }
    return gaps;
  };
}

function freeRangesOf({ free_ranges = [] }: ListedNetwork): Range[] {
  return free_ranges.flatMap((text) => parseRange(text) ?? []);
}

function blocksOf({ family, first, last }: Range): Cidr[] {
  const blocks: Cidr[] = [];
  for (let base = first, prefixLength = 0; base <= last && prefixLength <= BITS[family]; prefixLength++) {
    const block = { family, base, prefixLength };
    if (base % sizeOf(block) !== 0n || lastAddress(block) > last) continue;
    blocks.push(block);
    base = lastAddress(block) + 1n;
    prefixLength = 0;
  }
  return blocks;
}

/** Suggests a network for a gap: the first of the usual size, or else the largest that fits. */
export function suggestedCidrIn({ range, blocks }: ContainerGap): string {
  const prefixLength = Math.max(USUAL_LENGTH[range.family], Math.min(...blocks.map((block) => block.prefixLength)));
  const base = blocks.find((block) => block.prefixLength <= prefixLength)?.base ?? range.first;
  return formatCidr({ family: range.family, base, prefixLength });
}
