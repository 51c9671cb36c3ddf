import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseRange } from '../../../../src/base/net/range.ts';
import { Setting } from '../setting.ts';

/** A network in which VMs have the first addresses, in their order. */
function filled(cidr: string, vms: readonly string[], settings: { cooldown_seconds?: number } = {}) {
  const setting = new Setting();
  const network = setting.add('n', cidr, { sticky_seconds: 600, ...settings });
  for (const vm of vms) setting.allocate(network, vm);
  return { setting, network };
}

describe('sticky addresses', () => {
  it('an address that is kept for its previous owner (sticky) is not allocated to others while another address is free', () => {
    const { setting, network } = filled('10.0.0.0/28', ['a', 'b', 'c']);
    for (const vm of ['a', 'b']) setting.release(network, vm);
    assert.equal(network.available, 13n, 'they count as free');
    assert.equal(setting.allocate(network, 'new'), '10.0.0.4');
    assert.equal(setting.allocate(network, 'range', { count: 2 }), '10.0.0.5-10.0.0.6');
    assert.equal(setting.allocate(network, 'b'), '10.0.0.2');
    assert.equal(setting.allocate(network, 'a'), '10.0.0.1');
  });

  it('an address that is kept for its previous owner (sticky) goes to another VM that requests it explicitly', () => {
    const { setting, network } = filled('10.0.0.0/28', ['a']);
    setting.release(network, 'a');
    assert.equal(setting.allocate(network, 'new', { ip: '10.0.0.1' }), '10.0.0.1');
    assert.equal(setting.allocate(network, 'a'), '10.0.0.2');
  });

  it('addresses kept for their previous owners (sticky) go to new VMs when nothing else is free, the earliest released first', () => {
    const { setting, network } = filled('10.0.0.0/29', ['a', 'b', 'c', 'd', 'e', 'f']);
    for (const vm of ['c', 'a', 'f', 'b']) setting.release(network, vm);
    assert.equal(setting.allocate(network, 'new1'), '10.0.0.3');
    assert.equal(setting.allocate(network, 'new2'), '10.0.0.1');
    assert.equal(setting.allocate(network, 'b'), '10.0.0.2', 'released last, it is still there');
    assert.equal(setting.allocate(network, 'new3'), '10.0.0.6');
  });

  const pools = [{ name: 'web', range: parseRange('10.0.0.2-10.0.0.4')! }];
  for (const [what, cidr, settings, spec, round] of [
    ['single addresses', '10.0.0.0/29', {}, {}, 6],
    ['the addresses of a pool', '10.0.0.0/29', { pools }, { pool: 'web' }, 3],
    ['addresses whose cool-down has ended', '10.0.0.0/29', { cooldown_seconds: 1 }, {}, 6],
    ['subnets', '10.0.0.0/28', { subnet_length: 30 }, {}, 4],
    ['ranges', '10.0.0.0/29', {}, { count: 2 }, 3],
    ['prefixes', 'fd00::/62', {}, { prefixLength: 64 }, 4],
  ] as const) {
    it(`if only sticky addresses are left, successive short-lived VMs get each in turn instead of the same one, tested with ${what}`, () => {
      const setting = new Setting();
      const network = setting.add('n', cidr, { sticky_seconds: 600, ...settings });
      const given = Array.from({ length: 4 * round }, (_, n) => {
        const ip = setting.allocate(network, `vm${n}`, spec);
        setting.release(network, `vm${n}`);
        setting.pass(2);
        return ip;
      });
      assert.equal(new Set(given).size, round);
      assert.deepEqual(given.slice(round), given.slice(0, -round));
    });
  }

  it('if a request chooses the oldest sticky address and then fails, the next request gets that address', () => {
    const { setting, network } = filled('10.0.0.0/29', ['a', 'b', 'c', 'd', 'e', 'f']);
    for (const vm of ['c', 'a', 'f']) setting.release(network, vm);
    network.freeSpace.earmark(3n, 3n);
    assert.equal(setting.allocate(network, 'new1'), '10.0.0.1');
    network.freeSpace.clearEarmark(3n);
    assert.equal(setting.allocate(network, 'new2'), '10.0.0.3');
  });

  it('a request for consecutive addresses takes those kept for previous owners (sticky) if it fits nowhere else', () => {
    const { setting, network } = filled('10.0.0.0/29', ['a', 'b', 'c', 'd', 'e']);
    for (const vm of ['b', 'c']) setting.release(network, vm);
    assert.equal(setting.allocate(network, 'range', { count: 2 }), '10.0.0.2-10.0.0.3');
  });

  it('an address that is kept for its previous owner (sticky) is free for any VM once sticky_seconds have passed', () => {
    const { setting, network } = filled('10.0.0.0/28', ['a', 'b']);
    setting.release(network, 'a');
    setting.pass(601);
    assert.equal(setting.allocate(network, 'new'), '10.0.0.1');
  });

  it('an address that is kept for its previous owner (sticky) goes to another VM only after its cool-down', () => {
    const { setting, network } = filled('10.0.0.0/30', ['a', 'b'], { cooldown_seconds: 60 });
    setting.release(network, 'a');
    assert.throws(() => setting.allocate(network, 'new'), { code: 'pool_exhausted' });
    setting.pass(61);
    assert.equal(setting.allocate(network, 'new'), '10.0.0.1');
  });
});
