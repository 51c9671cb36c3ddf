import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readdirSync, readFileSync } from 'node:fs';
import request from 'supertest';
import { PoolError } from '../../../../src/base/errors.ts';
import { InFlight } from '../../../../src/core/engine/commit/inflight.ts';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, isPending, rejects, SCOPE, startService } from '../../../support/service.ts';

const at = (ip: string, vm_id: string) => ({ ...ELSEWHERE, ip, vm_id });
const allocated = (ip: string, vm_id: string, more = {}) => ({ type: 'ip_allocated', ...at(ip, vm_id), ...more });
const released = (ip: string, vm_id: string) => ({ type: 'ip_released', ...at(ip, vm_id) });
const token = { type: 'token_added', token: 't1', name: 'ci', role: 'admin', digest: 'd1', ...ELSEWHERE };

describe('the gate', () => {
  for (const [name, events] of Object.entries({
    'allocates an address that is taken': [allocated('10.0.0.2', 'b')],
    'allocates one address twice': [allocated('10.0.0.3', 'b'), allocated('10.0.0.3', 'c')],
    'allocates to one owner twice': [allocated('10.0.0.3', 'b'), allocated('10.0.0.4', 'b')],
    'releases one address twice': [released('10.0.0.2', 'a'), released('10.0.0.2', 'a')],
    'adds one token twice': [token, token],
  })) {
    for (const method of ['commit', 'commitLarge'] as const) {
      it(`the validation before a write (${method}) refuses and logs a commit that ${name}`, async () => {
        const { gate, hold, store, log } = await startService();
        await hold('a');
        await rejects(gate[method](events), 'internal');
        assert.deepEqual([store.commits, gate.contradictions], [[], 1]);
        assert.deepEqual(
          log.map(({ level, facts }) => [level, facts.request_id, typeof facts.rule]),
          [['error', ELSEWHERE.request_id, 'string']],
        );
      });
    }
  }

  it('the validation before a commit accepts events that depend on earlier events of the same commit', async () => {
    const { gate, hold, durable, visible } = await startService();
    await hold('a');
    await durable(gate.commit([released('10.0.0.2', 'a'), allocated('10.0.0.2', 'b'), allocated('10.0.0.3', 'a')]));
    assert.deepEqual(visible(), ['b', 'a']);
  });

  it('independent commits go to the store concurrently, so that they can share a disk sync', async () => {
    const { gate, store, durable } = await startService();
    const both = [gate.commit([allocated('10.0.0.2', 'a')]), gate.commit([allocated('10.0.0.3', 'b')])];
    assert.equal(store.commits.length, 2);
    await durable(Promise.all(both));
  });

  for (const outcome of ['succeed', 'fail'] as const) {
    it(`a commit that conflicts with a write in progress waits for that write to ${outcome}, and is then rejected`, async () => {
      const { gate, store, commit } = await startService();
      gate.commit([allocated('10.0.0.2', 'a')]).catch(() => undefined);
      const second = rejects(gate.commit([allocated('10.0.0.2', 'b')]), 'conflict');
      assert.deepEqual([await isPending(second), store.commits.length], [true, 1]);
      commit()[outcome]();
      await second;
      assert.equal(gate.contradictions, 0);
    });
  }

  it('a bulk commit runs alone: it waits for the writes in progress, and blocks later commits until it is applied', async () => {
    const { gate, store, commit, durable, visible } = await startService();
    void gate.commit([allocated('10.0.0.2', 'a')]);
    const overtaken = rejects(gate.commitLarge([allocated('10.0.0.2', 'b')]), 'conflict');
    commit().succeed();
    await overtaken;
    const large = gate.commitLarge([allocated('10.0.0.3', 'b')]);
    const later = rejects(gate.commit([token]), 'conflict').then(visible);
    await settled();
    assert.equal(store.commits.length, 1);
    assert.deepEqual(await durable(Promise.all([large, later])), [undefined, ['a', 'b']]);
  });

  it('a bulk commit waits for all writes in progress, and is rejected if one of those writes has allocated an address that it needs', async () => {
    const { gate, store, commit, durable, visible } = await startService();
    void gate.commit([allocated('10.0.0.2', 'a')]);
    void gate.commit([allocated('10.0.0.3', 'b')]);
    const overtaken = rejects(gate.commitLarge([allocated('10.0.0.3', 'c')]), 'conflict');
    commit().succeed();
    assert.deepEqual([await isPending(overtaken), store.commits.length], [true, 1]);
    await durable(overtaken);
    const large = gate.commitLarge([allocated('10.0.0.4', 'c')]);
    await durable(Promise.all([large, rejects(gate.commitLarge([allocated('10.0.0.4', 'd')]), 'conflict')]));
    assert.deepEqual(visible(), ['a', 'b', 'c']);
  });

  for (const method of ['commit', 'commitLarge'] as const) {
    it(`after ${method} fails on a full store, the store counts as full until a commit succeeds`, async () => {
      const { gate, store, commit, durable } = await startService();
      const failed = rejects(gate[method]([allocated('10.0.0.2', 'a')]), 'storage_full');
      await store.untilCommit();
      commit().fail();
      await failed;
      assert.equal(gate.isFull, true);
      await durable(gate[method]([allocated('10.0.0.2', 'a')]));
      assert.equal(gate.isFull, false);
    });
  }

  it('a commit that fails for another reason than lack of space does not make the store count as full', async () => {
    const { gate, commit } = await startService();
    const failed = rejects(gate.commit([allocated('10.0.0.2', 'a')]), 'store_unavailable');
    commit().fail(new PoolError('store_unavailable', 'away'));
    await failed;
    assert.equal(gate.isFull, false);
  });

  it('a bulk commit is applied in slices, and ends only when all of it is applied', async () => {
    const { gate, store, commit, visible } = await startService();
    const large = gate.commitLarge([allocated('10.0.0.2', 'a'), allocated('10.0.0.3', 'b')]);
    await store.untilCommit();

    commit().succeed();
    assert.deepEqual(visible(), []);
    await large;
    assert.deepEqual(visible(), ['a', 'b']);
  });

  it('only one source file, which validates every commit, calls store.commit', () => {
    const src = new URL('../../../../src/', import.meta.url);
    const files = readdirSync(src, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
    const callers = files.filter((name) => /store\.commit\(/i.test(readFileSync(new URL(name, src), 'utf8')));
    assert.deepEqual(callers, ['core/engine/commit/gate.ts']);
  });
});

describe('a use case that forgets its locks', () => {
  it('40 concurrent moves of one floating address are retried and all succeed, even with locking turned off', async (t) => {
    const { ask, durable, visible, gate } = await startService();
    t.mock.method(InFlight.prototype, 'before', () => undefined);
    const takeOver = (n: number) => ask(`lb${n}`, { ip: '10.0.0.5', attributes: { floating: true } });
    await durable(takeOver(0));
    await durable(Promise.all(Array.from({ length: 40 }, (_, n) => takeOver(n + 1))));
    assert.deepEqual([visible(), gate.contradictions], [['lb40'], 0]);
  });
});

describe('a change that conflicts with a stream of allocations', () => {
  const changes = {
    'of a tenant': ({ tokens }) =>
      tokens.setTenant(SCOPE, { name: 'acme', vrfs: [], networks: ['default', 'other'], addresses: 99 }),
    'of a network': ({ transactions }) =>
      transactions.commitExclusive(
        SCOPE,
        () => 'other',
        () => ({
          events: [allocated('10.1.0.9', 'a', { network: 'other', id: 'stored' })],
        }),
      ),
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`a change ${name} is stored within four disk syncs, even while 20 allocation requests compete with it`, async (t) => {
      const commit = t.mock.method(Transactions.prototype, 'commit');
      const { add, ask, durable, store, tokens } = await startService('10.0.0.0/24');
      await add('10.1.0.0/24', 'other');
      await durable(tokens.setTenant(SCOPE, { name: 'acme', vrfs: [], networks: ['default'], addresses: 200 }));
      const hooks = Array.from({ length: 20 }, (_, n) => ask(`vm-${n}`));
      const changed = change({ tokens, transactions: commit.mock.calls[0].this });
      let syncs = 0;
      for (; await isPending(changed); syncs++) store.commits[0]?.succeed();
      await durable(Promise.all([changed, ...hooks]));
      assert.ok(syncs <= 4, `${syncs} syncs`);
    });
  }
});

describe("a hook's request with a wrong decision", () => {
  it('if a bug makes the server choose an address that is already allocated, the request fails with 500 and does not reveal the owner', async (t) => {
    const { handler, allocations, pool, gate } = await createTestApp({ strategy: 'lowest' });
    await allocations.allocate(SCOPE, { network: 'default', owner: { vm_id: 'secret', nic: '' }, attributes: {} });
    const network = pool.network('default');
    t.mock.method(network, 'ipAt', () => '172.16.0.2');
    const { body } = await request(handler).post('/api/v1/ip/allocate').send({ vm_id: 'web' }).expect(500);
    assert.doesNotMatch(JSON.stringify(body), /secret/);
    assert.deepEqual([body.code, network.count, gate.contradictions], ['internal', 1, 1]);
  });
});
