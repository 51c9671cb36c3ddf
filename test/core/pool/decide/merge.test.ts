import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideMerge } from '../../../../src/core/pool/decide/merge.ts';
import { MAX_PARTS } from '../../../../src/core/pool/decide/split.ts';
import { rangesOf, Setting } from '../setting.ts';

/** Adds the networks, and merges the first with its neighbors. */
function merge(cidrs: readonly string[], prefixLength: number, specs: readonly object[] = []) {
  const setting = new Setting();
  const [first] = cidrs.map((cidr, index) => setting.add(`n${index}`, cidr, specs[index]));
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

  it('the merged network has the pools of all networks, whose names must therefore differ', () => {
    const halves = ['10.0.0.0/24', '10.0.1.0/24'];
    const poolsAfter = (...names: string[]) => {
      const specs = names.map((name, index) => ({ pools: [{ name, range: rangesOf([`10.0.${index}.8/29`])[0] }] }));
      return merge(halves, 23, specs)[0].parts[0].pools?.map(({ name }) => name);
    };

    assert.equal(poolsAfter(), undefined);
    assert.deepEqual(poolsAfter('a', 'b'), ['a', 'b']);
    assert.throws(() => poolsAfter('a', 'a'), { code: 'network_in_use', message: /two pools have the same name/ });
  });
});
