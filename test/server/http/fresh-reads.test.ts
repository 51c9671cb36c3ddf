import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { TokenTable } from '../../../src/core/access/token-table.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { type DocumentListener, EngineError } from '../../../src/features/cluster/log/engine.ts';
import { MemoryEngine, Shelf } from '../../features/cluster/log/memory-engine.ts';
import { logStore } from '../../features/cluster/log/node.ts';
import { createTestApp } from '../../support/app.ts';
import { RAISED_LIMITS } from '../../support/limit.ts';
import { reducersOf } from '../../support/reducers.ts';
import { seededRandom } from '../../support/site.ts';

const STALE = '110 - "Response is Stale"';
const LIST = '/api/v1/allocations';

/** Delivers records only after its node has asked for the end of the log. */
class LaggingEngine extends MemoryEngine {
  /** Whether the lag ends for good at the next such question. A node that writes must receive its own records. */
  lagsOnce = false;
  #isLagging = true;
  readonly #deliveries: (() => void)[] = [];

  override watch(after: number, listener: DocumentListener) {
    return super.watch(after, {
      ...listener,
      put: (document) =>
        this.#isLagging ? this.#deliveries.push(() => listener.put(document)) : listener.put(document),
    });
  }

  override last() {
    setImmediate(() => {
      this.#deliveries.splice(0).forEach((deliver) => deliver());
      if (this.lagsOnce) this.#isLagging = false;
    });
    return super.last();
  }
}

/** Two nodes without heartbeats. The reader lags. */
async function start(t: TestContext) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const shelf = new Shelf();
  const time = { elapsed: 0 };
  const startNode = async (node: string, engine: MemoryEngine) => {
    const pool = new AddressSpace();
    const tokens = new TokenTable();
    const options = { node, reducers: reducersOf(pool, tokens), clock: () => time.elapsed };
    const store = logStore(t, engine, options);
    return request((await createTestApp({ store, revisions: store, pool, tokens, random: seededRandom() })).handler);
  };
  const engine = new LaggingEngine(shelf);
  const writer = await startNode('a', new MemoryEngine(shelf));
  const reader = await startNode('b', engine);
  const allocate = (vm_id: string) => writer.post('/api/v1/ip/allocate').send({ vm_id }).expect(201);
  const list = async () => {
    const { body, headers } = await reader.get(LIST).expect(200);
    return [body.length, headers.warning];
  };
  return { writer, reader, engine, allocate, list, time, query: t.mock.method(engine, 'last').mock };
}

const fail = () => Promise.reject(new EngineError('unknown', 'no leader'));

describe('a read on a node that lags', () => {
  it('a read on a lagging node sees every write that another node has acknowledged', async (t) => {
    const { allocate, list } = await start(t);
    for (let count = 1; count <= 10; count++) {
      await allocate(`vm${count}`);
      assert.deepEqual(await list(), [count, undefined]);
    }
  });

  it('a lagging node returns current data to a token with limited access, and refuses the token as soon as it is revoked', async (t) => {
    const { writer, reader } = await start(t);
    const bearer = ({ body }) => ({ Authorization: `Bearer ${body.secret}` });
    const admin = bearer(await writer.post('/api/v1/tokens').send({ name: 'root', role: 'admin' }));
    await reader.get(LIST).expect(401);
    for (const [index, path] of [LIST, '/api/v1/ip/vm0'].entries()) {
      const token = { name: `guest${index}`, role: 'viewer', networks: ['default'] };
      const guest = bearer(await writer.post('/api/v1/tokens').set(admin).send(token).expect(201));
      await reader.get(LIST).set(admin).expect(200);
      await writer
        .post('/api/v1/ip/allocate')
        .set(admin)
        .send({ vm_id: `vm${index}` });
      assert.equal((await reader.get(LIST).set(guest)).body.length, index + 1);
      await writer.delete(`/api/v1/tokens/${token.name}`).set(admin).expect(204);
      await reader.get(path).set(guest).expect(401);
    }
  });

  it('a node that cannot reach the store answers lists and lookups with 503, also for a token that was revoked meanwhile', async (t) => {
    const { writer, reader, query } = await start(t);
    const bearer = ({ body }) => ({ Authorization: `Bearer ${body.secret}` });
    const admin = bearer(await writer.post('/api/v1/tokens').send({ name: 'root', role: 'admin' }));
    const guest = bearer(await writer.post('/api/v1/tokens').set(admin).send({ name: 'guest', role: 'operator' }));
    await reader.get(LIST).set(guest).expect(200);

    query.mockImplementation(fail);
    await writer.delete('/api/v1/tokens/guest').set(admin).expect(204);
    for (const path of [LIST, '/api/v1/networks', '/api/v1/ip/stats', '/api/v1/history?vm_id=a', '/api/v1/ip/vm1']) {
      for (const token of [admin, guest]) {
        const { body } = await reader.get(path).set(token).expect(503);
        assert.equal(body.code, 'store_unavailable', path);
      }
    }

    query.restore();
    await reader.get(LIST).set(admin).expect(200);
    await reader.get(LIST).set(guest).expect(401);
  });

  it('during a known outage of the store, a node opens no event stream, but serves the summary and the probes at once', async (t) => {
    const { reader, time, query } = await start(t);
    query.mockImplementation(fail);
    await reader.get('/api/v1/summary').expect(200).expect('Warning', STALE);
    time.elapsed += RAISED_LIMITS.commitMs + 1;
    await reader.get('/api/v1/events').set('Accept', 'text/event-stream').expect(503);

    t.mock.timers.reset();
    t.mock.timers.enable({ apis: ['setTimeout'] });
    query.mockImplementation(() => new Promise(() => undefined));
    await reader.get('/api/v1/summary').expect(200).expect('Warning', STALE);
    await reader.get('/api/v1/health').expect(200, /does not respond/);
    await reader.get('/readyz').expect(503, /does not respond/);
  });

  it('a node that was paused for a long time still fetches the latest changes before it serves a read', async (t) => {
    const { allocate, list, time } = await start(t);
    await allocate('vm1');
    time.elapsed += RAISED_LIMITS.commitMs + 1;
    assert.deepEqual(await list(), [1, undefined]);
  });
});

describe('a change on a node that lags', () => {
  it('a lagging node reserves addresses in a network that another node has just added', async (t) => {
    const { writer, reader, engine } = await start(t);
    engine.lagsOnce = true;
    await writer.post('/api/v1/networks').send({ cidr: '10.1.0.0/28', name: 'vms' }).expect(201);

    const reservation = { range: '10.1.0.0/28', reason: 'DHCP' };
    const { headers } = await reader.post('/api/v1/networks/vms/reservations').send(reservation).expect(201);
    assert.match(headers.warning, /No address is left/);
  });
});
