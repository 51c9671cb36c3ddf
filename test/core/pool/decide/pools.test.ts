import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { placeShares } from '../../../../src/core/pool/decide/shares.ts';
import { rangesOf, Setting } from '../setting.ts';

describe('the pools of a network', () => {
  const [low, high] = rangesOf(['10.0.0.1-10.0.0.4', '10.0.0.5-10.0.0.8']);
  const add = (...pools: object[]) => new Setting().add('n', '10.0.0.0/28', { pools });

  it('two pools cannot have the same name', () => {
    assert.throws(() => add({ name: 'p', range: low }, { name: 'p', range: high }), {
      code: 'invalid_request',
      message: /two pools have the name p/,
    });
  });

  it('a setting of a pool that is null or empty is not stored', () => {
    const { settings } = add({ name: 'p', range: low, ttl: null, purpose: '' });
    assert.deepEqual(settings.pools, [{ name: 'p', range: '10.0.0.1-10.0.0.4' }]);
  });
});

describe('placeShares', () => {
  const span = (first: bigint, last: bigint) => ({ first, last });
  const hosts = span(1n, 10n);

  it('a share whose size is unchanged stays where it is, also at either end of the network', () => {
    const shares = [
      { name: 'new', percent: 40 },
      { name: 'low', percent: 30, current: span(1n, 3n) },
      { name: 'high', percent: 20, current: span(9n, 10n) },
    ];
    const { placed } = placeShares(shares, { hosts, assignable: [hosts], fixed: [] });
    assert.deepEqual(Object.fromEntries(placed), { low: span(1n, 3n), new: span(4n, 7n), high: span(9n, 10n) });
  });

  it('the last share gives up the half address by which a pool with a range was rounded up', () => {
    const { placed } = placeShares([{ name: 'rest', percent: 45 }], {
      hosts,
      assignable: [hosts],
      fixed: [span(1n, 6n)],
    });
    assert.deepEqual(placed.get('rest'), span(7n, 10n));
  });
});
