import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { submit } from './pages.ts';
import { lastTuesday, REUSED } from './sample.ts';
import { SAMPLE_TIME, sampleSite } from './site.ts';

describe('a newcomer on the overview', () => {
  it('sees which network fills up first without a click or scrolling, and its forecast with one click', async () => {
    const { page, problems } = await (await sampleSite()).open('');
    const first = page.locator('.filling li').first();
    assert.match(await first.innerText(), /build.*full in \d\d days/s);
    assert.match(await page.locator('.fullest tbody tr').first().innerText(), /office-berlin/);
    const { y, height } = (await page.locator('.panels').boundingBox()) ?? assert.fail();
    assert.ok(y + height <= 768, `the panels end at ${y + height}`);
    await first.getByRole('link').click();
    await page.getByText('is expected to be full on').waitFor();
    await page.getByText('likely range').waitFor();
    await page.getByRole('row', { name: '95 %' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('finds who had an address last Tuesday', async () => {
    const { page, problems } = await (await sampleSite()).open('');
    await page.getByRole('button', { name: 'Search an address' }).click();
    await page.getByRole('dialog').getByRole('combobox').fill(REUSED.ip);
    await page.getByRole('option', { name: `Who had ${REUSED.ip}` }).click();
    const owners = page.locator('.timeline li a');
    await owners.nth(2).waitFor();
    await page.getByLabel('On this day').fill(lastTuesday(SAMPLE_TIME).toLocaleDateString('sv')); // as YYYY-MM-DD
    await owners.nth(2).waitFor({ state: 'detached' });
    assert.deepEqual(await owners.allInnerTexts(), [REUSED.onTuesday]);
    assert.deepEqual(problems, []);
  });

  it('gets a timeline for each VRF that has the address', async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.0.5');
    await page.locator('.timeline', { hasText: 'in VRF blue' }).getByText('lab-4').waitFor();
    await page.locator('.timeline').getByText('web-4').waitFor();
  });

  it('reserves a range without knowing its network', async () => {
    const { page, problems } = await (await sampleSite()).open('');
    await page.getByRole('link', { name: 'Reserve a range' }).click();
    await submit(page, 'Reserve', { Addresses: '10.30.1.200 - 10.30.1.210', Reason: 'printers' });
    await page.locator('.reservations li', { hasText: '10.30.1.200-10.30.1.210 printers' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('is asked for the network if several VRFs have the range', async () => {
    const { client, open } = await sampleSite();
    const { page } = await open('#/networks?reserve=1');
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Addresses').fill('10.20.0.250');
    await dialog.getByLabel('Reason').fill('a router');
    await dialog.getByRole('combobox').waitFor();
    await dialog.getByRole('button', { name: 'Reserve' }).click();
    await dialog.getByText('Several VRFs have').waitFor();
    await assertAccessible(page);
    await dialog.getByRole('combobox').selectOption('net_lab');
    await submit(page, 'Reserve');
    assert.equal((await client.networks.reservations('lab')).length, 1);
  });
});
