import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Steps } from '../../../../src/base/collections/steps.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { JournalOptions } from '../../../../src/core/store/journal/journal.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { Place, stateOf } from '../../store/journal/place.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { ipOf, isPending, rejects, requestOf, SCOPE, startService } from '../../../support/service.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

/** More than the journal indexes at once. */
const MANY = 1200;
const many = <T>(item: (n: number) => T) => Array.from({ length: MANY }, (_, n) => item(n));
const requests = () => many((n) => requestOf(`vm-${n}`, { network: 'large' }));
const ipAt = (n: number) => `10.1.${n >> 7}.${2 + (n % 128)}`;
const importRows = () => many((index) => ({ list: 'allocations', index, row: { ...requests()[0], ...rowOf(index) } }));
const rowOf = (n: number) => ({ owner: { vm_id: `vm-${n}`, nic: '' }, ip: ipAt(n) });

/** A service on a journal, with the networks `default` and `large`. */
async function start(t: TestContext, options: Partial<JournalOptions> = {}) {
  const place = await Place.make(t);
  const pool = new AddressSpace();
  const tokens = new TokenTable();
  const first = await place.open();
  const origin = { at: 1, actor: 'test', request_id: 'start' };
  for (const [network, cidr] of Object.entries({ default: '10.0.0.0/24', large: '10.1.0.0/20' })) {
    await first.commit({ type: 'network_added', network, cidr, excluded: [], strategy: 'round-robin', ...origin });
  }
  await first.close();
  const logs: string[] = [];
  const log = (_level: string, _facts: object, message: string) => void logs.push(message);
  const store = place.journal({ reducers: reducersOf(pool, tokens), log, ...options });
  const app = await createTestApp({ store, pool, tokens });
  return {
    ...app,
    store,
    place,
    logs,
    allocate: (vm_id: string, network = 'default') => app.allocations.allocate(SCOPE, requestOf(vm_id, { network })),
    /**
     * Starts a change, and stops the backlog as soon as a condition holds.
     *
     * @returns a function that lets it continue, and resolves with the change
     */
    stopped: async <T>(change: () => Promise<T>, isThere = () => pool.network('large').count >= MANY / 2) => {
      let state: 'before' | 'stopped' | 'after' = 'before';
      t.after(() => (state = 'after'));
      function* stopping(steps: Steps): Steps {
        for (const cost of steps) {
          if (state === 'before' && isThere()) state = 'stopped';
          while (state === 'stopped' && !t.signal.aborted) yield Infinity;
          yield cost;
        }
      }
      const add = store.backlog.add.bind(store.backlog);
      store.backlog.add = (steps) => add(stopping(steps));
      const ended = change();
      while (state === 'before') assert.ok(await isPending(ended), 'the change has ended without a pause');
      return () => {
        state = 'after';
        return ended;
      };
    },
  };
}

type Service = Awaited<ReturnType<typeof start>>;

/** Closes the journal, and compares the state with its snapshots and with a replay. */
async function assertStored({ store, place, pool }: Service): Promise<void> {
  await store.close();
  assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
  assert.deepEqual((await place.open()).state(), stateOf(pool));
}

describe('while a large commit is being applied', () => {
  it('while a large batch of allocations is applied to one network, an allocation in another network waits, which keeps events in order', async (t) => {
    const service = await start(t);
    const { allocations, allocate, feed, store } = service;
    const published: number[] = [];
    feed.subscribe({ name: 'test', receive: ({ events }) => published.push(events.length) });
    const before = feed.position;
    const resume = await service.stopped(() => allocations.allocateAll(SCOPE, requests()));
    const hook = allocate('hook');
    assert.equal(await isPending(hook), true);
    assert.deepEqual([published, feed.position], [[], before]);
    await Promise.all([resume(), hook]);
    await until(() => published.length === 2, EVERY_TURN);
    assert.deepEqual(published, [MANY, 1]);
    assert.equal(
      (await Array.fromAsync(store.history.search({ network: 'large', types: ['ip_allocated'] }))).length,
      MANY,
    );
    await assertStored(service);
  });

  it('requests in a network wait while a large batch of allocations is applied to it, so that no address is given twice', async (t) => {
    const service = await start(t);
    const { allocations, allocate, store } = service;
    const resume = await service.stopped(() => allocations.allocateAll(SCOPE, requests()));
    const commit = t.mock.method(store, 'commit');
    const other = allocate('other', 'large');
    const repeated = allocate(`vm-${MANY - 1}`, 'large');
    const released = allocations.release(SCOPE, { network: 'large', owner: { vm_id: 'vm-0', nic: '' } });
    await settled();
    assert.equal(commit.mock.callCount(), 0);
    const ips = (await resume()).map(ipOf);
    assert.equal(ips.slice(1).includes(ipOf(await other)), false);
    assert.deepEqual([ipOf(await repeated), ipOf(await released)], [ips.at(-1), ips[0]]);
    await assertStored(service);
  });

  it("all allocations of a large batch count against the tenant's quota, even while the batch is only partly applied", async (t) => {
    const service = await start(t);
    const { allocations, allocate, tokens } = service;
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: [], networks: ['default', 'large'], addresses: MANY });
    const resume = await service.stopped(() => allocations.allocateAll(SCOPE, requests()));
    const refused = rejects(allocate('hook'), 'quota_exceeded');
    await settled();
    await Promise.all([resume(), refused]);
  });

  it('a lookup, an export, and a backup wait until a large import is fully applied', async (t) => {
    const service = await start(t);
    const { imports, listing, exports, backups } = service;
    const resume = await service.stopped(() => imports.import(SCOPE, importRows(), false));
    const lookup = listing.get(SCOPE, { network: 'large', owner: rowOf(MANY - 1).owner });
    const exported = exports.export(SCOPE).then((pieces) => [...pieces]);
    const backup = backups.backup(SCOPE, 'test', false).then((lines) => Array.fromAsync(lines));
    assert.equal(await isPending(Promise.race([lookup, exported, backup])), true);
    await resume();
    assert.equal(ipOf(await lookup), ipAt(MANY - 1));
    for (const pieces of [await exported, await backup]) assert.equal(pieces.join('').match(/"vm-\d+"/g)?.length, MANY);
  });

  it('the journal is not compacted into a snapshot while a large batch of allocations is only partly applied', async (t) => {
    const service = await start(t, { compactBytes: 4096, compactRatio: 0 });
    const { allocations, allocate, logs } = service;
    const resume = await service.stopped(() => allocations.allocateAll(SCOPE, requests()));
    const hooks = [allocate('first'), allocate('second')];
    for (let turn = 0; turn < 100; turn++) await settled();
    await Promise.all([resume(), ...hooks]);
    await until(() => logs.includes('journal compacted'), EVERY_TURN);
    await assertStored(service);
  });

  it('a shutdown waits until a large batch of allocations is fully applied', async (t) => {
    const service = await start(t);
    const { allocations, allocate, store, pool } = service;
    const resume = await service.stopped(() => allocations.allocateAll(SCOPE, requests()));
    const count = store.close().then(() => pool.network('large').count);
    const late = rejects(allocate('late'), 'store_unavailable');
    for (let turn = 0; turn < 100; turn++) await settled();
    await resume();
    await late;
    assert.equal(await count, MANY);
    await assertStored(service);
  });

  it("a hook's allocation request waits while an import is replacing the network", async (t) => {
    const service = await start(t);
    const { imports, allocate, pool } = service;
    const settings = { vrf: 'default', excluded: [], strategy: 'lowest', created_at: 1, updated_at: 1 };
    const network = { id: 'large', cidr: '10.1.0.0/19', ...settings };
    const rows = many((n) => ({ network: 'large', ip: ipAt(n), vm_id: `vm-${n}`, nic: '', allocated_at: 1 }));
    const resume = await service.stopped(
      () =>
        imports.restore(
          SCOPE,
          [
            { list: 'networks', index: 0, row: network },
            ...rows.map((row, index) => ({ list: 'allocations', index, row })),
          ],
          false,
        ),
      () => !pool.find('large'),
    );
    const hook = allocate('hook', 'large');
    assert.equal(await isPending(hook), true);
    await resume();
    assert.equal((await hook).network.count, MANY + 1);
  });
});

describe('a large commit in a store that the test controls', () => {
  async function start() {
    const service = await startService('10.0.0.0/24');
    await service.add('10.1.0.0/20', 'large');
    return service;
  }

  it('a tenant change is written only after an earlier large commit of allocations is fully applied', async () => {
    const { askAll, commit, store, tokens, pool } = await start();
    const allocated = askAll(...requests());
    await until(() => store.commits.length === 1, EVERY_TURN);
    const counted = tokens
      .setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [] })
      .then(() => pool.network('large').count);
    await settled();
    assert.equal(store.commits.length, 1);
    commit().succeed();
    await until(() => store.commits.length === 1, EVERY_TURN);
    assert.equal(pool.network('large').count, MANY);
    commit().succeed();
    assert.equal(await counted, MANY);
    await allocated;
  });

  it('if a large batch of allocations cannot be stored, none of it appears, and the next request can get one of its addresses', async () => {
    const { ask, askAll, commit, durable, store, pool } = await start();
    const failed = rejects(askAll(...requests()), 'storage_full');
    await until(() => store.commits.length === 1, EVERY_TURN);
    const { ip } = commit().events.at(-1) as { ip: string };
    commit().fail();
    await settled();
    const inside = ask('inside', { network: 'large', ip });
    const outside = ask('outside');
    await durable(Promise.all([failed, outside]));
    assert.equal(ipOf(await durable(inside)), ip);
    assert.deepEqual([pool.network('large').count, pool.network('large').free.count], [1, 4093n]);
  });

  it('the addresses that a refused import had set aside count as available at once, while ippool is still returning them to the free set', async () => {
    const { imports, pool } = await start();
    const { free } = pool.network('large');
    const rows = importRows();
    const total = free.count;
    const refused = imports.import(SCOPE, [...rows, rows[0]], false);
    let least = total;
    await until(() => free.count > (least = free.count < least ? free.count : least), EVERY_TURN);
    assert.notEqual(free.count, total);
    assert.equal(pool.network('large').available, total);
    await refused;
    assert.equal(free.count, total);
  });
});
