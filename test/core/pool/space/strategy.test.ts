import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { DenseOffsets } from '../../../../src/base/collections/dense-offsets.ts';
import { SparseOffsets } from '../../../../src/base/collections/sparse-offsets.ts';
import {
  lowest,
  pickOne,
  pickRun,
  randomStrategy,
  roundRobin,
  type SearchStrategy,
  STRATEGY_NAMES,
  strategyNamed,
} from '../../../../src/core/pool/space/strategy.ts';
import { sized } from '../../../support/size.ts';

const SPACE = { first: 0n, last: 63n };

function setOf(members: readonly number[], low = 0n): DenseOffsets {
  const set = new DenseOffsets(low, 64n);
  for (const member of members) set.add(low + BigInt(member), low + BigInt(member));
  return set;
}

/** The free offset that a strategy leads to. */
function picked(strategy: SearchStrategy, free: readonly number[], cursor?: number): number | undefined {
  const start = strategy.start(SPACE, cursor === undefined ? undefined : BigInt(cursor));
  const offset = pickOne(setOf(free), SPACE, start);
  return offset === undefined ? undefined : Number(offset);
}

describe('roundRobin', () => {
  const table: readonly [string, number[], number | undefined, number | undefined][] = [
    ['begins at the lowest free IP', [2, 3, 9], undefined, 2],
    ['continues after the IP that it chose last', [2, 3, 9], 2, 3],
    ['skips allocated IPs', [2, 9], 2, 9],
    ['does not reuse the IP that it chose last while another is free', [2, 9], 9, 2],
    ['reuses the IP that it chose last if no other is free', [9], 9, 9],
    ['wraps around at the end of the network', [5], 63, 5],
    ['picks nothing if no IP is free', [], 4, undefined],
  ];
  for (const [what, free, cursor, expected] of table) {
    it(`round-robin allocation ${what}`, () => assert.equal(picked(roundRobin, free, cursor), expected));
  }

  it('round-robin allocation wraps around to the new lowest IP of a network that was enlarged downwards', () => {
    assert.equal(roundRobin.start({ first: -64n, last: 63n }, 63n), -64n);
    assert.equal(roundRobin.start({ first: -64n, last: 63n }, -1n), 0n);
  });
});

describe('lowest', () => {
  it('the lowest-first allocation strategy picks the lowest free IP, wherever the previous allocation was', () =>
    assert.equal(picked(lowest, [2, 3, 9], 5), 2));
  it('the lowest-first allocation strategy picks nothing if no IP is free', () =>
    assert.equal(picked(lowest, []), undefined));
});

describe('randomStrategy', () => {
  const table: readonly [string, number[], number, number | undefined][] = [
    ['picks the IP at the randomly drawn position if it is free', [0, 32, 63], 0.5, 32],
    ['picks the next free IP if the drawn IP is allocated', [0, 40, 63], 0.5, 40],
    ['wraps around at the end of the network', [3], 0.5, 3],
    ['can pick the first IP', [0, 63], 0, 0],
    ['can pick the last IP', [0, 63], 0.999_999, 63],
    ['picks nothing if no IP is free', [], 0.3, undefined],
  ];
  for (const [what, free, random, expected] of table) {
    it(`random allocation ${what}`, () =>
      assert.equal(
        picked(
          randomStrategy(() => random),
          free,
        ),
        expected,
      ));
  }

  it('the random strategy spreads allocations over an empty /8', () => {
    for (const random of [0, 0.25, 0.5, 0.75]) {
      const start = randomStrategy(() => random).start({ first: 0n, last: 2n ** 24n - 1n }, undefined);
      assert.equal(start, BigInt(2 ** 24 * random));
    }
  });

  it("random allocation picks an IP inside the network for sizes up to 2^112, and can reach the network's upper half", async () => {
    const chance = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });
    const chances = fc.iterator(chance, { minLength: Infinity });
    const size = fc.bigInt({ min: 1n, max: 2n ** 112n });
    await fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 112n), max: 0n }), size, chances, (first, n, stream) => {
        const random = () => stream.next().value as number;
        const start = randomStrategy(random).start({ first, last: first + n - 1n }, undefined);
        assert.ok(start >= first && start < first + n);
      }),
    );
    for (const bits of [32n, 33n, 64n, 65n, 112n]) {
      const space = { first: 0n, last: 2n ** bits - 1n };
      assert.equal(randomStrategy(() => 0).start(space, undefined), 0n);
      const high = randomStrategy(() => 1 - 2 ** -53).start(space, undefined);
      assert.ok(high >= 2n ** (bits - 1n), `${bits} bits`);
    }
  });
});

describe('pickRun', () => {
  const offset = fc.nat(63);
  const wish = fc.record({ free: fc.array(offset, { maxLength: 64, size: 'max' }), start: offset });

  for (const [name, isSparse] of [
    ['dense', false],
    ['sparse', true],
  ] as const) {
    it(`the search for consecutive free IPs in a ${name} set gives the same result as an exhaustive search`, async () => {
      const low = fc.constantFrom(0n, -7n, 2n ** 70n);
      const count = fc.integer({ min: 1, max: 9 });
      await fc.assert(
        fc.property(wish, low, count, fc.constantFrom(1, 2, 4, 8), (given, from, size, aligned) => {
          // Neighbours too: long runs are what this is about.
          const members = new Set(given.free.flatMap((at) => [at, at ^ 1, at ^ 2, at ^ 3]));
          const free = isSparse ? new SparseOffsets(from, 64n) : new DenseOffsets(from, 64n);
          for (const member of members) free.add(from + BigInt(member), from + BigInt(member));
          const origin = 2n ** 71n + 3n;
          const places = Array.from({ length: 64 }, (_, at) => (given.start + at) % 64);
          const expected = places.find((at) => {
            const isAligned = (origin + from + BigInt(at)) % BigInt(aligned) === 0n;
            return isAligned && Array.from({ length: size }, (_, i) => at + i).every((each) => members.has(each));
          });
          const space = { first: from, last: from + 63n };
          const found = pickRun(free, space, from + BigInt(given.start), {
            count: BigInt(size),
            aligned: BigInt(aligned),
            origin,
          });
          assert.equal(found, expected === undefined ? undefined : from + BigInt(expected));
        }),
        { numRuns: sized(100, 1000) },
      );
    });
  }
});

describe('pickRun, in pieces', () => {
  const pieces: readonly (readonly [string, bigint, bigint])[] = [
    ['gives up at once if all free ranges are too short', 2n, 1n],
    ['skips a long unaligned free range without trying each IP in it', 8192n, 8191n],
  ];
  for (const [what, every, length] of pieces) {
    it(`the search for an aligned block of free IPs ${what}`, () => {
      const free = new DenseOffsets(0n, 65_536n);
      for (let at = 1n; at < 65_536n; at += every) free.add(at, at + length - 1n);
      let looked = 0;
      const counted = Object.assign(Object.create(free) as DenseOffsets, {
        nextRun: (from: bigint, count: bigint) => ++looked && free.nextRun(from, count),
      });
      const space = { first: 0n, last: 65_535n };
      assert.equal(pickRun(counted, space, 0n, { count: 8192n, aligned: 8192n, origin: 0n }), undefined);
      assert.ok(looked <= (every === 2n ? 2 : 2 * 8 + 2), `${looked} times`);
    });
  }
});

describe('strategyNamed', () => {
  it('every allocation strategy can be looked up by its name', () => {
    for (const name of STRATEGY_NAMES) {
      assert.equal(
        picked(
          strategyNamed(name, () => 0),
          [7],
        ),
        7,
      );
    }
  });
});
