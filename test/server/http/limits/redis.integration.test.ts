import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { describe, it, type TestContext } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { rateLimits } from '../../../../src/server/wiring/limits.ts';
import { PROFILES } from '../../../../src/server/http/limits/profiles.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { missingRedis, RedisServer } from '../../../support/programs/redis.ts';
import { startSite } from '../../../support/site.ts';
import { until } from '../../../support/until.ts';

/** Requests of the class `bulk` that the profile permits within an hour. */
const MOST = PROFILES.dotmac.bulk.requests;

/** Several nodes with their own memory, and one Redis. */
async function start(t: TestContext, { count = 1, timeoutMs = LIMIT_MS }: { count?: number; timeoutMs?: number } = {}) {
  const redis = await RedisServer.start();
  t.after(() => redis.stop());
  const logged: string[] = [];
  const log = { debug: () => undefined, error: () => undefined, warn: (_: object, text: string) => logged.push(text) };
  const tokens = new TokenTable();
  const { mock: connects } = t.mock.method(Redis.prototype, 'connect');
  const nodes = await Promise.all(
    Array.from({ length: count }, async () => {
      const settings = { profile: 'dotmac', redis: redis.url, proxies: [] } as const;
      const limited = await rateLimits(settings, tokens, log, timeoutMs);
      t.after(() => limited.close());
      return startSite({ tokens, limits: limited.limits });
    }),
  );
  // A node waits only a second for its connection, and counts in its own memory until it is ready.
  const isReady = () => connects.calls.every((call) => (call.this as Redis).status === 'ready');
  await until(isReady);
  const bulk = async (at = 0) => {
    const response = await nodes[at]?.get('/export');
    return response?.status;
  };
  const client = new Redis(redis.url).on('error', () => undefined);
  t.after(() => client.disconnect());
  return { redis, client, logged, bulk, nodes };
}

describe('limits in Redis', { skip: missingRedis() }, () => {
  it('a rate limit in Redis is shared by all nodes', async (t) => {
    const { bulk, logged } = await start(t, { count: 2 });
    for (let at = 0; at < MOST; at++) assert.ok((await bulk(at % 2)) !== 429);
    assert.deepEqual([await bulk(0), await bulk(1)], [429, 429]);
    assert.deepEqual(logged, []);
  });

  it("a rate limit in Redis counts a token's requests exactly, even from three nodes at once", async (t) => {
    const { nodes } = await start(t, { count: 3 });
    const [first] = nodes;
    const root = (await first?.post<NewToken>('/tokens', { name: 'root', role: 'admin' }))?.body.secret ?? '';
    const request = { name: 'ci', role: 'viewer', requests: 20 };
    const created = await first?.api.post('/api/v1/tokens').set('Authorization', `Bearer ${root}`).send(request);
    const { secret } = created?.body as NewToken;
    const send = async (node: (typeof nodes)[number] | undefined) =>
      (await node?.api.get('/api/v1/networks').set('Authorization', `Bearer ${secret}`))?.status;
    const statuses = await Promise.all(Array.from({ length: 200 }, (_, n) => send(nodes[n % 3])));
    assert.deepEqual([statuses.filter((status) => status === 200).length, new Set(statuses).size], [20, 2]);
  });

  it('rate limits are counted in memory while Redis is down, and the outage is logged once', async (t) => {
    const { redis, bulk, logged } = await start(t);
    await redis.stop();
    for (let at = 0; at < MOST; at++) assert.ok((await bulk()) !== 429);
    assert.equal(await bulk(), 429);
    assert.deepEqual(logged, ['Redis is unavailable: each node counts requests in its own memory']);
  });

  it('after a call to Redis times out, the rate limiter skips Redis for a second, so that further requests are not delayed', async (t) => {
    const { redis, client, bulk, logged } = await start(t, { timeoutMs: 50 });
    let now = performance.now();
    t.mock.method(performance, 'now', () => now);
    redis.pause();
    assert.ok((await bulk()) !== 429);
    const { mock: commands } = t.mock.method(Redis.prototype, 'sendCommand');
    for (let at = 1; at < MOST; at++) assert.ok((await bulk()) !== 429);
    assert.deepEqual(
      commands.calls.filter((call) => call.this !== client),
      [],
    );
    redis.resume();
    // On a busy machine, a response may miss the timeout.
    for (let attempt = 0; attempt < 100 && logged.length < 2; attempt++) {
      now += 1100; // the pause after a failure
      await bulk();
    }
    assert.deepEqual(logged, [
      'Redis is unavailable: each node counts requests in its own memory',
      'Redis is available again: counting requests in Redis',
    ]);
  });

  for (const [what, poison] of [
    ['the wrong type', (client: Redis, key: string) => client.lpush(key, 'x')],
    ['a non-numeric value', (client: Redis, key: string) => client.set(key, 'x')],
    ['a number that never expires', (client: Redis, key: string) => client.set(key, '999999', 'EX', 10_000_000)],
  ] as const) {
    it(`the rate limiter does not refuse a request if its counter key in Redis has ${what}`, async (t) => {
      const { client, bulk } = await start(t);
      assert.ok((await bulk()) !== 429);
      const [key = ''] = await client.keys('*');
      assert.match(key, /^ippool:limit:bulk:/);
      await client.del(key);
      await poison(client, key);
      assert.ok((await bulk()) !== 429);
    });
  }
});
