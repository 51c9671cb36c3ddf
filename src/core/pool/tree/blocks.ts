import { type Cidr, lastAddress, sizeOf } from '../../../base/net/cidr.ts';
import type { Container } from './container.ts';
import { FreeBlocks } from './free-blocks.ts';
import type { Block, Tree } from './tree.ts';

export const BLOCK_STATUSES = ['free', 'partial', 'used'] as const;
/** Whether a block of a container is available for a new network. In a `partial` block, only smaller blocks are available. */
export type BlockStatus = (typeof BLOCK_STATUSES)[number];

/** A block inside a container, its status, and the first {@link HOLDERS} children that overlap it. */
export interface BlockState {
  readonly cidr: Cidr;
  readonly status: BlockStatus;
  readonly holders: readonly Block[];
}

export interface BlockFilter {
  /** The size of the blocks to list. If undefined, the list has the children, and the free space as the fewest possible CIDRs. */
  readonly prefixLength?: number | undefined;
  readonly status?: BlockStatus | undefined;
  /** Additional blocks that count as used, although no network or container in the tree has them. */
  readonly occupied?: readonly Cidr[];
}

const HOLDERS = 10;

/**
 * Yields the blocks of a container in address order. A region that the filter excludes is skipped in one step, however many blocks it
 * has. The tree may change between two steps.
 *
 * @param from the address at which to start; no block begins after `to`
 * @yields undefined for a step without a result, so that the caller can pause
 */
export function* containerBlocksOf(
  tree: Tree,
  container: Container,
  { prefixLength, status, occupied = [] }: BlockFilter,
  from = container.cidr.base,
  to = lastAddress(container.cidr),
): Generator<BlockState | undefined, void, void> {
  const inUse = FreeBlocks.of(container.cidr, occupied);
  for (let at = from; at <= to && tree.find(container.id) === container;) {
    if (status === 'free') {
      const next = nextFree(tree.free(container), at, prefixLength);
      if (!next) return;
      if (next.base > at) at = next.base;
    }
    // Find the largest region at this address with a single status: a part of a free block, or one child of the container.
    const gap = tree.free(container).at(at);
    const region = gap ? uniformPart(gap, at, inUse) : tree.childAt(container, at)?.cidr;
    if (!region) return; // unreachable: an address is either free or in a child
    const cidr = prefixLength === undefined ? region : blockAt(region, at, prefixLength);
    const state = stateOf(tree, container, cidr, inUse);
    const isWanted = status === undefined || state.status === status;
    yield isWanted ? state : undefined;
    at = lastAddress(isWanted || cidr.prefixLength < region.prefixLength ? cidr : region) + 1n;
  }
}

/** Returns the first free block from an address on, and skips all children in one step. */
function nextFree(free: FreeBlocks, address: bigint, prefixLength: number | undefined): Cidr | undefined {
  return prefixLength === undefined ? (free.from(address).next().value ?? undefined) : free.next(prefixLength, address);
}

/** Returns the largest part of a free block around an address that is either entirely in `inUse` or entirely outside it. */
function uniformPart(gap: Cidr, address: bigint, inUse: FreeBlocks): Cidr {
  let part = gap;
  while (inUse.hasAnyOf(part) && !inUse.has(part)) part = blockAt(part, address, part.prefixLength + 1);
  return part;
}

export function blockAt({ family }: Cidr, address: bigint, prefixLength: number): Cidr {
  return { family, base: address - (address % sizeOf({ family, base: 0n, prefixLength })), prefixLength };
}

function stateOf(tree: Tree, container: Container, cidr: Cidr, inUse: FreeBlocks): BlockState {
  const free = tree.free(container);
  if (free.has(cidr) && !inUse.hasAnyOf(cidr)) return { cidr, status: 'free', holders: [] };
  const holders: Block[] = [];
  const last = lastAddress(cidr);
  for (let at = cidr.base; at <= last && holders.length < HOLDERS;) {
    const gap = free.at(at);
    const child = gap ? undefined : tree.childAt(container, at);
    if (child) holders.push(child);
    at = lastAddress(gap ?? child?.cidr ?? cidr) + 1n;
  }
  for (const gap of free.from(cidr.base)) {
    if (gap.base > last) break;
    if (!inUse.has(gap.prefixLength < cidr.prefixLength ? cidr : gap)) return { cidr, status: 'partial', holders };
  }
  return { cidr, status: 'used', holders };
}
