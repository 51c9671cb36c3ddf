import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { needOf } from '../../../../src/core/pool/decide/allocate.ts';
import { whyNotWished } from '../../../../src/core/pool/decide/choice/wish.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { obstaclesIn } from '../manual/obstacles.ts';
import { ownerOf, refusalOf, rangesOf, Setting } from '../setting.ts';
import { busy } from './busy.ts';

describe('decideAllocate, the choice of a place', () => {
  it('an allocation prefers an address that is reserved for its owner', () => {
    const { setting, network } = busy();
    assert.equal(setting.allocate(network, 'c'), '10.0.0.7');
    assert.equal(setting.allocate(network, 'c/eth1'), '10.0.0.2', 'the reservation is for the first NIC');
  });

  it('a VM that releases its reserved address gets it again even during the cool-down', () => {
    const { setting, network } = busy();
    setting.allocate(network, 'c');
    setting.release(network, 'c');
    assert.equal(setting.allocate(network, 'c'), '10.0.0.7');
  });

  it("a VM's claim to its previous address ends on time, even before the server has cleaned up", () => {
    const ipAfter = (seconds: number, spec: object, meanwhile?: (setting: Setting, network: Network) => void) => {
      const setting = new Setting();
      const network = setting.add('n', '10.0.0.0/28', spec);
      setting.allocate(network, 'a', { ip: '10.0.0.9' });
      setting.release(network, 'a');
      meanwhile?.(setting, network);
      setting.now += seconds * 1000;
      return setting.allocate(network, 'a');
    };
    for (const spec of [{ sticky_seconds: 60 }, { cooldown_seconds: 60 }]) {
      assert.deepEqual([ipAfter(59, spec), ipAfter(60, spec)], ['10.0.0.9', '10.0.0.1']);
    }
    const endCooldownEarly = (setting: Setting, network: Network) => {
      setting.apply(decideUpdateNetwork(setting.pool, network, { cooldown_seconds: 0 }, setting.origin));
      setting.allocate(network, 'b', { ip: '10.0.0.9', attributes: { floating: true } });
      setting.release(network, 'b');
    };
    assert.equal(ipAfter(20, { cooldown_seconds: 60, sticky_seconds: 10 }, endCooldownEarly), '10.0.0.1');
  });

  it('a VM does not get its previous address outside the ranges back while another request is getting it', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { sticky_seconds: 60, ranges: rangesOf(['10.0.0.1-10.0.0.7']) });
    setting.allocate(network, 'a', { ip: '10.0.0.9', outsideRanges: true });
    setting.release(network, 'a');
    network.freeSpace.earmark(9n, 9n);
    assert.equal(setting.decide(network, 'a')[0]!.ip, '10.0.0.1');
    network.freeSpace.clearEarmark(9n);
    assert.equal(setting.allocate(network, 'a'), '10.0.0.9');
  });

  it('a granted wish moves the position of round-robin only if the strategy would have chosen that address too', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28');
    const positionAfter = (vm: string, wish: string) => (
      setting.allocate(network, vm, { wish }),
      network.cursor.position
    );
    const first = positionAfter('a', '10.0.0.1');
    assert.equal(positionAfter('b', '10.0.0.9'), first);
    assert.notEqual(positionAfter('c', '10.0.0.2'), first);
  });

  it('a VM with a reserved range gets the address that it had before in that range', () => {
    const { setting, network } = busy();
    setting.reserve(network, 'r20', '10.0.0.20-10.0.0.29', 'd');
    setting.allocate(network, 'd', { ip: '10.0.0.24' });
    setting.release(network, 'd');
    assert.equal(setting.allocate(network, 'd'), '10.0.0.24');
  });

  it("a VM does not get an address from its reservation if the network's fixed_macs setting ties that address to a different MAC", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', {
      meta: { fixed_macs: { '10.0.0.4': '52:54:00:00:00:04', '10.0.0.8': '52:54:00:00:00:08' } },
    });
    const attributes = { mac: '52:54:00:00:00:01' };
    setting.reserve(network, 'r4', '10.0.0.4-10.0.0.5', 'a/eth0');
    setting.reserve(network, 'r8', '10.0.0.8', 'b/eth0');
    assert.equal(setting.allocate(network, 'a/eth0', { attributes }), '10.0.0.5');
    assert.equal(refusalOf(() => setting.decide(network, 'b/eth0', { attributes })).code, 'address_reserved');
  });

  it("an allocation from a VM's reserved range skips the gateway, excluded addresses, and the broadcast address", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { gateway: '10.0.0.4', excluded: rangesOf(['10.0.0.9']) });
    setting.reserve(network, 'r', '10.0.0.0/28', 'a');
    assert.equal(setting.allocate(network, 'a', { count: 4 }), '10.0.0.5-10.0.0.8');
    setting.release(network, 'a');
    assert.equal(setting.allocate(network, 'a', { count: 5 }), '10.0.0.10-10.0.0.14');
    setting.release(network, 'a');
    assert.equal(refusalOf(() => setting.decide(network, 'a', { count: 6 })).code, 'pool_exhausted');
    assert.equal(refusalOf(() => setting.decide(network, 'a', { ip: '10.0.0.14', count: 2 })).code, 'address_reserved');
    assert.equal(refusalOf(() => setting.decide(network, 'a', { ip: '10.0.0.3', count: 2 })).code, 'address_reserved');
  });

  it('a VM gets an unreserved address if its IPv6 reservation lies outside the ranges that the network allocates from', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/64', { ranges: rangesOf(['fd00::8000:0:0:0/65']) });
    setting.reserve(network, 'r', 'fd00::/65', 'a');
    assert.equal(setting.allocate(network, 'a'), 'fd00::8000:0:0:0');
  });

  it('a delegated IPv6 prefix is aligned, even if it comes from a reservation or its owner had an unaligned range before', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/120', { sticky_seconds: 60 });
    setting.allocate(network, 'b', { ip: 'fd00::85', count: 4 });
    setting.release(network, 'b');
    assert.equal(setting.allocate(network, 'b', { prefixLength: 126 }), 'fd00::-fd00::3');
    setting.reserve(network, 'r', 'fd00::41-fd00::4f', 'a');
    assert.equal(setting.allocate(network, 'a', { prefixLength: 126 }), 'fd00::44-fd00::47');
  });

  it('the first prefix of an IPv6 network is not delegated while its addresses are being allocated to another VM or are in cool-down', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/120', { cooldown_seconds: 60 });
    network.freeSpace.earmark(0n, 0n);
    assert.equal(setting.allocate(network, 'a', { prefixLength: 127 }), 'fd00::2-fd00::3', 'it is being given');
    network.freeSpace.clearEarmark(0n);
    assert.equal(setting.allocate(network, 'b', { prefixLength: 127 }), 'fd00::-fd00::1');
    setting.release(network, 'b');
    assert.equal(setting.allocate(network, 'c', { prefixLength: 127 }), 'fd00::4-fd00::5', 'it is cooling');
    assert.equal(setting.allocate(network, 'b', { prefixLength: 127 }), 'fd00::-fd00::1', 'it comes back');
  });

  it("a request for a /128 prefix never gets the IPv6 network's own first address", () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/120');
    const named = { ip: 'fd00::', prefixLength: 128 };
    assert.equal(refusalOf(() => setting.decide(network, 'a', named)).code, 'address_reserved');
    assert.equal(setting.allocate(network, 'a', { prefixLength: 128 }), 'fd00::1');
    setting.release(network, 'a');
    setting.reserve(network, 'r', 'fd00::/126', 'b');
    assert.equal(setting.allocate(network, 'b', { prefixLength: 128 }), 'fd00::1');
  });

  it('with cooldown_policy "oldest", a full network reuses an address in cool-down, but not one that has since been excluded', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/29', { cooldown_seconds: 60, cooldown_policy: 'oldest' });
    setting.allocate(network, 'a', { count: 4 });
    setting.allocate(network, 'b', { count: 2 });
    setting.release(network, 'a');
    const wish = { excluded: rangesOf(['10.0.0.1-10.0.0.2']) };
    setting.apply(decideUpdateNetwork(setting.pool, network, wish, setting.origin));
    assert.equal(setting.allocate(network, 'c'), '10.0.0.3');
  });

  it("the IP of a network's router or DNS server is allocated only on explicit request, or to the VM for which it is reserved", () => {
    const setting = new Setting();
    const meta = {
      dns_servers: ['10.0.0.1', '10.0.0.4', '::10.0.0.3'],
      routes: [{ to: '10.0.0.0/8', via: '10.0.0.2' }],
    };
    const network = setting.add('a', '10.0.0.0/29', { meta, cooldown_seconds: 60 });
    setting.reserve(network, 'dns', '10.0.0.4', 'dns');
    assert.equal(setting.allocate(network, 'dns'), '10.0.0.4');
    assert.equal(setting.allocate(network, 'router', { ip: '10.0.0.2' }), '10.0.0.2');
    setting.release(network, 'router');
    const others = ['router', 'b', 'c'].map((vm) => setting.allocate(network, vm));
    assert.deepEqual(others, ['10.0.0.3', '10.0.0.5', '10.0.0.6'], 'also for a VM that had one');
    setting.pass(61);
    assert.equal(refusalOf(() => setting.allocate(network, 'd')).code, 'pool_exhausted');
    assert.equal(network.available, 0n);
    setting.apply(decideUpdateNetwork(setting.pool, network, { meta: { routes: null } }, setting.origin));
    assert.equal(setting.allocate(network, 'd'), '10.0.0.2');
  });
});

describe('a range or a prefix beside other addresses', () => {
  const poolOf = (range: string) => ({ name: 'p', range: rangesOf([range])[0] });

  it('the first prefix of a network is not delegated if it leaves the pool, or if one of its addresses is taken or reserved', () => {
    const firstPrefix = (spec: object, prepare?: (setting: Setting, network: Network) => unknown) => {
      const setting = new Setting();
      const network = setting.add('n', 'fd00::/120', spec);
      prepare?.(setting, network);
      return setting.allocate(network, 'a', { prefixLength: 126 });
    };
    assert.deepEqual(
      [
        firstPrefix({ pools: [poolOf('fd00::2-fd00::3')] }),
        firstPrefix({}, (setting, network) => setting.allocate(network, 'b', { ip: 'fd00::3' })),
        firstPrefix({}, (setting, network) => setting.reserve(network, 'r', 'fd00::')),
      ],
      Array(3).fill('fd00::4-fd00::7'),
    );
  });

  it('a range begins at the oldest sticky address where it fits, and a prefix contains that address', () => {
    for (const [spec, expected] of [
      [{ count: 2 }, 'fd00::b-fd00::c'],
      [{ count: 3 }, 'fd00::b-fd00::d'],
      [{ prefixLength: 127 }, 'fd00::c-fd00::d'],
    ] as const) {
      const setting = new Setting();
      const network = setting.add('n', 'fd00::/124', { sticky_seconds: 60 });
      for (let last = 1; last < 16; last++) setting.allocate(network, last.toString(16));
      for (const vm of ['9', 'b', 'd', 'c', '1', '2', '3']) setting.release(network, vm);
      assert.equal(setting.allocate(network, 'new', spec), expected);
    }
  });

  it('the first prefix of a network is chosen if it contains the oldest sticky address', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/125', { sticky_seconds: 60 });
    setting.allocate(network, 'older', { count: 3 });
    setting.allocate(network, 'newer', { count: 4 });
    for (const vm of ['older', 'newer']) setting.release(network, vm);
    assert.equal(setting.allocate(network, 'new', { prefixLength: 126 }), 'fd00::-fd00::3');
  });

  it('a range begins at the first place where it fits among sticky addresses that were released together', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { sticky_seconds: 60 });
    setting.allocate(network, 'a', { count: 14 });
    setting.release(network, 'a');
    setting.allocate(network, 'b', { ip: '10.0.0.2' });
    assert.equal(setting.allocate(network, 'c', { count: 4 }), '10.0.0.3-10.0.0.6');
  });

  it('a range is refused if it ends in a pool, and the refusal of a taken range names its first taken address', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { pools: [poolOf('10.0.0.8-10.0.0.9')] });
    setting.allocate(network, 'a', { ip: '10.0.0.3', count: 3 });
    const refusalAt = (ip: string) => refusalOf(() => setting.decide(network, 'b', { ip, count: 2 }));
    assert.equal(refusalAt('10.0.0.7').code, 'invalid_address');
    assert.deepEqual([refusalAt('10.0.0.2').details.ip, refusalAt('10.0.0.4').details.ip], ['10.0.0.3', '10.0.0.4']);
  });

  it('a range or a prefix does not begin at the address that is pinned to its MAC', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/120');
    const attributes = { mac: '52:54:00:00:00:01' };
    setting.obstacles = obstaclesIn(network, [{ kind: 'pin', ip: 'fd00::8', ...attributes }]);
    assert.equal(setting.allocate(network, 'a', { count: 2, attributes }), 'fd00::1-fd00::2');
    assert.equal(setting.allocate(network, 'b', { prefixLength: 128, attributes }), 'fd00::3');
    assert.equal(setting.allocate(network, 'c', { attributes: { ...attributes, floating: true } }), 'fd00::4');
    assert.equal(setting.allocate(network, 'd', { attributes }), 'fd00::8');
  });

  it('a VM gets its previous address back only for a request of the same size', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { sticky_seconds: 60, ranges: rangesOf(['10.0.0.1-10.0.0.9']) });
    for (const [vm, ip, count] of [
      ['a', '10.0.0.6', 2],
      ['b', '10.0.0.12', 2],
    ] as const) {
      setting.allocate(network, vm, { ip, count, outsideRanges: true });
      setting.release(network, vm);
    }
    assert.equal(setting.allocate(network, 'a'), '10.0.0.1');
    assert.equal(setting.allocate(network, 'b', { count: 2 }), '10.0.0.2-10.0.0.3', 'it lies outside the ranges');
  });

  it("a /128 prefix is not its owner's previous address if that lies outside the ranges", () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/120', { sticky_seconds: 60, ranges: rangesOf(['fd00::1-fd00::9']) });
    setting.allocate(network, 'a', { ip: 'fd00::20', outsideRanges: true });
    setting.release(network, 'a');
    assert.equal(setting.allocate(network, 'a', { prefixLength: 128 }), 'fd00::1');
  });

  it('with cooldown_policy "oldest", an address in cool-down goes neither to a range, nor to a second request while the first is being stored', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/30', { cooldown_seconds: 60, cooldown_policy: 'oldest' });
    for (const vm of ['a', 'b']) setting.allocate(network, vm);
    for (const vm of ['a', 'b']) setting.release(network, vm);
    assert.equal(refusalOf(() => setting.decide(network, 'c', { count: 2 })).code, 'pool_exhausted');
    network.freeSpace.earmark(1n, 1n);
    assert.equal(setting.allocate(network, 'd'), '10.0.0.2');
  });

  it('a request for a derived MAC gets its previous address back, although a device was seen there', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { sticky_seconds: 60 });
    setting.allocate(network, 'a', { ip: '10.0.0.6' });
    setting.release(network, 'a');
    setting.obstacles = obstaclesIn(network, [{ kind: 'device', ip: '10.0.0.6', mac: '52:54:00:00:00:01' }]);
    assert.equal(setting.allocate(network, 'a', { attributes: { mac: 'auto' } }), '10.0.0.6');
  });
});

describe('a reservation for any NIC of a VM', () => {
  it("an address that is reserved for a VM without naming a NIC becomes the VM's fixed address, not its floating address", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    setting.reserve(network, 'r', '10.0.0.50', 'alder');
    assert.equal(setting.allocate(network, 'alder/vip', { attributes: { floating: true } }), '10.0.0.1');
    assert.equal(setting.allocate(network, 'alder/eth0'), '10.0.0.50');
  });

  it('a floating address can demand an address that is reserved for its VM', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    setting.reserve(network, 'r', '10.0.0.50', 'alder');
    const demand = { ip: '10.0.0.50', attributes: { floating: true } };
    assert.equal(setting.allocate(network, 'alder/vip', demand), '10.0.0.50');
  });
});

describe('the return to a previous address', () => {
  /** The VM `a` has had 10.0.0.9, which is still sticky. */
  function afterRelease(spec = {}, terms = {}, prepare?: (setting: Setting, network: Network) => void) {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { sticky_seconds: 60, ...spec });
    prepare?.(setting, network);
    setting.allocate(network, 'a', { ip: '10.0.0.9', ...terms });
    setting.release(network, 'a');
    return { setting, network };
  }
  const ranges = rangesOf(['10.0.0.1-10.0.0.7']);
  const reserveForNobody = (setting: Setting, network: Network) => setting.reserve(network, 'r', '10.0.0.9');

  it("a repair gets the address that it names, whether or not that is the VM's previous address outside the ranges", () => {
    const { setting, network } = afterRelease({ ranges }, { outsideRanges: true });
    for (const ip of ['10.0.0.9', '10.0.0.3']) {
      assert.equal(setting.decide(network, 'a', { ip, isRepair: true })[0].ip, ip);
    }
  });

  it('a VM may wish for its own sticky address', () => {
    const { setting, network } = afterRelease();
    const need = needOf(setting.pool, network, { owner: ownerOf('a'), attributes: {} }, undefined, 1n);
    assert.equal(whyNotWished(network, 9n, need, setting.now), undefined);
  });

  it('a VM does not return to an address outside the ranges if the network now consists of its ranges only', () => {
    const { setting, network } = afterRelease({ gateway: '10.0.0.14', ranges }, { outsideRanges: true });
    setting.apply(decideUpdateNetwork(setting.pool, network, { meta: { point_to_point: true } }, setting.origin));
    assert.equal(setting.allocate(network, 'a'), '10.0.0.1');
  });

  it('a VM returns into an older reservation for nobody, also if the addresses only cool and are not sticky', () => {
    const cooling = { sticky_seconds: 0, cooldown_seconds: 60 };
    const { setting, network } = afterRelease(cooling, { inReservation: true }, reserveForNobody);
    assert.equal(setting.allocate(network, 'a'), '10.0.0.9');
  });

  it("a VM returns into a reservation only if its release is dated at most five seconds ahead of this node's clock", () => {
    const ipIfAheadBy = (ms: number) => {
      const { setting, network } = afterRelease({}, { inReservation: true }, reserveForNobody);
      setting.now -= ms;
      return setting.decide(network, 'a')[0].ip;
    };
    assert.deepEqual([ipIfAheadBy(5000), ipIfAheadBy(5001)], ['10.0.0.9', '10.0.0.1']);
  });
});

it("a pin gives its NIC an address of ippool's own machine, which may be that very guest", () => {
  const setting = new Setting();
  const network = setting.add('n', '10.0.0.0/29');
  const mac = '52:54:00:00:00:01';
  const within = ({ first }) => (first === 4n ? [{ kind: 'server', offset: 4n }] : []);
  const server = { kinds: ['server'], version: 0, in: () => ({ within }) };
  setting.obstacles = obstaclesIn(network, [{ kind: 'pin', ip: '10.0.0.4', mac }]).with(server);
  assert.equal(setting.allocate(network, 'ippool', { attributes: { mac } }), '10.0.0.4');
});
