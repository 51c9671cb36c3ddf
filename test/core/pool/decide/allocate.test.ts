import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { type AllocationSpec, withoutNulls } from '../../../../src/core/pool/decide/allocate.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { REASONS } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { rangesOf, refusalOf, Setting } from '../setting.ts';
import { busy } from './busy.ts';

describe('decideAllocate, a requested address', () => {
  const cooling_until = new Date(1_000_001 + 60_000).toISOString();
  const at = (ip: string) => ({ field: 'ip', ip, network: 'n' });
  const aside = (ip: string, field: string, more = {}) => ({ ...at(ip), set_aside: { ip, fields: [field], ...more } });
  const refused: readonly [string, Partial<AllocationSpec>, string, object][] = [
    ['not an IP address', { ip: 'x' }, 'invalid_address', at('x')],
    ['in another network', { ip: '10.0.1.5' }, 'invalid_address', at('10.0.1.5')],
    ['of the other IP family', { ip: '::a00:10' }, 'invalid_address', at('::a00:10')],
    [
      'the start of a block that runs past the end of the network',
      { ip: '10.0.0.254', count: 3 },
      'invalid_address',
      at('10.0.0.254'),
    ],
    ['allocated', { ip: '10.0.0.5' }, 'address_taken', { ...at('10.0.0.5'), vm_id: 'a' }],
    [
      'the start of a block that includes an allocated IP',
      { ip: '10.0.0.3', count: 3 },
      'address_taken',
      { ...at('10.0.0.5'), vm_id: 'a' },
    ],
    ['in its cool-down', { ip: '10.0.0.6' }, 'address_taken', { ...at('10.0.0.6'), cooling_until }],
    ['reserved for another owner', { ip: '10.0.0.7' }, 'address_reserved', at('10.0.0.7')],
    ['reserved', { ip: '10.0.0.8' }, 'address_reserved', aside('10.0.0.8', 'in_reservation', { reason: 'for r8' })],
    ['excluded', { ip: '10.0.0.9' }, 'address_reserved', at('10.0.0.9')],
    ['the gateway', { ip: '10.0.0.1' }, 'address_reserved', at('10.0.0.1')],
    ['the network address', { ip: '10.0.0.0' }, 'address_reserved', at('10.0.0.0')],
    ['the broadcast address', { ip: '10.0.0.255' }, 'address_reserved', at('10.0.0.255')],
    ['outside the allocation ranges', { ip: '10.0.0.200' }, 'address_reserved', aside('10.0.0.200', 'outside_ranges')],
    [
      'the start of a block that extends beyond the allocation ranges',
      { ip: '10.0.0.198', count: 4 },
      'address_reserved',
      aside('10.0.0.200', 'outside_ranges'),
    ],
  ];
  for (const [what, wish, code, details] of refused) {
    it(`an allocation is refused if the requested address is ${what}`, () => {
      const { setting, network } = busy();
      assert.deepEqual(
        refusalOf(() => setting.decide(network, 'x', wish)),
        { code, details },
      );
    });
  }

  it('an allocation is refused if a concurrent request has already chosen the requested address', () => {
    const { setting, network } = busy();
    network.freeSpace.earmark(20n, 23n);
    assert.equal(refusalOf(() => setting.decide(network, 'x', { ip: '10.0.0.22' })).code, 'conflict');
  });

  it('a release does not free an address that a request in progress has chosen', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    assert.equal(setting.allocate(network, 'a'), '10.0.0.1');
    network.freeSpace.earmark(1n, 1n);
    setting.release(network, 'a');
    assert.equal(setting.allocate(network, 'b'), '10.0.0.2');
    network.freeSpace.clearEarmark(1n);
    assert.equal(setting.allocate(network, 'c'), '10.0.0.1');
  });

  it('addresses chosen by requests in progress still count as available, but addresses in their cool-down do not', () => {
    const { setting, network } = busy();
    const before = network.available;
    setting.release(network, 'a');
    network.freeSpace.earmark(4n, 6n); // for the owner of .5, by name: .4 was free, .5 and .6 are cooling
    assert.equal(network.available, before);
    network.freeSpace.clearEarmark(4n);
    assert.equal(network.available, before);
    assert.equal(network.free.has(4n), true);
    assert.equal(network.free.has(5n), false);
  });

  it('an owner can request an address that is reserved for it, or that it released and is still in its cool-down', () => {
    const { setting, network } = busy();
    assert.equal(setting.allocate(network, 'b', { ip: '10.0.0.6' }), '10.0.0.6');
    assert.equal(setting.allocate(network, 'c', { ip: '10.0.0.7' }), '10.0.0.7');
    assert.equal(network.cooldown.cooling, 0n);
  });

  it('a VM that already has an allocation in a network is refused if it asks for a different address or a different number of addresses', () => {
    const { setting, network } = busy();
    setting.allocate(network, 'r', { count: 3 });
    const details = { network: 'n', ip: '10.0.0.5', vm_id: 'a' };
    const held = { network: 'n', ip: '10.0.0.2', vm_id: 'r' };
    const table: readonly [string, Partial<AllocationSpec>, object][] = [
      ['a', { ip: '10.0.0.50' }, { field: 'ip', ...details }],
      ['a', { count: 2 }, { field: 'count', ...details }],
      ['r', { ip: '10.0.0.3' }, { field: 'ip', ...held }],
      ['r', { count: 1 }, { field: 'count', ...held }],
    ];
    for (const [owner, wish, expected] of table) {
      const refusal = refusalOf(() => setting.decide(network, owner, wish));
      assert.deepEqual(refusal, { code: 'address_mismatch', details: expected });
    }
    assert.deepEqual(setting.decide(network, 'r', { ip: '10.0.0.2', count: 3 }), []);
    assert.deepEqual(setting.decide(network, 'r'), []);
  });
});

describe('decideAllocate, a prefix', () => {
  const six = () => {
    const setting = new Setting();
    return { setting, network: setting.add('n', 'fd00::/112') };
  };

  it('a request for a specific IPv6 prefix is refused if its first address is not aligned to the prefix length', () => {
    const { setting, network } = six();
    assert.deepEqual(
      refusalOf(() => setting.decide(network, 'x', { ip: 'fd00::12', prefixLength: 126 })),
      { code: 'invalid_address', details: { field: 'ip', ip: 'fd00::12', network: 'n' } },
    );
  });

  it('only IPv6 networks delegate prefixes', () => {
    const { setting, network } = busy();
    for (const prefixLength of [24, 30, 32]) {
      assert.deepEqual(
        refusalOf(() => setting.decide(network, 'x', { prefixLength })),
        { code: 'invalid_request', details: { field: 'prefix_length' } },
      );
    }
  });

  it('an allocation request with both a prefix length and a count of addresses is rejected', () => {
    const { setting, network } = six();
    assert.deepEqual(
      refusalOf(() => setting.decide(network, 'x', { prefixLength: 126, count: 4 })),
      { code: 'invalid_request', details: { field: 'count' } },
    );
  });

  it('after an IPv6 network is resized to a /112, a request for a host address with prefix length 112 allocates one address, not a prefix', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::100/120');
    const resize = (cidr: string) =>
      setting.apply(decideUpdateNetwork(setting.pool, network, { cidr: parseCidr(cidr)! }, setting.origin));
    resize('fd00::/112');
    assert.equal(setting.allocate(network, 'a', { ip: 'fd00::100', prefixLength: 112 }), 'fd00::100');
    setting.release(network, 'a');
    resize('fd00::180/121');
    assert.equal(setting.allocate(network, 'b', { ip: 'fd00::180', prefixLength: 121 }), 'fd00::180-fd00::1ff');
  });

  it('a VM that has a delegated IPv6 prefix gets "address_mismatch" if it asks for a plain range of the same size, and vice versa', () => {
    const { setting, network } = six();
    setting.allocate(network, 'prefix', { prefixLength: 126 });
    setting.allocate(network, 'range', { count: 4 });
    setting.allocate(network, 'one');
    const table: readonly [string, Partial<AllocationSpec>, string][] = [
      ['prefix', {}, 'prefix_length'],
      ['prefix', { count: 4 }, 'count'],
      ['prefix', { prefixLength: 125 }, 'prefix_length'],
      ['range', { prefixLength: 126 }, 'prefix_length'],
      ['one', { prefixLength: 128 }, 'prefix_length'],
    ];
    for (const [owner, wish, field] of table) {
      const { code, details } = refusalOf(() => setting.decide(network, owner, wish));
      assert.deepEqual([code, details.field], ['address_mismatch', field]);
    }
    assert.deepEqual(setting.decide(network, 'prefix', { prefixLength: 126 }), []);
    assert.deepEqual(setting.decide(network, 'range', { count: 4 }), []);
    assert.deepEqual(setting.decide(network, 'one'), []);
  });
});

describe('decideAllocate, when there is none', () => {
  it('the error for an exhausted network says how many addresses are allocated or in cool-down, and when to retry', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/29', { cooldown_seconds: 60 });
    for (const vm of ['a', 'b', 'c', 'd', 'e', 'f']) setting.allocate(network, vm);
    const full = { network: 'n', vrf: 'default', cidr: '10.0.0.0/29', vm_id: 'x', nic: '', allocated: 6 };
    const refusal = () => refusalOf(() => setting.decide(network, 'x'));
    assert.deepEqual(refusal(), { code: 'pool_exhausted', details: full });
    setting.release(network, 'c');
    setting.pass(20);
    setting.release(network, 'd');
    const details = { ...full, allocated: 4, cooling: 2, retry_after: 40 };
    assert.deepEqual(refusal(), { code: 'pool_exhausted', details });
    setting.pass(41);
    assert.equal(setting.allocate(network, 'x'), '10.0.0.3');
  });

  it('a request for consecutive addresses fails with "pool_exhausted" if no gap is large enough, and allocates none of them', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/29');
    setting.allocate(network, 'a', { ip: '10.0.0.4' });
    assert.equal(refusalOf(() => setting.decide(network, 'x', { count: 4 })).code, 'pool_exhausted');
    assert.equal(setting.allocate(network, 'x', { count: 3 }), '10.0.0.1-10.0.0.3');
  });

  it('a network that is being drained refuses new allocations, and keeps existing ones', () => {
    const { setting, network } = busy();
    setting.apply(decideUpdateNetwork(setting.pool, network, { drain: true }, setting.origin));
    assert.deepEqual(
      refusalOf(() => setting.decide(network, 'x')),
      { code: 'network_draining', details: { network: 'n', status: 'deprecated' } },
    );
    assert.deepEqual(setting.decide(network, 'a'), []);
  });

  it('a request for an IPv6 prefix is rejected if the prefix is larger than the network or longer than /128', () => {
    const setting = new Setting();
    const network = setting.add('n', 'fd00::/56');
    for (const prefixLength of [55, 129]) {
      assert.deepEqual(
        refusalOf(() => setting.decide(network, 'x', { prefixLength })),
        { code: 'invalid_request', details: { field: 'prefix_length' } },
      );
    }
    assert.equal(setting.allocate(network, 'x', { prefixLength: 64 }), 'fd00::-fd00::ffff:ffff:ffff:ffff');
    assert.equal(setting.allocate(network, 'y', { prefixLength: 64 }), 'fd00:0:0:1::-fd00::1:ffff:ffff:ffff:ffff');
  });
});

describe('decideAllocate, the terms of a request', () => {
  const mac = '52:54:00:00:00:01';

  it('a repeated request is refused if it names a pool that does not exist', () => {
    const { setting, network } = busy();
    assert.deepEqual(
      refusalOf(() => setting.decide(network, 'a', { pool: 'typo' })),
      { code: 'invalid_request', details: { field: 'pool', network: 'n' } },
    );
  });

  it('a request for more addresses than the network has is invalid, because no release could help', () => {
    const { setting, network } = busy();
    const codeFor = (count: number) => refusalOf(() => setting.decide(network, 'x', { count })).code;
    assert.deepEqual([codeFor(254), codeFor(255)], ['pool_exhausted', 'invalid_request']);
  });

  it("a request may repeat the length of a VM's subnet, and then gets one address", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { subnet_length: 30 });
    assert.equal(setting.allocate(network, 'a', { prefixLength: 30 }), '10.0.0.2');
  });

  it('a lease must end in the future', () => {
    const { setting, network } = busy();
    assert.equal(refusalOf(() => setting.decide(network, 'x', { expires_at: setting.now })).code, 'invalid_request');
    assert.equal(setting.decide(network, 'x', { expires_at: setting.now + 1 })[0].ttl, 1);
  });

  it('a new allocation records the host that reports it, and nothing else of the report', () => {
    const { setting, network } = busy();
    const [plain] = setting.decide(network, 'x');
    const [reported] = setting.decide(network, 'x', { report: { host: 'hv1', migrating: true } });
    assert.deepEqual(reported, { ...plain, host: 'hv1' });
  });

  it("a new allocation is refused another VM's MAC if the network requires unique MACs", () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/28', { unique_mac: true });
    setting.allocate(network, 'a', { attributes: { mac } });
    assert.equal(refusalOf(() => setting.decide(network, 'b', { attributes: { mac } })).code, 'mac_taken');
  });

  it('null, undefined, and a derived MAC set no attribute', () => {
    const attributes = { hostname: 'auto', mac: 'auto', description: null, host: undefined };
    assert.deepEqual(withoutNulls(attributes), { hostname: 'auto' });
    assert.deepEqual(withoutNulls({ mac }), { mac });
  });

  it('an allocation records that it ends a cool-down only if all its addresses were cooling', () => {
    const { setting, network } = busy();
    const endedBy = (count: number) => setting.decide(network, 'b', { ip: '10.0.0.6', count })[0].was_cooling_until;
    setting.apply([
      {
        type: 'reservation_removed',
        network: 'n',
        reservation: 'r7',
        range: '10.0.0.7',
        reason: 'removed',
        ...setting.origin,
      },
    ]);

    assert.deepEqual([endedBy(1), endedBy(2)], [setting.now + 60_000, undefined]);
  });

  it("a floating address may skip another VM's cool-down only if both NICs have the same name", () => {
    const { setting, network } = busy();
    setting.allocate(network, 'lb1/vip', { ip: '10.0.0.20' });
    setting.release(network, 'lb1/vip');
    const takeover = { ip: '10.0.0.20', attributes: { floating: true } };

    assert.equal(refusalOf(() => setting.decide(network, 'lb2/eth0', takeover)).code, 'address_taken');
    assert.equal(setting.allocate(network, 'lb2/vip', takeover), '10.0.0.20');
  });

  it('the refusal of an excluded address says how to replace its exclusion, and no other, with a reservation', () => {
    const adviceWith = (excluded: string[], expected: RegExp) => {
      const setting = new Setting();
      const network = setting.add('n', '10.0.0.0/28', { excluded: rangesOf(excluded) });
      assert.throws(() => setting.decide(network, 'a', { ip: '10.0.0.5' }), { message: expected });
    };

    adviceWith(['10.0.0.5'], /reservation add 10\.0\.0\.5 .* --exclude 10\.0\.0\.5-$/);
    adviceWith(['10.0.0.2', '10.0.0.5'], /reservation add 10\.0\.0\.5 .* --exclude 10\.0\.0\.5-$/);
  });
});

describe("decideAllocate, a hypervisor's own address", () => {
  const ip = '10.0.0.20';

  function start() {
    const { setting, network } = busy();
    const reserveForHost = () =>
      setting.apply([
        {
          type: 'reservation_added',
          network: 'n',
          reservation: 'own',
          range: ip,
          reason: `${REASONS.host}hv1`,
          ...setting.origin,
        },
      ]);
    return { setting, network, reserveForHost };
  }

  it('a floating address may have it only if the request has neither a MAC nor a host, as a guest would', () => {
    const { setting, network, reserveForHost } = start();
    reserveForHost();

    for (const guest of [
      { attributes: { floating: true, mac: 'auto' } },
      { attributes: { floating: true }, report: { host: 'hv2' } },
    ]) {
      assert.equal(refusalOf(() => setting.decide(network, 'vip', { ip, ...guest })).code, 'address_reserved');
    }
    assert.equal(setting.allocate(network, 'vip', { ip, attributes: { floating: true } }), ip);
  });

  it('the hypervisor may have it inside a reservation for nobody only if the request allows that', () => {
    const { setting, network, reserveForHost } = start();
    setting.reserve(network, 'servers', '10.0.0.16-10.0.0.31');
    reserveForHost();

    assert.equal(refusalOf(() => setting.decide(network, 'hv1', { ip })).code, 'address_reserved');
    assert.equal(setting.allocate(network, 'hv1', { ip, inReservation: true }), ip);
  });

  it('the hypervisor may have it inside its own reservation, and another VM may not', () => {
    const { setting, network, reserveForHost } = start();
    setting.reserve(network, 'mine', '10.0.0.16-10.0.0.31', 'hv1');
    reserveForHost();

    assert.equal(refusalOf(() => setting.decide(network, 'web', { ip })).code, 'address_reserved');
    assert.equal(setting.allocate(network, 'hv1', { ip }), ip);
  });
});
