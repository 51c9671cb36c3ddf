import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { requestJson } from '../../../../src/features/clouds/provider/json-request.ts';
import { makeCertificates } from '../../../support/programs/certificates.ts';
import { never } from './reading.ts';

async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
const serve = async (t: TestContext, listener: RequestListener) => `http://${await listen(t, createServer(listener))}`;

describe('requestJson', () => {
  const signal = never();

  it('the HTTP client for cloud APIs sends JSON and form bodies with the matching Content-Type', async (t) => {
    const url = await serve(t, (request, response) => {
      void text(request).then((body) => response.end(JSON.stringify([request.headers['content-type'], body])));
    });
    assert.deepEqual((await requestJson(url, { signal, body: { a: 1 } })).body, ['application/json', '{"a":1}']);
    const form = await requestJson(url, { signal, body: new URLSearchParams({ a: '1' }) });
    assert.deepEqual(form.body, ['application/x-www-form-urlencoded', 'a=1']);
  });

  const rows: [string, RequestListener, object][] = [
    ['429', (_, r) => r.writeHead(429, { 'retry-after': '2' }).end(), { failure: 'throttled', retryAfterMs: 2000 }],
    ['403', (_, r) => r.writeHead(403).end('secret'), { failure: 'denied', message: /\/path responded with 403$/ }],
    ['404', (_, r) => r.writeHead(404).end(), { failure: 'gone' }],
    ['503', (_, r) => r.writeHead(503).end(), { failure: 'transient' }],
    ['a redirect', (_, r) => r.writeHead(302, { location: '/' }).end(), { failure: 'denied', message: /redirect/ }],
    ['HTML', (_, r) => r.end('<html>'), { failure: 'transient' }],
    ['truncated', (_, r) => r.write('[', () => r.destroy()), { failure: 'transient' }],
    ['too large', (_, r) => r.end(Buffer.alloc(33 << 20)), { failure: 'denied', message: /more than/ }],
  ];
  for (const [name, listener, expected] of rows) {
    it(`an HTTP request to a provider fails with the appropriate kind of error if the response is ${name}`, async (t) => {
      await assert.rejects(requestJson(`${await serve(t, listener)}/path?secret`, { signal }), expected);
    });
  }

  it("the HTTP client for cloud APIs lets its caller derive an error's kind and message from the response body", async (t) => {
    const url = await serve(t, (_, response) => response.writeHead(403).end('"rate"'));
    const explain = (_: number, body: unknown) => ({ failure: 'throttled' as const, message: String(body) });
    await assert.rejects(requestJson(url, { signal, explain }), { failure: 'throttled', message: /403: rate$/ });
  });

  it('an aborted HTTP request to a cloud API fails with the reason given to its AbortSignal', async (t) => {
    const controller = new AbortController();
    const url = await serve(t, () => controller.abort('cancelled'));
    await assert.rejects(requestJson(url, { signal: controller.signal }), (reason) => reason === 'cancelled');
  });

  it("the HTTP client for cloud APIs trusts a private CA only when it is given the CA's certificate", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-ca-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const files = makeCertificates(folder);
    const [ca, cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file, 'utf8'));
    const server = createTlsServer({ cert, key }, (_, response) => response.end('1'));
    const url = `https://${await listen(t, server)}`;
    await assert.rejects(requestJson(url, { signal, environment: {} }), { failure: 'denied' });
    assert.equal((await requestJson(url, { signal, ca, environment: {} })).body, 1);
  });
});
