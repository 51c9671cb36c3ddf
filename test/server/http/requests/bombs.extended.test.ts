import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MAX_NAMES } from '../../../../src/api/values/limits.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** Expands to 256 MB: 30 times what any route accepts. */
const BOMB = gzipSync(Buffer.alloc(256e6, ' '));
const MAX_MB = 100;

describe('a body that grows', () => {
  it("a decompression bomb is refused at the route's size limit, and never held in memory", async () => {
    const { api } = await startSite();
    const before = process.memoryUsage().arrayBuffers;
    for (const path of ['/ip/allocate', '/allocations/bulk', '/import']) {
      const request = api.post(`/api/v1${path}`).set('Content-Encoding', 'gzip').type('json');
      assertError(
        await request.serialize((body: unknown) => body as string).send(BOMB as never),
        413,
        'payload_too_large',
        'body',
      );
    }
    const grown = (process.memoryUsage().arrayBuffers - before) / 1e6;
    assert.ok(grown < MAX_MB, `${grown} MB`);
  });

  it('a deeply nested body is refused before it is parsed, which would take seconds', async () => {
    const { api } = await startSite();
    const length = 7e6;
    for (const [open, close] of [
      ['[', ']'],
      ['{"requests":', '}'],
    ] as const) {
      const count = Math.floor(length / (open.length + 1));
      const body = `${open.repeat(count)}0${close.repeat(count)}`;
      const refused = await api.post('/api/v1/allocations/bulk').type('json').send(body);
      assertError(refused, 400, 'invalid_json', 'body');
      assert.match(refused.text, /nested/);
      const packed = api.post('/api/v1/allocations/bulk').set('Content-Encoding', 'gzip').type('json');
      assert.match(
        (await packed.serialize((bytes: unknown) => bytes as string).send(gzipSync(body) as never)).text,
        /nested/,
      );
    }
    await api.get('/readyz').expect(200);
  });

  it('an import row with too many names is refused, and nothing is imported', async () => {
    const { post, ips } = await startSite();
    const unknown = Object.fromEntries(Array.from({ length: MAX_NAMES + 1 }, (_, n) => [`x${n}`, 0]));
    const row = { ...unknown, network: 'default', vm_id: 'last', ip: '172.16.0.77' };
    assertError(await post('/import', { allocations: [row] }), 400, 'invalid_json', 'body');
    assert.deepEqual(await ips(''), []);
  });

  it('a subnet plan that would expand to too much data is refused before it is expanded', async () => {
    const { post } = await startSite();
    const labels = Object.fromEntries(Array.from({ length: 32 }, (_, n) => [`key-${n}`, 'x'.repeat(255)]));
    const plan = (count: number, more: object = {}) =>
      post('/plans', { container: '10.0.0.0/8', requirements: [{ prefix_length: 28, count, labels }], ...more });
    assert.equal((await plan(10)).status, 200);
    assertError(await plan(1200), 400, 'invalid_request', 'requirements');
    assertError(await plan(600, { blueprint: [{ region: ['eu', 'us'] }] }), 400, 'invalid_request', 'requirements');
  });
});
