import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { submit, tablePage } from './pages.ts';
import { REUSED } from './sample.ts';
import { consoleSite, SAMPLE_TIME, sampleSite } from './site.ts';

describe('a newcomer who does not begin on the overview', () => {
  it('is led to the forecast from the lists that only say what is full, and by the search', async () => {
    const { page, problems } = await (await sampleSite()).open('#/networks');
    for (const hash of ['#/networks', '#/reports/utilization']) {
      await page.goto(new URL(hash, page.url()).href);
      await page.getByRole('link', { name: 'Which fills up first?' }).click();
      await page.locator('.filling li').first().waitFor();
    }
    await page.getByRole('button', { name: 'Search an address' }).click();
    await page.getByRole('dialog').getByRole('combobox').fill('full');
    await page.getByRole('option', { name: 'Which network fills up first' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('chooses last Tuesday by its name', async () => {
    const { page } = await (await sampleSite()).open('#/api');
    await page.clock.setFixedTime(SAMPLE_TIME); // midnight may have passed since
    await page.goto(new URL(`#/allocations?text=${REUSED.ip}`, page.url()).href);
    const owners = page.locator('.timeline li a');
    await owners.nth(2).waitFor();
    await page.getByRole('button', { name: 'Tuesday' }).click();
    await owners.nth(2).waitFor({ state: 'detached' });
    assert.deepEqual(await owners.allInnerTexts(), [REUSED.onTuesday]);
    await assertAccessible(page);
  });

  it('reads that nobody has an address now, and on which day its last owner released it', async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.8.36');
    await page.getByText('Nobody has 10.20.8.36 now').waitFor();
    assert.match(await page.locator('.timeline time').last().innerText(), /^\p{L}/u, 'it begins with the weekday');
  });

  it('tells the same address in two VRFs apart', async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.0.5');
    await tablePage(page).row('lab-4').getByText('blue').waitFor();
  });

  it('sees what is free before reserving, and may shorten the end of a range', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.171.0.0/24' });
    await client.allocations.create({ network: id, ip: '10.171.0.99', vm_id: 'in-the-way' });
    const { page } = await open('#/networks?reserve=1');
    await page.getByLabel('Addresses', { exact: true }).fill('10.171.0.90-110');
    await page.getByText(/Free: .*-10\.171\.0\.98, 10\.171\.0\.100-/).waitFor();
    await submit(page, 'Reserve', { Addresses: '10.171.0.100-120', Reason: 'printers' });
    await page.locator('.reservations li', { hasText: '10.171.0.100-10.171.0.120' }).waitFor();
  });

  it('types into the first field that still needs a value', async () => {
    const { page } = await (await sampleSite()).open('#/networks/net_management');
    await page.locator('.map-actions').getByRole('button', { name: 'Reserve' }).click();
    await page.locator('label:has(:focus)', { hasText: 'Reason' }).waitFor();
  });
});
