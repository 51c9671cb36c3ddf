import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { NODE } from '../../../../src/features/cluster/log/names.ts';
import { createTestApp } from '../../../support/app.ts';
import { RAISED_LIMITS } from '../../../support/limit.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

async function start(t: TestContext, shelf = new Shelf()) {
  const engine = new MemoryEngine(shelf);
  const store = logStore(t, engine, { self: { name: 'new', hasEnded: () => true } });
  const api = request((await createTestApp({ store })).handler);
  const probes = async () => [(await api.get('/readyz')).status, (await api.get('/api/v1/health')).body.status];
  return { engine, api, probes, register: () => store.register(() => ({})) };
}

describe('a node that has loaded the state', () => {
  it('a cluster node serves requests once it has loaded the data, but reports ready only after it has registered with the cluster', async (t) => {
    const { api, probes, register } = await start(t);
    assert.deepEqual(await probes(), [503, 'loading']);
    assert.equal((await api.get('/readyz')).body.checks.loaded, 'registering with the cluster');
    await api.post('/api/v1/ip/allocate').send({ vm_id: 'vm1' }).expect(201);
    await register();
    assert.deepEqual(await probes(), [200, 'healthy']);
  });

  it('a restarted node whose registration with the cluster fails reports ready only after a retry succeeds', async (t) => {
    const shelf = new Shelf();
    shelf.change({ put: [[`${NODE}n1`, '{"process":"old"}']] });
    const { engine, probes, register } = await start(t, shelf);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    t.mock.method(engine, 'announce', () => Promise.reject(new EngineError('unknown', 'no leader')), { times: 1 });
    await register();
    assert.deepEqual(await probes(), [503, 'loading']);
    t.mock.timers.tick(500);
    assert.deepEqual(await probes(), [200, 'healthy']);
  });

  it('a cluster node stops waiting for a registration that hangs, and keeps reporting that it is not ready', async (t) => {
    const { engine, probes, register } = await start(t);
    t.mock.method(engine, 'announce', () => new Promise(() => undefined));
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const attempt = register();
    t.mock.timers.tick(RAISED_LIMITS.commitMs);
    await attempt;
    assert.deepEqual(await probes(), [503, 'loading']);
  });
});
