import { BITS } from '../../base/net/address.ts';
import { contains, lastAddress, sizeOf } from '../../base/net/cidr.ts';
import type { Container } from '../../core/pool/tree/container.ts';
import type { Block } from '../../core/pool/tree/tree.ts';
import { type CheckFinding, findingOf, subjectOf } from './finding.ts';

/**
 * A container counts as fragmented if its free addresses could form a block at least this many times as large as its largest free block.
 */
const SCATTERED = 4n;

/** A container whose children are being visited, with the totals so far. */
interface Opened {
  readonly container: Container;
  children: number;
  /** The number of free addresses before `next`, and the size of the largest free CIDR among them. */
  free: bigint;
  largest: bigint;
  /** The first address after the last child that was visited. */
  next: bigint;
}

/**
 * Finds containers that are empty, and those whose free space is scattered.
 *
 *     fragmentation = 1 - largest free CIDR / largest CIDR that the free addresses could form if they were contiguous
 *
 * @param blocks in the order of core/pool/tree/network-order.ts
 * @returns undefined for each step without a finding
 */
export function* checkContainers(blocks: Iterable<Block>): Generator<CheckFinding | undefined, void, void> {
  const open: Opened[] = [];
  for (const block of blocks) {
    for (let top = open.at(-1); top && !isIn(top.container, block); top = open.at(-1)) {
      open.pop();
      yield judge(top);
    }
    const parent = open.at(-1);
    if (parent) {
      parent.children++;
      addGap(parent, block.cidr.base);
      parent.next = lastAddress(block.cidr) + 1n;
    }
    if (block.kind === 'container') {
      open.push({ container: block, children: 0, free: 0n, largest: 0n, next: block.cidr.base });
    }
    yield undefined;
  }
  for (const each of open.reverse()) yield judge(each);
}

function isIn({ vrf, cidr }: Container, block: Block): boolean {
  return vrf === block.vrf && contains(cidr, block.cidr);
}

function judge(opened: Opened): CheckFinding | undefined {
  const { container, children } = opened;
  const { id, cidr, cidrText } = container;
  if (children === 0) {
    return findingOf('empty_container', [subjectOf(container)], `There is nothing in the container ${cidrText}`, [
      'Delete it if nobody needs it',
      `ippool network delete ${id}`,
    ]);
  }
  addGap(opened, cidr.base + sizeOf(cidr));
  const { free, largest } = opened;
  const possible = 1n << BigInt(free.toString(2).length - 1);
  if (free === 0n || possible < SCATTERED * largest) return undefined;
  const lengthOf = (size: bigint) => `/${BITS[cidr.family] - size.toString(2).length + 1}`;
  const percent = 100n - (100n * largest) / possible;
  const problem = `The free space of ${cidrText} is scattered (${percent} %): its largest block is a ${lengthOf(largest)}, and could be a ${lengthOf(possible)}`;
  return findingOf(
    'fragmentation',
    [subjectOf(container)],
    problem,
    ['Move small networks next to each other, and carve new ones where they fit best', `ippool network blocks ${id}`],
    { facts: problem },
  );
}

/** Adds the free gap between the last visited child and the address `end` to the totals. */
function addGap(opened: Opened, end: bigint): void {
  const { next: start } = opened;
  if (end <= start) return;
  opened.free += end - start;
  let size = 1n << BigInt((end - start).toString(2).length - 1);
  while (((start + size - 1n) / size + 1n) * size > end) size >>= 1n; // loops at most twice
  if (size > opened.largest) opened.largest = size;
}
