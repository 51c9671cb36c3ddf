import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOW } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  const pools = [{ name: 'short', range: '10.1.0.10-10.1.0.19', max_ttl: 600, cooldown_seconds: 90 }];
  await site.add('10.1.0.0/24', { name: 'web', cooldown_seconds: 3600, pools });
  const before = await site.give({ network: 'web', pool: 'short', vm_id: 'a', ttl: 60, host: 'hv-1' });
  const path = `/allocations/${before.id}`;
  const audit = (await site.get('/audit')).text;
  const assertUnchanged = async () =>
    assert.deepEqual([(await site.get(path)).body, (await site.get('/audit')).text], [before, audit]);
  return { ...site, before, path, assertUnchanged };
}

describe('a dry run on an allocation', () => {
  it('a dry run of a release says how long the address would cool down', async () => {
    const { post, path, before, assertUnchanged } = await start();
    const { body } = await post(`${path}/release?dry_run=true`);
    assert.deepEqual(body, { dry_run: true, allocation: before, cooldown_seconds: 90 });
    await assertUnchanged();
    assert.equal((await post(`${path}/release?dry_run=false`)).status, 204);
  });

  it("a dry run of a renewal shows that the pool's maximum would shorten the lease", async () => {
    const { post, path, assertUnchanged } = await start();
    const { body } = await post(`${path}/renew?dry_run=true`, { ttl: 7200 });
    assert.deepEqual([body.expires_at, body.limited_ttl], [new Date(NOW + 600_000).toISOString(), 600]);
    await assertUnchanged();
    assert.deepEqual((await post(`${path}/renew`, { ttl: 7200 })).body, body);
  });

  for (const change of [{ tags: ['rack-7'] }, { vm_id: 'b', force: true }]) {
    it(`a dry run of an allocation's PATCH with ${JSON.stringify(change)} changes nothing, and responds like the real PATCH`, async () => {
      const { patch, path, assertUnchanged } = await start();
      const { body } = await patch(`${path}?dry_run=true`, change);
      await assertUnchanged();
      assert.deepEqual((await patch(path, change)).body, body);
    });
  }

  it("a dry run of an allocation's release, update, or renewal is refused with the error that the real request would get", async () => {
    const { post, patch, path, assertUnchanged } = await start();
    assertError(await post(`${path}/release?dry_run=true&host=hv-2`), 409, 'host_mismatch');
    assertError(await patch(`${path}?dry_run=true`, { vm_id: 'b' }), 409, 'address_taken', 'vm_id');
    assertError(await post('/allocations/gone/renew?dry_run=true'), 404, 'allocation_not_found');
    await assertUnchanged();
  });
});
