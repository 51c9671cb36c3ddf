import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeLostQuorum } from '../../src/base/lost-quorum.ts';
import { withKnownNames } from '../../src/client/known-nodes.ts';

describe('a lost quorum', () => {
  it('the error for a lost quorum lists the missing nodes, and says how many of them must be started', () => {
    for (const [reached, total, missing, expected] of [
      [1, 2, ['b'], /Start b, or repair .* if it is off/],
      [2, 5, ['c', 'd', 'e'], /Start c, d, or e, or repair .* if all of them are off/],
      [1, 4, ['b', 'c', 'd'], /Start 2 of b, c, and d, or repair/],
      [1, 5, undefined, /Start 2 more nodes, or repair .* if the missing nodes are off/],
    ] as const) {
      assert.match(describeLostQuorum({ reached, total, missing }), expected);
    }
  });

  it('the error for a lost quorum names the unreachable nodes only if the client can tell for certain which ones they are', () => {
    const known = ['c', 'b', 'a', 'd'].map((name) => ({ name, urls: [`https://${name}`] as const }));
    const missing = (reached: number, total: number, url: string) =>
      withKnownNames({ reached, total }, known, url).missing;
    assert.deepEqual(missing(1, 4, 'https://b'), ['a', 'c', 'd']);
    assert.equal(missing(2, 4, 'https://b'), undefined);
    assert.equal(missing(1, 5, 'https://b'), undefined);
    assert.equal(missing(1, 5, 'https://proxy'), undefined);
  });
});
