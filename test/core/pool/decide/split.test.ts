import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideSplit, MAX_PARTS } from '../../../../src/core/pool/decide/split.ts';
import { rangesOf, refusalOf, Setting } from '../setting.ts';

/** Returns the parts of 10.0.0.0/16. */
function split(prefixLength: number, spec = {}) {
  const setting = new Setting();
  const network = setting.add('n', '10.0.0.0/16', spec);
  let count = 0;
  const [{ parts }] = decideSplit(network, { prefixLength }, () => `part-${++count}`, setting.origin);
  return parts;
}

describe('decideSplit', () => {
  const [low, high] = rangesOf(['10.0.0.10-10.0.0.19', '10.0.200.10-10.0.200.19']);

  it(`a split makes up to ${MAX_PARTS} parts, but no more`, () => {
    assert.equal(split(24).length, MAX_PARTS);
    assert.deepEqual(
      refusalOf(() => split(25)),
      { code: 'invalid_request', details: { field: 'prefix_length' } },
    );
  });

  it('a part is excluded as a whole only if it has none of the ranges', () => {
    const exclusions = (...ranges: object[]) => split(17, { ranges }).map(({ excluded }) => excluded);
    assert.deepEqual(exclusions(low, high), [[], []]);
    assert.deepEqual(exclusions(low), [[], ['10.0.128.0-10.0.255.255']]);
  });

  it('a pool goes to the part that contains it, and the other part has no pools', () => {
    const parts = split(17, { pools: [{ name: 'p', range: high }] });
    assert.deepEqual(
      parts.map(({ pools }) => pools?.length),
      [undefined, 1],
    );
  });
});
