import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import request from 'supertest';
import { splitSessionKey } from '../../../src/api/values/session-key.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { numbersFrom } from '../../../src/core/engine/id.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { type BrowserLogin, loginRouter } from '../../../src/server/http/routes/login.ts';
import { attemptName, sessionOf } from '../../../src/server/http/session.ts';
import { assertError } from '../../support/error-response.ts';
import { createTestApp } from '../../support/app.ts';

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const app = await createTestApp(options);
  return { ...app, api: request(app.handler) };
}

const ALLOCATE = '/api/v1/ip/allocate';
/** A generated request id. */
const OWN_ID = /^[0-9a-f]{16}$/;

describe('X-Request-Id', () => {
  const calls = ['/livez', '/api/v1/ip/stats', '/api/v1/ip/vm-1', '/nowhere', '/api/v1/ip/allocate'];

  it('every response has a unique X-Request-Id', async () => {
    const { api } = await start();
    const ids = await Promise.all(calls.map(async (path) => (await api.get(path)).get('X-Request-Id') ?? ''));
    for (const id of ids) assert.match(id, OWN_ID);
    assert.equal(new Set(ids).size, calls.length);
  });

  it("the request's X-Request-Id is reused if it is one word of at most 128 characters", async () => {
    const { api } = await start();
    for (const id of ['a', 'trace:1.2-3_4', 'x'.repeat(128)]) {
      for (const path of calls) await api.get(path).set('X-Request-Id', id).expect('X-Request-Id', id);
    }
    for (const id of ['', 'a b', 'a"b', 'a,b', 'x'.repeat(129), '<script>']) {
      const answer = await api.get('/nowhere').set('X-Request-Id', id);
      assert.match(answer.get('X-Request-Id') ?? '', OWN_ID);
      assertError(answer, 404, 'route_not_found');
    }
  });

  it('X-Request-Id is generated if the traceparent header is empty', async () => {
    const { api } = await start();
    await api.get('/livez').set('traceparent', '').expect('X-Request-Id', OWN_ID);
  });
});

describe('an unknown route', () => {
  for (const path of ['/api', '/api/v1', '/api/v1/ip', '/api/v2/ip/stats', '/api/v1/ip/release/a/b', '//livez']) {
    it(`the unknown route ${path} gets 404`, async () => {
      const { api } = await start();
      assertError(await api.get(path), 404, 'route_not_found');
    });
  }

  it('routes are case-sensitive: a known path in another case gets 404', async () => {
    const { api } = await start();
    for (const path of ['/API/v1/ip/stats', '/Livez', '/api/v1/IP/stats']) {
      assertError(await api.get(path), 404, 'route_not_found');
    }
  });
});

describe('a wrong method', () => {
  const wrong: [method: 'get' | 'post' | 'put' | 'patch' | 'delete' | 'options', path: string, allow: string][] = [
    ['get', ALLOCATE, 'POST'],
    ['put', ALLOCATE, 'POST'],
    ['delete', ALLOCATE, 'POST'],
    ['options', ALLOCATE, 'POST'],
    ['post', '/api/v1/ip/release/vm-1', 'DELETE'],
    ['get', '/api/v1/ip/release/vm-1', 'DELETE'],
    ['get', '/api/v1/ip/release-by-ip/172.16.0.2', 'DELETE'],
    ['post', '/api/v1/ip/allocations', 'HEAD, GET'],
    ['delete', '/api/v1/ip/stats', 'HEAD, GET'],
    ['delete', '/api/v1/ip/vm-1', 'HEAD, GET'],
    ['patch', '/livez', 'HEAD, GET'],
    ['post', '/readyz', 'HEAD, GET'],
    ['options', '/api/v1/health', 'HEAD, GET'],
  ];
  for (const [method, path, allow] of wrong) {
    it(`${method.toUpperCase()} ${path} gets 405 with the Allow header ${allow}`, async () => {
      const { api } = await start();
      const answer = await api[method](path);
      assertError(answer, 405, 'method_not_allowed');
      assert.equal(answer.get('Allow'), allow);
    });
  }
});

describe('HEAD', () => {
  it('HEAD returns the headers of GET, without the body', async () => {
    const { api } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'vm-1' }).expect(201);
    for (const path of ['/livez', '/readyz', '/api/v1/health', '/api/v1/ip/stats', '/api/v1/ip/vm-1']) {
      const get = await api.get(path);
      const head = await api.head(path);
      assert.equal(head.status, 200);
      assert.equal(head.get('Content-Length'), get.get('Content-Length'));
      assert.equal(head.get('Content-Type'), get.get('Content-Type'));
    }
    await api.head('/api/v1/ip/allocations').expect(200);
    await api.head('/api/v1/ip/vm-2').expect(404);
  });
});

describe('a body', () => {
  it('a body with an unsupported content type gets 415', async () => {
    const { api } = await start();
    for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'text/json', 'application/jsonx', 'json']) {
      const answer = await api.post(ALLOCATE).set('Content-Type', type).send('{"vm_id":"vm-1"}');
      assertError(answer, 415, 'unsupported_media_type', 'Content-Type');
    }
  });

  it('the server accepts a request body of exactly 64 KiB, and answers 413 if the body is one byte longer', async () => {
    const { api } = await start();
    const padded = (bytes: number) => `{"vm_id":"vm-1"${' '.repeat(bytes - 16)}}`;
    await api.post(ALLOCATE).type('json').send(padded(65_536)).expect(201);
    assertError(await api.post(ALLOCATE).type('json').send(padded(65_537)), 413, 'payload_too_large', 'body');
  });

  it('a body that is not a JSON object gets 400', async () => {
    const { api } = await start();
    for (const text of ['', ' ', '[]', '{}', '[{"vm_id":"a"}]']) {
      const answer = await api.post(ALLOCATE).type('json').send(text);
      assert.equal(answer.status, 400, text);
    }
    for (const text of ['null', '"a"', '7', '{"vm_id":}', "{'vm_id':'a'}", '{"vm_id":"a"', '{"vm_id":"a"}}', 'NaN']) {
      assertError(await api.post(ALLOCATE).type('json').send(text), 400, 'invalid_json', 'body');
    }
  });

  it('the error says what is expected for a missing list of NICs, and for a row of an import that is not an object', async () => {
    const { api } = await start();
    assert.match((await api.put('/api/v1/vms/a').send({})).body.error, /^nics is missing: list all NICs/);

    const { body } = await api.post('/api/v1/import').send({ allocations: ['172.16.0.9'] });
    assert.match(body.details.refused[0].error, /must be a JSON object such as/);
  });

  it('a body may have 1,000 levels of nesting, but not 1,001', async () => {
    const { api } = await start();
    const send = (levels: number) =>
      api
        .post(ALLOCATE)
        .type('json')
        .send(`{"vm_id":"a","custom_fields":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`);
    assert.equal((await send(1000)).status, 201);
    assert.match((await send(1001)).body.error, /more than 1000 levels/);

    const shortest = await api
      .post(ALLOCATE)
      .type('json')
      .send('['.repeat(1001) + ']'.repeat(1001));
    assert.match(shortest.body.error, /more than 1000 levels/);
  });

  it('the last of two equal keys in a JSON request body wins, whatever the size of the body', async () => {
    const { api } = await start();
    for (const gap of ['', ' '.repeat(20_000)]) {
      const { body } = await api.post(ALLOCATE).type('json').send(`{"vm_id":"a"${gap},"vm_id":"b"}`);
      assert.equal(body.vm_id, 'b');
    }
  });
});

describe('the headers of a response', () => {
  /** nginx answers with 502 if the headers take more. */
  function assertFit({ headers }: request.Response): void {
    const lines = Object.entries(headers).flatMap(([name, value]) => [value].flat().map((text) => `${name}: ${text}`));
    // Node's client joins the lines of `Warning`.
    const head = `HTTP/1.1 200 OK\r\n${lines.join('\r\n').replaceAll('", 299 ', '"\r\nWarning: 299 ')}\r\n\r\n`;
    assert.ok(head.length < 4096, `${head.length} bytes`);
  }

  /** Completes a single sign-on whose ID token has this many groups of Entra ID. */
  async function signOn(groups: number) {
    const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const random = (bytes: number) => randomBytes(bytes).toString('base64url');
    const claims = { name: 'Zoë J. Doe', rh: random(200), groups: Array.from({ length: groups }, () => randomUUID()) };
    const idToken = `${encoded({ alg: 'RS256', kid: random(20) })}.${encoded(claims)}.${random(256)}`;

    const login = { finish: () => Promise.resolve({ idToken, seconds: 86_400 }) };
    const authenticator = { bySession: () => Promise.resolve() };
    const app = (await createTestApp())
      .koa()
      .use(loginRouter({ login, authenticator } as unknown as BrowserLogin).routes());
    const state = random(32);
    const response = await request(app.callback())
      .get(`/login/callback?state=${state}`)
      .set('Cookie', `${attemptName(state)}=${encoded({ next: `/${'a'.repeat(255)}` })}`);
    return { idToken, response };
  }

  it("an import's warnings stay below 4 KiB, and those that do not fit are logged", async () => {
    const { api, log } = await start({ random: numbersFrom('import') });
    const networks = Array.from({ length: 12 }, (_, index) => ({ cidr: `224.0.${index}.0/24` }));
    const allocations = Array.from({ length: 12 }, (_, index) => ({
      ip: `172.16.0.${index + 2}`,
      vm_id: `vm${index}`.padEnd(128, 'x'),
      mac: '52:54:00:00:00:01',
      hostname: `vm_${index}`.padEnd(200, 'x'),
    }));
    await api.patch('/api/v1/networks/default').send({ domain: 'vm.test' }).expect(200);
    const response = await api.post('/api/v1/import').send({ networks, allocations });
    assert.equal(response.status, 200, response.text);

    assertFit(response);
    assert.match(response.get('Warning') ?? '', /multicast.*is also used by.*see the server's log"$/is);
    assert.match(JSON.stringify(log.at(-1)?.facts.warnings), /no DNS record/);
  });

  it('the responses to a host stay below 4 KiB while 500 hosts are awaited', async () => {
    const waitFor = Array.from({ length: 500 }, (_, index) => `hypervisor-${index}.example.com`);
    const { api } = await start({ waitFor });
    const [host = '', other = ''] = waitFor;
    assertFit(await api.post(ALLOCATE).send({ vm_id: 'a', host }).expect(503));
    assertFit(
      await api
        .post('/api/v1/reconcile')
        .send({ host, live: ['a'], complete: true })
        .expect(200),
    );
    assertFit(await api.post('/api/v1/reconcile/offer').send({ host, allocations: [], complete: true }).expect(200));
    assertFit(
      await api
        .put(`/api/v1/hosts/${other}`)
        .send({ bindings: [{ networks: ['default'] }] })
        .expect(200),
    );
  });

  it('an ID token of 4,000 characters becomes a session with headers below 4 KiB', async () => {
    const { idToken, response } = await signOn(62);
    assert.ok(idToken.length > 4000, String(idToken.length));
    assertFit(response);

    const cookie = response.get('Set-Cookie')?.[0]?.split(';')[0];
    const { key } = splitSessionKey(new URL(response.get('Location') ?? '', 'http://a').hash) ?? {};
    assert.equal(sessionOf({ headers: { cookie, 'x-session-key': key } } as unknown as IncomingMessage), idToken);
  });

  it('a sign-in is refused with advice before its cookie takes the headers beyond 4 KiB', async () => {
    for (let groups = 63; ; groups++) {
      const { response } = await signOn(groups);
      assertFit(response);
      if (response.status === 302) continue;

      assert.match(response.body.error, /too long for a cookie: configure the provider/);
      break;
    }
  });
});

describe('an unexpected error', () => {
  class BrokenStore extends MemoryStore {
    override commit(): Promise<void> {
      return Promise.reject(new Error('secret of the inside'));
    }
  }

  it('an unexpected error gets 500 without internals, and is logged with its cause and request ID', async () => {
    const { api, log } = await start({ store: new BrokenStore() });
    const answer = await api.post(ALLOCATE).send({ vm_id: 'vm-1' });
    assertError(answer, 500, 'internal');
    assert.doesNotMatch(answer.text, /secret/);
    assert.equal(log.length, 1);
    assert.equal(log[0]?.level, 'error');
    assert.equal(log[0].facts.request_id, answer.get('X-Request-Id'));
    assert.match(String(log[0].facts.err), /secret/);
  });
});

describe('a full disk', () => {
  class FullStore extends MemoryStore {
    override commit(): Promise<void> {
      return Promise.reject(new PoolError('storage_full', 'no room'));
    }
  }

  it('on a full disk, a write gets 507 with Retry-After and adds no log line, and reads still work', async () => {
    const { api, log } = await start({ store: new FullStore() });
    const answer = await api.post(ALLOCATE).send({ vm_id: 'vm-1' });
    assertError(answer, 507, 'storage_full');
    assert.match(answer.get('Retry-After') ?? '', /^\d+$/);
    assert.deepEqual(log, []);
    await api.get('/api/v1/ip/stats').expect(200);
    await api.get('/api/v1/ip/vm-1').expect(404);
  });
});

describe('the request log', () => {
  it('the request log, if enabled, records every request without its query string', async () => {
    const { api, log } = await start({ logRequests: true });
    await api.get('/api/v1/ip/allocations?vm_id_prefix=vm');
    const answer = await api.get('/nowhere');
    assert.deepEqual(
      log.map(({ facts: { method, path, status } }) => ({ method, path, status })),
      [
        { method: 'GET', path: '/api/v1/ip/allocations', status: 200 },
        { method: 'GET', path: '/nowhere', status: 404 },
      ],
    );
    assert.equal(log[1]?.facts.request_id, answer.get('X-Request-Id'));
    const silent = await start();
    await silent.api.get('/nowhere');
    assert.deepEqual(silent.log, []);
  });
});
