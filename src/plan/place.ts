import type { Steps } from '../collections/steps.ts';
import type { Family } from '../net/address.ts';
import type { Cidr } from '../net/cidr.ts';
import { FreeBlocks } from '../pool/tree/free-blocks.ts';
import { outline, type Part } from './outline.ts';
import { invalid, type Requirement } from './requirement.ts';

/** The cost of placing a requirement; see {@link Steps}. */
const PLACE = 20;

export const PLAN_STRATEGIES = ['priority', 'size', 'balanced'] as const;
/**
 * What has a place when there is no room for all of it:
 *
 * - `priority`: the most important first, whatever room it takes
 * - `size`: the largest first
 * - `balanced`: as many as possible, so the smallest first
 *
 * Priority decides between equally large ones, and size between equally important ones. What has a CIDR of its own comes before
 * everything else.
 */
export type PlanStrategy = (typeof PLAN_STRATEGIES)[number];

/** The free space that a plan begins with. */
export interface Space {
  /** It is not changed, and must not change between two steps. */
  readonly free: FreeBlocks;
  /** The container that has it; undefined: none, so that everything in it needs a CIDR. */
  readonly cidr: Cidr | undefined;
  readonly family: Family;
  /** The blocks in a container that are in use although they are free here. Only a requirement with a CIDR can get one. */
  readonly findOccupied?: ((container: Cidr) => readonly Cidr[]) | undefined;
}

export interface Placed<R extends Requirement> {
  readonly requirement: R;
  readonly cidr: Cidr;
}

export interface Unplaced<R extends Requirement> {
  readonly requirement: R;
  readonly prefixLength: number;
  /** `no_room`: no free block is large enough. `not_free`: its CIDR is in use, or outside. `no_parent`: its container has no place. */
  readonly reason: 'no_room' | 'not_free' | 'no_parent';
  /** The prefix length that would still fit, instead; undefined: none. */
  readonly fits?: number | undefined;
}

/** One more free block of this size, and everything in a container has a place. */
export interface Shortage {
  /** The ref of the container; undefined: the one that the whole plan lies in. */
  readonly parent?: string | undefined;
  readonly prefixLength: number;
}

export interface Placement<R extends Requirement> {
  /** Each container before what lies in it. */
  readonly placed: Placed<R>[];
  readonly unplaced: Unplaced<R>[];
  readonly shortages: Shortage[];
}

/**
 * Finds places for requirements.
 *
 * Each gets the smallest free block that has room. All blocks are powers of two, so this leaves as many blocks of every larger size
 * as any other choice would: what fits at all fits in every order, and a requirement has no place only if there is none next to
 * those before it.
 *
 * @throws PoolError `invalid_request` as {@link outline}
 */
export function* place<R extends Requirement>(
  requirements: readonly R[],
  { free, cidr, family, findOccupied }: Space,
  strategy: PlanStrategy,
): Steps<Placement<R>> {
  const placement: Placement<R> = { placed: [], unplaced: [], shortages: [] };
  const parts = yield* outline(requirements, family);
  const unplaceable = cidr ? undefined : parts.find(({ requirement }) => !requirement.cidr);
  if (unplaceable)
    throw invalid(
      unplaceable.requirement,
      'cidr',
      'it is required, because the plan has no container to allocate from',
    );
  yield* placeIn({ free: yield* free.copy(), cidr, findOccupied, parts, parent: undefined, strategy, placement });
  return placement;
}

interface Step<R extends Requirement> extends Omit<Space, 'family'> {
  readonly parts: readonly Part<R>[];
  readonly parent: string | undefined;
  readonly strategy: PlanStrategy;
  readonly placement: Placement<R>;
}

/** Takes what it places from the free blocks. */
function* placeIn<R extends Requirement>(step: Step<R>): Steps {
  const { free, cidr, findOccupied, parts, parent, strategy, placement } = step;
  const put = function* (part: Part<R>, block: Cidr): Steps {
    free.delete(block);
    yield PLACE;
    placement.placed.push({ requirement: part.requirement, cidr: block });
    if (part.parts.length === 0) return;
    const whole = new FreeBlocks(block);
    whole.learn(undefined);
    const { parts: inner, requirement } = part;
    // A block that was chosen here has nothing occupied in it.
    const space = { free: whole, cidr: block, findOccupied: requirement.cidr ? findOccupied : undefined };
    yield* placeIn({ ...space, parts: inner, parent: requirement.ref, strategy, placement });
  };
  const isWhole = ({ requirement, prefixLength }: Part<R>) =>
    requirement.kind === 'container' && prefixLength <= (cidr?.prefixLength ?? -1);
  for (const part of parts) {
    const { cidr: wanted } = part.requirement;
    if (!wanted) continue;
    if (!isWhole(part) && free.has(wanted)) yield* put(part, wanted);
    else refuse(placement, part, 'not_free');
  }
  const flexible = parts.filter(({ requirement }) => !requirement.cidr).sort(ORDERS[strategy]);
  for (const occupied of (cidr && flexible.length > 0 ? findOccupied?.(cidr) : undefined) ?? []) {
    for (const block of free.within(occupied)) free.delete(block);
    yield PLACE;
  }
  const sizes = free.counts();
  const lost: Part<R>[] = [];
  for (const part of flexible) {
    const block = isWhole(part) ? undefined : free.choose(part.prefixLength, 'best', none);
    if (block) yield* put(part, block);
    else lost.push(part);
  }
  if (lost.length === 0) return;
  const fits = free.largest(1)[0]?.prefixLength;
  for (const part of lost) refuse(placement, part, 'no_room', fits);
  const length = cidr?.prefixLength ?? 0;
  const isTaken = ({ requirement, prefixLength }: Part<R>) => requirement.kind === 'network' && prefixLength === length;
  if (sizes[length] && lost.some(isWhole) && !flexible.some(isTaken)) {
    sizes[length] = 0; // no container can be all of another one, so there are two halves
    sizes[length + 1] = 2;
  }
  placement.shortages.push({ ...(parent !== undefined && { parent }), prefixLength: shortageOf(flexible, sizes) });
}

/**
 * The prefix length of the smallest further block with which everything has a place. Blocks have a place if, for every size, those
 * that are as large or larger need no more addresses than the free blocks of these sizes have.
 *
 * @param sizes how many blocks of each prefix length are free
 */
function shortageOf(parts: readonly Part[], sizes: readonly number[]): number {
  const needed: number[] = [];
  for (const { prefixLength } of parts) needed[prefixLength] = (needed[prefixLength] ?? 0) + 1;
  const longest = Math.max(needed.length, sizes.length) - 1;
  const sizeOf = (length: number) => 1n << BigInt(longest - length);
  let [missing, most, shortest] = [0n, 0n, 0];
  for (let length = 0; length <= longest; length++) {
    missing += BigInt((needed[length] ?? 0) - (sizes[length] ?? 0)) * sizeOf(length);
    if (missing <= 0n) continue;
    shortest ||= length; // the block is at least as large as the largest one that is missing
    if (missing > most) most = missing;
  }
  let length = shortest;
  while (length > 0 && sizeOf(length) < most) length--;
  return length;
}

function refuse<R extends Requirement>(
  { unplaced }: Placement<R>,
  { requirement, prefixLength, parts }: Part<R>,
  reason: Unplaced<R>['reason'],
  fits?: number,
): void {
  unplaced.push({ requirement, prefixLength, reason, ...(fits !== undefined && { fits }) });
  for (const part of parts) refuse({ unplaced } as Placement<R>, part, 'no_parent');
}

const none = () => 0;
const byPriority = (a: Part, b: Part) => b.priority - a.priority;
const bySize = (a: Part, b: Part) => a.prefixLength - b.prefixLength;
const ORDERS: Readonly<Record<PlanStrategy, (a: Part, b: Part) => number>> = {
  priority: (a, b) => byPriority(a, b) || bySize(a, b),
  size: (a, b) => bySize(a, b) || byPriority(a, b),
  balanced: (a, b) => bySize(b, a) || byPriority(a, b),
};
