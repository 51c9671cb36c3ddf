import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { tablePage } from './pages.ts';
import { consoleSite } from './site.ts';

describe('the page of networks', () => {
  it('carves a chosen block, splits it, and edits and deletes several at once', async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.62.0.0/16', kind: 'container', name: 'tree' });
    await client.networks.add({ cidr: '10.62.0.0/24', name: 'taken' });
    const { page, problems } = await open('#/networks?text=10.62.');
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Carve from 10.62.0.0/16' }).click();
    await dialog.getByRole('button', { name: '10.62.0.0/24 used: 10.62.0.0/24 (taken)' }).waitFor();
    await dialog.getByLabel('Hide used blocks').check();
    await dialog.locator('.blocks .used').waitFor({ state: 'detached' });
    await dialog.getByRole('button', { name: '10.62.2.0/24 free' }).click();
    await dialog.getByLabel('Name').fill('carved');
    await assertAccessible(page);
    await dialog.getByRole('button', { name: 'Carve', exact: true }).click();
    await page.getByLabel('Select 10.62.2.0/24').click();
    await page.getByRole('button', { name: 'Split' }).click();
    await dialog.getByText('10.62.2.128/25').waitFor();
    await dialog.getByRole('button', { name: 'Split' }).click();
    await page.getByLabel('Select 10.62.2.128/25').click();
    await page.getByText('2 selected').waitFor();
    await assertAccessible(page);
    await page.getByRole('button', { name: 'Edit' }).click();
    await dialog.getByLabel('Environment').fill('production');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.waitFor({ state: 'detached' });
    for (const cidr of ['10.62.2.0/25', '10.62.2.128/25']) {
      assert.equal((await client.networks.get(cidr)).environment, 'production');
    }
    await page.getByRole('button', { name: 'Drain' }).click();
    await dialog.getByRole('button', { name: 'Drain' }).click();
    await page.getByRole('row', { name: '10.62.2.128/25' }).getByText('deprecated').waitFor();
    await page.getByRole('button', { name: 'Delete' }).click();
    await dialog.getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('link', { name: '10.62.2.0/25' }).waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('shows a large container page by page, with the fill of all of it, and collapses it', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '172.20.0.0/16', kind: 'container', vrf: 'paged' });
    await client.networks.carve(id, { prefix_length: 24, count: 192 });
    await client.networks.add({ cidr: '172.21.0.0/24', vrf: 'paged' });
    const { page, problems } = await open('#/networks?vrf=paged');
    const { row, press } = tablePage(page);
    await row('172.20.0.0/16').getByText('75 %').waitFor();
    assert.equal(await row('').count(), 100);
    await page.getByRole('button', { name: 'More' }).click();
    await row('172.20.191.0/24').waitFor();
    await page.getByRole('button', { name: 'Back' }).click();
    await press('172.20.0.0/16', 'In 172.20.0.0/16');
    await row('172.21.0.0/24').waitFor();
    assert.equal(await row('').count(), 2);
    assert.deepEqual(problems, []);
  });

  it('lists them in a table, with its columns, filters, and order in the URL', async () => {
    const { client, open } = await consoleSite();
    for (const [index, region] of ['eu-west-1', 'us-east-1', 'eu-west-1'].entries()) {
      await client.networks.add({ cidr: `10.63.${index}.0/24`, name: `listed-${index}`, region });
    }
    const { page, problems } = await open('#/networks?text=listed');
    await page.getByRole('link', { name: 'Table', exact: true }).click();
    await page.getByText('Filters', { exact: true }).click();
    await page.getByLabel('Regions').fill('eu-west-1');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: '10.63.1.0/24' }).waitFor({ state: 'detached' });
    await page.getByText('Filters (1)').click();
    await page.getByText('Columns').click();
    await page.getByRole('checkbox', { name: 'Region' }).click();
    await page.getByText('Columns').click();
    await page.getByRole('button', { name: 'Name' }).click();
    await page.locator('th[aria-sort=ascending]').getByRole('button', { name: 'Name' }).click();
    await page.locator('th[aria-sort=descending]').waitFor();
    await page.reload();
    const rows = page.getByRole('row', { name: 'eu-west-1' });
    await rows.first().getByText('listed-2').waitFor();
    assert.equal(await rows.count(), 2);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
