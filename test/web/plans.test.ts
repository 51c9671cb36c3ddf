import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { download, planPage } from './pages.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the page of plans', () => {
  it('says what does not fit, and saves, exports, and applies a plan that does', async () => {
    const { client, open } = await consoleSite();
    const { page, problems } = await open('#/plans');
    const { need, press, confirm } = planPage(page);
    await page.getByRole('link', { name: 'New plan' }).click();
    await page.getByLabel('Container').fill('10.70.0.0/22');
    await need(1, 'vms', 2000);
    await press('Add a requirement');
    await need(2, 'storage', 20);
    await press('Preview');
    await page.getByText('vms (/21) has no room').waitFor();
    await assertAccessible(page);
    await need(1, 'vms', 200);
    await page.getByLabel('Regions').fill('eu, us');
    await press('Preview');
    await page.getByText('Everything fits: 4 networks').waitFor();
    assert.match(await download(page, 'Terraform variables'), /cidr = "10\.70\.\d\.0\/24"/);
    await press('Save the plan');
    await confirm('Apply');
    await page.getByRole('heading', { name: 'applied' }).waitFor();
    const { rows } = await client.networks.page({ within: '10.70.0.0/22', kind: 'network' });
    assert.deepEqual(rows.map(({ purpose }) => purpose).sort(), ['storage', 'storage', 'vms', 'vms']);
    assert.deepEqual(problems, []);
  });

  it('rebases a plan whose space was taken, discards it, and shows markup as text', async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.71.0.0/23', kind: 'container' });
    const { id } = await client.plans.create({
      container: '10.71.0.0/23',
      description: MARKUP,
      requirements: [{ ref: 'late', purpose: MARKUP, prefix_length: 24 }],
    });
    await client.networks.add({ cidr: '10.71.0.0/24' });
    const { page } = await open(`#/plans/${id}`);
    const { press, confirm } = planPage(page);
    await page.getByText(MARKUP).nth(1).waitFor();
    assert.equal(await page.locator('img').count(), 0);
    await press('Apply');
    await page.getByRole('dialog').getByRole('button', { name: 'Apply' }).click();
    await page.getByRole('alert').waitFor();
    await press('Cancel');
    await confirm('Rebase');
    await page.getByText('10.71.1.0/24').waitFor();
    await confirm('Discard');
    await page.getByRole('heading', { name: 'Plans' }).waitFor();
    await assert.rejects(client.plans.get(id), { code: 'plan_not_found' });
  });
});
