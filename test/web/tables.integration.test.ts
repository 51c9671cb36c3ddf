import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { auditPage } from './pages/audit.ts';
import { consoleSite, MARKUP } from './site.ts';

const VMS = 320;

describe('the tables of the console', () => {
  let site: Awaited<ReturnType<typeof consoleSite>>;
  let network: string;
  before(async () => {
    site = await consoleSite();
    const { client } = site;
    ({ id: network } = await client.networks.add({ cidr: '10.96.0.0/22', name: 'tables' }));
    const requests = Array.from({ length: VMS }, (_, index) => ({ network, vm_id: `vm-${index}` }));
    await client.allocations.bulk({ requests });
  });

  it("the console's audit table loads more on scrolling, keeps at most 200 rows, and keeps the focus in view", async () => {
    const { page, problems } = await site.open(`#/audit?resource=${network}`);
    const { press, rows, row } = auditPage(page);
    const entry = (vm: number) => row(new RegExp(`to vm-${vm}(?!\\d)`));
    await entry(VMS - 1).waitFor();
    assert.equal(await rows.count(), 200);
    await assertAccessible(page);
    for (const [focused, loaded] of [
      [VMS - 200, VMS - 300],
      [VMS - 101, VMS - 1],
    ] as const) {
      await entry(focused).getByRole('link').first().focus(); // scrolls, as the Tab key does
      await entry(loaded).waitFor();
      assert.equal(await rows.count(), 200);
      const { y = -1 } = (await entry(focused).locator(':focus').boundingBox()) ?? {};
      assert.ok(y >= 0 && y < 768, `the focus is at ${y}`);
    }
    for (const vm of [VMS - 200, VMS - 300]) await entry(vm).getByRole('link').first().focus();
    await press('To the top');
    await entry(VMS - 1).waitFor();
    assert.deepEqual(problems, []);
  });

  it('the console can filter the audit log by the platform field of the affected network, and by IP range', async () => {
    await site.client.networks.add({ cidr: '10.142.0.0/24', platform: 'audited' });
    await site.client.allocations.create({ network: '10.142.0.0/24', vm_id: 'audited' });
    for (const [query, count] of [
      ['platform=audited', 2],
      ['platform=audited&within=10.142.0.0/28', 1],
    ] as const) {
      const { page } = await site.open(`#/audit?${query}`);
      const { shows, rows } = auditPage(page);
      await shows('to audited');
      assert.equal(await rows.count(), count);
    }
  });

  it('console tables keep their filters in the URL, and save the matching rows as a file', async () => {
    const { page, problems } = await site.open('#/audit?resource=10.96.0.7');
    const { rows, row, toggleFilters, activeFilter, csv } = auditPage(page);
    await row('Allocated').first().waitFor();
    assert.equal(await rows.count(), 1);
    assert.match(await csv(), /^timestamp,action,resource,.*\r\n\S+,ip_allocated,10\.96\.0\.7,[^\n]*\r\n$/);
    await activeFilter('Address or network: 10.96.0.7').click();
    await row('Allocated').nth(2).waitFor();
    await toggleFilters();
    await page.setViewportSize({ width: 360, height: 740 });
    const { x = -1, width = 0 } = (await page.locator('.filters > div').boundingBox()) ?? {};
    assert.ok(x >= 0 && x + width <= 360, 'the filters fit on a narrow screen');
    await page.getByLabel('Action').selectOption('network_added');
    await row('10.96.0.0/22').waitFor();
    assert.match(page.url(), /#\/audit\?action=network_added$/);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });

  it("the console's audit table shows a change's old and new values, and can be filtered by that change's request ID", async () => {
    const { client } = site;
    await client.networks.update(network, { description: 'earlier', tags: ['a'] });
    await client.networks.update(network, { description: 'later' });
    const { page, problems } = await site.open('#/audit?action=network_updated');
    const audit = auditPage(page);
    await audit.changes.first().click();
    await audit.before.filter({ hasText: 'earlier' }).waitFor();
    assert.equal(await audit.after.textContent(), 'later', 'only what has changed');
    await assertAccessible(page);
    const [{ request_id: request } = assert.fail()] = (await client.auditPage({ action: 'network_updated' })).rows;
    await audit.link(request).click();
    await audit.activeFilter(`Request ID: ${request}`).waitFor();
    await audit.rows.nth(1).waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it("the console's tables and pages show HTML in user-supplied fields as plain text", async () => {
    const other = new Client({ server: site.server.url, actor: MARKUP });
    const metadata = { role: MARKUP, purpose: MARKUP, environment: MARKUP, labels: { team: MARKUP } };
    const shared = { description: MARKUP, ...metadata };
    await other.accounts.set({ key: 'aws:1', name: MARKUP, description: MARKUP });
    const { id: marked } = await other.networks.add({
      cidr: '10.8.0.0/28',
      site: MARKUP,
      platform: MARKUP,
      region: MARKUP,
      ...shared,
    });
    await other.networks.reserve(marked, { range: '10.8.0.4', reason: MARKUP });
    const request = { network: marked, vm_id: 'marked', hostname: MARKUP, ...shared };
    const { id } = await other.allocations.create(request);
    const { page, problems } = await site.open('');
    const { visit, countImages, changes } = auditPage(page);
    for (const [hash, text] of [
      ['#/', MARKUP],
      ['#/networks', '10.8.0.0/28'],
      [`#/networks/${marked}`, MARKUP],
      ['#/allocations?text=marked', MARKUP],
      [`#/allocations/${id}`, MARKUP],
      [`#/audit?user=${encodeURIComponent(MARKUP)}`, MARKUP],
      [`#/networks/${encodeURIComponent(MARKUP)}`, 'img'],
    ] as const) {
      await visit(hash);
      await page.locator('main').getByText(text).first().waitFor();
      for (const summary of await changes.all()) await summary.click();
      assert.equal(await countImages(), 0, hash);
    }
    assert.deepEqual(
      problems.filter((text) => !text.includes('404')),
      [],
    );
  });
});
