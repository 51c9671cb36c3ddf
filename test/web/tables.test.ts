import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible } from '../support/chromium.ts';
import { tablePage } from './pages.ts';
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

  it('go on when the audit log is scrolled, with 200 rows at most, and keep the row and the focus in view', async () => {
    const { page, problems } = await site.open(`#/audit?resource=${network}`);
    const row = (vm: number) => page.locator('tbody tr', { hasText: new RegExp(`to vm-${vm}(?!\\d)`) });
    await row(VMS - 1).waitFor();
    assert.equal(await page.locator('tbody tr').count(), 200);
    await assertAccessible(page);
    for (const [focused, loaded] of [
      [VMS - 200, VMS - 300],
      [VMS - 101, VMS - 1],
    ] as const) {
      await row(focused).getByRole('link').first().focus(); // scrolls, as the Tab key does
      await row(loaded).waitFor();
      assert.equal(await page.locator('tbody tr').count(), 200);
      const { y = -1 } = (await row(focused).locator(':focus').boundingBox()) ?? {};
      assert.ok(y >= 0 && y < 768, `the focus is at ${y}`);
    }
    for (const vm of [VMS - 200, VMS - 300]) await row(vm).getByRole('link').first().focus();
    await page.getByRole('button', { name: 'To the top' }).click();
    await row(VMS - 1).waitFor();
    assert.deepEqual(problems, []);
  });

  it('filter the audit log by what networks have', async () => {
    await site.client.networks.add({ cidr: '10.142.0.0/24', platform: 'audited' });
    await site.client.allocations.create({ network: '10.142.0.0/24', vm_id: 'audited' });
    for (const [query, rows] of [
      ['platform=audited', 2],
      ['platform=audited&within=10.142.0.0/28', 1],
    ] as const) {
      const { page } = await site.open(`#/audit?${query}`);
      await page.getByText('to audited').waitFor();
      assert.equal(await page.locator('tbody tr').count(), rows);
    }
  });

  it('export all matches of a search, and list them on request', async () => {
    const { page, problems } = await site.open('#/allocations?text=vm-&within=10.96.0.0/22');
    const lines = (await tablePage(page).csv()).trim().split('\r\n');
    assert.equal(lines.length, 1 + VMS);
    await page.getByRole('button', { name: 'Show all matches' }).click();
    await page.getByRole('button', { name: 'More' }).click();
    await page.getByRole('cell', { name: 'vm-299' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('keep their filters in the URL, and save what matches as a file', async () => {
    const { page, problems } = await site.open('#/audit?resource=10.96.0.7');
    await page.locator('td', { hasText: 'Allocated' }).first().waitFor();
    assert.equal(await page.locator('tbody tr').count(), 1);
    const download = page.waitForEvent('download');
    await page.getByText('Export', { exact: true }).click();
    await page.getByRole('button', { name: 'CSV' }).click();
    const file: Buffer[] = [];
    for await (const part of await (await download).createReadStream()) file.push(part as Buffer);
    assert.match(
      Buffer.concat(file).toString(),
      /^timestamp,action,resource,.*\r\n\S+,ip_allocated,10\.96\.0\.7,[^\n]*\r\n$/,
    );
    await page.getByRole('button', { name: 'Address or network: 10.96.0.7' }).click();
    await page.locator('td', { hasText: 'Allocated' }).nth(2).waitFor();
    await page.getByText('Filters', { exact: true }).click();
    await page.setViewportSize({ width: 360, height: 740 });
    const { x = -1, width = 0 } = (await page.locator('.filters > div').boundingBox()) ?? {};
    assert.ok(x >= 0 && x + width <= 360, 'the filters fit on a narrow screen');
    await page.getByLabel('Action').selectOption('network_added');
    await page.locator('td', { hasText: '10.96.0.0/22' }).waitFor();
    assert.match(page.url(), /#\/audit\?action=network_added$/);
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });

  it('show a change as before and after, and what else its request did', async () => {
    const { client } = site;
    await client.networks.update(network, { description: 'earlier', tags: ['a'] });
    await client.networks.update(network, { description: 'later' });
    const { page, problems } = await site.open('#/audit?action=network_updated');
    await page.getByText('Before and after').first().click();
    await page.locator('del', { hasText: 'earlier' }).waitFor();
    assert.equal(await page.locator('ins').textContent(), 'later', 'only what has changed');
    await assertAccessible(page);
    const [{ request_id: request } = assert.fail()] = (await client.auditPage({ action: 'network_updated' })).rows;
    await page.getByRole('link', { name: request }).click();
    await page.getByRole('button', { name: `Request: ${request}` }).waitFor();
    await page.locator('tbody tr').nth(1).waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('show markup in every field as text, as all pages do', async () => {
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
    for (const [hash, text] of [
      ['#/', MARKUP],
      ['#/networks', '10.8.0.0/28'],
      [`#/networks/${marked}`, MARKUP],
      ['#/allocations?text=marked', MARKUP],
      [`#/allocations/${id}`, MARKUP],
      [`#/audit?user=${encodeURIComponent(MARKUP)}`, MARKUP],
      [`#/networks/${encodeURIComponent(MARKUP)}`, 'img'],
    ] as const) {
      await page.goto(`${site.server.url}/${hash}`);
      await page.locator('main').getByText(text).first().waitFor();
      for (const summary of await page.locator('.change summary').all()) await summary.click();
      assert.equal(await page.locator('img').count(), 0, hash);
    }
    assert.deepEqual(
      problems.filter((text) => !text.includes('404')),
      [],
    );
  });
});
