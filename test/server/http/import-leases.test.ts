import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startSite } from '../../support/site.ts';

it('a lease that is imported with both expires_at and ttl expires at expires_at, and a repeated import does not extend it', async () => {
  const { clock, get, pass, post } = await startSite();
  const expires_at = new Date(clock.now + 600_000).toISOString();
  const allocations = [{ ip: '172.16.0.9', vm_id: 'a', expires_at, ttl: 3600 }];
  for (const unchanged of [0, 1]) {
    assert.equal((await post<{ unchanged: number }>('/import', { allocations })).body.unchanged, unchanged);
    assert.equal((await get<{ expires_at: string }[]>('/allocations')).body[0]?.expires_at, expires_at);
    pass(1000);
  }
});
