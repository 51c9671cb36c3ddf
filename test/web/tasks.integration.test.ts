import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { allocationsPage } from './pages/allocations.ts';
import { networkPage } from './pages/network.ts';
import { networksPage } from './pages/networks.ts';
import { overviewPage } from './pages/overview.ts';
import { palette } from './pages/palette.ts';
import { reportsPage } from './pages/reports.ts';
import { lastTuesday, REUSED } from './sample.ts';
import { SAMPLE_TIME, sampleSite } from './site.ts';

describe('a newcomer on the overview', () => {
  it("the console's overview shows, without scrolling, which network will be full first, and links to that network's forecast", async () => {
    const { page, problems } = await (await sampleSite()).open('');
    const { link, shows, filling, fullest } = overviewPage(page);
    const first = filling.first();
    assert.match(await first.innerText(), /build.*full in \d\d days/s);
    assert.match(await fullest.first().innerText(), /office-berlin/);
    await shows('1 hypervisor is out of step');
    const { y, height } = (await first.boundingBox()) ?? assert.fail();
    assert.ok(y + height <= 768, `the forecast ends at ${y + height}`);
    await link('More in Reports').click();
    await shows('office-berlin is fuller, but grows too slowly');
    assert.match(await reportsPage(page).filling.first().innerText(), /build.*full in \d\d days/s);
    await page.goBack();
    await first.getByRole('link').click();
    await shows('is expected to be full on');
    await shows('likely range');
    await page.getByRole('row', { name: '95 %' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it("starting from the console's overview, a user can search for an address and see who had it on a chosen day", async () => {
    const { page, problems } = await (await sampleSite()).open('');
    const { owners } = allocationsPage(page);
    await palette(page).search(REUSED.ip);
    await palette(page).option(`Who had ${REUSED.ip}`).click();
    await owners.nth(2).waitFor();
    await page.getByLabel('On this day').fill(lastTuesday(SAMPLE_TIME).toLocaleDateString('sv')); // as YYYY-MM-DD
    await owners.nth(2).waitFor({ state: 'detached' });
    assert.deepEqual(await owners.allInnerTexts(), [REUSED.onTuesday]);
    assert.deepEqual(problems, []);
  });

  it('the console shows a timeline for each VRF that has the searched address', async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.0.5');
    const { timeline } = allocationsPage(page);
    await timeline('in VRF blue').getByText('lab-4').waitFor();
    await timeline().getByText('web-4').waitFor();
  });

  it("a user can reserve a range from the console's list of networks without selecting its network", async () => {
    const { page, problems } = await (await sampleSite()).open('#/networks');
    const { form, press, reservation, shows } = networkPage(page);
    await press('Reserve a range');
    await form.submit('Reserve', { Addresses: '10.30.1.200 - 10.30.1.210', Reason: 'printers' });
    await reservation('10.30.1.200-10.30.1.210').getByText('printers').waitFor();
    await shows('You have reserved these 11 addresses: 10.30.1.200-10.30.1.210.');
    assert.deepEqual(problems, []);
  });

  it('the console asks for the network of a reservation if several VRFs have the range', async () => {
    const { client, open } = await sampleSite();
    const { page } = await open('#/networks?reserve=1');
    const { form } = networksPage(page);
    await form.fill({ Addresses: '10.20.0.250', Reason: 'a router' });
    await form.send('Reserve');
    await form.says('Several VRFs have');
    await assertAccessible(page);
    await form.dialog.getByRole('combobox').selectOption('net_lab');
    await form.submit('Reserve');
    assert.equal((await client.networks.reservations('lab')).length, 1);
  });
});
