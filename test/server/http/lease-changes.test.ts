import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOW } from '../../support/app.ts';
import { assertError } from '../../support/error-response.ts';
import { startSite } from '../../support/site.ts';

const MAC = '52:54:00:00:01:0a';
const inSeconds = (seconds: number) => new Date(NOW + seconds * 1000).toISOString();

/** `web` has a lease for an hour. */
async function startLeased(limits?: object) {
  const site = await startSite();
  await site.add('10.1.0.0/24', {
    name: 'lan',
    pools: limits && [{ name: 'guests', range: '10.1.0.10-10.1.0.20', ...limits }],
  });
  const lease = await site.give({
    network: 'lan',
    vm_id: 'web',
    ip: '10.1.0.10',
    hostname: 'web',
    mac: MAC,
    ttl: 3600,
  });
  const path = `/allocations/${lease.id}`;
  return { ...site, lease, path, change: (body: object) => site.patch(path, body), read: () => site.get(path) };
}

describe('PATCH of the end of a lease', () => {
  for (const body of [{ expires_at: null }, { ttl: null }, { expires_at: null, vm_id: 'web', nic: 'eth0' }]) {
    it(`${JSON.stringify(body)} makes the allocation permanent, even after a renewal, and keeps its name and MAC`, async () => {
      const { change, post, path, pass, read } = await startLeased();
      await change(body);
      await post(`${path}/renew`);
      pass(7_200_000);
      const { status, expires_at, hostname, mac } = (await read()).body;
      assert.deepEqual([status, expires_at, hostname, mac], ['allocated', null, 'web', MAC]);
    });
  }

  it('another expires_at or a ttl takes effect, also for a permanent allocation', async () => {
    const { change } = await startLeased();
    assert.equal((await change({ expires_at: inSeconds(7200) })).body.expires_at, inSeconds(7200));
    await change({ expires_at: null });
    assert.equal((await change({ ttl: 60 })).body.expires_at, inSeconds(60));
  });

  it('a response that is sent back leaves the lease alone, even if it has become shorter than min_ttl', async () => {
    const { change, lease, pass } = await startLeased({ min_ttl: 3600 });
    pass(60_000);
    assert.equal((await change({ ...lease, description: 'x' })).body.expires_at, lease.expires_at);
  });

  it("an end that is past, malformed, or outside the pool's limits is refused, and nothing else changes", async () => {
    const { change, read } = await startLeased({ min_ttl: 60, max_ttl: 7200 });
    const before = (await read()).body;
    for (const end of [null, inSeconds(-1), inSeconds(59), inSeconds(7201), 'soon']) {
      assertError(await change({ expires_at: end, hostname: 'other' }), 400, 'invalid_request', 'expires_at');
    }
    assertError(await change({ expires_at: inSeconds(100), ttl: 200 }), 400, 'invalid_request', 'ttl');
    assert.deepEqual((await read()).body, before);
  });
});
