import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Delivered } from '../../../../src/core/store/delivered.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import { reducersOf, poolEvents } from '../../../support/reducers.ts';
import { added, adopted, allocated, released, reserved } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

/** A node with a state of its own. */
async function nodeOn(t: TestContext, shelf: Shelf, options: Partial<LogStoreOptions>) {
  const reducers = reducersOf(new AddressSpace());
  const store = logStore(t, new MemoryEngine(shelf), { reducers, ...options });
  const delivered: Delivered[] = [];
  await store.open((batch) => {
    delivered.push(batch);
    for (const event of batch.events) reducers.apply(event);
  });
  return { store, reducers, delivered, events: () => delivered.flatMap(({ events }) => poolEvents(events)) };
}

// Two nodes that decide on the same state and do not know of each other: one of them is first.
describe('two nodes with one log', () => {
  /** Two nodes, after some commits that both have seen. */
  async function nodes(t: TestContext, before: readonly PoolEvent[] = []) {
    const shelf = new Shelf();
    const a = await nodeOn(t, shelf, { node: 'a' });
    const b = await nodeOn(t, shelf, { node: 'b' });
    for (const event of before) await a.store.commit([event]);
    await b.store.barrier();
    /** Commits one change at each in the same moment, and returns how they ended. */
    const race = async (ofA: readonly PoolEvent[], ofB: readonly PoolEvent[]) => {
      const ends = await Promise.allSettled([a.store.commit(ofA), b.store.commit(ofB)]);
      await Promise.all([a.store.barrier(), b.store.barrier()]);
      assert.deepEqual(a.events(), b.events(), 'both have seen the same, in the same order');
      return ends.map((end) => (end.status === 'fulfilled' ? 'ok' : (end.reason as { code: string }).code)).sort();
    };
    /** What leads to the state of a node that starts now. */
    const open = async () => [...(await nodeOn(t, shelf, { node: 'c' })).reducers.snapshot().events];
    return { a: a.store, b: b.store, eventsOf: { a: a.events, b: b.events }, race, open };
  }

  it('two cluster nodes see each commit at the same log position, and each node knows which commits it made itself', async (t) => {
    const shelf = new Shelf();
    const a = await nodeOn(t, shelf, { node: 'a' });
    const b = await nodeOn(t, shelf, { node: 'b' });
    await a.store.commit([added('default', '10.0.0.0/24')]);
    await b.store.barrier();
    await b.store.commit([allocated('vm1', '10.0.0.5')]);
    await a.store.barrier();
    assert.deepEqual(
      a.delivered.map(({ source }) => source),
      ['own', 'other'],
    );
    assert.deepEqual(
      b.delivered.map(({ source }) => source),
      ['other', 'own'],
    );
    assert.deepEqual(
      a.delivered.map(({ position }) => position),
      b.delivered.map(({ position }) => position),
    );
  });

  const ONE = ['conflict', 'ok'];
  const BOTH = ['ok', 'ok'];
  const NETWORK = added('default', '10.0.0.0/24');
  const RANGE = { end_ip: '10.0.0.11' };
  const MAC = { mac: '52:54:00:00:00:01' };
  const ONE_OWNER = [NETWORK, allocated('vm1', '10.0.0.5')];

  const races: readonly [string, readonly PoolEvent[], PoolEvent, PoolEvent, string[]][] = [
    ['different addresses and owners', [NETWORK], allocated('vm1', '10.0.0.5'), allocated('vm2', '10.0.0.6'), BOTH],
    ['the same address', [NETWORK], allocated('vm1', '10.0.0.5'), allocated('vm2', '10.0.0.5'), ONE],
    ['two allocations for the same owner', [NETWORK], allocated('vm1', '10.0.0.5'), allocated('vm1', '10.0.0.6'), ONE],
    ['a range and an address in it', [NETWORK], allocated('vm1', '10.0.0.4', RANGE), allocated('vm2', '10.0.0.9'), ONE],
    ['ranges that overlap', [NETWORK], allocated('vm1', '10.0.0.4', RANGE), allocated('vm2', '10.0.0.8', RANGE), ONE],
    [
      'the same stored id in two networks',
      [NETWORK, added('other', '10.1.0.0/24')],
      allocated('vm1', '10.0.0.5', { id: 'old' }),
      allocated('vm2', '10.1.0.5', { id: 'old', network: 'other' }),
      ONE,
    ],
    [
      'one MAC for two VMs, in a network with unique MACs',
      [{ ...NETWORK, unique_mac: true }],
      allocated('vm1', '10.0.0.5', MAC),
      allocated('vm2', '10.0.0.9', MAC),
      ONE,
    ],
    [
      'one MAC for two VMs, one of which has an address already',
      [{ ...NETWORK, unique_mac: true }, allocated('vm1', '10.0.0.5')],
      { ...allocated('vm1', '10.0.0.5', MAC), type: 'ip_updated' },
      allocated('vm2', '10.0.0.9', MAC),
      ONE,
    ],
    [
      'one MAC for two addresses of a VM',
      [{ ...NETWORK, unique_mac: true }],
      allocated('vm1', '10.0.0.5', MAC),
      allocated('vm1', '10.0.0.9', { ...MAC, nic: 'second' }),
      BOTH,
    ],
    ['two releases of one address', ONE_OWNER, released('vm1', '10.0.0.5'), released('vm1', '10.0.0.5'), ONE],
    [
      'a release and an update of one allocation',
      ONE_OWNER,
      released('vm1', '10.0.0.5'),
      { ...allocated('vm1', '10.0.0.5'), type: 'ip_updated' },
      ONE,
    ],
    ['two VMs that adopt one address', ONE_OWNER, adopted('vm2', '10.0.0.5'), adopted('vm3', '10.0.0.5'), ONE],
    [
      'a reassigned and a new address for the same VM',
      ONE_OWNER,
      adopted('vm2', '10.0.0.5'),
      allocated('vm2', '10.0.0.9'),
      ONE,
    ],
    [
      'a reservation and an address in it',
      [NETWORK],
      reserved('10.0.0.8-10.0.0.15'),
      allocated('vm1', '10.0.0.9'),
      ONE,
    ],
    ['two overlapping networks', [], added('n1', '10.1.0.0/16'), added('n2', '10.1.2.0/24'), ONE],
    ['the same network', [], added('n1', '10.1.0.0/16'), added('n1', '10.1.0.0/16'), ONE],
    [
      'the removal of a network and an address in it',
      [NETWORK],
      { type: 'network_removed', network: 'default', cidr: '10.0.0.0/24', at: 2, actor: 'test', request_id: 'r' },
      allocated('vm1', '10.0.0.9'),
      ONE,
    ],
  ];
  for (const [what, before, ofA, ofB, ends] of races) {
    it(`when two cluster nodes concurrently commit ${what}, ${ends === BOTH ? 'both succeed' : 'one succeeds'}`, async (t) => {
      const { race } = await nodes(t, before);
      assert.deepEqual(await race([ofA], [ofB]), ends);
    });
  }

  it('if one node allocates an address while another node excludes it, the allocation succeeds only if it is committed first', async (t) => {
    const { race, eventsOf } = await nodes(t, [NETWORK]);
    const excluding = { ...NETWORK, type: 'network_updated', excluded: ['10.0.0.9'] } as unknown as PoolEvent;
    const ends = await race([excluding], [allocated('vm1', '10.0.0.9')]);
    const types = eventsOf
      .a()
      .slice(1)
      .map(({ type }) => type);
    assert.deepEqual(
      [ends, types],
      types.length === 2 ? [BOTH, ['ip_allocated', 'network_updated']] : [ONE, ['network_updated']],
    );
  });

  it('a node can allocate an address that another node has just released only after it has learned of the release', async (t) => {
    const { a, b } = await nodes(t, ONE_OWNER);
    const stale = b.commit([allocated('vm2', '10.0.0.5')]);
    await assert.rejects(stale, { code: 'conflict' });
    await a.commit([released('vm1', '10.0.0.5')]);
    await b.barrier();
    await b.commit([allocated('vm2', '10.0.0.5')]);
  });

  it("a node's allocation is rejected if another node allocated and released the same address in the meantime", async (t) => {
    const { a, b } = await nodes(t, [NETWORK]);
    // Given and taken back, both unknown to the other node, whose own commit is decided before.
    await a.commit([allocated('vm1', '10.0.0.5')]);
    const cooling = a.commit([released('vm1', '10.0.0.5', { cooling_until: Date.now() + 60_000 })]);
    const stale = b.commit([allocated('vm2', '10.0.0.5')]);
    const ends = await Promise.allSettled([cooling, stale]);
    assert.equal(ends[1].status, 'rejected');
  });

  it("a cluster node's 30 concurrent commits of separate address ranges all succeed", async (t) => {
    const { a } = await nodes(t, [NETWORK]);
    const range = (n: number) => allocated(`vm${n}`, `10.0.0.${n * 8}`, { end_ip: `10.0.0.${n * 8 + 7}` });
    await Promise.all(Array.from({ length: 30 }, (_, n) => a.commit([range(n + 1)])));
  });

  it("a cluster applies none of a commit's allocations if one conflicts, but accepts a commit that first releases the conflicting address", async (t) => {
    const { a, b, eventsOf } = await nodes(t, ONE_OWNER);
    const many = [allocated('vm2', '10.0.0.6'), allocated('vm3', '10.0.0.5')];
    await assert.rejects(b.commit(many), { code: 'conflict' });
    await a.barrier();
    assert.equal(eventsOf.a().length, ONE_OWNER.length);
    // What stands before in the same commit makes room for what comes behind.
    await b.commit([released('vm1', '10.0.0.5'), allocated('vm3', '10.0.0.5')]);
  });

  it('a cluster refuses a change that is too large for one log record with commit_too_large, and stores none of it', async (t) => {
    const { a, eventsOf } = await nodes(t, [NETWORK]);
    const many = (count: number) => Array.from({ length: count }, (_, n) => allocated(`vm${n}`, `10.0.0.${n + 1}`));
    await assert.rejects(a.commit([allocated('vm', '10.0.0.9', { description: 'x'.repeat(1_500_000) })]), {
      code: 'commit_too_large',
    });
    await a.commit(many(250));
    assert.equal(eventsOf.a().length, 251);
  });

  it('after an address changes owner, a newly started node sees the new owner, who can release the address', async (t) => {
    const { a, open } = await nodes(t, ONE_OWNER);
    await a.commit([adopted('vm2', '10.0.0.5')]);
    const owners = (await open()).flatMap((event) => (event.type === 'ip_allocated' ? [event.vm_id] : []));
    assert.deepEqual(owners, ['vm2']);
    await a.commit([allocated('vm1', '10.0.0.6')]);
    await a.commit([released('vm2', '10.0.0.5')]);
    await a.commit([allocated('vm2', '10.0.0.7')]);
  });

  it("a node that starts after a network was removed loads neither that network nor its allocations from the cluster's log", async (t) => {
    const { a, open } = await nodes(t, ONE_OWNER);
    await a.commit([
      released('vm1', '10.0.0.5', { reason: 'network_removed' }),
      {
        type: 'network_removed',
        network: 'default',
        cidr: '10.0.0.0/24',
        at: 2,
        actor: 'test',
        request_id: 'r',
      } as PoolEvent,
    ]);
    assert.deepEqual(
      (await open()).map(({ type }) => type),
      ['time_told'],
    );
  });

  it('a node allocates nothing in a network that it has just removed', async (t) => {
    const { a, b, eventsOf } = await nodes(t, [NETWORK]);
    const gone = { type: 'network_removed', network: 'default', cidr: '10.0.0.0/24', at: 2, actor: 'test' } as const;
    // Both are decided on what was before, and go in their order.
    const ends = await Promise.allSettled([
      a.commit([{ ...gone, request_id: 'r' } as PoolEvent]),
      a.commit([allocated('vm1', '10.0.0.5')]),
    ]);
    assert.deepEqual(
      ends.map(({ status }) => status),
      ['fulfilled', 'rejected'],
    );
    await b.barrier();
    assert.deepEqual(
      eventsOf.b().map(({ type }) => type),
      ['network_added', 'network_removed'],
    );
  });

  it("a cluster's log keeps VM IDs distinct, whatever characters they contain", async (t) => {
    const { a, open } = await nodes(t, [NETWORK]);
    const ids = ['a/b', 'a', 'a%', '../x', '\ud800', '\udfff', 'ä', 'a\0b', '%002f', '/'];
    for (const [n, id] of ids.entries()) await a.commit([allocated(id, `10.0.0.${n + 10}`)]);
    const found = (await open()).flatMap((event) => (event.type === 'ip_allocated' ? [event.vm_id] : []));
    assert.deepEqual(found, ids);
  });
});
