import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openNewSite } from './new-site.ts';
import { consolePage } from './pages/console.ts';
import { networkPage } from './pages/network.ts';

describe('free addresses in the console', () => {
  for (const view of ['tree', 'table']) {
    it(`the ${view} of networks shows no free address in a network that gives out none`, async (t) => {
      const { client, page } = await openNewSite(t, '#/access/roles');
      await client.networks.add({ cidr: '10.1.0.0/24', name: 'later', status: 'reserved' });
      await consolePage(page).visit(`#/networks?view=${view}`);
      const row = page.locator('tr', { hasText: 'later' });
      assert.equal(await row.locator('td.number').first().innerText(), '0');
      assert.equal(await row.locator('.tag').innerText(), 'reserved');
    });
  }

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
