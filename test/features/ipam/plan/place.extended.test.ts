import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { type Cidr, formatCidr, overlaps } from '../../../../src/base/net/cidr.ts';
import { PLAN_STRATEGIES, place, type PlanStrategy } from '../../../../src/features/ipam/plan/place.ts';
import type { BlockRequirement } from '../../../../src/features/ipam/plan/requirement.ts';
import { FreeBlocks } from '../../../../src/core/pool/tree/free-blocks.ts';

// All requirements of up to four networks in 16 addresses of which some are in use, compared with a search that tries every place.

const WHOLE: Cidr = { family: 4, base: 0n, prefixLength: 28 };
const LENGTHS = [28, 29, 30, 31, 32];
/** Which of the 16 addresses are in use: none, and blocks that leave pieces of every size. */
const USED = [0b0, 0b1, 0b10000, 0b1000_0000_0001, 0b11_0000, 0b1111_1111, 0b1_0001_0001_0001, 0b1010_1010];

const sizeOf = (length: number) => 2 ** (32 - length);
const maskOf = (first: number, length: number) => ((1n << BigInt(sizeOf(length))) - 1n) << BigInt(first);

/** Whether blocks have a place, each at a multiple of its size. */
function canFit(used: bigint, lengths: readonly number[], addresses = 16): boolean {
  const [length, ...rest] = lengths;
  if (length === undefined) return true;
  for (let first = 0; first < addresses; first += sizeOf(length)) {
    const mask = maskOf(first, length);
    if ((used & mask) === 0n && canFit(used | mask, rest, addresses)) return true;
  }
  return false;
}

function freeOf(used: number): FreeBlocks {
  const free = new FreeBlocks(WHOLE);
  for (let n = 0; n < 16; n++) if (used & (1 << n)) free.learn({ family: 4, base: BigInt(n), prefixLength: 32 });
  free.learn(undefined);
  return free;
}

/** Every list of up to `count` values; in every order, or in one. */
function* listsOf(values: readonly number[], count: number, isOrdered = false): Generator<number[]> {
  yield [];
  if (count === 0) return;
  for (const [nth, value] of values.entries()) {
    for (const rest of listsOf(isOrdered ? values.slice(nth) : values, count - 1, isOrdered)) yield [value, ...rest];
  }
}

/** Which requirements have a place if each is refused only next to those before it. */
function firstFitting(used: bigint, lengths: readonly number[], order: readonly number[]): Set<number> {
  const kept: number[] = [];
  for (const index of order) {
    const next = [...kept, index].map((each) => lengths[each] ?? 0);
    if (canFit(used, next.sort())) kept.push(index);
  }
  return new Set(kept);
}

function planned(used: number, lengths: readonly number[], strategy: PlanStrategy) {
  const wanted = lengths.map((prefixLength, index): BlockRequirement => {
    return { ref: String(index), kind: 'network', prefixLength, priority: (index * 7) % 3 };
  });
  const free = freeOf(used);
  const before = [...free.from(0n)].map(formatCidr);
  const found = finish(place(wanted, { free, cidr: WHOLE, family: 4 }, strategy));
  assert.deepEqual([...free.from(0n)].map(formatCidr), before, 'the free space stays as it is');
  return found;
}

describe('place', () => {
  it('the network planner finds room for all requested networks whenever an exhaustive search does', () => {
    let all = 0;
    let some = 0;
    for (const used of USED) {
      for (const lengths of listsOf(LENGTHS, 4, true)) {
        const what = `${lengths.join(' ')} beside ${used.toString(2)}`;
        const fit = canFit(BigInt(used), lengths.toSorted());
        const { placed, unplaced, shortages } = planned(used, lengths, 'priority');
        assert.equal(unplaced.length === 0, fit, what);
        assert.equal(placed.length + unplaced.length, lengths.length, what);
        for (const [nth, { cidr }] of placed.entries()) {
          assert.equal(BigInt(used) & maskOf(Number(cidr.base), cidr.prefixLength), 0n, what);
          assert.ok(!placed.slice(nth + 1).some((other) => overlaps(other.cidr, cidr)), what);
        }
        if (fit) {
          all++;
          assert.deepEqual(shortages, []);
          continue;
        }
        some++;
        // The smallest further block: beside the 16 addresses, there are 64 of which only it is free.
        const needed = [32, 31, 30, 29, 28, 27, 26].find((length) => {
          const others = (2n ** 64n - 1n - maskOf(0, length)) << 64n;
          return canFit(BigInt(used) | ((2n ** 48n - 1n) << 16n) | others, lengths.toSorted(), 128);
        });
        assert.deepEqual(shortages, [{ prefixLength: needed }], what);
      }
    }
    assert.ok(all > 100 && some > 100, `${all} ${some}`);
  });

  it('when space is short, the network planner places networks by priority or by size, as requested, and refuses only those that no longer fit', () => {
    const differing = new Set<string>();
    for (const used of USED.slice(0, 4)) {
      for (const lengths of listsOf([29, 30, 31], 4)) {
        const indexes = lengths.map((_, index) => index);
        const priorityOf = (index: number) => (index * 7) % 3;
        const lengthOf = (index: number) => lengths[index] ?? 0;
        const orders = {
          priority: indexes.toSorted((a, b) => priorityOf(b) - priorityOf(a) || lengthOf(a) - lengthOf(b)),
          size: indexes.toSorted((a, b) => lengthOf(a) - lengthOf(b) || priorityOf(b) - priorityOf(a)),
          balanced: indexes.toSorted((a, b) => lengthOf(b) - lengthOf(a) || priorityOf(b) - priorityOf(a)),
        };
        const kept = PLAN_STRATEGIES.map((strategy) => {
          const refs = planned(used, lengths, strategy).placed.map(({ requirement }) => Number(requirement.ref));
          assert.deepEqual(new Set(refs), firstFitting(BigInt(used), lengths, orders[strategy]), strategy);
          return refs.sort().join(' ');
        });
        if (new Set(kept).size === 3) differing.add(lengths.join(' '));
      }
    }
    assert.ok(differing.size > 0, 'there are requirements for which every strategy has another result');
  });
});
