import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { openNewSite } from './new-site.ts';
import { accessPage } from './pages/access.ts';
import { loginPage } from './pages/login.ts';
import { tablePage } from './pages/table.ts';
import { sampleSite } from './site.ts';

describe('the filters of networks', () => {
  for (const [list, shown, passes, fails] of [
    ['#/plans', 'new-region', 'environment=stg&within=10.50.0.0/16', 'environment=dev'],
    ['#/health/recommendations', '10.40.0.0/26', 'containing=10.40.0.9', 'platform=none'],
    ['#/drift', '10.20.1.0/25', 'label=team%3Ddata&region=eu-west-1,us-east-1', 'platform=none'],
    ['#/discovery/resources', 'analytics', 'label=team%3Ddata&within=10.20.6.0/23', 'containing=192.0.2.1'],
  ] as const) {
    it(`filtering by network attributes shows only the matching rows on the console page ${list}`, async () => {
      const { page, problems } = await (await sampleSite()).open(`${list}?${passes}`);
      const { row, visit, shows } = tablePage(page);
      await row(shown).first().waitFor();
      await visit(`${list}?${fails}`);
      await shows('Nothing matches these filters');
      assert.deepEqual(problems, []);
    });
  }

  it('the console offers the filters for clouds only once the site has such data', async (t) => {
    const { client, page } = await openNewSite(t, '#/allocations');
    const { toggleFilters } = tablePage(page);
    const clouds = page.getByLabel(/^(?:Account|Platform|Tier|Regions)/);
    await toggleFilters();
    await page.getByLabel('Environment').waitFor();
    assert.equal(await clouds.count(), 0);
    await client.networks.update('default', { region: 'eu-west-1' });
    await page.getByLabel('Regions').waitFor();
    assert.equal(await clouds.count(), 4);
  });

  for (const hash of ['#/networks', '#/networks?view=table']) {
    it(`${hash} has a column and a filter for the VRF only once the site has two`, async (t) => {
      const { client, page } = await openNewSite(t, hash);
      const vrfs = page.locator('th, .field', { hasText: 'VRF' });
      await tablePage(page).row('172.16.0.0/24').waitFor();
      assert.equal(await vrfs.count(), 0);
      await client.networks.add({ cidr: '10.1.0.0/24', vrf: 'blue' });
      await vrfs.nth(1).waitFor();
    });
  }

  it('the console shows the column for the VRF if the second VRF appeared while its event stream was down', async (t) => {
    const { client, page } = await openNewSite(t, '#/networks');
    await page.route('**/activity', (route) => route.abort('connectionreset'));
    await page.reload();
    await tablePage(page).row('172.16.0.0/24').waitFor();
    await client.networks.add({ cidr: '10.1.0.0/24', vrf: 'blue' });
    await page.unroute('**/activity');
    await page.locator('th', { hasText: 'VRF' }).waitFor();
  });

  it("filtering the console's access page by network attributes lists only the tenants and tokens that can access a matching network", async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const { secret } = await new Client({ server: server.url }).tokens.create({ name: 'root', role: 'admin' });
    const admin = new Client({ server: server.url, token: secret });
    await admin.networks.add({ cidr: '10.1.0.0/24', name: 'shop', vrf: 'blue', environment: 'production' });
    await admin.networks.add({ cidr: '10.2.0.0/24', name: 'lab' });
    await admin.tokens.setTenant({ name: 'acme', vrfs: ['blue'] });
    await admin.tokens.setTenant({ name: 'school', networks: ['lab'] });
    for (const tenant of ['acme', 'school']) {
      await admin.tokens.create({ name: `of-${tenant}`, role: 'viewer', tenant });
    }
    for (const name of ['shop', 'lab']) {
      await admin.tokens.create({ name: `in-${name}`, role: 'viewer', networks: [name] });
    }
    const { page } = await openPage((await sampleSite()).browser, server.url);
    await loginPage(page).signIn(secret);
    const { visit, rows, row, shows } = accessPage(page);
    await shows('Fullest networks');
    for (const [hash, names] of [
      ['#/access?environment=production', ['in-shop', 'of-acme', 'root']],
      ['#/access/tenants?containing=10.2.0.9', ['school']],
    ] as const) {
      await visit(hash);
      await row(new RegExp(`^${names[0]}`)).waitFor();
      assert.deepEqual((await rows.locator('td:first-child').allInnerTexts()).sort(), names);
    }
  });
});
