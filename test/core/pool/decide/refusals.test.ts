// What the allocator tells a user who does not get an address. ../manual/choice.test.ts checks who gets which address.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeObstacle } from '../../../../src/base/obstacle-kinds.ts';
import { parseAddress } from '../../../../src/base/net/address.ts';
import { needOf } from '../../../../src/core/pool/decide/allocate.ts';
import { addressStateAt, whyUnavailable } from '../../../../src/core/pool/decide/choice/address-state.ts';
import { withinLimits } from '../../../../src/core/pool/decide/choice/room.ts';
import { whyNotWished } from '../../../../src/core/pool/decide/choice/wish.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { withRetired } from '../../../../src/core/pool/decide/retire.ts';
import { REASONS } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { decideHold } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import type { Stranger } from '../manual/state.ts';
import { roomOf, obstaclesIn } from '../manual/obstacles.ts';
import { ownerOf, rangesOf, refusalOf, Setting } from '../setting.ts';
import { Quotas } from '../../../../src/core/engine/limits/quotas.ts';
import { TokenTable } from '../../../../src/core/access/token-table.ts';

const MAC = '52:54:00:00:00:01';
const OTHER = '52:54:00:00:00:02';
const at = (last: number) => `10.0.0.${last}`;
const poolOf = (name: string, range: string, more = {}) => ({ name, range: rangesOf([range])[0], ...more });
const TOP = { pools: [poolOf('top', '10.0.0.5-10.0.0.6')] };

/** A network with the addresses 10.0.0.1 to 10.0.0.6, unless it gets another CIDR. */
function start(spec = {}, cidr = '10.0.0.0/29') {
  const setting = new Setting();
  const network = setting.add('n', cidr, spec);
  const give = (owner: string, last: number) => setting.allocate(network, owner, { ip: at(last) });
  return {
    setting,
    network,
    give,
    fill: (...lasts: number[]) => lasts.forEach((last) => give(`vm${last}`, last)),
    release: (owner: string, last: number) => {
      give(owner, last);
      setting.release(network, owner);
    },
    see: (kind: Stranger['kind'], mac: string, ...lasts: number[]) =>
      (setting.obstacles = obstaclesIn(
        network,
        lasts.map((last) => ({ kind, mac, ip: at(last) })),
      )),
  };
}

type Site = ReturnType<typeof start>;

describe('the reason why a wish is ignored', () => {
  const FIXED = { meta: { fixed_macs: { [at(3)]: OTHER } } };
  const CASES: [string, RegExp, object, ((site: Site) => unknown)?, object?][] = [
    [
      'the VM has a reservation',
      /^10.0.0.4 is reserved for a$/,
      {},
      ({ setting, network }) => setting.reserve(network, 'r', at(4), 'a'),
    ],
    ["the NIC's MAC is fixed", /belongs to 10.0.0.4$/, { meta: { fixed_macs: { [at(4)]: MAC } } }],
    ["the NIC's MAC is pinned", /^10.0.0.4 is pinned to the NIC's MAC$/, {}, ({ see }) => see('pin', MAC, 4)],
    ['the address has another fixed MAC', /has the fixed MAC 52:54:00:00:00:02: give/, FIXED],
    ['the address is pinned', /^pinned to a client/, {}, ({ see }) => see('pin', OTHER, 3)],
    ['a device uses the address', /^used by an unknown device$/, {}, ({ see }) => see('device', OTHER, 3)],
    [
      'a device may use the address',
      /^possibly used by an unknown device$/,
      {},
      ({ see }) => see('doubtful', OTHER, 3),
    ],
    ['the address is a DNS server', /is or was a router or server/, { meta: { dns_servers: [at(3)] } }],
    ['the address is in a pool', /in the pool low, which/, { pools: [poolOf('low', '10.0.0.2-10.0.0.3')] }],
    ['the address is sticky', /kept for its previous owner/, { sticky_seconds: 60 }, ({ release }) => release('b', 3)],
    [
      'the address lies outside the ranges, and is held for another NIC',
      /is reserved; /,
      { ranges: rangesOf(['10.0.0.4-10.0.0.6']) },
      ({ setting, network }) =>
        setting.apply(decideHold({ network, offset: 3n, owner: ownerOf('a/eth1'), macs: [] }, ['hv1'], setting.origin)),
    ],
    ['another NIC demands the address', /is demanded by another NIC$/, {}, undefined, { demandedByOthers: [3n] }],
  ];
  for (const [title, expected, spec, prepare, more] of CASES) {
    it(`a wish is ignored, and the reason is given, if ${title}`, () => {
      const site = start(spec);
      prepare?.(site);
      const { setting, network } = site;
      const request = { owner: ownerOf('a'), attributes: { mac: MAC }, wish: at(3), ...more };
      const need = needOf(setting.pool, network, request, setting.obstacles, 1n);
      const reason = whyNotWished(network, 3n, need, setting.now);
      assert.match(reason.kind ? describeObstacle(reason) : String(reason), expected);
      assert.notEqual(setting.allocate(network, 'a', request), at(3));
    });
  }

  it("a wish for another address of a VM's subnet is ignored, and the reason names the address that a VM gets", () => {
    const { setting, network } = start({ subnet_length: 30 }, '10.0.0.0/28');
    const need = needOf(setting.pool, network, { owner: ownerOf('a'), attributes: {} }, undefined, 1n);
    assert.match(String(whyNotWished(network, 5n, need, setting.now)), /10\.0\.0\.6/);
  });
});

describe('the reason why an address is not available', () => {
  it('each state of an address has its own explanation, which names the owner', () => {
    const { setting, network, give, release } = start({ cooldown_seconds: 60, sticky_seconds: 600 }, '10.0.0.0/28');
    release('early', 1);
    setting.pass(61);
    give('a', 2);
    give('', 3);
    release('b', 4);
    setting.apply([{ type: 'ip_allocated', network: 'n', ip: at(5), ...ownerOf(''), ...setting.origin }]);
    setting.apply(decideRelease(network, network.byOffset(5n)!, 'released', setting.origin));
    setting.reserve(network, 'the printer', at(6));
    const states = [0n, 1n, 2n, 3n, 4n, 5n, 6n, 7n].map((offset) => {
      const state = addressStateAt(network, offset);
      return [state.kind, whyUnavailable(network, offset, state)?.replace(/ before .*/, '')];
    });
    assert.deepEqual(states, [
      ['closed', 'it is the network address'],
      ['sticky', undefined],
      ['allocated', 'it is allocated to a'],
      ['allocated', 'it is allocated to an owner without a VM'],
      ['cooling', 'it is in cool-down: only b can get it'],
      ['cooling', 'it is in cool-down: only its last owner can get it'],
      ['reserved', 'it is reserved: for the printer'],
      ['free', undefined],
    ]);
    assert.throws(() => give('c', 3), { message: 'ip 10.0.0.3 is allocated to another owner' });
  });
});

describe('a network without a free address', () => {
  const fillAll = ({ fill }: Site) => fill(1, 2, 3, 4, 5, 6);
  const seeing = (kind: Stranger['kind']) => (site: Site) => (site.fill(1, 2, 3, 4), site.see(kind, OTHER, 5, 6));
  const ADDED = {
    type: 'reservation_added',
    network: 'n',
    reservation: 'r',
    range: '10.0.0.1-10.0.0.6',
    reason: REASONS.added_range,
  };
  const CASES: [string, string, RegExp, object, (site: Site) => unknown][] = [
    ['all are allocated', 'addresses', /pool$/, {}, fillAll],
    [
      'all are allocated, and a device was seen',
      'addresses',
      /pool$/,
      {},
      (site) => (fillAll(site), site.see('device', MAC, 1)),
    ],
    [
      'all are allocated, and one has a fixed MAC',
      'addresses',
      /pool$/,
      { meta: { fixed_macs: { [at(1)]: MAC } } },
      fillAll,
    ],
    ['all are allocated, also in the pools', 'addresses', /pool$/, TOP, fillAll],
    [
      'the rest is pinned',
      'pins',
      /10\.0\.0\.5 is pinned to a client by a static host of dnsmasq on hv1/,
      {},
      seeing('pin'),
    ],
    ['devices use the rest', 'devices', /is used by an unknown device/, {}, seeing('device')],
    [
      'guests have the rest as static addresses',
      'static_addresses',
      /is a static address of VM 100 \(guest\) on hv1/,
      {},
      seeing('static'),
    ],
    ['the rest is in a pool', 'pools', /in pools that a request must name/, TOP, ({ fill }) => fill(1, 2, 3, 4)],
    [
      'a resize has added the rest',
      'added_range',
      /pool: /,
      {},
      ({ setting }) => setting.apply([{ ...ADDED, ...setting.origin }]),
    ],
    [
      'one is cooling',
      'cooldown',
      /in pools/,
      { ...TOP, cooldown_seconds: 9 },
      ({ fill, release }) => (fill(1, 2, 3), release('b', 4)),
    ],
    [
      'one is cooling, and devices use the rest',
      'devices',
      /is used by an unknown device/,
      { cooldown_seconds: 9 },
      ({ release, see }) => (release('b', 1), see('device', OTHER, 2, 3, 4, 5, 6)),
    ],
    [
      'only one in a pool is cooling',
      'addresses',
      /pool$/,
      { ...TOP, cooldown_seconds: 9 },
      ({ fill, release }) => (fill(1, 2, 3, 4, 5), release('b', 6)),
    ],
    [
      'only a reserved one is cooling',
      'addresses',
      /pool$/,
      { cooldown_seconds: 9 },
      ({ setting, network, fill, release }) => (
        fill(1, 2, 3, 4, 5),
        release('b', 6),
        setting.reserve(network, 'r', at(6))
      ),
    ],
  ];
  for (const [title, cause, message, spec, prepare] of CASES) {
    it(`the refusal of an address and the report of a full network give the cause if ${title}`, () => {
      const site = start(spec);
      prepare(site);
      const { setting, network } = site;
      const { fits, limit } = roomOf(setting.pool, network, setting.obstacles);
      assert.deepEqual([fits, limit], [0n, cause]);
      assert.throws(() => setting.decide(network, 'a'), { code: 'pool_exhausted', message });
      const { hosts } = refusalOf(() => setting.decide(network, 'a')).details;
      assert.deepEqual(hosts, ['pins', 'static_addresses'].includes(cause) ? ['hv1'] : undefined);
    });
  }

  it('a full pool is named in the refusal, which does not advise other pools', () => {
    const { setting, network, fill } = start(TOP);
    fill(5, 6);
    const decide = () => setting.decide(network, 'a', { pool: 'top' });
    assert.equal(refusalOf(decide).details.pool, 'top');
    assert.throws(decide, { message: 'No available IPs in pool' });
  });

  it('a network or a pool counts as full when it has as many addresses as its quota allows', () => {
    for (const [spec, pool] of [
      [{ max_addresses: 2 }, undefined],
      [{ pools: [poolOf('low', '10.0.0.1-10.0.0.4', { max_addresses: 2 })] }, 'low'],
    ] as const) {
      const { setting, network, fill } = start(spec);
      const quotasOf = new Quotas(setting.pool, new TokenTable()).remaining({ actor: 'test', requestId: '' });
      const room = () => {
        const usual = withinLimits(roomOf(setting.pool, network), quotasOf);
        return pool ? usual.pools[0] : usual;
      };
      fill(1);
      assert.equal(room().fits, 1n);
      fill(2);
      assert.deepEqual([room().fits, room().limit], [0n, pool ? 'pool_quota' : 'network_quota']);
    }
  });

  it('the refusal names a former gateway only if the request could have that address by demanding it', () => {
    const { setting, network, fill } = start({ ...TOP, gateway: at(1) });
    const update = (spec: object) => setting.apply(decideUpdateNetwork(setting.pool, network, spec, setting.origin));
    fill(2, 3, 5, 6);
    setting.pass(1);
    const [moved] = decideUpdateNetwork(setting.pool, network, { gateway: parseAddress(at(4)) }, setting.origin);
    setting.apply([withRetired(moved, { before: [network], cidr: network.cidr, ends: [], at: setting.now })]);
    const refuses = (message: RegExp, spec = {}) =>
      assert.throws(() => setting.decide(network, 'a', spec), { message });
    refuses(/: 10\.0\.0\.1 is allocated only on request/);
    refuses(/pool$/, { pool: 'top' });
    refuses(/pool: no range of 2 addresses is free$/, { count: 2 });
    update({ excluded: rangesOf([at(1)]) });
    refuses(/pool$/);
    update({ excluded: [] });
    fill(1);
    refuses(/pool$/);
  });

  it('the refusal blames no pool if the network has none, and another NIC demands its last address', () => {
    const { setting, network, fill } = start();
    fill(1, 2, 3, 4, 5);
    assert.throws(() => setting.decide(network, 'a', { demandedByOthers: [6n] }), /pool$/);
  });

  it('the refusal of a range does not blame the pools for single addresses that are free', () => {
    const { setting, network, fill } = start(TOP);
    fill(2, 4, 5);
    assert.throws(() => setting.decide(network, 'a', { count: 2 }), /pool: no range of 2 addresses is free$/);
  });
});
