import { type Cidr, lastAddress, sizeOf } from '../../net/cidr.ts';
import type { Container } from './container.ts';
import type { FreeBlocks } from './free-blocks.ts';
import type { Block, Tree } from './tree.ts';

export const BLOCK_STATUSES = ['free', 'partial', 'used'] as const;
/** Whether a block can be carved; `partial`: only smaller ones can. */
export type BlockStatus = (typeof BLOCK_STATUSES)[number];

/** A block of a container, and which children have addresses of it: the first {@link HOLDERS}. */
export interface BlockState {
  readonly cidr: Cidr;
  readonly status: BlockStatus;
  readonly holders: readonly Block[];
}

export interface BlockFilter {
  /** Undefined: the free space as the fewest CIDRs, and the children. */
  readonly prefixLength?: number | undefined;
  readonly status?: BlockStatus | undefined;
}

const HOLDERS = 10;

/**
 * The blocks of a container in order. What a filter leaves out is skipped as a whole, however many blocks that are. Safe against
 * changes between two steps.
 *
 * @param from the address at which they begin; none begins after `to`
 * @yields undefined for a step without a result, so that the caller can pause
 */
export function* blocksOf(
  tree: Tree,
  container: Container,
  { prefixLength, status }: BlockFilter,
  from = container.cidr.base,
  to = lastAddress(container.cidr),
): Generator<BlockState | undefined, void, void> {
  for (let at = from; at <= to && tree.find(container.id) === container;) {
    if (status === 'free') {
      const next = nextFree(tree.free(container), at, prefixLength);
      if (!next) return;
      at = next.base;
    }
    // Everything at this address that is free, or has one owner.
    const region = tree.free(container).at(at) ?? tree.childAt(container, at)?.cidr;
    if (!region) return; // not possible: it is one or the other
    const cidr = prefixLength === undefined ? region : blockAt(region, at, prefixLength);
    const state = stateOf(tree, container, cidr);
    const isWanted = status === undefined || state.status === status;
    yield isWanted ? state : undefined;
    at = lastAddress(isWanted || cidr.prefixLength < region.prefixLength ? cidr : region) + 1n;
  }
}

/** The first free block from an address on, past all children at once. */
function nextFree(free: FreeBlocks, address: bigint, prefixLength: number | undefined): Cidr | undefined {
  return prefixLength === undefined ? (free.from(address).next().value ?? undefined) : free.next(prefixLength, address);
}

export function blockAt({ family }: Cidr, address: bigint, prefixLength: number): Cidr {
  return { family, base: address - (address % sizeOf({ family, base: 0n, prefixLength })), prefixLength };
}

function stateOf(tree: Tree, container: Container, cidr: Cidr): BlockState {
  const free = tree.free(container);
  if (free.has(cidr)) return { cidr, status: 'free', holders: [] };
  const holders: Block[] = [];
  const last = lastAddress(cidr);
  for (let at = cidr.base; at <= last && holders.length < HOLDERS;) {
    const gap = free.at(at);
    const child = gap ? undefined : tree.childAt(container, at);
    if (child) holders.push(child);
    at = lastAddress(gap ?? child?.cidr ?? cidr) + 1n;
  }
  const first = free.from(cidr.base).next().value;
  return { cidr, status: first && first.base <= last ? 'partial' : 'used', holders };
}
