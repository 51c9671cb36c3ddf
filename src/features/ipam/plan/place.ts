import type { Steps } from '../../../base/collections/steps.ts';
import type { Family } from '../../../base/net/address.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { FreeBlocks } from '../../../core/pool/tree/free-blocks.ts';
import { outline, type OutlineNode } from './outline.ts';
import { type BlockRequirement, invalidRequirement } from './requirement.ts';

/** The cost of placing a requirement; see {@link Steps}. */
const PLACE = 20;

export const PLAN_STRATEGIES = ['priority', 'size', 'balanced'] as const;
/**
 * Decides which requirements are placed first, which matters if they do not all fit:
 *
 * - `priority`: the most important first, regardless of size
 * - `size`: the largest first
 * - `balanced`: the smallest first, so that as many as possible fit
 *
 * Priority breaks ties in size, and size breaks ties in priority. Requirements with an explicit CIDR always come first.
 */
export type PlanStrategy = (typeof PLAN_STRATEGIES)[number];

/** The free space that a plan begins with. */
export interface PlanningSpace {
  /** The free blocks. Planning does not modify them, and they must not change while the generator is paused. */
  readonly free: FreeBlocks;
  /** The CIDR of the enclosing container. If it is undefined, every top-level requirement needs an explicit CIDR. */
  readonly cidr: Cidr | undefined;
  readonly family: Family;
  /**
   * Returns the blocks of a container that are free in ippool, but observed in use. The planner never chooses them, but a requirement with
   * an explicit CIDR may use them.
   */
  readonly findOccupied?: ((container: Cidr) => readonly Cidr[]) | undefined;
}

export interface Placed<R extends BlockRequirement> {
  readonly requirement: R;
  readonly cidr: Cidr;
}

export interface Unplaced<R extends BlockRequirement> {
  readonly requirement: R;
  readonly prefixLength: number;
  /**
   * `no_room`: no free block is large enough. `not_free`: the requested CIDR is in use or outside the container. `no_parent`: the parent
   * container could not be placed.
   */
  readonly reason: 'no_room' | 'not_free' | 'no_parent';
  /** The prefix length of the largest block that is still free, if there is one. */
  readonly fits?: number | undefined;
}

/** The size of one additional free block with which all requirements of a container would fit. */
export interface BlockShortage {
  /** The ref of the container, or undefined for the container around the whole plan. */
  readonly parent?: string | undefined;
  readonly prefixLength: number;
}

export interface PlanPlacement<R extends BlockRequirement> {
  /** The placed requirements, with each container before its children. */
  readonly placed: Placed<R>[];
  readonly unplaced: Unplaced<R>[];
  readonly shortages: BlockShortage[];
}

/**
 * Finds a CIDR for each requirement.
 *
 * Each requirement is cut from the smallest free block that fits it. Block sizes are powers of two, so no other choice leaves more blocks
 * of any larger size. Therefore, requirements that fit in one order fit in every order, and a requirement stays unplaced only if it cannot
 * fit together with those that were placed before it.
 *
 * @throws PoolError `invalid_request`; see {@link outline}
 */
export function* place<R extends BlockRequirement>(
  requirements: readonly R[],
  { free, cidr, family, findOccupied }: PlanningSpace,
  strategy: PlanStrategy,
): Steps<PlanPlacement<R>> {
  const placement: PlanPlacement<R> = { placed: [], unplaced: [], shortages: [] };
  const parts = yield* outline(requirements, family);
  const unplaceable = cidr ? undefined : parts.find(({ requirement }) => !requirement.cidr);
  if (unplaceable) {
    throw invalidRequirement(
      unplaceable.requirement,
      'cidr',
      'it is required, because the plan has no container to allocate from',
    );
  }
  yield* placeIn({ free: yield* free.copy(), cidr, findOccupied, parts, parent: undefined, strategy, placement });
  return placement;
}

interface Step<R extends BlockRequirement> extends Omit<PlanningSpace, 'family'> {
  readonly parts: readonly OutlineNode<R>[];
  readonly parent: string | undefined;
  readonly strategy: PlanStrategy;
  readonly placement: PlanPlacement<R>;
}

/** Places the children of one container, recursively, and removes their blocks from `step.free`. */
function* placeIn<R extends BlockRequirement>(step: Step<R>): Steps {
  const { free, cidr, findOccupied, parts, parent, strategy, placement } = step;

  const put = function* (part: OutlineNode<R>, block: Cidr): Steps {
    free.delete(block);
    yield PLACE;
    placement.placed.push({ requirement: part.requirement, cidr: block });
    if (part.parts.length === 0) return;

    const whole = new FreeBlocks(block);
    whole.learn(undefined);
    const { parts: inner, requirement } = part;
    // A block that the plan chose already avoids all occupied blocks, so its children need no such check.
    const space = { free: whole, cidr: block, findOccupied: requirement.cidr ? findOccupied : undefined };
    yield* placeIn({ ...space, parts: inner, parent: requirement.ref, strategy, placement });
  };

  // Requirements with a CIDR are placed first. The others then share the space that is left.
  const isWhole = ({ requirement, prefixLength }: OutlineNode<R>) =>
    requirement.kind === 'container' && prefixLength <= (cidr?.prefixLength ?? -1);
  for (const part of parts) {
    const { cidr: wanted } = part.requirement;
    if (!wanted) continue;
    if (!isWhole(part) && free.has(wanted)) yield* put(part, wanted);
    else refuse(placement, part, 'not_free');
  }

  const flexible = parts.filter(({ requirement }) => !requirement.cidr).sort(ORDERS[strategy]);
  if (cidr && findOccupied && flexible.length > 0) {
    for (const occupied of findOccupied(cidr)) {
      for (const block of free.within(occupied)) free.delete(block);
      yield PLACE;
    }
  }

  const sizes = free.counts();
  const lost: OutlineNode<R>[] = [];
  for (const part of flexible) {
    const block = isWhole(part) ? undefined : free.choose(part.prefixLength, 'best', none);
    if (block) yield* put(part, block);
    else lost.push(part);
  }
  if (lost.length === 0) return;

  const fits = free.largest(1)[0]?.prefixLength;
  for (const part of lost) refuse(placement, part, 'no_room', fits);

  const length = cidr?.prefixLength ?? 0;
  const isTaken = ({ requirement, prefixLength }: OutlineNode<R>) =>
    requirement.kind === 'network' && prefixLength === length;
  if (sizes[length] && lost.some(isWhole) && !flexible.some(isTaken)) {
    sizes[length] = 0; // a container cannot fill its parent, so count the space as two halves
    sizes[length + 1] = 2;
  }
  placement.shortages.push({ ...(parent !== undefined && { parent }), prefixLength: shortageOf(flexible, sizes) });
}

/**
 * Returns the prefix length of the smallest additional free block with which all parts would fit. Parts fit if, for every size, the parts
 * of at least that size need no more addresses than the free blocks of at least that size provide.
 *
 * @param sizes the number of free blocks, indexed by prefix length
 */
function shortageOf(parts: readonly OutlineNode[], sizes: readonly number[]): number {
  const needed: number[] = [];
  for (const { prefixLength } of parts) needed[prefixLength] = (needed[prefixLength] ?? 0) + 1;
  const longest = Math.max(needed.length, sizes.length) - 1;
  const sizeOf = (length: number) => 1n << BigInt(longest - length);
  let missing = 0n;
  let most = 0n;
  let shortest = 0;
  for (let length = 0; length <= longest; length++) {
    missing += BigInt((needed[length] ?? 0) - (sizes[length] ?? 0)) * sizeOf(length);
    if (missing <= 0n) continue;
    shortest ||= length; // the additional block must hold the largest part that does not fit
    if (missing > most) most = missing;
  }
  let length = shortest;
  while (length > 0 && sizeOf(length) < most) length--;
  return length;
}

function refuse<R extends BlockRequirement>(
  { unplaced }: PlanPlacement<R>,
  { requirement, prefixLength, parts }: OutlineNode<R>,
  reason: Unplaced<R>['reason'],
  fits?: number,
): void {
  unplaced.push({ requirement, prefixLength, reason, ...(fits !== undefined && { fits }) });
  for (const part of parts) refuse({ unplaced } as PlanPlacement<R>, part, 'no_parent');
}

const none = () => 0;
const byPriority = (a: OutlineNode, b: OutlineNode) => b.priority - a.priority;
const bySize = (a: OutlineNode, b: OutlineNode) => a.prefixLength - b.prefixLength;
const ORDERS: Readonly<Record<PlanStrategy, (a: OutlineNode, b: OutlineNode) => number>> = {
  priority: (a, b) => byPriority(a, b) || bySize(a, b),
  size: (a, b) => bySize(a, b) || byPriority(a, b),
  balanced: (a, b) => bySize(b, a) || byPriority(a, b),
};
