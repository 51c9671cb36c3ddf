import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { refuseEndless } from '../../src/cli/endless-blocks.ts';

/** How many of ten blocks are listed, and the code of the error that ends the list. */
async function listed(cidr: string, length: number, limit?: number) {
  let left = 10;
  const blocks = { [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve({ done: left-- === 0, value: 1 }) }) };
  let count = 0;
  try {
    for await (const one of refuseEndless(blocks, { length, limit }, () => Promise.resolve({ cidr }), 4)) count += one;
    return [count];
  } catch (error) {
    return [count, error.code];
  }
}

describe('a list of blocks on the command line', () => {
  it('ends with an error only if the container is too large and the limit has been passed', async () => {
    assert.deepEqual(await listed('fd00::/32', 64), [4, 'usage']);
    assert.deepEqual(await listed('fd00::/32', 64, 10), [10]);
    assert.deepEqual(await listed('10.0.0.0/8', 32), [10]);
  });
});
