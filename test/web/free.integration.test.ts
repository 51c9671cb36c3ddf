import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openNewSite } from './new-site.ts';
import { consolePage } from './pages/console.ts';
import { networkPage } from './pages/network.ts';

describe('free addresses in the console', () => {
  for (const view of ['tree', 'table']) {
    it(`the ${view} of networks shows that a network that gives out no address has no room`, async (t) => {
      const { client, page } = await openNewSite(t, '#/access/roles');
      await client.networks.add({ cidr: '10.1.0.0/24', name: 'later', status: 'reserved' });
      await consolePage(page).visit(`#/networks?view=${view}`);
      const row = page.locator('tr', { hasText: 'later' });
      assert.match(
        await row.locator('td.number').first().innerText(),
        /^254\s+Room for 0 more VMs,\s+limited by its status$/,
      );
      assert.equal(await row.locator('.tag').innerText(), 'reserved');
    });
  }

  it("the overview and a network's page show the same free addresses and room, and a badge only with the server's warning", async (t) => {
    const { client, page } = await openNewSite(t, '#/access/roles');
    const { visit, heading } = consolePage(page);
    await client.networks.add({ cidr: '10.1.0.0/26', name: 'lan', gateway: 'first', max_addresses: 20 });
    await client.allocations.create({ network: 'lan', vm_id: 'many', count: 18 });
    const room = /2 more VMs,\s+limited by the network's quota/;

    await visit('#/');
    await heading('All is well').waitFor();
    const row = page.locator('.fullest tbody tr', { hasText: 'lan' });
    assert.equal(await row.locator('.free').innerText(), '43');
    assert.match(await row.innerText(), room);

    await visit('#/networks/lan');
    await page.getByText('43 free', { exact: true }).waitFor();
    assert.match(await page.locator('.key-facts').innerText(), room);
    assert.equal(await page.locator('h1 .pill').count(), 0);

    await client.allocations.create({ network: 'lan', vm_id: 'one-more' });
    await page.locator('h1').getByText('Nearly full').waitFor();
    await visit('#/');
    await page.getByText('is nearly full: it has room for 1 more VM,').waitFor();
  });

  it('the map offers to allocate a reserved address, but not the network address, the gateway, or the broadcast address', async (t) => {
    const { client, page } = await openNewSite(t, '#/access/roles');
    await client.networks.reserve('default', { range: '172.16.0.2-172.16.0.200', reason: 'printers' });
    await consolePage(page).visit('#/networks/default?tab=map');
    assert.ok(await page.getByRole('button', { name: 'Allocate this' }).isDisabled());
    await page.getByRole('application').press('ArrowDown');
    await page.getByRole('button', { name: 'Allocate this', disabled: false }).waitFor();

    for (const [cell, disabled] of [
      [255, true],
      [254, false],
      [1, true],
    ] as const) {
      await networkPage(page).drag(cell, cell);
      await page.getByRole('button', { name: 'Allocate this', disabled }).waitFor();
    }
  });
});
