import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { UseOfGroup } from '../../../../src/api/schemas/usage.ts';
import { startSite } from '../../../support/site.ts';

const HOUR_MS = 3_600_000;

/** Three hours: two addresses in a pool and one outside; one of the pool is released, and a network is added; nothing. */
async function start() {
  const site = await startSite();
  const shared = { vrf: 'green', account: 'aws:1', labels: { team: 'web' }, cooldown_seconds: 3600 };
  await site.post('/tenants', { name: 'acme', vrfs: ['green'] });
  const { id } = await site.add('10.1.0.0/24', { ...shared, pools: [{ name: 'vip', range: '10.1.0.10-10.1.0.19' }] });
  const first = await site.give({ network: id, pool: 'vip' });
  await site.give({ network: id, ip: '10.1.0.15' });
  await site.give({ network: id });
  await site.give({ network: 'default' });
  site.pass(HOUR_MS);
  await site.post(`/allocations/${first.id}/release`);
  await site.give({ network: (await site.add('10.2.0.0/24', shared)).id });
  site.pass(HOUR_MS);
  return { id, by: async (by: string) => (await site.get<UseOfGroup[]>(`/usage?step=hour&by=${by}`)).body };
}

const stepsOf = (group: UseOfGroup | undefined) =>
  group?.steps.map(
    ({ added, released, allocated, cooling }) => `+${added} -${released} = ${allocated}, ${cooling} cooling`,
  );

describe('GET /usage', () => {
  it('the usage report groups networks by tenant, account, or label, and counts the allocations and new networks of each period', async () => {
    const { by } = await start();
    for (const [grouping, name] of Object.entries({ tenant: 'acme', account: 'aws:1', 'label:team': 'web' })) {
      const [group, rest] = await by(grouping);
      assert.deepEqual([group?.name, group?.networks, rest?.name], [name, 2, null]);
      assert.deepEqual(stepsOf(group), ['+3 -0 = 3, 0 cooling', '+1 -1 = 3, 1 cooling', '+0 -0 = 3, 0 cooling']);
      assert.deepEqual(
        group?.steps.map(({ created }) => created),
        [1, 1, 0],
      );
    }
  });

  it('the usage report counts each pool separately', async () => {
    const { id, by } = await start();
    const [pool, another] = await by('pool');
    assert.deepEqual([pool?.name, pool?.capacity, another], [`${id}/vip`, 10, undefined]);
    assert.deepEqual(stepsOf(pool), ['+2 -0 = 2, 0 cooling', '+0 -1 = 1, 1 cooling', '+0 -0 = 1, 0 cooling']);
  });
});
