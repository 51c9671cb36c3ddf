import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { submit, tablePage } from './pages.ts';
import { consoleSite, MARKUP, sampleSite } from './site.ts';

describe('the page of reports', () => {
  it('leads from the legends of its charts to the networks behind them', async () => {
    const { page, problems } = await (await sampleSite()).open('#/reports');
    const { row } = tablePage(page);
    await page.locator('.donut').getByRole('button', { name: 'onprem:lab' }).click();
    await row('load-balancers').waitFor();
    assert.equal(await row('').count(), 2);
    await page.goBack();
    await page.getByLabel('Group by').selectOption('label:team');
    const entry = page.getByLabel('Legend: Addresses in use').locator('li', { hasText: 'platform' });
    assert.equal(await entry.locator('b').innerText(), '403');
    await entry.getByRole('link').click();
    await row('build').waitFor();
    assert.equal(await row('').count(), 1);
    assert.deepEqual(problems, []);
  });

  it('charts when networks were created', async () => {
    const { page, problems } = await (await sampleSite()).open('#/reports');
    // A fake response: the legend shows the last day, which for real changes would be another one after midnight.
    const steps = [{ time: '2026-01-01T00:00:00Z', allocated: 9, added: 5, created: 2 }];
    await page.route(/usage\?by=site/, (route) => route.fulfill({ json: [{ name: 'oslo', steps }] }));
    await page.getByLabel('Group by').selectOption('site');
    const entry = page.getByLabel('Legend: New networks per day').locator('li', { hasText: 'oslo' });
    assert.equal(await entry.locator('b').innerText(), '2');
    assert.deepEqual(problems, []);
  });

  it('saves the filtered utilization report as CSV', async () => {
    const { page } = await (await sampleSite()).open('#/reports/utilization?text=berlin');
    assert.match(await tablePage(page).csv(), /^cidr,.*\r\n10\.40\.0\.0\/26,office-berlin,default,\w*,64,58,.*\r\n$/);
  });

  it('runs a job as a dry run, unless that is turned off', async () => {
    const { page, problems } = await (await consoleSite()).open('#/reports/jobs');
    const { row, press } = tablePage(page);
    await press('expired reservations', 'Run now');
    await submit(page, 'Run');
    await row('expired reservations').getByText('dry run by').waitFor();
    await press('expired reservations', 'Run now');
    await page.getByLabel('Dry run').uncheck();
    await submit(page, 'Run');
    await row('expired reservations')
      .getByText(/^run by/)
      .waitFor();
    assert.deepEqual(problems, []);
  });

  it('shows markup as text', async () => {
    const { server, open } = await consoleSite();
    const client = new Client({ server: server.url, actor: MARKUP });
    await client.networks.add({ cidr: '10.73.0.0/28', site: MARKUP });
    await client.jobs.run('ip_conflicts');
    for (const hash of ['#/reports?by=site', '#/reports/jobs']) {
      const { page, problems } = await open(hash);
      await page.getByText(MARKUP).first().waitFor();
      assert.deepEqual([await page.locator('img').count(), problems], [0, []]);
    }
  });
});
