import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { parse } from 'csv-parse/sync';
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

  it("a half-typed filter outlasts a change of the list, and the browser's Back leaves it behind", async () => {
    const { page, problems } = await site.open('#/vms');
    const { heading, visit, toggleFilters, row } = auditPage(page);
    await heading('VMs').waitFor();
    await visit('#/allocations?text=typing');
    await toggleFilters();
    await page.getByLabel('Hypervisor').pressSequentially('hv');
    await site.client.allocations.create({ network, vm_id: 'typing' });
    await row('typing').waitFor();
    assert.equal(await page.getByLabel('Hypervisor').inputValue(), 'hv');

    await page.goBack();
    await heading('VMs').waitFor();
    assert.equal(new URL(page.url()).hash, '#/vms');
    await page.getByRole('link', { name: 'Plans', exact: true }).click();
    await heading('Plans').waitFor();
    assert.deepEqual(problems, []);
  });

  it('the audit log from today until today has the changes of today', async () => {
    const { rows } = await site.client.auditPage({ resource: network, action: 'network_added', limit: 1 });
    const day = new Date(rows[0].timestamp).toLocaleDateString('sv');
    const { page } = await site.open(`#/audit?action=network_added&since=${day}&until=${day}`);
    await auditPage(page).row('10.96.0.0/22').waitFor();
  });

  it("the exports of networks and of a network's addresses have the columns that the page does not show", async () => {
    await site.client.networks.add({
      cidr: '10.97.0.0/29',
      name: 'exported',
      gateway: 'first',
      tags: ['t'],
      labels: { a: 'b' },
    });
    const { expires_at } = await site.client.allocations.create({
      network: 'exported',
      vm_id: 'e',
      nic: 'eth1',
      tags: ['u'],
      ttl: 3600,
    });
    const { page } = await site.open('#/networks?view=table&within=10.97.0.0/29');
    const { csv, visit, row } = auditPage(page);
    const [{ gateway, tags, labels }] = parse(await csv(), { columns: true });
    assert.deepEqual([gateway, tags, labels], ['10.97.0.1', 't', 'a=b']);

    await visit('#/networks/exported?state=allocated');
    await row('eth1').waitFor();
    const [address] = parse(await csv(), { columns: true });
    assert.deepEqual([address.nic, address.tags, address.expires_at], ['eth1', 'u', expires_at]);
  });

  it('addresses stay on one line in a window of 390 pixels', async () => {
    const { page } = await site.open('#/api');
    await site.client.networks.add({ cidr: '10.198.100.128/25', name: 'narrow', gateway: 'first' });
    await site.client.allocations.create({ network: 'narrow', vm_id: 'a-vm-with-a-rather-long-name' });
    await page.setViewportSize({ width: 390, height: 800 });
    for (const hash of ['#/networks/narrow', '#/allocations?text=rather', '#/vms?text=rather']) {
      await auditPage(page).visit(hash);
      const lines = await page
        .getByRole('link', { name: '10.198.100.130' })
        .first()
        .evaluate((link) => link.getBoundingClientRect().height / parseFloat(getComputedStyle(link).fontSize));
      assert.ok(lines < 2, `${hash}: ${lines}`);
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
