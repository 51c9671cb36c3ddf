import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { tablePage } from './pages/table.ts';
import { consoleSite, sampleSite } from './site.ts';

/** The texts of the elements that hide a part of their content. */
const CUT_OFF = `[...document.querySelectorAll('main *:not(.hidden)')]
  .filter((each) => getComputedStyle(each).overflowX === 'hidden' && each.scrollWidth > each.clientWidth + 1)
  .map((each) => each.textContent)`;

describe('what the console shows first', () => {
  it("the console's network lists highlight a full network, and the network tree shows its VLAN, site, and description", async (t) => {
    const { client, open } = await consoleSite();
    const details = { vlan: 182, site: 'fra2', description: 'the last rack' };
    const { id: network } = await client.networks.add({ cidr: '10.182.0.0/28', name: 'brim-full', ...details });
    await client.networks.add({ cidr: '10.182.1.0/28', name: 'brim-nearly' });
    await client.networks.add({ cidr: '10.182.2.0/28', name: 'brim-roomy' });
    for (const [name, count] of [
      [network, 14],
      ['brim-nearly', 13],
      ['brim-roomy', 2],
    ] as const) {
      await client.allocations.create({ network: name, vm_id: 'filler', count });
    }
    t.after(() => client.vms.delete('filler')); // other tests count the full networks of this site
    const { page, problems } = await open('#/networks?text=brim');
    const { row, visit, heading } = tablePage(page);
    assert.match(await row('brim-full').innerText(), /\(VLAN 182\).*fra2\s+the last rack/s);
    for (const [hash, loaded] of [
      ['#/networks?text=brim', '.tree'],
      ['#/networks?text=brim&view=table', '.list tbody'],
      ['#/reports/utilization?text=brim', 'th:has-text("Used")'],
    ] as const) {
      await visit(hash);
      await page.locator(loaded).waitFor();
      assert.match(await row('brim-full').innerText(), /Full.*100\.0 %/s, hash);
      assert.match(await row('brim-nearly').innerText(), /Nearly full.*92\.9 %/s, hash);
      assert.equal(await row('brim-roomy').locator('.pill').count(), 0, hash);
    }
    await assertAccessible(page);
    await visit(`#/networks/${network}`);
    await heading('brim-full (VLAN 182) 10.182.0.0/28 Full').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's overview and reports hide panels that have no data, and label both axes of a chart", async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const client = new Client({ server: server.url });
    await client.allocations.create({ network: 'default', vm_id: 'only', count: 17 });
    const { page } = await openPage((await consoleSite()).browser, server.url);
    const { heading, link, shows } = tablePage(page);
    await shows('No network is expected to fill up');
    await heading('Latest changes').waitFor();
    const titles = async () => (await page.locator('.panel h2').allTextContents()).map((title) => title.split(' ')[0]);
    assert.deepEqual(await titles(), ['All', 'Fullest', 'Latest']);
    await link('More in Reports').click();
    await heading('Allocations per day').waitFor();
    assert.deepEqual(await titles(), ['Fullest', 'Allocations']);
    assert.match((await page.locator('.created .axis span').allTextContents()).join(), /^20,0(,\w{3} \d+){3}$/);
    await client.networks.add({ cidr: '10.182.3.0/24', name: 'second' });
    await client.allocations.create({ network: 'second', vm_id: 'other' });
    await heading('By network').waitFor();
  });

  it("the console's network table does not wrap inside a word, and keeps network names visible on a narrow screen", async () => {
    const { page } = await (await sampleSite()).open('#/networks?view=table');
    const { row, visit } = tablePage(page);
    const linesIn = (name: string) =>
      row('10.20.1.0/24')
        .getByRole('cell', { name, exact: true })
        .evaluate((cell) => {
          const range = cell.ownerDocument.createRange();
          range.selectNodeContents(cell);
          return range.getClientRects().length;
        });
    assert.deepEqual([await linesIn('default'), await linesIn('aws:123456789012')], [1, 1]);
    await page.setViewportSize({ width: 360, height: 768 });
    await page.getByRole('cell', { name: 'database 10.20.1.0/24', exact: true }).waitFor();
    await visit('#/networks');
    await page.locator('.tree').getByRole('cell', { name: 'database 10.20.1.0/24', exact: true }).waitFor();
  });

  it("no content is cut off on the console's overview, report, and audit pages, on wide or narrow screens", async () => {
    const { page } = await (await sampleSite()).open('#/');
    for (const [hash, loaded] of [
      ['#/', '.latest li'],
      ['#/reports/summary', '.filling li'],
      ['#/audit', 'tbody'],
    ] as const) {
      await tablePage(page).visit(hash);
      await page.locator(loaded).first().waitFor();
      for (const width of [1366, 360]) {
        await page.setViewportSize({ width, height: 768 });
        assert.deepEqual(await page.evaluate(CUT_OFF), [], `${hash} at ${width}`);
      }
    }
  });
});
