import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideMerge } from '../../../../src/core/pool/decide/merge.ts';
import { MAX_PARTS } from '../../../../src/core/pool/decide/split.ts';
import { Setting } from '../setting.ts';

/** Adds the networks, and merges the first with its neighbors. */
function merge(cidrs: readonly string[], prefixLength: number) {
  const setting = new Setting();
  const [first] = cidrs.map((cidr, index) => setting.add(`n${index}`, cidr));
  return decideMerge(setting.pool, first!, { prefixLength }, setting.origin);
}

describe('decideMerge', () => {
  const parts = Array.from({ length: MAX_PARTS }, (_, index) => `10.0.${index}.0/24`);

  it(`a merge joins ${MAX_PARTS} networks, but no more`, () => {
    assert.equal(merge(parts, 16)[0]?.merged?.length, MAX_PARTS - 1);
    assert.throws(() => merge([...parts, '10.1.0.0/16'], 15), {
      code: 'invalid_request',
      message: `10.0.0.0/15 contains more than ${MAX_PARTS} networks`,
    });
  });

  it('a merge is refused if the networks leave a gap, and the error names its first address', () => {
    assert.throws(() => merge(['10.0.0.0/24', '10.0.2.0/23'], 22), {
      code: 'invalid_request',
      message: /^10\.0\.1\.0 in 10\.0\.0\.0\/22 belongs to no network/,
    });
  });
});
