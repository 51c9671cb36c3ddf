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
 */
export function gapFinder(
  containers: readonly ListedNetwork[],
): (row: ListedNetwork, isOpen: boolean) => ContainerGap[] {
  const byId = new Map(containers.map((container) => [container.id, { container, free: freeRangesOf(container) }]));
  return (row, isOpen) => {
    const range = parseRange(row.cidr);
    if (!range) return [];
    const isInside = row.kind === 'container' && isOpen;
    const gaps: ContainerGap[] = [];
    let at = isInside ? range.first : range.last + 1n;
    for (let around = byId.get(isInside ? row.id : (row.parent ?? '')); around;) {
      const { container, free } = around;
      const next = free.get(at);
      if (next) gaps.push({ container, range: next, blocks: blocksOf(next) });
      at = next ? next.last + 1n : at;
      if (at <= (parseRange(container.cidr)?.last ?? at)) break; // another child follows
      around = byId.get(container.parent ?? '');
    }
    return gaps;
  };
}

function freeRangesOf({ free_ranges = [] }: ListedNetwork): ReadonlyMap<bigint, Range> {
  return new Map(free_ranges.flatMap((text) => parseRange(text) ?? []).map((range) => [range.first, range]));
}

function blocksOf({ family, first, last }: Range): Cidr[] {
  const blocks: Cidr[] = [];
  for (let base = first, prefixLength = 0; base <= last && prefixLength <= BITS[family]; prefixLength++) {
    const block = { family, base, prefixLength };
    if (base % sizeOf(block) !== 0n || lastAddress(block) > last) continue;
    blocks.push(block);
    [base, prefixLength] = [lastAddress(block) + 1n, 0];
  }
  return blocks;
}

/** Suggests a network for a gap: the first of the usual size, or else the largest that fits. */
export function suggestedCidrIn({ range, blocks }: ContainerGap): string {
  const prefixLength = Math.max(USUAL_LENGTH[range.family], Math.min(...blocks.map((block) => block.prefixLength)));
  const base = blocks.find((block) => block.prefixLength <= prefixLength)?.base ?? range.first;
  return formatCidr({ family: range.family, base, prefixLength });
}
