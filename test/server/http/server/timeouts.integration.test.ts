import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { EventEmitter, once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { listen } from '../../../../src/server/http/server/server.ts';
import { createTestApp } from '../../../support/app.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { sendRaw } from '../../../support/raw.ts';
import { call } from '../../../support/requests.ts';
import { ELSEWHERE } from '../../../support/service.ts';
import { UNFINISHED } from '../requests/malformed.frames.ts';
import { assertRefused } from '../requests/malformed.refusal.ts';
import { serve } from '../serve-handler.ts';

// Node's HTTP server keeps these timeouts with internal timers that cannot be mocked, so the tests take seconds.

const LIST = '/api/v1/ip/allocations';
const STALLED = `${LIST}?vm_id_prefix=vm`;
/** A list of this many is larger than all buffers between server and client. */
const MANY = 50_000;

describe('an idle connection', () => {
  it('the server closes an idle connection, and announces the five-second timeout in its Keep-Alive header', async (t) => {
    const { url } = await serve(t, (await createTestApp()).handler);
    const { status, headers } = await sendRaw(url, 'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n'); // reads until it is closed
    assert.deepEqual([status, headers.get('keep-alive')], [200, 'timeout=5']);
  });

  it('the server answers a request that arrived while its event loop was blocked, instead of closing the connection as idle', async (t) => {
    const stalledMs = 1000;
    const server = await listen((_, response) => response.end('done'), '127.0.0.1', 0, { stalledMs });
    t.after(() => server.close());
    const accepted = new Promise((resolve) => {
      subscribe('net.server.socket', resolve);
      t.after(() => unsubscribe('net.server.socket', resolve));
    });
    const client = connect(Number(new URL(server.url).port), '127.0.0.1');
    t.after(() => client.destroy());
    await Promise.all([accepted, once(client, 'connect')]);
    client.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stalledMs + 100);
    assert.match(await text(client), /^HTTP\/1.1 200 .*done$/s);
  });
});

describe('a request that is never finished', () => {
  it('an unfinished request gets 408 after the header or body timeout, and changes nothing', async (t) => {
    const { handler, pool } = await createTestApp();
    const { url } = await serve(t, handler);
    await Promise.all(UNFINISHED.map(async (row) => assertRefused(await sendRaw(url, row[1]), row)));
    assert.equal(pool.network('default').allocated, 0n);
  });
});

describe('a client that does not read', () => {
  it('a client that does not read is disconnected after a timeout, and does not block others', async (t) => {
    const { handler, pool } = await createTestApp({ cidr: '10.0.0.0/16' });
    for (let n = 0; n < MANY; n++) {
      const ip = `10.0.${(n >> 8) + 1}.${n & 255}`;
      pool.apply({ type: 'ip_allocated', ip, vm_id: `vm-${n}-${'x'.repeat(100)}`, ...ELSEWHERE });
    }
    const cut = new EventEmitter<{ cut: [] }>();
    const answer = (request: IncomingMessage, response: ServerResponse) => {
      if (request.url === STALLED) response.on('close', () => cut.emit('cut'));
      else request.socket.setTimeout(LIMIT_MS); // the other clients are in this process, and stall whenever it pauses
      return handler(request, response);
    };
    const server = await listen(answer, '127.0.0.1', 0, { stalledMs: 2000 });
    t.after(() => server.close());
    const whole = await (await fetch(server.url + LIST)).text();
    const closed = once(cut, 'cut');
    const { hostname, port } = new URL(server.url);
    const stalled = connect(Number(port), hostname).on('error', () => undefined);
    t.after(() => stalled.destroy());
    stalled.write(call('GET', STALLED)); // and never reads
    const state = { ended: false };
    void closed.then(() => (state.ended = true));
    const patience = AbortSignal.timeout(LIMIT_MS);
    while (!state.ended && !patience.aborted) assert.equal((await fetch(`${server.url}/livez`)).status, 200);
    assert.ok(state.ended);
    let received = 0;
    stalled.on('data', ({ length }) => (received += length));
    await once(stalled, 'close');
    assert.ok(received < whole.length, `${received} of ${whole.length} bytes`);
    assert.equal(await (await fetch(server.url + LIST)).text(), whole);
  });
});

describe('a client that waits for a long report', () => {
  it("the server's timeout for stalled clients does not disconnect a client that is waiting for a slow response", async (t) => {
    const answer = ({ socket }: IncomingMessage, response: ServerResponse) =>
      socket.once('timeout', () => setImmediate(() => response.end('done')));
    const server = await listen(answer, '127.0.0.1', 0, { stalledMs: 1000 });
    t.after(() => server.close());
    assert.equal(await (await fetch(server.url)).text(), 'done');
  });
});
