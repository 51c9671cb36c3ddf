import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { plansPage } from './pages/plans.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the page of plans', () => {
  it("the console's subnet planner says which networks do not fit, and saves, exports, and applies a plan that fits", async () => {
    const { client, open } = await consoleSite();
    const { page, problems } = await open('#/plans');
    const { press, act, link, heading, shows, download, need } = plansPage(page);
    await link('New plan').click();
    await page.getByLabel('Container').fill('10.70.0.0/22');
    await need(1, 'vms', 2000);
    await press('Add a requirement');
    await need(2, 'storage', 20);
    await press('Preview');
    await shows('vms (/21) has no room');
    await assertAccessible(page);
    await need(1, 'vms', 200);
    await page.getByLabel('Regions').fill('eu, us');
    await press('Preview');
    await shows('Everything fits: 4 networks');
    assert.match(await download('Terraform variables'), /cidr = "10\.70\.\d\.0\/24"/);
    await press('Save the plan');
    await act('Apply');
    await heading('applied').waitFor();
    const { rows } = await client.networks.page({ within: '10.70.0.0/22', kind: 'network' });
    assert.deepEqual(rows.map(({ name }) => name).sort(), ['eu-storage', 'eu-vms', 'us-storage', 'us-vms']);
    assert.deepEqual(problems, []);
  });

  it("if another network has taken a plan's address space, the console cannot apply the plan, but can recompute or discard it", async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.71.0.0/23', kind: 'container' });
    const { id } = await client.plans.create({
      container: '10.71.0.0/23',
      description: MARKUP,
      requirements: [{ ref: 'late', purpose: MARKUP, prefix_length: 24 }],
    });
    await client.networks.add({ cidr: '10.71.0.0/24' });
    const { page } = await open(`#/plans/${id}`);
    const { form, press, act, heading, shows, countImages } = plansPage(page);
    await page.getByText(MARKUP).nth(1).waitFor();
    assert.equal(await countImages(), 0);
    await press('Apply');
    assert.match(await form.refusal('Apply'), /^This plan cannot be applied, .* Choose "Rebase"/);
    await press('Cancel');
    await act('Rebase');
    await shows('10.71.1.0/24');
    await act('Discard');
    await heading('Plans').waitFor();
    await assert.rejects(client.plans.get(id), { code: 'plan_not_found' });
  });
});
