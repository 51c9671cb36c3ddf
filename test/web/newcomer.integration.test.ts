import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { allocationsPage } from './pages/allocations.ts';
import { networkPage } from './pages/network.ts';
import { overviewPage } from './pages/overview.ts';
import { palette } from './pages/palette.ts';
import { lastTuesday, REUSED } from './sample.ts';
import { consoleSite, SAMPLE_TIME, sampleSite } from './site.ts';

describe('a newcomer who does not begin on the overview', () => {
  it("the console's network lists and its search link to the forecast of which network fills up first", async () => {
    const { page, problems } = await (await sampleSite()).open('#/networks');
    const { press, visit, filling } = overviewPage(page);
    for (const hash of ['#/networks', '#/reports/utilization']) {
      await visit(hash);
      await press('Which fills up first?');
      await filling.first().waitFor();
    }
    await palette(page).search('full');
    await palette(page).option('Which network fills up first').waitFor();
    assert.deepEqual(problems, []);
  });

  it('the console shows who had an address last Tuesday when the user picks that day by its name', async () => {
    const { page } = await (await sampleSite()).open('#/api');
    const { press, visit, owners, heading } = allocationsPage(page);
    await page.clock.setFixedTime(SAMPLE_TIME); // midnight may have passed since
    await visit(`#/allocations?text=${REUSED.ip}`);
    await owners.nth(2).waitFor();
    await heading(`${REUSED.ip}, now and before`).waitFor();
    await press(`Tuesday ${lastTuesday(SAMPLE_TIME).getDate()}`);
    await owners.nth(2).waitFor({ state: 'detached' });
    assert.deepEqual(await owners.allInnerTexts(), [REUSED.onTuesday]);
    await assertAccessible(page);
  });

  it('when a user searches for a released address, the console says that nobody has it now, and shows its history', async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.8.36');
    const { shows, timeline } = allocationsPage(page);
    await shows('Nobody has 10.20.8.36 now');
    assert.match(await timeline().locator('time').last().innerText(), /^\p{L}/u, 'it begins with the weekday');
  });

  it("searching the console for an address that exists in two VRFs shows the VRF in the result's row", async () => {
    const { page } = await (await sampleSite()).open('#/allocations?text=10.20.0.5');
    const { row } = allocationsPage(page);
    await row('lab-4').getByText('blue').waitFor();
  });

  it("the console's reservation form shows which addresses are free, and accepts a short range such as 10.171.0.100-120", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.171.0.0/24' });
    await client.allocations.create({ network: id, ip: '10.171.0.99', vm_id: 'in-the-way' });
    const { page } = await open('#/networks?reserve=1');
    const { form, shows, reservation } = networkPage(page);
    await form.fill({ Addresses: '10.171.0.90-110' });
    await shows(/Free: .*-10\.171\.0\.98, 10\.171\.0\.100-/);
    await form.submit('Reserve', { Addresses: '10.171.0.100-120', Reason: 'printers' });
    await reservation('10.171.0.100-10.171.0.120').waitFor();
  });

  it("the console's reservation form shows a network's free addresses as soon as the user selects that network", async () => {
    const { page } = await (await sampleSite()).open('#/networks?reserve=1');
    const { form, shows } = networkPage(page);
    await form.dialog.getByRole('combobox').selectOption('net_management');
    await shows(/Free: 10\.30\.0\./);
  });

  it("the console's reservation dialog focuses the Reason field if the address map has already filled in the range", async () => {
    const { page } = await (await sampleSite()).open('#/networks/net_management?tab=map');
    const { choose } = networkPage(page);
    await choose('Reserve');
    await page.locator('label:has(:focus)', { hasText: 'Reason' }).waitFor();
  });
});
