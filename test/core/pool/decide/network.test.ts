import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddress } from '../../../../src/base/net/address.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideMove } from '../../../../src/core/pool/decide/move.ts';
import {
  decideAddNetwork,
  decideRemoveNetwork,
  decideUpdateNetwork,
  type NetworkSpec,
} from '../../../../src/core/pool/decide/network.ts';
import { assertValidNetwork } from '../../../../src/core/pool/decide/network-validation.ts';
import { withRetired } from '../../../../src/core/pool/decide/retire.ts';
import { decideUnreserve } from '../../../../src/core/pool/decide/reservation.ts';
import { ownerOf, rangesOf, refusalOf, Setting } from '../setting.ts';

const gatewayOf = (text: string) => ({ gateway: parseAddress(text)! });

describe('decideAddNetwork', () => {
  const decide = (cidr: string, wish: NetworkSpec = {}) => {
    const setting = new Setting();
    setting.add('other', '10.0.0.0/16', { name: 'lab' });
    return decideAddNetwork(setting.pool, 'n', { ...wish, cidr: parseCidr(cidr)! }, setting.origin);
  };

  it('a new network has a gateway only if one is specified', () => {
    const [event] = decide('172.16.0.0/24');
    assert.ok(event?.type === 'network_added' && event.gateway === undefined);
  });

  const cidr = '172.16.0.0/24';
  const refused: readonly [string, string, NetworkSpec, string, object][] = [
    ['the network address as gateway', cidr, gatewayOf('172.16.0.0'), 'invalid_request', { field: 'gateway' }],
    ['the broadcast address as gateway', cidr, gatewayOf('172.16.0.255'), 'invalid_request', { field: 'gateway' }],
    [
      'a gateway beyond its end',
      cidr,
      gatewayOf('172.16.1.1'),
      'invalid_request',
      { field: 'gateway', outside_gateway: '172.16.1.1' },
    ],
    ['a gateway of the other family', cidr, gatewayOf('::ac10:1'), 'invalid_request', { field: 'gateway' }],
    ['an exclusion outside', cidr, { excluded: rangesOf(['172.16.1.1']) }, 'invalid_request', { field: 'excluded' }],
    [
      'an exclusion that begins outside',
      cidr,
      { excluded: rangesOf(['172.15.255.255-172.16.0.3']) },
      'invalid_request',
      { field: 'excluded' },
    ],
    [
      'an exclusion that ends outside',
      cidr,
      { excluded: rangesOf(['172.16.0.250-172.16.1.2']) },
      'invalid_request',
      { field: 'excluded' },
    ],
    [
      'a range larger than the network',
      cidr,
      { ranges: rangesOf(['172.16.0.0/16']) },
      'invalid_request',
      { field: 'ranges' },
    ],
    ['a range of the other family', cidr, { ranges: rangesOf(['::/96']) }, 'invalid_request', { field: 'ranges' }],
    ['a network that is too large', '10.0.0.0/7', {}, 'invalid_request', { field: 'cidr' }],
    ['a network for special use', '0.0.0.0/8', {}, 'invalid_request', { field: 'cidr', special_use: 'this network' }],
    ['an IPv6 network that is too large', '2000::/7', {}, 'invalid_request', { field: 'cidr' }],
    [
      'a CIDR inside another network',
      '10.0.3.0/24',
      {},
      'network_overlap',
      { field: 'cidr', network: 'other', cidr: '10.0.0.0/16' },
    ],
    [
      'a CIDR that contains another network',
      '10.0.0.0/8',
      {},
      'network_overlap',
      { field: 'cidr', network: 'other', cidr: '10.0.0.0/16' },
    ],
    ['the name of another network', cidr, { name: 'lab' }, 'network_exists', { field: 'name', network: 'other' }],
    [
      'a name that is the ID of another network',
      cidr,
      { name: 'other' },
      'network_exists',
      { field: 'name', network: 'other' },
    ],
  ];
  for (const [what, text, wish, code, details] of refused) {
    it(`a request to add a network is refused if it specifies ${what}`, () =>
      assert.deepEqual(
        refusalOf(() => decide(text, wish)),
        { code, details },
      ));
  }

  for (const text of ['0.0.0.0/8', '10.1.0.0/31', '10.1.0.0/32', '2000::/16', 'fd00::/127', 'fd00::/128', '::/64']) {
    it(`the network ${text} can be added if special-use ranges are allowed`, () =>
      assert.equal(decide(text, { special: true }).length, 1));
  }
});

describe('decideUpdateNetwork', () => {
  /** 10.0.0.64/26 with gateway .65; a has .70, r has .100 to .103; .110 is reserved. */
  function used() {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.64/26', {
      gateway: '10.0.0.65',
      excluded: rangesOf(['10.0.0.90-10.0.0.92']),
      name: 'lab',
    });
    setting.add('other', '10.0.1.0/24', { name: 'red' });
    setting.allocate(network, 'a', { ip: '10.0.0.70' });
    setting.allocate(network, 'r', { ip: '10.0.0.100', count: 4 });
    setting.reserve(network, 'r1', '10.0.0.110');
    const decide = (wish: NetworkSpec) => decideUpdateNetwork(setting.pool, network, wish, setting.origin);
    return { setting, network, decide };
  }
  const to = (text: string, wish: NetworkSpec = {}): NetworkSpec => ({ cidr: parseCidr(text)!, ...wish });

  it('a network update stores nothing if its values equal the current ones, even if the exclusions are written differently', () => {
    const { decide } = used();
    assert.deepEqual(decide({ excluded: rangesOf(['10.0.0.92', '10.0.0.90/31']) }), []);
    for (const wish of [
      {},
      { strategy: 'round-robin' },
      to('10.0.0.64/26'),
      { drain: false },
      { ranges: [] },
    ] as const) {
      assert.deepEqual(decide(wish), []);
    }
  });

  it('a network update keeps the settings that it omits, and removes those that it sets to null', () => {
    const { setting, decide } = used();
    const kept = { type: 'network_updated', network: 'n', cidr: '10.0.0.64/26', excluded: ['10.0.0.90-10.0.0.92'] };
    assert.deepEqual(decide({ strategy: 'lowest' }), [
      { ...kept, gateway: '10.0.0.65', name: 'lab', strategy: 'lowest', changed: ['strategy'], ...setting.origin },
    ]);
    assert.deepEqual(decide({ name: null, gateway: null, tags: ['x'], cooldown_seconds: 9, drain: true }), [
      {
        ...kept,
        gateway: null,
        strategy: 'round-robin',
        tags: ['x'],
        cooldown_seconds: 9,
        drain: true,
        changed: ['gateway', 'name', 'tags', 'cooldown_seconds', 'drain'],
        ...setting.origin,
      },
    ]);
  });

  const a = { ip: '10.0.0.70', vm_id: 'a' };
  const r = { ip: '10.0.0.100', vm_id: 'r' };
  const left = (...allocations: object[]) => ({ network: 'n', count: 2, allocations });
  const refused: readonly [string, NetworkSpec, string, object][] = [
    ['an exclusion outside', { excluded: rangesOf(['10.0.1.0']) }, 'invalid_request', { field: 'excluded' }],
    ['another IP family', to('fd00::/64'), 'invalid_request', { field: 'cidr' }],
    [
      'a CIDR without its gateway',
      to('10.0.0.68/30', { ranges: [] }),
      'invalid_request',
      { field: 'gateway', outside_gateway: '10.0.0.65' },
    ],
    [
      'to grow over another',
      to('10.0.0.0/23'),
      'network_overlap',
      { field: 'cidr', network: 'other', cidr: '10.0.1.0/24' },
    ],
    ['the name of another network', { name: 'red' }, 'network_exists', { field: 'name', network: 'other' }],
    [
      'ranges that leave out existing allocations',
      { ranges: rangesOf(['10.0.0.71-10.0.0.102']) },
      'network_in_use',
      left(a, r),
    ],
    [
      'ranges that split an allocation',
      { ranges: rangesOf(['10.0.0.65-10.0.0.101', '10.0.0.103']) },
      'network_in_use',
      left(r),
    ],
    ['an allocated address as gateway', gatewayOf('10.0.0.102'), 'network_in_use', left(r)],
    [
      'a CIDR that leaves out an existing reservation',
      to('10.0.0.64/27'),
      'network_in_use',
      { network: 'n', reservations: ['r1'] },
    ],
  ];
  for (const [what, wish, code, details] of refused) {
    it(`a network update is refused if it specifies ${what}`, () =>
      assert.deepEqual(
        refusalOf(() => used().decide(wish)),
        { code, details },
      ));
  }

  it('a network update refuses a CIDR whose broadcast address is allocated', () => {
    const { setting, network, decide } = used();
    setting.apply(decideUnreserve(network, 'r1', 'removed', setting.origin));
    setting.allocate(network, 'b', { ip: '10.0.0.71' });
    const refusal = refusalOf(() => decide(to('10.0.0.64/29')));
    const allocations = [{ ip: '10.0.0.71', vm_id: 'b' }, r];
    assert.deepEqual(refusal, { code: 'network_in_use', details: { network: 'n', count: 3, allocations } });
  });

  it('shrinking a network is refused if the IP ranges that it is configured to allocate from would no longer fit', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24', { ranges: rangesOf(['10.0.0.10-10.0.0.200']) });
    const decide = (wish: NetworkSpec) => decideUpdateNetwork(setting.pool, network, wish, setting.origin);
    assert.deepEqual(
      refusalOf(() => decide(to('10.0.0.0/25'))),
      { code: 'invalid_request', details: { field: 'ranges' } },
    );
    assert.equal(decide(to('10.0.0.0/25', { ranges: [] })).length, 1);
  });

  it('enlarging a network at both ends keeps its allocations, and makes the added addresses available', () => {
    const { setting, network, decide } = used();
    setting.apply(decide(to('10.0.0.0/24')));
    assert.equal(network.byOwner(ownerOf('a')) && network.ipAt(network.byOwner(ownerOf('a'))!.offset), '10.0.0.70');
    assert.equal(setting.allocate(network, 'b'), '10.0.0.1');
    assert.equal(setting.allocate(network, 'c', { ip: '10.0.0.254' }), '10.0.0.254');
    assert.equal(setting.allocate(network, 'd', { ip: '10.0.0.127' }), '10.0.0.127', 'it was the broadcast address');
    assert.equal(network.allocated, 8n);
  });
});

describe('decideRemoveNetwork', () => {
  it('deleting a network that has allocations fails unless the network is drained and the deletion is forced', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24', { cooldown_seconds: 60, sticky_seconds: 60 });
    setting.allocate(network, 'a');
    const decide = (force: boolean) => decideRemoveNetwork(network, force, setting.origin);
    const details = { network: 'n', count: 1, allocations: [{ ip: '10.0.0.1', vm_id: 'a' }] };
    for (const force of [false, true]) {
      assert.deepEqual(
        refusalOf(() => decide(force)),
        { code: 'network_in_use', details },
      );
    }
    setting.apply(decideUpdateNetwork(setting.pool, network, { drain: true }, setting.origin));
    assert.equal(refusalOf(() => decide(false)).code, 'network_in_use');
    const [released, removed, ...rest] = decide(true);
    assert.ok(released?.type === 'ip_released' && released.reason === 'network_removed');
    assert.deepEqual([released.cooling_until, released.sticky_until], [undefined, undefined]);
    assert.deepEqual([removed?.type, rest], ['network_removed', []]);
    setting.apply(decide(true));
    assert.equal(setting.pool.find('n'), undefined);
  });
});

describe('the settings of a network', () => {
  it('a fixed MAC must belong to an address of the network', () => {
    const meta = { fixed_macs: { '10.0.1.5': '52:54:00:00:00:01' } };
    assert.deepEqual(
      refusalOf(() => new Setting().add('n', '10.0.0.0/24', { meta })),
      { code: 'invalid_request', details: { field: 'fixed_macs' } },
    );
  });

  it('a prefix length cannot exceed the length of an address', () => {
    const cidr = { ...parseCidr('10.0.0.0/32'), prefixLength: 33 };
    assert.throws(() => assertValidNetwork(new Setting().pool, undefined, 'default', cidr, {}), {
      code: 'invalid_request',
      message: /must be from \/8 to \/32/,
    });
  });

  it('subnet_length cannot change while the network has an allocation', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24', { subnet_length: 30 });
    setting.allocate(network, 'a');

    const change = () => decideUpdateNetwork(setting.pool, network, { subnet_length: null }, setting.origin);
    assert.throws(change, { code: 'network_in_use', message: /subnet_length cannot change/ });
  });

  it('a change that retires no address stores no list of retired addresses', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    const [updated] = decideUpdateNetwork(setting.pool, network, { description: 'lab' }, setting.origin);
    assert.deepEqual(
      withRetired(updated, { before: [network], cidr: network.cidr, ends: [], at: setting.now }),
      updated,
    );
  });

  it('a move to the VRF that a network is already in changes nothing', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24', { vrf: 'blue' });
    assert.deepEqual(decideMove(setting.pool, network, 'blue', setting.origin), []);
  });
});
