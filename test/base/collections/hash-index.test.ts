import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { KeyedHash } from '../../../src/base/collections/keyed-hash.ts';
import { HashIndex } from '../../../src/base/collections/hash-index.ts';
import { sized } from '../../support/size.ts';

describe('HashIndex', () => {
  for (const seed of [0, 12_345]) {
    it(`random operations on a HashIndex give the same results as a reference model, seed ${seed}`, async () => {
      // Texts of one shard and one home slot come up all the time, so that probes run into each other and around the end.
      const texts = fc.oneof(fc.constantFrom(...crowd(seed)), fc.string({ maxLength: 3 }));
      const step = fc.tuple(fc.constantFrom('add', 'add', 'delete', 'look'), texts, fc.nat());
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 300, size: 'max' }), (steps) => {
          const model = new Map<number, string>();
          const index = new HashIndex((number, text) => model.get(number) === text, seed);
          const having = (wanted: string) => [...model].flatMap(([number, text]) => (text === wanted ? [number] : []));
          for (const [turn, [op, text, nth]] of steps.entries()) {
            const numbers = having(text);
            if (op === 'add') {
              model.set(turn + 1, text);
              index.add(text, turn + 1);
            } else if (op === 'delete') {
              const number = numbers[nth % (numbers.length + 1)] ?? 2 ** 32 - 1; // one that is not there, too
              index.delete(text, number);
              model.delete(number);
            }
            assert.deepEqual(inOrder(index.all(text)), having(text));
            assert.equal(index.get(text) !== undefined, having(text).length > 0);
            assert.equal(index.size, model.size);
          }
          for (const text of new Set(model.values())) assert.deepEqual(inOrder(index.all(text)), having(text));
        }),
        { numRuns: sized(10, 100) },
      );
    });
  }

  it('HashIndex keeps its entries if it has reserved too little room, or reserves room again', () => {
    const index = new HashIndex((number, text) => String(number) === text, 99);
    index.reserve(2000);
    for (let number = 1; number <= 5000; number++) index.add(String(number), number);
    index.reserve(10_000);
    for (let number = 1; number <= 5000; number++) assert.equal(index.get(String(number)), number);
  });

  it('HashIndex grows to 50,000 entries and shrinks to none without losing an entry', () => {
    const name = (number: number): string => `vm-${String(number).padStart(6, '0')}`;
    const index = new HashIndex((number, text) => name(number) === text, 99);
    for (let number = 1; number <= 50_000; number++) index.add(name(number), number);
    assert.equal(index.size, 50_000);
    for (let number = 1; number <= 50_000; number++) assert.equal(index.get(name(number)), number);
    assert.equal(index.get(name(50_001)), undefined);
    for (let turn = 0; turn < 50_000; turn++) {
      const number = ((turn * 7919) % 50_000) + 1;
      index.delete(name(number), number);
      const later = ((turn * 7919 + 7919) % 50_000) + 1;
      if (turn < 49_999) assert.equal(index.get(name(later)), later);
    }
    assert.equal(index.size, 0);
  });
});

describe('HashIndex with many entries for one text', () => {
  it('HashIndex finds and deletes values correctly when it holds 100 values under one key', () => {
    const index = new HashIndex((number, text) => (number === 1) === (text === 'one'), 1);
    const numbers = Array.from({ length: 100 }, (_, n) => n + 2);
    index.add('one', 1);
    for (const number of [...numbers, ...numbers]) index.add('many', number);
    for (const number of numbers) index.delete('many', number);
    assert.deepEqual(inOrder(index.all('many')), numbers);
    assert.deepEqual([index.size, index.get('one')], [101, 1]);
    for (const number of numbers.slice(1)) index.delete('many', number);
    assert.equal(index.get('many'), 2);
    index.delete('many', 2);
    assert.deepEqual([index.size, index.get('many')], [1, undefined]);
    for (let count = 0; count < 100; count++) index.add('many', 7);
    assert.deepEqual(index.all('many'), [7]); // a table would have an entry for each
  });
});

describe('HashIndex of large numbers', () => {
  it('HashIndex holds numbers up to 2^32 - 1', () => {
    const numbers = [1, 2 ** 24, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1];
    const index = new HashIndex((number, text) => String(number) === text, 1);
    for (const number of numbers) index.add(String(number), number);
    for (const number of numbers) assert.equal(index.get(String(number)), number);
    for (const number of numbers) index.delete(String(number), number);
    assert.equal(index.size, 0);
  });
});

/** Forty texts of one shard, whose homes are at the end of its table. */
function crowd(seed: number): string[] {
  const hash = new KeyedHash(seed);
  const keys: string[] = [];
  for (let index = 0; keys.length < 40; index++) {
    const value = hash.of(`k${index}`);
    if (value % 64 === 5 && value >= 2 ** 32 * 0.9) keys.push(`k${index}`);
  }
  return keys;
}

function inOrder(numbers: readonly number[]): number[] {
  return numbers.toSorted((a, b) => a - b);
}
