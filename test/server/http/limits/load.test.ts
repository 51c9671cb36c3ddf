import assert from 'node:assert/strict';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { bounded, type LoadBounds } from '../../../../src/server/http/limits/load.ts';
import { RequestIds } from '../../../../src/server/http/request-id.ts';
import { createRefuser } from '../../../../src/server/http/send.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';
import { serve } from '../serve-handler.ts';

type Call = readonly [method: string, path: string];
const ALLOCATE: Call = ['POST', '/api/v1/ip/allocate'];
const RELEASE: Call = ['DELETE', '/api/v1/ip/release/vm-1'];
const READ: Call = ['GET', '/api/v1/allocations'];
const PROBE: Call = ['GET', '/readyz'];

/** A server that responds to a request only when the test says so. */
async function start(t: TestContext, bounds: LoadBounds) {
  const active: ServerResponse[] = [];
  const outcomes: string[] = [];
  let arrived = 0;
  let isOver = false;
  t.after(() => {
    isOver = true;
    for (const response of active) response.end();
  });
  const handler = bounded(
    ({ url }: IncomingMessage, response: ServerResponse) =>
      isOver || url === PROBE[1] ? response.end() : active.push(response),
    createRefuser(new RequestIds()),
    bounds,
  );
  const { url } = await serve(t, (request, response) => {
    arrived++;
    return handler(request, response);
  });
  return {
    active,
    outcomes,
    /** Sends a request and waits until the server has it. Its status is added to the outcomes. */
    send: async (name: string, [method, path]: Call, init: RequestInit = {}) => {
      const expected = arrived + 1;
      void fetch(url + path, { method, ...init }).then(
        ({ status, headers }) => outcomes.push(`${name} ${status} ${headers.get('retry-after') ?? ''}`.trim()),
        () => outcomes.push(`${name} ended`),
      );
      await until(() => arrived === expected, EVERY_TURN);
    },
    /** Responds to the only request that is served. */
    finish: async () => {
      await until(() => active.length > 0, EVERY_TURN);
      assert.equal(active.length, 1);
      const count = outcomes.length;
      active.pop()?.end();
      await until(() => outcomes.length > count, EVERY_TURN);
    },
  };
}

describe('bounds on the load', () => {
  it('a long list of VMs waits for another, and an allocation passes it', async (t) => {
    const { send, active } = await start(t, { active: 99, queued: 9, waitMs: 60_000, listBytes: 100_000 });
    for (const name of ['first', 'second']) {
      await send(name, ['POST', '/api/v1/reconcile'], { body: ' '.repeat(70_000) });
    }
    await send('hook', ALLOCATE);
    assert.deepEqual(
      active.map(({ req }) => req.url),
      ['/api/v1/reconcile', ALLOCATE[1]],
    );

    active[0].end();
    await until(() => active.length === 3, EVERY_TURN);
  });

  it('when the server is at its limit of concurrent requests, it serves queued releases first, then allocations, then reads', async (t) => {
    const { send, finish, outcomes } = await start(t, { active: 1, queued: 9, waitMs: 60_000 });
    for (const [name, call] of Object.entries({ first: READ, read: READ, allocate: ALLOCATE, release: RELEASE })) {
      await send(name, call);
    }
    for (let at = 0; at < 4; at++) await finish();
    assert.deepEqual(outcomes, ['first 200', 'release 200', 'allocate 200', 'read 200']);
  });

  for (const path of ['/api/v1/vms/vm-1', '/api/v1/hosts/hv1/vms/vm-1']) {
    it(`under load, a DELETE of ${path} is served before a PUT, and a PUT before a GET`, async (t) => {
      const { send, finish, outcomes } = await start(t, { active: 1, queued: 9, waitMs: 60_000 });
      await send('first', READ);
      for (const method of ['GET', 'PUT', 'DELETE']) await send(method, [method, path]);
      for (let at = 0; at < 4; at++) await finish();
      assert.deepEqual(outcomes, ['first 200', 'DELETE 200', 'PUT 200', 'GET 200']);
    });
  }

  it('overload refuses requests with 503: reads first, allocations next, and releases last', async (t) => {
    const { send, outcomes } = await start(t, { active: 1, queued: 2, waitMs: 60_000 });
    const steps: readonly [name: string, call: Call, outcome: string | undefined][] = [
      ['served', READ, undefined],
      ['read', READ, undefined],
      ['allocate', ALLOCATE, undefined],
      ['late-read', READ, 'late-read 503 1'],
      ['release', RELEASE, 'read 503 1'],
      ['late-allocate', ALLOCATE, 'late-allocate 503 1'],
      ['release-2', RELEASE, 'allocate 503 1'],
      ['release-3', RELEASE, 'release-3 503 1'],
      ['probe', PROBE, 'probe 200'],
    ];
    const expected: string[] = [];
    for (const [name, call, outcome] of steps) {
      await send(name, call);
      if (outcome === undefined) continue;
      expected.push(outcome);
      await until(() => outcomes.length === expected.length, EVERY_TURN);
      assert.deepEqual(outcomes, expected);
    }
  });

  it('the limit on concurrent requests counts a request with a large body as several requests', async (t) => {
    const { send, active, finish, outcomes } = await start(t, { active: 3, queued: 9, waitMs: 60_000 });
    await send('large', ALLOCATE, { body: 'x'.repeat(150_000) });
    await send('small', ALLOCATE, { body: 'x' });
    assert.equal(active.length, 1);
    await finish();
    await finish();
    assert.deepEqual(outcomes, ['large 200', 'small 200']);
  });

  it('the server refuses a request that has waited too long in its queue, and drops one whose client has disconnected', async (t) => {
    const { send, outcomes, finish } = await start(t, { active: 1, queued: 9, waitMs: 200 });
    await send('served', READ);
    const client = new AbortController();
    await send('gone', RELEASE, { signal: client.signal });
    client.abort();
    await send('waiting', ALLOCATE);
    await until(() => outcomes.length === 2, EVERY_TURN);
    assert.deepEqual(outcomes, ['gone ended', 'waiting 503 1']);
    await finish();
    assert.equal(outcomes.at(-1), 'served 200');
  });

  it('a request with a compressed body counts as several requests against the concurrency limit, because the body may expand', async (t) => {
    const { send, active } = await start(t, { active: 3, queued: 9, waitMs: 60_000 });
    await send('compressed', ALLOCATE, { body: 'x', headers: { 'Content-Encoding': 'gzip' } });
    await send('small', ALLOCATE, { body: 'x' });
    assert.equal(active.length, 1);
  });

  const callerOf = ({ headers }: IncomingMessage) => headers.from ?? '';

  it("when one caller floods the server with requests, another caller's request still starts at once", async (t) => {
    const { send, active } = await start(t, { active: 4, queued: 2, waitMs: 60_000, callerOf });
    for (let sent = 0; sent < 6; sent++) await send('red', RELEASE, { headers: { From: 'red' } });
    await send('blue', READ, { headers: { From: 'blue' } });
    assert.deepEqual(
      active.map(({ req }) => callerOf(req)),
      ['red', 'red', 'blue'],
    );
  });

  it("the server's request queue alternates between callers, so one caller's backlog does not hold up another", async (t) => {
    const { send, finish, outcomes } = await start(t, { active: 1, queued: 9, waitMs: 60_000, callerOf });
    for (const From of ['red', 'red', 'red', 'blue']) await send(From, READ, { headers: { From } });
    for (let at = 0; at < 4; at++) await finish();
    assert.deepEqual(outcomes, ['red 200', 'red 200', 'blue 200', 'red 200']);
  });
});
