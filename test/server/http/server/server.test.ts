import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type IncomingMessage, Server, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { listen } from '../../../../src/server/http/server/server.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { createTestApp } from '../../../support/app.ts';
import { sendRaw } from '../../../support/raw.ts';
import { allocate, call, post } from '../../../support/requests.ts';

async function start(t: TestContext, handler: (request: IncomingMessage, response: ServerResponse) => unknown) {
  const server = await listen(handler, '127.0.0.1', 0);
  t.after(() => server.close());
  return server;
}

async function startApp(t: TestContext) {
  const { handler, pool } = await createTestApp();
  return { ...(await start(t, handler)), pool };
}

const KEPT = 'POST /api/v1/ip/allocate HTTP/1.1\r\nHost: a\r\nContent-Length: 16\r\n\r\n{"vm_id":"vm-1"}';
const statuses = (text: string) => [...text.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, status]) => Number(status));

describe('the connection', () => {
  it('the HTTP server answers requests that are pipelined on one connection in their order', async (t) => {
    const { url } = await startApp(t);
    const { text } = await sendRaw(url, KEPT + KEPT.replace('vm-1', 'vm-2') + call('GET', '/nowhere'));
    assert.deepEqual(statuses(text), [201, 201, 404]);
  });

  it('the HTTP server answers a valid request before it rejects the malformed request that is pipelined after it', async (t) => {
    const { url, pool } = await startApp(t);
    const { text } = await sendRaw(url, `${KEPT}NONSENSE\r\n\r\n`);
    assert.deepEqual(statuses(text), [201, 400]); // 400 alone would say that nothing was allocated
    assert.equal(pool.network('default').allocated, 1n);
  });

  it('the HTTP server reads a large refused body to its end, so that the client receives the error response', async (t) => {
    const { url } = await startApp(t);
    const body = 'x'.repeat(5_000_000);
    const chunked = post('Transfer-Encoding: chunked\r\n');
    assert.equal((await sendRaw(url, allocate(body))).status, 413);
    assert.equal((await sendRaw(url, `${chunked}4c4b40\r\n${body}\r\n0\r\n\r\n`)).status, 413);
    assert.equal((await sendRaw(url, allocate(body, 'Content-Type: text/plain\r\n'))).status, 415);
    assert.equal((await sendRaw(url, allocate(body, 'Origin: http://evil.example\r\n'))).status, 403);
  });

  it('the HTTP server keeps a connection open after a 400 or 413 response, and serves the next request on it', async (t) => {
    const { url } = await startApp(t);
    const big = KEPT.replace('16', '70000').replace('{"vm_id":"vm-1"}', 'x'.repeat(70_000));
    const { text } = await sendRaw(url, KEPT.replace('vm_id', 'other') + big + KEPT + call('GET', '/livez'));
    assert.deepEqual(statuses(text), [400, 413, 201, 200]);
  });

  it('the 431 for long headers names the limit', async (t) => {
    const { url } = await startApp(t);
    const { status, body } = await sendRaw(url, call('GET', '/livez', `X-Long: ${'a'.repeat(9000)}\r\n`));
    assert.equal(status, 431);
    assert.match(body, /The URL and the headers take more than 8 KiB/);
  });

  it('a response to HEAD has no body, whatever the route', async (t) => {
    const { url } = await startApp(t);
    const head = 'HEAD /livez HTTP/1.1\r\nHost: a\r\n\r\n';
    const { text } = await sendRaw(url, head + head.replace('livez', 'nowhere') + KEPT + call('GET', '/livez'));
    assert.deepEqual(statuses(text), [200, 404, 201, 200]);
    assert.equal(text.split('\r\n\r\n').filter((part) => part.startsWith('{')).length, 2);
  });

  it('the HTTP server answers Expect: 100-continue with 100, and ignores any other Expect header', async (t) => {
    const { url } = await startApp(t);
    const continued = await sendRaw(url, allocate('{"vm_id":"vm-1"}', 'Expect: 100-continue\r\n'));
    assert.deepEqual(statuses(continued.text), [100, 201]);
    assert.deepEqual(statuses((await sendRaw(url, allocate('{"vm_id":"vm-1"}', 'Expect: tea\r\n'))).text), [200]);
  });

  it('the HTTP server answers an HTTP/1.0 request without a Host header, and closes the connection', async (t) => {
    const { url } = await startApp(t);
    assert.equal((await sendRaw(url, 'GET /livez HTTP/1.0\r\n\r\n')).status, 200);
  });

  it('the server does not switch protocols on an Upgrade request', async (t) => {
    const { url } = await startApp(t);
    const upgrade = call('GET', '/livez').replace('Connection: close', 'Connection: Upgrade, close\r\nUpgrade: h2c');
    assert.equal((await sendRaw(url, upgrade)).status, 200);
  });

  it('the server allocates nothing if the client closes the connection before it has sent the whole request body', async (t) => {
    const { url, pool } = await startApp(t);
    await sendRaw(url, `${post('Content-Length: 17\r\n')}{"vm_id":"vm-1"}`, { end: true });
    assert.equal(pool.network('default').allocated, 0n);
  });
});

describe('listen', () => {
  it("the HTTP server's listen() returns a working URL with the port that the system has chosen", async (t) => {
    const { url } = await startApp(t);
    assert.match(url, /^http:\/\/127\.0\.0\.1:[1-9]\d*$/);
    assert.equal((await fetch(`${url}/livez`)).status, 200);
  });

  it("the HTTP server's listen() fails with listen_failed if the port is in use or the IP is not local", async (t) => {
    const { url } = await startApp(t);
    const refused = (host: string, port: number) =>
      assert.rejects(
        listen(() => undefined, host, port),
        (error) => error instanceof PoolError && error.code === 'listen_failed',
      );
    await refused('127.0.0.1', Number(new URL(url).port));
    await refused('203.0.113.1', 0); // of RFC 5737: nobody's
  });
});

describe('more connections than permitted', () => {
  it('at its connection limit, the HTTP server closes the oldest idle connection, and never one with a request in progress', async (t) => {
    const waiting = new EventEmitter<{ request: [ServerResponse] }>();
    const handler = (request: IncomingMessage, response: ServerResponse) =>
      request.url === '/slow' ? waiting.emit('request', response) : response.end('ok');
    const server = await listen(handler, '127.0.0.1', 0, { mostConnections: 3 });
    t.after(() => server.close());
    const slow = fetch(`${server.url}/slow`);
    const [response] = (await once(waiting, 'request')) as [ServerResponse];
    const { hostname, port } = new URL(server.url);
    const idle = Array.from({ length: 10 }, () => connect(Number(port), hostname).on('error', () => undefined));
    t.after(() => idle.forEach((socket) => socket.destroy()));
    await Promise.all(idle.slice(0, 8).map((socket) => once(socket, 'close')));
    for (let at = 0; at < 5; at++) {
      assert.equal(await (await fetch(server.url, { headers: { Connection: 'close' } })).text(), 'ok');
    }
    response.end('done');
    assert.equal(await (await slow).text(), 'done');
  });
});

describe('close', () => {
  it('closing the server refuses new connections, finishes active requests, and closes idle ones', async (t) => {
    const forced = t.mock.method(Server.prototype, 'closeAllConnections');
    const underWay = new EventEmitter<{ slow: [ServerResponse] }>();
    const server = await listen(
      (request, response) => (request.url === '/slow' ? underWay.emit('slow', response) : response.end('ok')),
      '127.0.0.1',
      0,
    );
    await (await fetch(server.url)).text(); // leaves an idle connection behind
    const { hostname, port } = new URL(server.url);
    const silent = connect(Number(port), hostname);
    await once(silent, 'connect');
    const slow = fetch(`${server.url}/slow`);
    const [response] = (await once(underWay, 'slow')) as [ServerResponse];
    const closed = server.close();
    await assert.rejects(fetch(server.url, { headers: { Connection: 'close' } }));
    response.end('done');
    assert.equal(await (await slow).text(), 'done');
    await closed;
    assert.equal(forced.mock.callCount(), 0, 'it did not wait for the silent connection until its time was up');
  });
});
