import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { anonymous, type Identify } from '../../../../src/server/http/access.ts';
import { localCounter } from '../../../../src/server/http/limits/counter.ts';
import { PROFILES, type RateLimitProfile } from '../../../../src/server/http/limits/profiles.ts';
import { RateLimits } from '../../../../src/server/http/limits/rate-limits.ts';
import { parseRange, type Range } from '../../../../src/base/net/range.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const start = (quotas: RateLimitProfile, proxies: readonly Range[] = []) => {
  const tokens = new TokenTable();
  return startSite({ tokens, limits: new RateLimits({ quotas, counter: localCounter(quotas), proxies, tokens }) });
};
const TWO = { allocate: { requests: 2, seconds: 60 }, login: { requests: 3, seconds: 60 } } as const;

describe('a rate limit', () => {
  it('a rate limit refuses excess requests with 429, and says when to try again', async () => {
    const { post, get, remove } = await start(TWO);
    for (const [vm_id, remaining] of [
      ['a', 1],
      ['b', 0],
    ] as const) {
      const { status, headers } = await post('/ip/allocate', { vm_id });
      assert.equal(status, 201);
      assert.equal(headers['ratelimit-policy'], '"allocate";q=2;w=60');
      assert.match(String(headers.ratelimit), new RegExp(`^"allocate";r=${remaining};t=\\d+$`));
    }
    for (const path of ['/ip/allocate', '/allocations']) {
      const refused = await post(path, { vm_id: 'c', network: 'default' });
      assertError(refused, 429, 'rate_limited');
      assert.ok(Number(refused.headers['retry-after']) > 0 && Number(refused.headers['retry-after']) <= 60);
      assert.match(String(refused.headers.ratelimit), /^"allocate";r=0;t=/);
    }
    assert.equal((await get('/ip/a')).status, 200);
    assert.equal((await remove('/ip/release/a')).status, 200); // an address that cannot be released is lost
    assert.equal((await get('/ip/c')).status, 404);
  });

  it("a bulk request of up to 4 KiB, such as a hook's, counts as an allocation, and any other counts as bulk", async () => {
    const { api } = await start(PROFILES.shared);
    const body = JSON.stringify({ atomic: true, requests: [{ network: 'default', vm_id: 'a' }] });
    const post = (path = 'allocations/bulk') => api.post(`/api/v1/${path}`).type('json');
    const classOf = async (call: ReturnType<typeof post>) => {
      const { headers } = await call.expect(200);
      return /^"(\w+)"/.exec(String(headers.ratelimit))?.[1];
    };
    assert.equal(await classOf(post().send(body.padEnd(4096))), 'allocate');
    assert.equal(await classOf(post().send(body.padEnd(4097))), 'bulk');

    // The headers do not tell the real size of a compressed or a chunked body.
    const compressed = post()
      .set('Content-Encoding', 'gzip')
      .serialize(() => gzipSync(body))
      .send(JSON.parse(body));
    assert.equal(await classOf(compressed), 'bulk');
    const chunked = post();
    chunked.write(body);
    assert.equal(await classOf(chunked), 'bulk');

    assert.equal(await classOf(post('reconcile').send({ live: ['a'] })), 'bulk');
  });

  it('the rate limiter identifies clients by X-Forwarded-For only if the request comes from a trusted proxy', async () => {
    const send = async (api: Awaited<ReturnType<typeof start>>['api'], client: string, vm_id: string) =>
      (await api.post('/api/v1/ip/allocate').set('X-Forwarded-For', client).send({ vm_id })).status;
    const behind = await start(TWO, [parseRange('127.0.0.0/8') as Range]);
    const direct = await start(TWO);
    const clients = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.1', '192.0.2.1'];
    const statuses: number[][] = [[], []];
    for (const [at, client] of clients.entries()) {
      statuses[0]?.push(await send(behind.api, client, `vm-${at}`));
      statuses[1]?.push(await send(direct.api, client, `vm-${at}`));
    }
    assert.deepEqual(statuses, [
      [201, 201, 201, 201, 429],
      [201, 201, 429, 429, 429],
    ]);
  });

  it('a token that has reached its rate limit does not block another token that is used from the same IP address', async () => {
    const site = await start(TWO);
    const create = async (name: string, role: string, secret = ''): Promise<string> => {
      const call = site.api.post('/api/v1/tokens').set('Authorization', `Bearer ${secret}`).send({ name, role });
      return ((await call.expect(201)).body as NewToken).secret;
    };
    const root = await create('root', 'admin');
    const greedy = await create('greedy', 'allocator', root);
    const modest = await create('modest', 'allocator', root);
    const allocate = async (secret: string, vm_id: string) =>
      (await site.api.post('/api/v1/ip/allocate').set('Authorization', `Bearer ${secret}`).send({ vm_id })).status;
    assert.deepEqual([await allocate(greedy, 'a'), await allocate(greedy, 'b')], [201, 201]);
    assert.equal(await allocate(greedy, 'c'), 429);
    assert.equal(await allocate(modest, 'd'), 201);
    const wrong = [];
    for (let at = 0; at < 5; at++) wrong.push(await allocate('ipp_wrong', 'e'));
    assert.deepEqual(wrong, [401, 401, 401, 429, 429]);
    assert.equal(await allocate(modest, 'f'), 201);
  });

  it('a rate limit counts per tenant, so more tokens give a tenant no larger share', async () => {
    const site = await start(TWO);
    const { secret: root } = (await site.api.post('/api/v1/tokens').send({ name: 'root', role: 'admin' }))
      .body as NewToken;
    const post = (path: string, secret: string, body: object) =>
      site.api.post(`/api/v1/${path}`).set('Authorization', `Bearer ${secret}`).send(body);
    await post('tenants', root, { name: 'acme', vrfs: ['acme'] }).expect(200);
    const tokens = ['a', 'b', 'c'].map(async (name) => {
      const response = await post('tokens', root, { name, role: 'allocator', tenant: 'acme' }).expect(201);
      return (response.body as NewToken).secret;
    });
    const statuses = [];
    for (const secret of await Promise.all(tokens)) {
      statuses.push((await post('ip/allocate', secret, { vm_id: 'vm' })).status);
    }
    assert.deepEqual(statuses, [404, 404, 429]); // it has no network yet
  });

  it('a token or tenant can have its own rate limit, which covers all requests but releases', async () => {
    const site = await start(PROFILES.shared);
    const send = (method: 'get' | 'post' | 'delete', path: string, secret = '', body?: object) =>
      site.api[method](`/api/v1${path}`).set('Authorization', `Bearer ${secret}`).send(body);
    const create = async (name: string, more: object, secret = '') =>
      ((await send('post', '/tokens', secret, { name, role: 'operator', ...more }).expect(201)).body as NewToken)
        .secret;
    const root = await create('root', { role: 'admin' });
    await send('post', '/tenants', root, { name: 'acme', vrfs: ['acme'], requests: 3 }).expect(200);
    const ci = await create('ci', { requests: 2 }, root);
    const a = await create('a', { tenant: 'acme' }, root);
    const b = await create('b', { tenant: 'acme' }, root);
    await send('post', '/ip/allocate', ci, { vm_id: 'a' }).expect(201);
    await send('get', '/networks', ci).expect(200);
    const refused = await send('get', '/networks', ci);
    assertError(refused, 429, 'rate_limited');
    assert.equal(refused.headers['ratelimit-policy'], '"own";q=2;w=60');
    await send('delete', '/ip/release/a', ci).expect(200);
    const statuses = [];
    for (const secret of [a, b, a, b]) statuses.push((await send('get', '/networks', secret)).status);
    assert.deepEqual(statuses, [200, 200, 200, 429]);
    await send('get', '/networks', root).expect(200);
  });

  it('with rate limiting enabled, the server authenticates a GET or DELETE request only once', async () => {
    let count = 0;
    const identify: Identify = (request, requestId) => {
      count++;
      return anonymous(request, requestId);
    };
    const limits = new RateLimits({ quotas: TWO, counter: localCounter(TWO), proxies: [], tokens: new TokenTable() });
    const { get, remove } = await startSite({ limits, identify });
    for (const path of ['/ip/a', '/networks']) await get(path);
    await remove('/ip/release/a');
    assert.equal(count, 3);
  });

  it('rate limits do not apply to health probes', async () => {
    const { api } = await start({ read: { requests: 1, seconds: 60 } });
    for (let at = 0; at < 3; at++) await api.get('/readyz').expect(200);
    await api.get('/api/v1/ip/stats').expect(200);
    await api.get('/api/v1/ip/stats').expect(429);
  });
});

describe('the profile dotmac', () => {
  it('the rate limit profile "dotmac" has the hourly limits of the DotMac IPAM, such as 110 allocations', () => {
    const { allocate, reserve, network, bulk } = PROFILES.dotmac;
    assert.deepEqual(
      [allocate, reserve, network, bulk],
      [110, 220, 12, 6].map((requests) => ({ requests, seconds: 3600 })),
    );
  });
});
