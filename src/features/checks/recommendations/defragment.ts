import { type Cidr, lastAddress, sizeOf } from '../../../base/net/cidr.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import { FreeBlocks } from '../../../core/pool/tree/free-blocks.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';

/** A network, and the free block that would replace it. */
interface Move {
  readonly network: Network;
  readonly to: Cidr;
}

/** The networks that a plan cannot move, by their IDs. */
export interface Unmovable {
  /** A token, tenant, renumbering, or subnet refers to these. */
  readonly pinned: ReadonlySet<string>;
  /** These are being renumbered, or have been, so they will make room without another move. */
  readonly leaving: ReadonlySet<string>;
}

/** The moves that empty one half. */
interface Clearing {
  readonly moves: Move[];
  /** Whether some of its networks are leaving already. */
  readonly isBegun: boolean;
}

/** The maximum number of free blocks to try, and also of networks to move in one plan. */
const MAX_MOVES = 16;

/**
 * Finds networks to move so that one of a container's largest free blocks doubles in size, by emptying the other half of the doubled block.
 * Chooses a half that networks have begun to leave, so that an interrupted plan continues. Otherwise, it chooses the moves that affect the
 * fewest allocations.
 *
 * @param occupied blocks that are in use even if no network covers them
 * @returns an empty list if every such half contains a container or a network that cannot move, or if its networks fit nowhere else
 */
export function findMoves(
  { tree }: AddressSpace,
  container: Container,
  { pinned, leaving }: Unmovable,
  occupied: readonly Cidr[],
): Move[] {
  const free = tree.free(container);
  const foreign = FreeBlocks.of(
    container.cidr,
    occupied.flatMap((block) => free.within(block)),
  );

  const clearingFor = (block: Cidr): Clearing[] => {
    const half = { ...block, base: block.base ^ sizeOf(block) };
    if (foreign.hasAnyOf(half)) return [];

    const networks: Network[] = [];
    let isBegun = false;
    for (const child of tree.children(container, half.base)) {
      if (child.cidr.base > lastAddress(half)) break;
      if (leaving.has(child.id)) {
        isBegun = true;
        continue;
      }
      if (child.kind !== 'network' || child.settings.drain || networks.length >= MAX_MOVES) return [];
      if (pinned.has(child.id) || child.pools) return []; // the new network would lack the pools that requests name
      networks.push(child);
    }

    const cleared = [block];
    for (const gap of free.from(half.base)) {
      if (gap.base > lastAddress(half)) break;
      cleared.push(gap);
    }
    for (const each of cleared) free.delete(each);

    const moves = networks.flatMap((network) => {
      const to = free.choose(network.cidr.prefixLength, 'best', () => 0);
      if (to) free.delete(to);
      return to ? [{ network, to }] : [];
    });

    for (const each of [...cleared, ...moves.map(({ to }) => to)]) free.add(each); // restore the pool's free blocks
    return moves.length === networks.length ? [{ moves, isBegun }] : [];
  };

  const possible = free.without(occupied, () => {
    const blocks = free.largest(MAX_MOVES);
    const largest = blocks.filter(
      ({ prefixLength }) => prefixLength === blocks[0]?.prefixLength && prefixLength > container.cidr.prefixLength,
    );
    return largest.flatMap(clearingFor).filter(({ moves, isBegun }) => isBegun || moves.length > 0);
  });
  const costOf = ({ moves }: Clearing) => moves.reduce((sum, { network }) => sum + network.count + 1, 0);
  return possible.sort((a, b) => Number(b.isBegun) - Number(a.isBegun) || costOf(a) - costOf(b))[0]?.moves ?? [];
}
