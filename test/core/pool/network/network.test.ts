import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddress } from '../../../../src/base/net/address.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideUpdateNetwork, type NetworkSpec } from '../../../../src/core/pool/decide/network.ts';
import { rangesOf, Setting } from '../setting.ts';

/** 10.0.0.0/24: .1 gateway, .5 allocated, .6 cooling, .30 to .39 excluded, .250 held for a pending decision. */
function busy() {
  const setting = new Setting();
  const network = setting.add('n', '10.0.0.0/24', {
    gateway: '10.0.0.1',
    excluded: rangesOf(['10.0.0.30-10.0.0.39']),
    cooldown_seconds: 60,
  });
  setting.allocate(network, 'a', { ip: '10.0.0.5' });
  setting.allocate(network, 'b', { ip: '10.0.0.6' });
  setting.release(network, 'b');
  network.freeSpace.earmark(250n, 250n);
  const change = (wish: NetworkSpec) => {
    const events = decideUpdateNetwork(setting.pool, network, wish, setting.origin);
    assert.equal(events.length, 1);
    setting.apply(events);
    return events;
  };
  return { setting, network, change };
}

const freeOf = ({ free }: ReturnType<typeof busy>['network']) =>
  Array.from({ length: 256 }, (_, at) => at).filter((at) => free.has(BigInt(at)));

describe('Network.reshape', () => {
  it("changing only a network's name, description, tags, or drain flag does not recompute its free addresses", () => {
    const { network, change } = busy();
    const { free, assignable: layout } = network;
    change({ description: 'second floor', tags: ['x'], name: 'lab', drain: true });
    assert.equal(network.free, free);
    assert.equal(network.assignable, layout);
    assert.equal(network.settings.description, 'second floor');
  });

  const changes: readonly [string, NetworkSpec, readonly number[], readonly number[]][] = [
    ['more exclusions', { excluded: rangesOf(['10.0.0.4-10.0.0.7', '10.0.0.30-10.0.0.40']) }, [4, 7, 40], []],
    ['fewer exclusions', { excluded: rangesOf(['10.0.0.31-10.0.0.39']) }, [], [30]],
    ['another gateway', { gateway: parseAddress('10.0.0.9')! }, [9], [1]],
    ['no gateway', { gateway: null }, [], [1]],
    ['a limited allocation range', { ranges: rangesOf(['10.0.0.0-10.0.0.252']) }, [253, 254], []],
  ];
  for (const [what, wish, less, more] of changes) {
    it(`updating a network to have ${what} adjusts its set of free addresses without rebuilding the set`, () => {
      const { network, change } = busy();
      const { free } = network;
      const expected = new Set([...freeOf(network), ...more]);
      for (const at of less) expected.delete(at);
      change(wish);
      assert.equal(network.free, free);
      assert.deepEqual(
        freeOf(network),
        [...expected].sort((a, b) => a - b),
      );
    });
  }

  it('excluding addresses and then removing the exclusion keeps allocated addresses and those in cool-down from becoming free', () => {
    const { network, change } = busy();
    const before = freeOf(network);
    change({ excluded: rangesOf(['10.0.0.0/24']) });
    assert.deepEqual(freeOf(network), []);
    change({ excluded: rangesOf(['10.0.0.30-10.0.0.39']) });
    assert.deepEqual(freeOf(network), before);
  });

  it('enlarging a network makes the added addresses and the former broadcast address free', () => {
    const { network, change } = busy();
    const before = freeOf(network);
    change({ cidr: parseCidr('10.0.0.0/23')! });
    assert.deepEqual(freeOf(network), [...before, 255]);
    assert.equal(network.free.has(300n), true);
  });
});
