// The order and the timing of the work, which a real server cannot show. bind.integration.test.ts has the rest.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RenumberingTable } from '../../src/plan/renumbering/table.ts';
import { AddressSpace } from '../../src/pool/address-space.ts';
import type { PoolEvent } from '../../src/pool/events.ts';
import { type DnsRecord, txtData, type Update } from '../../src/site-dns/message.ts';
import { SiteDns } from '../../src/site-dns/site-dns.ts';

const COMMON = { network: 'default', at: 0, actor: 'test', request_id: 'r' };

function allocated(index: number): PoolEvent {
  const ip = `10.0.${index >> 8}.${index & 255}`;
  return { type: 'ip_allocated', ip, vm_id: `vm${index}`, nic: '', hostname: `vm${index}`, ...COMMON };
}

function recordsOf(index: number): DnsRecord[] {
  const [name, data] = [`vm${index}.vm.test`, `10.0.${index >> 8}.${index & 255}`];
  return [
    { name, type: 'A', ttl: 60, data },
    { name, type: 'TXT', ttl: 60, data: txtData('ippool-owner=site1', data) },
  ];
}

function setUp() {
  const pool = new AddressSpace();
  const state = {
    zone: [] as DnsRecord[],
    sent: [] as string[],
    transfers: 0,
    now: 0,
    isLeader: true,
    isDown: false,
    atBarrier: [] as PoolEvent[],
  };
  const answer = <T>(value: T) => (state.isDown ? Promise.reject(new Error('Down')) : Promise.resolve(value));
  const server = {
    address: 'test:53',
    probe: () => answer(undefined),
    async *transfer() {
      state.transfers++;
      yield await answer(state.zone);
    },
    async update(_zone: string, updates: readonly Update[]) {
      const code = await answer('NOERROR');
      for (const { type, name, class: kind } of updates.flatMap(({ changes }) => changes))
        if (type === 'A') state.sent.push(`${kind === 'NONE' ? '-' : '+'}${name}`);
      return code;
    },
  };
  const apply = (...events: PoolEvent[]) => {
    for (const event of events) pool.apply(event);
    dns.add({ events, position: '', source: 'live' });
  };
  const dns = new SiteDns({
    ...{ pool, server, renumberings: new RenumberingTable(), vrf: 'default', zones: ['vm.test'], owner: 'site1' },
    isLeader: () => state.isLeader,
    barrier: () => Promise.resolve(apply(...state.atBarrier.splice(0))),
    clock: () => state.now,
    log: { info: () => undefined, warn: () => undefined },
  });
  apply({
    type: 'network_added',
    cidr: '10.0.0.0/16',
    excluded: [],
    strategy: 'lowest',
    meta: { domain: 'vm.test' },
    ...COMMON,
  });
  return { dns, state, apply };
}

describe('SiteDns', () => {
  it('lets other work run during a comparison, and removes nothing that it has not reached yet', async () => {
    const { dns, state, apply } = setUp();
    const indexes = Array.from({ length: 400 }, (_, index) => index + 1);
    apply(...indexes.map(allocated));
    state.zone = indexes.flatMap(recordsOf);
    const turns = { before: 0, after: 0 };
    const count = () => {
      turns[state.transfers === 0 ? 'before' : 'after']++;
      immediate = setImmediate(count);
    };
    let immediate = setImmediate(count);
    await dns.sync();
    clearImmediate(immediate);
    assert.ok(turns.before >= 5 && turns.after >= 10, JSON.stringify(turns));
    assert.deepEqual(state.sent, []);
  });

  it('does not undo the updates of a node that was ahead of this one', async () => {
    const { dns, state } = setUp();
    state.zone = [1, 2].flatMap(recordsOf);
    state.atBarrier = [allocated(1)];
    await dns.sync();
    assert.deepEqual(state.sent, ['-vm2.vm.test']);
  });

  it('sends nothing unless it is the leader, and compares again when it becomes the leader', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    state.isLeader = false;
    apply(allocated(1));
    await dns.sync();
    assert.deepEqual([state.sent, dns.status.active], [[], false]);
    state.isLeader = true;
    await dns.sync();
    assert.deepEqual([state.sent, state.transfers], [['+vm1.vm.test'], 2]);
  });

  it('sends a change without a transfer, and restores a deleted record within five minutes', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    apply(allocated(1));
    await dns.sync();
    assert.deepEqual([state.sent, state.transfers], [['+vm1.vm.test'], 1]);
    state.now = 300_000;
    await dns.sync();
    assert.deepEqual(state.sent, ['+vm1.vm.test', '+vm1.vm.test']);
  });

  it('counts the lag from the first change that it could not send', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    [state.now, state.isDown] = [1000, true];
    apply(allocated(1));
    for (; state.now < 61_000; state.now += 15_000) await dns.sync();
    assert.deepEqual([dns.status.zones[0]?.lag_seconds, dns.status.zones[0]?.error], [60, 'Down']);
    state.isDown = false;
    await dns.sync();
    assert.deepEqual([dns.status.zones[0]?.lag_seconds, dns.status.zones[0]?.error], [0, null]);
    assert.deepEqual(state.sent, ['+vm1.vm.test']);
  });

  it('sends the last changes when it is closed', async () => {
    const { dns, state, apply } = setUp();
    await dns.sync();
    apply(allocated(1));
    await dns.close();
    assert.deepEqual(state.sent, ['+vm1.vm.test']);
  });
});
