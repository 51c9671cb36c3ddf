import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HEALTHY_SITES, type RoomSite, SHORT_SITES, startRoomSite } from '../server/http/reports/room-sites.ts';
import { missingPrometheus } from '../support/programs/prometheus.ts';
import { firingAlerts } from './firing.ts';

const alertsOf = async ({ get }: RoomSite) => firingAlerts(await (await get('/metrics')).text());

describe('the alerts about shortages', { skip: missingPrometheus() }, () => {
  for (const [title, { build, fits, pool }] of Object.entries(SHORT_SITES)) {
    it(`an alert fires before and after a site runs out of addresses because of ${title}`, async (t) => {
      const site = await startRoomSite(t);
      await build(site);
      assert.deepEqual(await alertsOf(site), ['IppoolNetworkNearlyExhausted']);

      for (let vm = 0; vm < fits; vm++) assert.ok(await site.addVm(pool));
      assert.equal(await site.addVm(pool), false);
      assert.deepEqual(await alertsOf(site), [pool ? 'IppoolNetworkNearlyExhausted' : 'IppoolNetworkExhausted']);
    });
  }

  for (const [title, { build }] of Object.entries(HEALTHY_SITES)) {
    it(`no alert fires in a site with ${title}`, async (t) => {
      const site = await startRoomSite(t);
      await build(site);
      assert.deepEqual(await alertsOf(site), []);
    });
  }

  it('among more than 1,000 networks, only a short one has a series, and its alert fires', async (t) => {
    const site = await startRoomSite(t);
    await site.must('allocate -k 253');
    for (const octet of [64, 65, 66, 67]) {
      const { id } = await site.admin.networks.add({ cidr: `10.${octet}.0.0/16` });
      await site.admin.networks.split(id, { prefix_length: 24 });
    }

    assert.equal((await (await site.get('/metrics')).text()).match(/^ippool_fits\{/gm)?.length, 1);
    assert.deepEqual(await alertsOf(site), ['IppoolNetworkExhausted']);
  });
});
