import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { reportsPage } from './pages/reports.ts';
import { consoleSite, MARKUP, sampleSite } from './site.ts';

describe('the page of reports', () => {
  it("clicking a legend entry of a chart on the console's reports page lists the networks in that group", async () => {
    const { page, problems } = await (await sampleSite()).open('#/reports');
    const { rows, row, groupBy, slice, legend } = reportsPage(page);
    await slice('onprem:lab').click();
    await row('load-balancers').waitFor();
    assert.equal(await rows.count(), 2);
    await page.goBack();
    await groupBy('label:team');
    const entry = legend('Addresses in use', 'platform');
    assert.equal(await entry.locator('b').innerText(), '403');
    await entry.getByRole('link').click();
    await row('build').waitFor();
    assert.equal(await rows.count(), 1);
    assert.deepEqual(problems, []);
  });

  it("the console's reports page charts when networks were created", async () => {
    const { page, problems } = await (await sampleSite()).open('#/reports');
    const { groupBy, legend } = reportsPage(page);
    // A fake response: the legend shows the last day, which for real changes would be another one after midnight.
    const steps = [{ time: '2026-01-01T00:00:00Z', allocated: 9, added: 5, created: 2 }];
    await page.route(/usage\?by=site/, (route) => route.fulfill({ json: [{ name: 'oslo', steps }] }));
    await groupBy('site');
    const entry = legend('New networks per day', 'oslo');
    assert.equal(await entry.locator('b').innerText(), '2');
    assert.deepEqual(problems, []);
  });

  it("the console's reports page saves the filtered utilization report as CSV", async () => {
    const { page } = await (await sampleSite()).open('#/reports/utilization?text=berlin');
    const { csv } = reportsPage(page);
    assert.match(await csv(), /^cidr,.*\r\n10\.40\.0\.0\/26,office-berlin,default,\w*,64,58,.*\r\n$/);
  });

  it('"Run now" on the console\'s reports page runs a maintenance job as a dry run, unless the user unchecks that option', async () => {
    const { page, problems } = await (await consoleSite()).open('#/reports/jobs');
    const { form, row, pressIn, actOn } = reportsPage(page);
    await actOn('expired reservations', 'Run now', 'Run');
    await row('expired reservations').getByText('dry run by').waitFor();
    await pressIn('expired reservations', 'Run now');
    await page.getByLabel('Dry run').uncheck();
    await form.submit('Run');
    await row('expired reservations')
      .getByText(/^run by/)
      .waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's reports page shows HTML in a site's or user's name as plain text", async () => {
    const { server, open } = await consoleSite();
    const client = new Client({ server: server.url, actor: MARKUP });
    await client.networks.add({ cidr: '10.73.0.0/28', site: MARKUP });
    await client.jobs.run('ip_conflicts');
    for (const hash of ['#/reports?by=site', '#/reports/jobs']) {
      const { page, problems } = await open(hash);
      const { shows, countImages } = reportsPage(page);
      await shows(MARKUP);
      assert.deepEqual([await countImages(), problems], [0, []]);
    }
  });
});
