import type { Steps } from '../../../base/collections/steps.ts';
import { BITS, type Family } from '../../../base/net/address.ts';
import { type BlockRequirement, invalidRequirement, lengthOfNetwork, readable } from './requirement.ts';

/** The cost of visiting a requirement; see {@link Steps}. */
const VISIT = 6;

/** A node in the tree of requirements: a requirement, its computed size, and its children. */
export interface OutlineNode<R extends BlockRequirement = BlockRequirement> {
  readonly requirement: R;
  readonly prefixLength: number;
  readonly priority: number;
  readonly parts: readonly OutlineNode<R>[];
}

/**
 * Arranges requirements in a tree by their `parent`, and sizes each container that has no explicit size to fit its children. Block sizes
 * are powers of two, so the children pack without gaps and the sum of their sizes is enough.
 *
 * @returns the top-level requirements
 * @throws PoolError `invalid_request` for a ref that is missing, duplicated, or part of a cycle, and for an unknown size
 */
export function* outline<R extends BlockRequirement>(
  requirements: readonly R[],
  family: Family,
): Steps<OutlineNode<R>[]> {
  const byRef = new Map<string, R>();
  const inside = new Map<string | undefined, R[]>();
  for (const requirement of requirements) {
    const { ref, parent, cidr } = requirement;
    if (byRef.has(ref)) {
      throw invalidRequirement(requirement, 'ref', 'another requirement has the same ref; choose a unique one');
    }
    if (cidr && cidr.family !== family) {
      throw invalidRequirement(requirement, 'cidr', 'its address family differs from that of the plan');
    }

    byRef.set(ref, requirement);
    const siblings = inside.get(parent);
    if (siblings) siblings.push(requirement);
    else inside.set(parent, [requirement]);
    yield VISIT;
  }

  let placed = 0;
  const partsIn = function* (ref: string | undefined, depth: number): Steps<OutlineNode<R>[]> {
    const parts: OutlineNode<R>[] = [];
    for (const requirement of inside.get(ref) ?? []) parts.push(yield* partOf(requirement, depth));
    return parts;
  };
  const partOf = function* (requirement: R, depth: number): Steps<OutlineNode<R>> {
    placed++;
    yield VISIT;
    if (depth > BITS[family]) {
      throw invalidRequirement(requirement, 'parent_ref', 'the containers are nested too deeply');
    }

    const parts = yield* partsIn(requirement.ref, depth + 1);
    const priority = requirement.priority ?? parts.reduce((most, part) => Math.max(most, part.priority), 1);
    const lengthOf = requirement.kind === 'network' ? lengthOfNetwork : lengthOfContainer;
    const prefixLength = lengthOf(requirement, family, parts);
    if (prefixLength > BITS[family]) {
      throw invalidRequirement(requirement, 'prefix_length', `it must be at most ${BITS[family]} for IPv${family}`);
    }
    return { requirement, prefixLength, priority, parts };
  };

  for (const requirement of requirements) {
    const parent = requirement.parent === undefined ? undefined : byRef.get(requirement.parent);
    if (requirement.parent !== undefined && parent?.kind !== 'container') {
      throw invalidRequirement(requirement, 'parent_ref', `${requirement.parent} is not a container in the plan`);
    }
    if (requirement.cidr && parent && !parent.cidr) {
      throw invalidRequirement(parent, 'cidr', `it is required, because its child ${requirement.ref} has a cidr`);
    }
  }

  const roots = yield* partsIn(undefined, 0);
  if (placed === requirements.length) return roots;
  const [lost] = requirements.filter((each) => leadsInCircle(each, byRef));
  throw invalidRequirement(lost ?? { ref: '' }, 'parent_ref', 'the parent_ref chain forms a cycle');
}

function leadsInCircle<R extends BlockRequirement>(requirement: R, byRef: ReadonlyMap<string, R>): boolean {
  const seen = new Set<R>();
  for (let at: R | undefined = requirement; at; at = at.parent === undefined ? undefined : byRef.get(at.parent)) {
    if (seen.has(at)) return true;
    seen.add(at);
  }
  return false;
}

function lengthOfContainer(requirement: BlockRequirement, family: Family, parts: readonly OutlineNode[]): number {
  const known = requirement.cidr?.prefixLength ?? requirement.prefixLength;
  if (known !== undefined) return known;
  if (parts.length === 0) {
    throw invalidRequirement(
      requirement,
      'prefix_length',
      'it is required, because the container has no children that determine its size',
    );
  }
  const bits = BITS[family];
  const sum = parts.reduce((size, { prefixLength }) => size + (1n << BigInt(bits - prefixLength)), 0n);
  const thousandths = BigInt(Math.round((requirement.growth ?? 1) * 1000));
  const needed = (sum * thousandths + 999n) / 1000n;
  // A container must be strictly larger than any container inside it.
  const longest = Math.min(...parts.map((part) => part.prefixLength - (part.requirement.kind === 'container' ? 1 : 0)));
  let length = longest;
  while (length > 0 && 1n << BigInt(bits - length) < needed) length--;
  return readable(length, family);
}
