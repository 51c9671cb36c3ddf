import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { ENTRY_WORDS, type HashList, keyAt, RepeatedHashes } from '../../../src/base/collections/repeated-hashes.ts';
import { sized } from '../../support/size.ts';

const LISTS = 40;
/** Every fourth hash has the same lower word, so that they meet in filters and slots. */
const entryOf = (n: number, owner: number) => [
  n % 4 === 0 ? 0 : Math.imul(n, 0x9e3779b1),
  Math.imul(n, 0x85ebca6b),
  owner,
];
const listOf = (values: readonly number[], owner = 0) => Int32Array.from(values.flatMap((n) => entryOf(n, owner)));
const ownValues = (index: number) => Array.from({ length: 10 }, (_, n) => 1000 + 10 * index + n);

/** The obvious way. */
function countAll(lists: readonly HashList[]) {
  const holders = new Map<number, { list: HashList; owner: number }[]>();
  for (const list of lists) {
    for (let at = 0; at < list.length; at += ENTRY_WORDS) {
      holders.set(keyAt(list, at), [...(holders.get(keyAt(list, at)) ?? []), { list, owner: list[at + 2]! }]);
    }
  }
  const repeated = [...holders].filter(([, all]) => new Set(all.map(({ owner }) => owner)).size > 1);
  return {
    keys: new Set(repeated.map(([key]) => key)),
    lists: new Set(repeated.flatMap(([, all]) => all.map(({ list }) => list))),
  };
}

function finish<Result>(steps: Generator<number, Result, void>): { result: Result; work: number } {
  let step = steps.next();
  let work = 0;
  for (; !step.done; step = steps.next()) work += step.value;
  return { result: step.value, work };
}

describe('RepeatedHashes', () => {
  it('the incremental search for duplicate hashes agrees with a brute-force count, even if the input changes while a search is paused', async () => {
    const value = fc.oneof(fc.nat(8), fc.integer({ min: 1000, max: 1000 + 10 * LISTS }));
    const replacement = fc.tuple(fc.nat(LISTS - 1), fc.nat(10), fc.array(value, { maxLength: 3 }), fc.nat(2));
    const round = fc.tuple(fc.array(replacement, { maxLength: 14 }), fc.nat(6));
    await fc.assert(
      fc.property(fc.array(round, { minLength: 5 }), (rounds) => {
        const hashes = new RepeatedHashes();
        const lists = Array.from({ length: LISTS }, (_, index) => listOf(ownValues(index)));
        for (const [replacements, steps] of rounds) {
          const before = [...lists];
          const paused = hashes.find(before);
          let step: ReturnType<typeof paused.next> | undefined;
          for (let n = 0; n < steps && !step?.done; n++) step = paused.next();
          for (const [index, kept, more, owner] of replacements) {
            lists[index] = listOf([...ownValues(index).slice(0, kept), ...more], owner);
          }
          assert.deepEqual(finish(hashes.find([...lists])).result, countAll(lists));
          if (steps % 2 === 1) assert.deepEqual(step?.done ? step.value : finish(paused).result, countAll(before));
        }
      }),
      { numRuns: sized(10, 100) },
    );
  });

  it('a repeated search for duplicate hashes skips the lists that it has already scanned, unless a new hash has been added', () => {
    const hashes = new RepeatedHashes();
    const EACH = 250;
    const valuesOf = (index: number) => Array.from({ length: EACH }, (_, n) => 1000 + EACH * index + n);
    const lists = Array.from({ length: LISTS }, (_, index) => listOf(valuesOf(index)));
    const workAfter = (values: readonly number[]) => finish(hashes.find([listOf(values), ...lists])).work;
    workAfter([1]);
    const passes = [workAfter([1]), workAfter([2])].map((work) => Math.round(work / (LISTS * EACH)));
    assert.deepEqual(passes, [0, 1]);
  });

  it('the search for duplicate hashes finds the shared ones among more than a million that each owner has twice', () => {
    const words = Int32Array.from({ length: 600_000 * ENTRY_WORDS }, (_, at) => Math.imul(at ^ (at >>> 7), 0x9e3779b1));
    const copies = words.slice(0, 10 * ENTRY_WORDS).map((word, at) => (at % ENTRY_WORDS === 2 ? word + 1 : word));
    assert.equal(finish(new RepeatedHashes().find([words, words.slice(), copies])).result.keys.size, 10);
  });

  it('the search for duplicate hashes reports extra units of work when every hash occurs twice', () => {
    const lists = Array.from({ length: LISTS }, (_, index) => listOf(ownValues(index >> 1), index));
    const { work } = finish(new RepeatedHashes().find(lists));
    assert.ok(work >= 8 * 400, `${work} hashes`);
  });
});
