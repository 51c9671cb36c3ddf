import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { refuseEndless } from '../../src/cli/output/endless-blocks.ts';

/** How many of ten blocks are listed, and the code of the error that ends the list. @param cidrs what the blocks lie in */
async function listed(cidrs: string[], length: number, limit?: number) {
  const blocks = Readable.from(Array.from({ length: 10 }, () => 1));
  const regions = () => Readable.from(cidrs.map((cidr) => ({ cidr })));
  let count = 0;
  try {
    for await (const one of refuseEndless(blocks, { length, limit }, regions, 4)) count += one;
    return [count];
  } catch (error) {
    return [count, error.code];
  }
}

describe('a list of blocks on the command line', () => {
  it('without a limit, the CLI stops with a usage error when asked to list a huge number of prefixes, such as every /64 in a /32', async () => {
    assert.deepEqual(await listed(['fd00::/32'], 64), [4, 'usage']);
    assert.deepEqual(await listed(['fd00::/40', 'fd00:1::/64'], 64), [4, 'usage']);
    assert.deepEqual(await listed(['fd00::/32'], 64, 10), [10]);
    assert.deepEqual(await listed(['10.0.0.0/8'], 32), [10]);
  });

  it('the CLI needs no limit to list the /64 prefixes of a huge container if only a small part of the container matches the filter', async () => {
    assert.deepEqual(await listed(['fd00::/47', 'fd00:1::/80'], 64), [10]);
  });
});
