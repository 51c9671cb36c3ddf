import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { submit, tablePage } from './pages.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the allocations in the console', () => {
  let site: Awaited<ReturnType<typeof consoleSite>>;
  before(async () => {
    site = await consoleSite();
    await site.client.networks.add({ cidr: '10.7.0.0/24', name: 'hosts', cooldown_seconds: 3600 });
  });

  it('are made for several VMs at once, after a dry run, and appear in another browser', async () => {
    const other = await site.open('#/allocations?within=10.7.0.0%2F24');
    await other.page.getByText('Nothing matches these filters').waitFor();
    const { page, problems } = await site.open('#/allocations?within=10.7.0.0%2F24');
    await page.getByRole('button', { name: 'Allocate', exact: true }).click();
    await page.getByLabel('Network').fill('hosts');
    await page.getByLabel('VMs, one per line').fill('vm-1\nvm-2');
    await page.getByText('2 new addresses').waitFor();
    assert.deepEqual((await site.client.search('10.7.0.1')).allocations, []);
    await assertAccessible(page);
    await submit(page, 'Allocate', { 'Lease in hours': '2' });
    for (const each of [page, other.page]) await each.getByRole('link', { name: '10.7.0.2' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('are edited, given to another VM, renewed, and released, which their timeline shows', async () => {
    const { id } = await site.client.allocations.create({ network: 'hosts', ip: '10.7.0.9', vm_id: 'old', ttl: 600 });
    const { page, problems } = await site.open('#/allocations?text=10.7.0.9');
    await page.locator('td').getByRole('link', { name: '10.7.0.9' }).click();
    await page.getByRole('button', { name: 'Edit' }).click();
    await submit(page, 'Save', { 'Host name': MARKUP, Description: MARKUP, Tags: 'a' });
    await page.getByRole('heading', { name: 'What old had' }).waitFor();
    await page.getByRole('button', { name: 'Give to a VM' }).click();
    await page.getByLabel('Take it from old').check();
    await submit(page, 'Give', { VM: 'new' });
    await page.getByRole('heading', { name: 'What new had' }).waitFor();
    await page.getByRole('button', { name: 'Renew' }).click();
    await submit(page, 'Renew', { 'Hours from now': '48' });
    await page.getByRole('button', { name: 'Release' }).click();
    await page.getByText('free for others in 60 min').waitFor();
    await submit(page, 'Release');
    await page.getByRole('heading', { name: 'released' }).waitFor();
    await page.locator('.timeline li', { hasText: 'another VM got it' }).waitFor();
    const { expires_at: end, allocated_at: start } = await site.client.allocations.get(id);
    assert.ok(Date.parse(end ?? '') - Date.parse(start) > 47 * 3_600_000);
    await assertAccessible(page);
    // It has no address any more, but the question who had it still has an answer.
    await page.goto(`${site.server.url}/#/allocations?text=10.7.0.9`);
    await page.getByRole('heading', { name: 'Who had 10.7.0.9' }).waitFor();
    assert.equal(await page.locator('img').count(), 0);
    assert.deepEqual(problems, []);
  });

  it('are filtered by the region of their network, with and without a search', async () => {
    for (const [index, region] of ['north', 'south'].entries()) {
      const { id: network } = await site.client.networks.add({ cidr: `10.75.${index}.0/24`, region });
      await site.client.allocations.create({ network, vm_id: `placed-${region}` });
    }
    for (const query of ['region=north', 'region=north&text=placed']) {
      const { row } = tablePage((await site.open(`#/allocations?${query}`)).page);
      await row('placed-north').waitFor();
      assert.equal(await row('').count(), 1, query);
    }
  });

  it('are found as one types, and released together, with the keyboard alone', async () => {
    const requests = ['find-1', 'find-2', 'other-1'].map((vm_id) => ({ network: 'hosts', vm_id }));
    await site.client.allocations.bulk({ requests });
    const { page, problems } = await site.open('#/allocations?within=10.7.0.0%2F24');
    await page.getByRole('link', { name: '10.7.0' }).first().waitFor();
    await page.getByLabel('Search').focus();
    await page.keyboard.type('FIND-');
    await page.getByText('other-1').waitFor({ state: 'detached' });
    await page.getByLabel('Select all rows on this page').focus();
    await page.keyboard.press('Space');
    await page.getByText('2 selected').waitFor();
    await page.getByRole('group', { name: 'Selected rows' }).getByRole('button', { name: 'Release' }).focus();
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').getByText('find-2').waitFor();
    await assertAccessible(page);
    await submit(page, 'Release');
    await page.getByText('Nothing matches these filters').waitFor();
    assert.deepEqual((await site.client.search('other-1')).allocations.length, 1);
    assert.deepEqual(problems, []);
  });
});
