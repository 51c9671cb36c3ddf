import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startSite, V1 } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';

/** The container is fd00::/32, and only the last 16 of its /64s are free. */
async function start(t: TestContext) {
  const site = await startSite();
  await site.add('fd00::/32', { kind: 'container', name: 'site' });
  for (let length = 33n; length <= 60n; length++) {
    const groups = ((1n << 32n) - (1n << (65n - length))).toString(16).padStart(8, '0');
    await site.add(`fd00:0:${groups.slice(0, 4)}:${groups.slice(4)}::/${length}`, { kind: 'container' });
  }
  const { url } = await serve(t, site.koa().callback());
  return (query: string) =>
    fetch(`${url}${V1}/networks/site/blocks?prefix_length=64&${query}`, {
      headers: { Accept: 'application/x-ndjson' },
    });
}

describe('a stream of blocks', () => {
  it("the server streams the prefixes of a huge container without truncation if the request's filters match only a few", async (t) => {
    const stream = await start(t);
    for (const [query, count] of [
      ['status=free', 16],
      ['status=partial', 0],
      ['status=used&within=fd00::/60', 16],
      ['limit=3', 3],
    ] as const) {
      const response = await stream(query);
      const lines = (await response.text()).split('\n').length - 1;
      assert.deepEqual([response.status, lines, response.headers.get('warning')], [200, count, null], query);
    }
  });

  it("the server truncates the streamed list of a huge container's prefixes, and advises in a Warning header to set a limit", async (t) => {
    const response = await (await start(t))('status=used');
    assert.equal(response.status, 200);
    assert.match(response.headers.get('warning') ?? '', /set a limit/);
    let lines = 0;
    await assert.rejects(async () => {
      for await (const chunk of response.body) lines += chunk.filter((byte) => byte === 10).length;
    });
    assert.ok(lines > 1000 && lines < 70_000, `${lines} rows`);
  });
});
