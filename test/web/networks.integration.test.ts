import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { networksPage } from './pages/networks.ts';
import { consoleSite, sampleSite } from './site.ts';

describe('the page of networks', () => {
  it("the console's networks page creates a network in a chosen free block, splits it, and edits and deletes several networks", async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.62.0.0/16', kind: 'container', name: 'tree' });
    await client.networks.add({ cidr: '10.62.0.0/24', name: 'taken' });
    const { page, problems } = await open('#/networks?text=10.62.');
    const { form, press, act, shows, select, block, hideUsedBlocks } = networksPage(page);
    await press('Carve from 10.62.0.0/16');
    await block('10.62.0.0/24 used: 10.62.0.0/24 (taken)').waitFor();
    await hideUsedBlocks();
    await block('10.62.2.0/24 free').click();
    await form.fill({ Name: 'carved' });
    await assertAccessible(page);
    await form.send('Carve');
    await select('10.62.2.0/24');
    const { gateway, sticky_seconds } = await client.networks.get('carved');
    assert.deepEqual([gateway, sticky_seconds], ['10.62.2.1', 86_400]);
    await press('Split');
    await form.says('10.62.2.128/25');
    await form.submit('Split');
    for (const cidr of ['10.62.2.0/25', '10.62.2.128/25']) await select(cidr);
    await shows('2 selected');
    await assertAccessible(page);
    await client.networks.update('10.62.2.0/25', { labels: { rack: '7' } });
    await act('Edit', 'Save', { Environment: 'production', Labels: 'team=web' });
    for (const [cidr, kept] of [
      ['10.62.2.0/25', { rack: '7' }],
      ['10.62.2.128/25', {}],
    ] as const) {
      const { environment, labels } = await client.networks.get(cidr);
      assert.deepEqual([environment, labels], ['production', { ...kept, team: 'web' }]);
    }
    await press('Drain');
    await form.send('Drain');
    await page.getByRole('row', { name: '10.62.2.128/25' }).getByText('deprecated').waitFor();
    await press('Delete');
    await form.send('Delete');
    await page.getByRole('row', { name: '10.62.2.0/25' }).waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('a container lists its free blocks between its networks, and each adds a network there', async () => {
    const { client, open } = await consoleSite();
    const add = (cidr: string, kind: 'network' | 'container' = 'network') =>
      client.networks.add({ cidr, kind, vrf: 'gaps' });
    await add('10.0.0.0/8', 'container');
    const { id } = await add('10.0.0.0/20', 'container');
    await add('10.0.4.0/22', 'container');
    for (const cidr of ['10.0.0.128/25', '10.0.1.0/25', '10.0.4.0/24']) await add(cidr);
    const { page, problems } = await open(`#/networks/${id}`);
    const { form, press, row, outline } = networksPage(page);
    await row('10.0.1.128/25, 10.0.2.0/23').waitFor();
    const nested = ['10.0.4.0/22', '10.0.4.0/24', '10.0.5.0/24, 10.0.6.0/23 free'];
    assert.deepEqual(await outline(), [
      '10.0.0.0/20',
      '10.0.0.0/25 free',
      '10.0.0.128/25',
      '10.0.1.0/25',
      '10.0.1.128/25, 10.0.2.0/23 free',
      ...nested,
      '10.0.8.0/21 free',
    ]);
    await assertAccessible(page);
    for (const [gap, cidr] of [
      ['10.0.0.0/25', '10.0.0.0/25'],
      ['10.0.1.128-10.0.3.255', '10.0.2.0/24'],
    ] as const) {
      await press(`Add a network in ${gap}`);
      await form.submit('Add', { VLAN: '30' });
      await page.getByRole('link', { name: cidr }).waitFor();
      assert.equal((await client.networks.get(cidr, { vrf: 'gaps' })).vlan, 30);
    }
    await press('In 10.0.4.0/22');
    await row('10.0.4.0/24').waitFor({ state: 'detached' });
    assert.deepEqual((await outline()).slice(-3), ['10.0.3.0/24 free', '10.0.4.0/22', '10.0.8.0/21 free']);
    assert.deepEqual(problems, []);
  });

  it("a container lists the free space on both sides of a provider's subnet", async () => {
    const { page } = await (await sampleSite()).open('#/networks/net_production');
    const { row, outline } = networksPage(page);
    await row('customers').waitFor();
    assert.deepEqual((await outline()).slice(-4), [
      '10.20.4.0/23 free',
      '10.20.7.0/24 free',
      '10.20.8.0/22',
      '10.20.12.0/22 free',
    ]);
  });

  it("the console's network list paginates a container with 192 networks, shows the container's utilization, and can collapse it", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '172.20.0.0/16', kind: 'container', vrf: 'paged' });
    await client.networks.carve(id, { prefix_length: 24, count: 192 });
    await client.networks.add({ cidr: '172.21.0.0/24', vrf: 'paged' });
    const { page, problems } = await open('#/networks?vrf=paged');
    const { press, rows, row, pressIn, outline } = networksPage(page);
    await row('172.20.0.0/16').getByText('75.0 %').waitFor();
    assert.equal(await rows.count(), 100);
    await press('More');
    await row('172.20.191.0/24').waitFor();
    assert.equal(await row('172.20.192.0/18').count(), 0);
    await press('Show free space');
    await row('172.20.192.0/18').waitFor();
    assert.deepEqual((await outline()).slice(-3), ['172.20.191.0/24', '172.20.192.0/18 free', '172.21.0.0/24']);
    await press('Back');
    await pressIn('172.20.0.0/16', 'In 172.20.0.0/16');
    await row('172.21.0.0/24').waitFor();
    assert.equal(await rows.count(), 2);
    assert.deepEqual(problems, []);
  });

  it("the console's networks page has a table whose columns, filters, and order are stored in the URL", async () => {
    const { client, open } = await consoleSite();
    for (const [index, region] of ['eu-west-1', 'us-east-1', 'eu-west-1'].entries()) {
      await client.networks.add({ cidr: `10.63.${index}.0/24`, name: `listed-${index}`, region });
    }
    const { page, problems } = await open('#/networks?text=listed');
    const { link, row, toggleFilters, showTable, toggleColumn, sortBy } = networksPage(page);
    await showTable();
    await toggleFilters();
    await page.getByLabel('Regions').fill('eu-west-1');
    await page.keyboard.press('Enter');
    await link('10.63.1.0/24').waitFor({ state: 'detached' });
    await toggleFilters();
    await toggleColumn('Region');
    await sortBy('Network', 'ascending');
    await sortBy('Network', 'descending');
    await page.reload();
    await row('eu-west-1').first().getByText('listed-2').waitFor();
    assert.equal(await row('eu-west-1').count(), 2);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
