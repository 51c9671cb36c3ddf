import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type IncomingMessage, request as send } from 'node:http';
import { json } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { MAX_WAIT_MS, SLOTS, WaitingRoom } from '../../../../src/server/http/limits/waiting-room.ts';
import { listen } from '../../../../src/server/http/server/server.ts';
import { createTestApp } from '../../../support/app.ts';

const ALLOCATE = '/api/v1/ip/allocate';

/** A server that is still loading. Its timers stand still. */
async function start(t: TestContext) {
  const app = await createTestApp();
  app.health.phase = 'loading';
  const room = new WaitingRoom(app.handler, ['/metrics']);
  const arrivals = new EventEmitter();
  const server = await listen(
    (request, response) => {
      room.handle(request, response);
      arrivals.emit('request', request);
    },
    '127.0.0.1',
    0,
  );
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.after(async () => {
    t.mock.timers.reset();
    await room.open();
    await server.close();
  });

  /** Resolves when the request has reached the server. */
  const call = async (method: string, path: string, body?: object, headers = {}) => {
    const arrived = once(arrivals, 'request');
    const client = send(server.url + path, {
      method,
      agent: false,
      headers: { 'Content-Type': 'application/json', ...headers },
    });
    const response = once(client, 'response').then(async ([message]: IncomingMessage[]) => {
      const { ip, code } = (await json(message!)) as { ip?: string; code?: string };
      return [message!.statusCode, ip ?? code];
    });
    response.catch(() => undefined); // a test may disconnect
    client.end(body && JSON.stringify(body));
    const [request] = (await arrived) as [IncomingMessage];
    return { response, client, request };
  };
  const finishLoading = () => {
    app.health.phase = 'ready';
    return room.open();
  };
  return { ...app, room, call, finishLoading };
}

describe('a request that arrives while the server loads', () => {
  it('requests that arrive while the server loads its data are served in order once it is ready', async (t) => {
    const { call, finishLoading } = await start(t);
    const calls = [
      await call('POST', `${ALLOCATE}?vrf=default`, { vm_id: 'a' }),
      await call('POST', ALLOCATE, { vm_id: 'b' }),
      await call('DELETE', '/api/v1/ip/release/a'),
    ];
    t.mock.timers.tick(MAX_WAIT_MS - 1);
    await finishLoading();
    calls.push(await call('POST', ALLOCATE, { vm_id: 'c' }));
    assert.deepEqual(await Promise.all(calls.map(({ response }) => response)), [
      [201, '172.16.0.2'],
      [201, '172.16.0.3'],
      [200, '172.16.0.2'],
      [201, '172.16.0.4'],
    ]);
  });

  it('a request that waits for the server to load its data gets 503 after four seconds, and does not run later', async (t) => {
    const { call, finishLoading, pool } = await start(t);
    const { response } = await call('POST', ALLOCATE, { vm_id: 'a' });
    t.mock.timers.tick(4000);
    assert.deepEqual(await response, [503, 'loading']);
    await finishLoading();
    assert.equal(pool.network('default').allocated, 0n);
  });

  it('a request that waits for the server to load its data gets 503 as soon as loading has failed', async (t) => {
    const { call, room } = await start(t);
    const { response } = await call('POST', ALLOCATE, { vm_id: 'a' });
    await room.open();
    assert.deepEqual(await response, [503, 'loading']);
  });

  it('a request queued while the server loads its data never runs if its client disconnects just before loading ends', async (t) => {
    const { call, finishLoading } = await start(t);
    const gone = await call('POST', ALLOCATE, { vm_id: 'gone' });
    const waiting = await call('POST', ALLOCATE, { vm_id: 'waiting' });
    gone.client.destroy();
    await finishLoading();
    assert.deepEqual(await waiting.response, [201, '172.16.0.2']);
  });

  it('while the server loads its data, it queues large requests intact, and still notices if their client disconnects', async (t) => {
    const { call, finishLoading } = await start(t);
    const body = { live: Array.from({ length: 20_000 }, (_, i) => `vm-${i}`) };
    const gone = await call('POST', '/api/v1/reconcile', body);
    const waiting = await call('POST', '/api/v1/reconcile', body);
    const closed = once(gone.request.socket, 'close');
    gone.client.socket!.end();
    await closed;
    await finishLoading();
    assert.deepEqual(await waiting.response, [200, undefined]);
  });

  it('while the server loads its data, a request gets 503 at once if the queue of waiting requests is full', async (t) => {
    const { call, finishLoading } = await start(t);
    const large = []; // a chunked body takes 128 slots
    while (large.length < SLOTS / 128) {
      large.push(await call('POST', ALLOCATE, { vm_id: 'a' }, { 'Transfer-Encoding': 'chunked' }));
    }
    assert.deepEqual(await (await call('GET', '/api/v1/ip/a')).response, [503, 'loading']);

    const closed = once(large[0]!.request.socket, 'close');
    large[0]!.client.destroy();
    await closed;
    const { response } = await call('POST', ALLOCATE, { vm_id: 'b' });
    await finishLoading();
    assert.deepEqual(await response, [201, '172.16.0.3']);
  });

  it("while the server loads its data, health probes and agents' requests are answered at once instead of being queued", async (t) => {
    const { call } = await start(t);
    for (const [method, path, status] of [
      ['GET', '/api/v1/health', 200],
      ['GET', '/livez', 200],
      ['GET', '/readyz?verbose', 503],
      ['GET', '/metrics', 503],
      ['PUT', '/api/v1/hosts/hv1', 503],
      ['GET', '/api/v1/hosts/hv1/feed', 503],
      ['PUT', '/api/v1/hosts/hv1/vms/a', 503],
      ['POST', '/api/v1/hosts/hv1/forced-starts', 503],
    ] as const) {
      assert.equal((await (await call(method, path)).response)[0], status, path);
    }
  });
});
