import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request, type RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import tls, { connect, type ConnectionOptions, TLSSocket } from 'node:tls';
import { ServerTls } from '../../../../src/config/server-tls.ts';
import { listen } from '../../../../src/server/http/server/server.ts';
import { createTestApp } from '../../../support/app.ts';
import { type Certificates, makeCertificates } from '../../../support/programs/certificates.ts';
import { sendRaw } from '../../../support/raw.ts';
import { allocate, call } from '../../../support/requests.ts';
import { LIMIT_MS } from '../../../support/limit.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-tls-'));
after(() => rmSync(folder, { recursive: true }));
const [ours, others] = ['ours', 'others'].map((name) => makeCertificates(join(folder, name))) as [
  Certificates,
  Certificates,
];
const FILES = { cert: 'cert', key: 'key' } as const;

/** A server whose certificate files are copies that a test may replace. */
async function start(t: TestContext, clientCa?: string) {
  const own = mkdtempSync(join(folder, 'server-'));
  const files = { cert: join(own, 'cert.pem'), key: join(own, 'key.pem'), clientCa: clientCa && join(own, 'ca.pem') };
  const put = (name: keyof typeof files, from: string) => {
    copyFileSync(from, `${files[name] ?? ''}.new`);
    renameSync(`${files[name] ?? ''}.new`, files[name] ?? '');
  };
  put('cert', ours.cert);
  put('key', ours.key);
  if (clientCa) put('clientCa', clientCa);
  const logged: string[] = [];
  const events = new EventEmitter<{ logged: []; checked: [] }>();
  const next = (event: 'logged' | 'checked') => once(events, event, { signal: AbortSignal.timeout(LIMIT_MS) });
  const write = (_: object, text: string) => {
    logged.push(text);
    events.emit('logged');
  };
  const certificate = new ServerTls({ ...files, clientCa: files.clientCa });
  const changed = certificate.changed.bind(certificate);
  t.mock.method(certificate, 'changed', () => changed().finally(() => events.emit('checked')));
  const { handler, pool } = await createTestApp();
  const server = await listen(handler, '127.0.0.1', 0, {
    tls: { certificate, log: { info: write, error: write }, checkMs: 20 },
  });
  t.after(() => server.close());
  const until = async (pattern: RegExp) => {
    while (!logged.some((line) => pattern.test(line))) await next('logged');
  };
  return { url: server.url, port: Number(new URL(server.url).port), pool, files, put, logged, until, next };
}

function get(url: string, options: RequestOptions): Promise<{ status: number; body: string; socket: TLSSocket }> {
  return new Promise((resolve, reject) => {
    request(url, options, (response) => {
      let body = '';
      response.setEncoding('utf8').on('data', (text: string) => (body += text));
      const { socket } = response;
      assert.ok(socket instanceof TLSSocket);
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body, socket }));
    })
      .on('error', reject)
      .end();
  });
}

/** Opens a connection, sends a request, and returns the response with the session. */
function exchange(
  port: number,
  options: ConnectionOptions,
): Promise<{ text: string; session: Buffer | undefined; protocol: string | null }> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, ca: [], rejectUnauthorized: false, ...options });
    let text = '';
    let session: Buffer | undefined;
    let protocol: string | null = null;
    socket.on('session', (ticket) => (session = ticket));
    socket.on('secureConnect', () => {
      protocol = socket.getProtocol();
      socket.write(call('GET', '/api/v1/ip/stats'));
    });
    socket.setEncoding('utf8').on('data', (part: string) => (text += part));
    socket.on('error', reject).on('close', () => resolve({ text, session, protocol }));
  });
}

const certificateOf = async (port: number): Promise<string> => {
  const { socket } = await get(`https://127.0.0.1:${port}/livez`, { agent: false, rejectUnauthorized: false });
  return socket.getPeerX509Certificate()?.toString() ?? '';
};

describe('http.secure', () => {
  it('the TLS server serves clients that trust its CA, over TLS 1.2 and 1.3', async (t) => {
    const { url, port } = await start(t);
    assert.match(url, /^https:/);
    const trusted = { ca: readFileSync(ours.ca), agent: false as const };
    assert.equal((await get(`${url}/api/v1/ip/stats`, trusted)).status, 200);
    for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
      const { text, protocol } = await exchange(port, { minVersion: version, maxVersion: version });
      assert.match(text, /^HTTP\/1.1 200 /);
      assert.equal(protocol, version);
    }
  });

  it("the TLS server refuses TLS 1.0 and 1.1, even if Node's default minimum version allows them", async (t) => {
    const before = tls.DEFAULT_MIN_VERSION;
    t.after(() => (tls.DEFAULT_MIN_VERSION = before));
    tls.DEFAULT_MIN_VERSION = 'TLSv1';
    const { port } = await start(t);
    for (const version of ['TLSv1', 'TLSv1.1'] as const) {
      const old = { minVersion: version, maxVersion: version, ciphers: 'DEFAULT:@SECLEVEL=0' };
      await assert.rejects(exchange(port, old), /alert protocol version/);
    }
  });

  it('a plain HTTP request to the TLS port gets 400 with the advice to use https://', async (t) => {
    const { url, pool } = await start(t);
    for (const bytes of [allocate('{"vm_id":"vm-1"}'), Buffer.from(call('GET', '/livez'))]) {
      const { status, headers, body } = await sendRaw(url, bytes);
      assert.equal(status, 400);
      assert.equal(headers.get('location'), undefined);
      assert.match(body, /"This port uses TLS: write https:\/\//);
    }
    assert.equal(pool.network('default').allocated, 0n);
  });
});

describe('http.secure: new certificate files', () => {
  it('new certificate files are used for new connections, while open connections continue', async (t) => {
    const { url, port, put, until } = await start(t);
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    t.after(() => agent.destroy());
    const options = { agent, rejectUnauthorized: false };
    const { socket } = await get(`${url}/livez`, options);
    const before = await certificateOf(port);
    for (const name of Object.values(FILES)) put(name, others[name]);
    await until(/new connections use it/);
    assert.notEqual(await certificateOf(port), before);
    const again = await get(`${url}/livez`, options);
    assert.equal(again.status, 200);
    assert.equal(again.socket, socket);
  });

  it('if the TLS certificate file is replaced before its key, the server keeps the old certificate until both files match', async (t) => {
    const { port, put, until } = await start(t);
    const before = await certificateOf(port);
    put('cert', others.cert);
    await until(/keeping the previous one: --tls-key does not match --tls-cert/);
    assert.equal(await certificateOf(port), before);
    put('key', others.key);
    await until(/new connections use it/);
    assert.notEqual(await certificateOf(port), before);
  });

  it('if the TLS certificate file becomes invalid or is deleted, the server keeps the loaded certificate and logs each problem once', async (t) => {
    const { port, files, logged, until, next } = await start(t);
    const before = await certificateOf(port);
    writeFileSync(files.cert, 'nonsense');
    await until(/keeping the previous one: --tls-cert must contain a certificate/);
    rmSync(files.cert);
    await until(/keeping the previous one: --tls-cert must be a readable file/);
    for (let check = 0; check < 5; check++) await next('checked');
    assert.equal(logged.length, 2, logged.join());
    assert.equal(await certificateOf(port), before);
  });
});

describe('http.secure: client certificates', () => {
  const read = ({ cert, key }: Certificates) => {
    return { cert: readFileSync(cert), key: readFileSync(key) };
  };

  it('with a client CA configured, a request without a trusted client certificate gets 403, except for health probes', async (t) => {
    const { url, port } = await start(t, ours.ca);
    assert.match((await exchange(port, read(ours))).text, /^HTTP\/1.1 200 /);
    for (const options of [{}, read(others)]) {
      assert.match((await exchange(port, options)).text, /^HTTP\/1.1 403 [^]*"certificate_required"/);
      const probe = await get(`${url}/readyz?verbose`, { ...options, agent: false, rejectUnauthorized: false });
      assert.equal(probe.status, 200);
    }
  });

  it('client certificates are also required for a resumed TLS session', async (t) => {
    const { port } = await start(t, ours.ca);
    for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
      const { session } = await exchange(port, { maxVersion: version });
      assert.ok(session);
      assert.match((await exchange(port, { maxVersion: version, session })).text, /^HTTP\/1.1 403 /);
    }
  });

  it('client certificates are no longer accepted once their CA is removed', async (t) => {
    const { port, put, until } = await start(t, ours.ca);
    const { text, session } = await exchange(port, read(ours));
    assert.match(text, /^HTTP\/1.1 200 /);
    put('clientCa', others.ca);
    await until(/new connections use it/);
    for (const options of [read(ours), { ...read(ours), ...(session && { session }) }]) {
      assert.match((await exchange(port, options)).text, /^HTTP\/1.1 403 /);
    }
    assert.match((await exchange(port, read(others))).text, /^HTTP\/1.1 200 /);
  });
});
