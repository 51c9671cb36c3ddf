import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { PoolError } from '../../../src/base/errors.ts';
import { type Config, OFFLINE } from '../../../src/config/config.ts';
import { parseAddress } from '../../../src/base/net/address.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { parseRange } from '../../../src/base/net/range.ts';
import { decideAddNetwork, decideUpdateNetwork, type NetworkSpec } from '../../../src/core/pool/decide/network.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { DefaultNetwork } from '../../../src/server/wiring/default-network.ts';

const ORIGIN = { at: 1, actor: 'a', request_id: 'r' };
const cidr = (text: string) => parseCidr(text) ?? assert.fail(text);
const address = (text: string) => parseAddress(text) ?? assert.fail(text);
const NO_AGENTS = { hosts: { isGuarded: () => false }, tenants: { ownerOf: (): string | undefined => undefined } };
const range = (text: string) => parseRange(text) ?? assert.fail(text);

/** A start with --network on a folder with the network `default`, or on an empty one. */
function start(allocation: string | undefined, network: string | undefined) {
  const pool = new AddressSpace();
  if (allocation !== undefined) {
    for (const event of decideAddNetwork(pool, 'default', { cidr: cidr(allocation) }, ORIGIN)) pool.apply(event);
  }
  return new DefaultNetwork(
    { ...OFFLINE, network: network === undefined ? undefined : cidr(network) },
    pool,
    NO_AGENTS,
  );
}

/** Starts twice or more on one pool. Each start has its flags; `change` is made through the API. */
function restarts(surroundings = NO_AGENTS) {
  const pool = new AddressSpace();
  const apply = (events: readonly PoolEvent[]) => events.forEach((event) => pool.apply(event));
  return {
    start: (settings: Partial<Config>) => {
      const network = new DefaultNetwork({ ...OFFLINE, ...settings }, pool, surroundings);
      const isEmpty = pool.find('default') === undefined;
      network.accept(ORIGIN, isEmpty);
      apply(network.settle(ORIGIN, isEmpty));
      const { gatewayText, settings: stored } = pool.network('default');
      return { gateway: gatewayText, excluded: stored.excluded, strategy: stored.strategy, log: network.differences };
    },
    change: (spec: NetworkSpec) => apply(decideUpdateNetwork(pool, pool.network('default'), spec, ORIGIN)),
  };
}

describe('a change through the API', () => {
  const flags = { gateway: address('172.16.0.1'), exclude: [range('172.16.0.5')], strategy: 'lowest' } as const;
  const change = { gateway: address('172.16.0.9'), excluded: [range('172.16.0.7')], strategy: 'random' } as const;
  const changed = { gateway: '172.16.0.9', excluded: ['172.16.0.7'], strategy: 'random' };

  it('a network setting changed through the API survives a restart with the same serve flags, and the log says that the flags have no effect', () => {
    const site = restarts();
    site.start(flags);
    site.change(change);
    for (const { log, ...network } of [site.start(flags), site.start(flags)]) {
      assert.deepEqual(network, changed);
      assert.equal(log.filter((line) => line.includes(' has no effect: ')).length, 3, log.join('\n'));
    }
    assert.deepEqual(site.start({}), { ...changed, log: [] });
  });

  it('restarting the server with a changed --exclude keeps the exclusions from the API, but a changed --gateway is refused', () => {
    const site = restarts();
    site.start(flags);
    site.change(change);
    const { excluded, log } = site.start({ exclude: [range('172.16.0.6')] });
    assert.deepEqual([excluded, log], [['172.16.0.6-172.16.0.7'], []]);
    assert.throws(() => site.start({ gateway: address('172.16.0.3') }), { code: 'data_mismatch' });
  });

  it('a start lifts only the exclusions that --exclude has lost, and is silent about those from the API', () => {
    const site = restarts();
    const startWith = (...texts: string[]) => {
      const { excluded, log } = site.start({ exclude: texts.map(range) });
      return [excluded, log];
    };
    startWith('172.16.0.10-172.16.0.19');
    site.change({ excludedChanges: { add: [range('172.16.0.50')] } });

    assert.deepEqual(startWith('172.16.0.10-172.16.0.19'), [['172.16.0.10-172.16.0.19', '172.16.0.50'], []]);
    assert.deepEqual(startWith('172.16.0.12-172.16.0.20'), [
      ['172.16.0.12-172.16.0.20', '172.16.0.50'],
      ['--exclude 172.16.0.12-172.16.0.20 no longer excludes 172.16.0.10-172.16.0.11'],
    ]);
    assert.deepEqual(startWith()[0], ['172.16.0.50']);
  });
});

describe('--network at a later start', () => {
  const flag = (text: string, more: Partial<Config> = {}) => ({ network: cidr(text), ...more });

  it('the server refuses to restart with a --network of a different prefix length, and suggests "ippool network resize"', () => {
    for (const first of [flag('172.16.0.0/24'), {}]) {
      const site = restarts();
      site.start(first);
      site.change({ description: 'no longer the example' });
      for (const text of ['172.16.0.128/25', '172.16.0.0/23']) {
        const message = new RegExp(`ippool network resize default --cidr ${text}`);
        assert.throws(() => site.start(flag(text)), { code: 'data_mismatch', message });
      }
    }
  });

  for (const resized of ['10.1.0.0/23', '10.1.0.0/25']) {
    it(`after the default network is resized from a /24 to ${resized}, the server restarts with either the old or the new CIDR in --network`, () => {
      const site = restarts();
      site.start(flag('10.1.0.0/24'));
      site.change({ cidr: cidr(resized) });
      assert.match(site.start(flag('10.1.0.0/24')).log.join(), /has no effect/);
      assert.deepEqual(site.start(flag(resized)).log, []);
      assert.throws(() => site.start(flag('10.1.0.0/24')), { code: 'data_mismatch' });
    });
  }

  it('a restart with a changed --network logs a warning instead of failing if the stored data does not say which --network was used before', () => {
    const site = restarts();
    site.start(flag('10.1.0.0/24'));
    site.change({ flags: {} });
    assert.match(site.start(flag('10.1.0.128/25')).log.join(), /has no effect/);
    assert.throws(() => site.start(flag('10.1.0.0/25')), { code: 'data_mismatch' });
  });

  it('after the default network has been enlarged, a cluster node starts with either the old or the new CIDR in --network', () => {
    const site = restarts();
    const node = (text: string) => site.start(flag(text, { etcd: ['http://127.0.0.1:1'] }));
    node('10.1.0.0/24');
    assert.throws(() => node('10.1.0.128/25'), { code: 'data_mismatch' });
    site.change({ cidr: cidr('10.1.0.0/22') });
    assert.deepEqual(node('10.1.0.0/22').log, []);
    for (const text of ['10.1.0.0/24', '10.1.0.0/23']) assert.match(node(text).log.join(), /has no effect/);
  });
});

describe('the example', () => {
  const own = { network: cidr('10.10.0.0/24') };

  it('the log says that a new --network has replaced the example', () => {
    const site = restarts();
    site.start({});
    assert.deepEqual(site.start(own).log, [
      '--network 10.10.0.0/24 replaces 172.16.0.0/24 of the unused example network',
    ]);
    assert.deepEqual(site.start(own).log, []);
  });

  it('the example stays while an agent serves it, and the advice adds a network beside it', () => {
    const site = restarts({ ...NO_AGENTS, hosts: { isGuarded: () => true } });
    site.start({});
    assert.throws(() => site.start(own), { code: 'data_mismatch', message: /run: ippool network add 10\.10\.0\.0/ });
  });

  it("a cluster's example stays, and the advice needs no data folder", () => {
    const site = restarts();
    const etcd = ['http://127.0.0.1:1'];
    site.start({ etcd });
    const message = /start without --network, and run: ippool network resize default --cidr \S+ --gateway first$/;
    assert.throws(() => site.start({ ...own, etcd }), { code: 'data_mismatch', message });
  });

  it("an unchanged --network does not undo a change to the example's addresses through the API", () => {
    const site = restarts();
    site.start(own);
    site.change({ cidr: cidr('172.16.0.0/24'), gateway: 'first' });
    assert.throws(() => site.start(own), { code: 'data_mismatch' });
  });
});

describe('a network with the name default', () => {
  function poolWith(...networks: [id: string, cidr: string, name?: string][]) {
    const pool = new AddressSpace();
    for (const [id, text, name] of networks) {
      for (const event of decideAddNetwork(pool, id, { cidr: cidr(text), name }, ORIGIN)) pool.apply(event);
    }
    return pool;
  }
  const config = { ...OFFLINE, network: cidr('172.16.0.0/24') };

  it('the log says that --network has no effect if another network has the name default', () => {
    const network = new DefaultNetwork(config, poolWith(['net-1', '10.10.0.0/24', 'default']), NO_AGENTS);
    network.accept(ORIGIN, false);
    assert.deepEqual(network.settle(ORIGIN, false), []);
    assert.match(network.differences.join(), /^--network 172\.16\.0\.0\/24 has no effect: the network net-1 /);
  });

  it("a tenant's network with the name default does not stand in for the server's own", () => {
    const pool = poolWith(['net-1', '10.10.0.0/24', 'default']);
    const network = new DefaultNetwork(config, pool, { ...NO_AGENTS, tenants: { ownerOf: () => 'blue' } });
    assert.equal(network.settle(ORIGIN, false)[0]?.type, 'network_added');
  });

  it('the log warns if --network adds the deleted default again while VMs use another network', () => {
    const pool = poolWith(['net-1', '10.10.0.0/24', 'prod']);
    pool.apply({ type: 'ip_allocated', network: 'net-1', ip: '10.10.0.2', vm_id: 'vm-1', nic: '', ...ORIGIN });
    const network = new DefaultNetwork(config, pool, NO_AGENTS);
    assert.equal(network.settle(ORIGIN, false).length, 1);
    assert.match(network.differences.join(), /IPPOOL_VM_NETWORK=net-1/);
  });

  it('data with two defaults still starts, the ID wins, and the other network can be changed', () => {
    const pool = poolWith(['net-1', '10.10.0.0/24', 'default'], ['default', '172.16.0.0/24']);
    const network = new DefaultNetwork(config, pool, NO_AGENTS);
    network.accept(ORIGIN, false);
    assert.equal(network.network?.id, 'default');
    assert.equal(decideUpdateNetwork(pool, pool.network('net-1'), { description: 'a' }, ORIGIN).length, 1);
  });
});

describe('the network of serve', () => {
  it('serve accepts the old or the new CIDR in --network after the default network has been enlarged', () => {
    start('10.0.0.0/23', '10.0.0.0/24').accept(ORIGIN, false);
    start('10.0.0.0/23', '10.0.0.0/23').accept(ORIGIN, false);
  });

  it('serve refuses to start if --network names a different network than the default network in its data', () => {
    for (const network of ['10.1.0.0/24', '10.0.0.0/22', 'fd00::/64']) {
      assert.throws(() => start('10.0.0.0/23', network).accept(ORIGIN, false), { code: 'data_mismatch' });
    }
  });

  it('the server sets a newly created default network to keep released addresses sticky for a day, but does not change an existing network', () => {
    const [added] = start(undefined, undefined).settle(ORIGIN, true);
    assert.equal(added?.type === 'network_added' && added.sticky_seconds, 86_400);
    assert.deepEqual(start('10.0.0.0/24', undefined).settle(ORIGIN, false), []);
  });

  it('serve creates the default network in an empty data folder, but recreates a removed one only if --network is given', () => {
    assert.equal(start(undefined, undefined).settle(ORIGIN, true).length, 1);
    assert.equal(start(undefined, undefined).settle(ORIGIN, false).length, 0);
    assert.equal(start(undefined, '10.0.0.0/24').settle(ORIGIN, false).length, 1);
    const recorded = start('10.0.0.0/24', '10.0.0.0/24').settle(ORIGIN, false);
    assert.deepEqual(
      recorded.map(({ type }) => type),
      ['network_updated'],
    );
  });

  it('serve refuses a loopback range as its default network, unless the data folder already exists', () => {
    const check = (data: string) =>
      new DefaultNetwork(
        { ...OFFLINE, memory: false, data, network: cidr('127.0.0.0/24') },
        new AddressSpace(),
        NO_AGENTS,
      ).check(ORIGIN);
    check(import.meta.dirname);
    assert.throws(() => check(join(import.meta.dirname, 'missing')), { code: 'usage' });
    assert.throws(() => start(undefined, '127.0.0.0/24').accept(ORIGIN, true), { code: 'usage' });
  });

  const misfits = [
    { flag: '--network', settings: { network: cidr('10.0.0.0/7') } },
    { flag: '--gateway', settings: { gateway: address('10.0.0.1') } },
    { flag: '--exclude', settings: { exclude: [range('10.0.0.1')] } },
  ];
  for (const { flag, settings } of misfits) {
    it(`an invalid default network is refused with an error that names ${flag}`, () => {
      const network = new DefaultNetwork({ ...OFFLINE, ...settings }, new AddressSpace(), NO_AGENTS);
      assert.throws(
        () => network.settle(ORIGIN, true),
        (error) => {
          assert.ok(error instanceof PoolError);
          assert.deepEqual([error.code, error.details.field], ['usage', flag]);
          assert.ok(error.cause instanceof PoolError);
          return error.message === `${flag}: ${error.cause.message}`;
        },
      );
    });
  }
});

describe('--subnet-length', () => {
  it('"serve --subnet-length" creates the default network without a gateway, and keeps it that way after restarts with or without the flag', () => {
    const site = restarts();
    for (const flags of [{ subnetLength: 30 }, { subnetLength: 30 }, {}]) {
      const { gateway, log } = site.start(flags);
      assert.deepEqual([gateway, log], [undefined, []]);
    }
    const message = /with a \/30 for each VM, which conflicts with --subnet-length 29/;
    assert.throws(() => site.start({ subnetLength: 29 }), { code: 'data_mismatch', message });
  });

  it('serve --subnet-length does not change an existing network, and names the command that does', () => {
    const site = restarts();
    site.start({});
    const message = /ippool network update default --subnet-length 30 --gateway none --db /;
    assert.throws(() => site.start({ subnetLength: 30 }), { code: 'data_mismatch', message });
    site.change({ subnet_length: 30, gateway: null });
    assert.deepEqual(site.start({ subnetLength: 30 }).log, []);
  });

  it('serve --subnet-length is refused with a gateway, and for IPv6', () => {
    for (const [flags, message] of [
      [{ gateway: address('172.16.0.1') }, /^--gateway: /],
      [{ network: cidr('fd00::/64') }, /^--subnet-length: /],
    ] as const) {
      assert.throws(() => restarts().start({ subnetLength: 30, ...flags }), { code: 'usage', message });
    }
  });
});
