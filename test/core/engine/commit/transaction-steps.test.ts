// Tests the steps of a transaction with decisions of its own. transactions.test.ts reaches them through the use cases.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { Applier } from '../../../../src/core/engine/commit/applier.ts';
import { Gate } from '../../../../src/core/engine/commit/gate.ts';
import { ALL, ownerLockKey } from '../../../../src/core/engine/commit/inflight.ts';
import { SerialChanges } from '../../../../src/core/engine/commit/serial-changes.ts';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { Clock } from '../../../../src/core/engine/time/clock.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideSplit } from '../../../../src/core/pool/decide/split.ts';
import { NOW } from '../../../support/app.ts';
import { ManualStore, settled } from '../../../support/manual-store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { ELSEWHERE, ipIn, isPending, rejects, SCOPE } from '../../../support/service.ts';
import { ownerOf, Setting } from '../../pool/setting.ts';

const NO_CHECKS = { widen: (_, own) => own, run: (_, decision) => decision, runExpiry: (releases) => releases };
const TOKEN = { type: 'token_added', token: 't1', name: 'ci', role: 'admin', digest: 'd1', at: NOW };
const LARGE_COMMIT = 3;

/** The engine without any use case. Its network `default` is 10.0.0.0/28, with a cool-down of a minute. */
async function startEngine({ isShared = false } = {}) {
  const setting = new Setting();
  setting.now = NOW;
  const { pool } = setting;
  const network = setting.add('default', '10.0.0.0/28', { cooldown_seconds: 60 });

  const store = Object.assign(new ManualStore(), { isShared });
  const reducers = reducersOf(pool);
  await store.open(new Applier(reducers).deliverTo({ publish: () => undefined }, store.backlog));

  const clock = new Clock(
    () => setting.now,
    () => 0,
  );
  const gate = new Gate({ store, reducers });
  const warnings: string[] = [];
  const reported: string[][] = [];
  const transactions = new Transactions(
    { pool, store, clock, visibility: new Visibility(pool, new TenantTable()) },
    {
      checks: NO_CHECKS,
      gate,
      thresholds: { largeCommit: LARGE_COMMIT, batch: 10 },
      onCommit: (_, networks) => reported.push([...networks]),
      warn: (_, message) => warnings.push(message),
    },
  );

  const commit = (vm: string, decide: (earmark) => object[], scope = SCOPE) =>
    transactions.commit(
      scope,
      () => ({ networks: [network], owners: [ownerLockKey(network, ownerOf(vm))] }),
      (_, earmark) => ({ events: decide(earmark), result: undefined }),
    );
  return {
    setting,
    network,
    store,
    gate,
    transactions,
    warnings,
    reported,
    commit,
    allocate: (vm: string, scope = SCOPE) => commit(vm, () => setting.decide(network, vm), scope),
    release: (vm: string, scope = SCOPE) =>
      commit(vm, () => decideRelease(network, network.byOwner(ownerOf(vm)), 'released', setting.origin), scope),
    /** Commits a change for which all networks are closed. */
    commitToAll: async (decide: () => object) => {
      const change = transactions.commitExclusive(SCOPE, () => ALL, decide);
      await Promise.race([change, store.untilCommit()]);
      store.commits[0].succeed();
      await change;
    },
  };
}

describe('the state on which a transaction decides', () => {
  it("a single server's time is never earlier than its newest event, but a node of a cluster ignores the times of events", async () => {
    for (const [isShared, expected] of [
      [false, NOW + 5000],
      [true, NOW],
    ] as const) {
      const { store, transactions } = await startEngine({ isShared });
      store.deliver({ type: 'ip_allocated', ...ELSEWHERE, ip: '10.0.0.2', vm_id: 'a', at: NOW + 5000 });
      assert.equal(transactions.now(), expected);
    }
  });

  for (const [who, read] of Object.entries({
    'a read': (transactions: Transactions, count) => transactions.applied().then(count),
    'the decision about an allocation': (transactions: Transactions, count, network) =>
      transactions.commit(
        SCOPE,
        () => ({ networks: [network], owners: [] }),
        () => ({ events: [], result: count() }),
      ),
    'an exclusive decision': (transactions: Transactions, count) =>
      transactions.commitExclusive(
        SCOPE,
        () => 'default',
        () => ({ events: [], result: count() }),
      ),
    'a request that looks up a network': (transactions: Transactions, count) =>
      transactions.resolveNetwork(SCOPE, 'default').then(count),
    'a dry run': (transactions: Transactions, count) =>
      transactions.rehearse(SCOPE, () => Promise.resolve({ events: [], result: count() })),
  })) {
    it(`${who} sees no cool-down that has ended`, async () => {
      const { setting, network, transactions } = await startEngine();
      setting.allocate(network, 'a');
      setting.release(network, 'a');
      setting.now += 60_000;

      assert.equal(await read(transactions, () => network.cooldown.cooling, network), 0n);
    });
  }

  it('a dry run sees no cool-down that has ended while expired leases were being released', async () => {
    const { setting, network, store, transactions } = await startEngine();
    setting.allocate(network, 'leased', { ttl: 10 });
    setting.allocate(network, 'a');
    setting.release(network, 'a');
    setting.now += 59_000;

    const cooling = transactions.rehearse(SCOPE, () =>
      Promise.resolve({ events: [], result: network.cooldown.cooling }),
    );
    await store.untilCommit();
    setting.now += 1000;
    store.commits[0].succeed();
    assert.equal(await cooling, 1n, 'only the address of the lease');
  });

  it('a change looks up no network while all are closed, because a large commit may be half applied', async (t) => {
    const { network, transactions } = await startEngine();
    const affected = t.mock.fn(() => ({ networks: [network], owners: [] }));

    const { waiting } = await transactions.alone(async () => {
      const change = transactions.commit(SCOPE, affected, () => ({ events: [], result: 'decided' }));
      await settled();
      assert.equal(affected.mock.callCount(), 0);
      return { waiting: change };
    });
    assert.equal(await waiting, 'decided');
  });

  it('a CIDR that two VRFs have is refused as ambiguous', async () => {
    const { setting, transactions } = await startEngine();
    setting.add('other', '10.0.0.0/28', { vrf: 'blue' });
    await rejects(transactions.resolveNetwork(SCOPE, '10.0.0.0/28'), 'ambiguous_vrf');
  });

  it('a read does not wait for the release of expired leases while the cluster is unreachable', async () => {
    const { setting, network, store, transactions } = await startEngine({ isShared: true });
    setting.allocate(network, 'a', { ttl: 10 });
    setting.now += 10_000;
    store.writable = false;

    assert.equal(await isPending(transactions.settle(network)), false);
    assert.deepEqual(store.commits, []);
  });

  it('an exclusive change closes the right network if its name has passed to another one while it waited', async () => {
    const { setting, store, transactions, allocate } = await startEngine();
    const other = setting.add('other', '10.1.0.0/28');
    const allocations = [
      allocate('a'),
      transactions.commit(
        SCOPE,
        () => ({ networks: [other], owners: [] }),
        () => ({ events: setting.decide(other, 'b') }),
      ),
    ];

    let named = 'default';
    const counted = transactions.commitExclusive(
      SCOPE,
      () => named,
      () => ({ events: [], result: other.count }),
    );
    await settled();
    named = 'other';
    store.commits[0].succeed();
    await settled();
    store.commits[0].succeed();

    await Promise.all(allocations);
    assert.equal(await counted, 1, 'it has waited for the allocation in the other network');
  });
});

describe('the earmarks of a transaction', () => {
  it('two allocations in flight choose different addresses, even if their decisions earmark nothing themselves', async () => {
    const { store, allocate } = await startEngine();
    void allocate('a');
    void allocate('b');

    assert.deepEqual(
      store.commits.map(({ events }) => ipIn(events[0])),
      ['10.0.0.1', '10.0.0.2'],
    );
  });

  it('an address is free again if the decision that earmarked it commits nothing', async () => {
    const { setting, network, commit } = await startEngine();
    await commit('a', (earmark) => {
      earmark(setting.decide(network, 'a'));
      return [];
    });
    assert.equal(setting.allocate(network, 'b'), '10.0.0.1');
  });

  for (const count of [1, LARGE_COMMIT + 1]) {
    it(`the addresses of an exclusive decision are free again if it fails after earmarking ${count}`, async () => {
      const { setting, network, transactions } = await startEngine();
      const failed = transactions.commitExclusive(
        SCOPE,
        () => ALL,
        (_, earmark) => {
          for (let vm = 0; vm < count; vm++) earmark(setting.decide(network, `vm-${vm}`));
          throw new PoolError('invalid_request', 'refused');
        },
      );

      await rejects(failed, 'invalid_request');
      assert.equal(setting.allocate(network, 'b', { count: 14 }), '10.0.0.1-10.0.0.14');
    });
  }
});

describe('a request whose client has left during a stall', () => {
  /** The process learns that the client has left only when it reads the connection again. */
  function stalledScope() {
    let hasRead = false;
    const read = () => settled().then(() => void (hasRead = true));
    return { ...SCOPE, sender: { refresh: () => (hasRead ? undefined : read()), hasGivenUp: () => hasRead } };
  }

  it('a release is dropped with a warning, because its VM may have started again', async () => {
    const { setting, network, store, warnings, release } = await startEngine();
    setting.allocate(network, 'a');

    const dropped = rejects(release('a', stalledScope()), 'invalid_request');
    await settled();
    assert.deepEqual(store.commits, []);

    await dropped;
    assert.match(warnings.join(), /^dropped a release of 10\.0\.0\.1 from a:/);
  });

  it('a change that frees no address is still committed', async () => {
    const { store, allocate } = await startEngine();
    const allocated = allocate('a', stalledScope());
    await Promise.race([allocated, store.untilCommit()]);
    assert.equal(store.commits.length, 1);
  });
});

describe('a commit whose outcome in the cluster is unknown', () => {
  /** Lets a commit time out, and returns the function that makes its outcome known. */
  async function timeOut(store: ManualStore, change: Promise<unknown>) {
    const { promise: known, resolve: makeKnown } = Promise.withResolvers<void>();
    store.outcomesKnown = () => known;

    store.commits[0].fail(new PoolError('store_unavailable', 'timed out'));
    await rejects(change, 'store_unavailable');
    return makeKnown;
  }

  it('no request confirms an address until the outcome of its release is known', async () => {
    const { setting, network, store, allocate, release } = await startEngine({ isShared: true });
    setting.allocate(network, 'a');
    const makeKnown = await timeOut(store, release('a'));

    const confirmed = allocate('a');
    assert.equal(await isPending(confirmed), true);
    makeKnown();
    assert.equal(await isPending(confirmed), false);
  });

  it('an allocation can be repeated at once', async () => {
    const { store, allocate } = await startEngine({ isShared: true });
    await timeOut(store, allocate('a'));

    void allocate('a');
    await settled();
    assert.equal(store.commits.length, 1);
  });
});

describe('the commit of a change', () => {
  it('an allocation reports its network once it is durable', async () => {
    const { store, reported, allocate } = await startEngine();
    const allocated = allocate('a');
    await settled();
    assert.deepEqual(reported, []);

    store.commits[0].succeed();
    await allocated;
    assert.deepEqual(reported, [['default']]);
  });

  it('only a single server processes a change in slices, and only above the threshold', async () => {
    const single = await startEngine();
    const node = await startEngine({ isShared: true });

    assert.equal(single.transactions.isLarge(LARGE_COMMIT), false);
    assert.equal(single.transactions.isLarge(LARGE_COMMIT + 1), true);
    assert.equal(node.transactions.isLarge(LARGE_COMMIT + 1), false);
  });

  it('an exclusive change reports the networks of its events and those that it concerns, and none for a token', async () => {
    const { setting, network, reported, commitToAll } = await startEngine();
    await commitToAll(() => ({ events: setting.decide(network, 'a'), concerns: ['other'] }));
    await commitToAll(() => ({ events: [], also: [TOKEN] }));
    assert.deepEqual(reported, [['default', 'other'], []]);
  });

  it('a split reports all its parts', async () => {
    const { setting, network, reported, commitToAll } = await startEngine();
    await commitToAll(() => ({ events: decideSplit(network, { prefixLength: 29 }, () => 'high', setting.origin) }));
    assert.deepEqual(reported, [['default', 'high']]);
  });

  it('a decision whose lists of events are both empty writes nothing', async () => {
    const { store, transactions } = await startEngine();
    const change = transactions.commitExclusive(
      SCOPE,
      () => ALL,
      () => ({ events: [], also: [] }),
    );
    assert.equal(await isPending(change), false);
    assert.deepEqual(store.commits, []);
  });

  it('an earlier release may not free an address that an exclusive change has allocated since', async () => {
    const { setting, network, transactions, commitToAll } = await startEngine();
    await transactions.order.runRelease(async (turn) => {
      await commitToAll(() => ({ events: setting.decide(network, 'a') }));
      const allocation = network.byOwner(ownerOf('a'));
      assert.equal(transactions.order.isGrantedAfter(turn, { network, allocation }), true);
    });
  });
});

describe('a change outside the pool', () => {
  it('a change without events writes nothing', async () => {
    const { store, gate, transactions } = await startEngine();
    assert.equal(await isPending(new SerialChanges(gate, transactions).run(SCOPE, () => [])), false);
    assert.deepEqual(store.commits, []);
  });

  it('a change is not repeated if the store has failed', async () => {
    const { store, gate, transactions } = await startEngine();
    const failed = rejects(
      new SerialChanges(gate, transactions).run(SCOPE, () => [TOKEN]),
      'storage_full',
    );
    await store.untilCommit();

    store.commits[0].fail();
    await settled();
    assert.deepEqual(store.commits, []);
    await failed;
  });

  it("a provider's resources are refused while the heap is nearly full", async () => {
    const { store, gate, transactions } = await startEngine();
    const changes = new SerialChanges(gate, transactions, () => 0.7);

    const refused = rejects(
      changes.run(SCOPE, () => [{ type: 'resources_observed' }]),
      'storage_full',
    );
    await settled();
    assert.deepEqual(store.commits, []);
    await refused;
  });
});
