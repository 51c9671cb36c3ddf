import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { networkPage } from './pages/network.ts';
import { consoleSite, MARKUP } from './site.ts';

const UUID = '3c9e4d52-71aa-4b08-b6f3-0d15e8a7c294';

describe("the list of a network's addresses", () => {
  it("a network's address list in the console shows owners and free ranges, and lets the user allocate or reserve from a range", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({
      cidr: '10.180.0.0/28',
      gateway: 'first',
      cooldown_seconds: 600,
    });
    const mac = '52:54:00:18:00:05';
    await client.allocations.create({ network, ip: '10.180.0.5', vm_id: UUID, hostname: 'listed', mac, host: 'hv-9' });
    const { page, problems } = await open(`#/networks/${network}`);
    const { form, row, addresses, pressIn, actOn, select, selection, countImages } = networkPage(page);
    assert.match(
      await row('listed').innerText(),
      /10\.180\.0\.5\s+listed\s.*52:54:00:18:00:05\s+hv-9\s+In use\s+(just now|\d+ minute)/s,
    );
    assert.deepEqual(
      (await addresses.allTextContents()).map((text) => text.replaceAll('10.180.0.', '')),
      ['0', '1', '2-4', '5', '6-14', '15'],
    );
    await row('Gateway').getByText('10.180.0.1').waitFor();
    await actOn('9 free addresses', 'Allocate', 'Allocate', { VM: 'from-row', Name: MARKUP });
    await row('from-row').getByText('10.180.0.6', { exact: true }).waitFor();
    await actOn('3 free addresses', 'Reserve', 'Reserve', { Reason: MARKUP });
    await row('10.180.0.2-10.180.0.4').getByText(MARKUP).waitFor();
    await select('10.180.0.5');
    await selection('Release').click();
    await form.submit('Release');
    await row('10.180.0.5').getByText('Cooling').waitFor();
    await assertAccessible(page);
    assert.equal(await countImages(), 0);
    await pressIn('10.180.0.2-10.180.0.4', 'Remove reservation');
    await form.submit('Remove');
    await row('3 free addresses').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's address list sorts by the displayed name, whether that is a host name, a VM ID, or a description", async () => {
    const { client, open } = await consoleSite();
    const cidr = '10.180.78.0/28';
    const { id: network } = await client.networks.add({ cidr, ranges: [cidr], strategy: 'lowest' });
    for (const owner of [{ vm_id: 'a', hostname: 'd' }, { description: 'c' }, { vm_id: 'b' }, { hostname: 'a' }]) {
      await client.allocations.create({ network, ...owner });
    }
    const { rows, press, addresses } = networkPage((await open(`#/networks/${network}?state=allocated`)).page);
    await press('Name');
    await rows.first().getByText('10.180.78.4', { exact: true }).waitFor();
    assert.deepEqual(
      (await addresses.allTextContents()).map((ip) => ip.at(-1)),
      ['4', '3', '2', '1'],
    );
  });

  it("if a network's new gateway is already allocated to a device, the console asks whether that device is the router, and keeps its name", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.180.79.0/28' });
    const { id } = await client.allocations.create({ network, ip: '10.180.79.1', hostname: 'firewall' });
    const { page } = await open(`#/networks/${network}`);
    const { form, row } = networkPage(page);
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    assert.match(await form.refusal('Save', { 'Gateway address': '10.180.79.1' }), /so it cannot be the gateway/);
    assert.equal((await client.allocations.get(id)).status, 'allocated');
    await form.dialog.getByLabel('firewall is the router').check();
    await assertAccessible(page);
    await form.submit('Save');
    await row('Gateway').getByText('firewall').waitFor();
    assert.equal((await client.networks.get(network)).gateway, '10.180.79.1');
  });

  it('the console\'s address list labels a former gateway "retired", and the current gateway "excluded"', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.180.77.0/28', gateway: 'first' });
    await client.allocations.create({ network, vm_id: 'older' });
    await client.networks.update(network, { gateway: '10.180.77.9' });
    const { row } = networkPage((await open(`#/networks/${network}`)).page);
    assert.match(await row('Former gateway').innerText(), /^\s*10\.180\.77\.1\s.*\sRetired\s*$/s);
    assert.match(await row('10.180.77.9').innerText(), /Gateway\s+Excluded/);
  });

  it("the console's address list can be edited in place by keyboard, and keeps a refused value in its field", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.180.1.0/28' });
    const { id } = await client.allocations.create({ network, ip: '10.180.1.5', vm_id: 'edited', hostname: 'old' });
    const { page } = await open(`#/networks/${network}`);
    const { type, row } = networkPage(page);
    await type('name of 10.180.1.5', 'new-name');
    await page.keyboard.press('Enter');
    await page.locator('button:focus', { hasText: 'new-name' }).waitFor();
    await type('MAC of 10.180.1.5', 'no MAC');
    await page.keyboard.press('Enter');
    await row('edited').getByRole('alert').getByText('mac is invalid').waitFor();
    await client.allocations.create({ network, vm_id: 'meanwhile' });
    await row('meanwhile').waitFor();
    assert.equal(await page.locator('input:focus').inputValue(), 'no MAC');
    await assertAccessible(page);
    await page.keyboard.press('Escape');
    await page.locator('button:focus', { hasText: 'MAC of 10.180.1.5' }).waitFor();
    const { hostname, mac } = await client.allocations.get(id);
    assert.deepEqual([hostname, mac], ['new-name', null]);
  });

  it('an edit in place that causes a warning is saved only after a confirmation', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.180.9.0/28', domain: 'cells.example' });
    const { id } = await client.allocations.create({ network, ip: '10.180.9.5', vm_id: 'warned', hostname: 'old' });
    const { page } = await open(`#/networks/${network}`);
    const { type, press } = networkPage(page);
    await type('name of 10.180.9.5', 'not a name');
    await page.keyboard.press('Enter');
    await page.locator('.editing').getByRole('alert').getByText('DNS').waitFor();
    assert.equal((await client.allocations.get(id)).hostname, 'old');
    await assertAccessible(page);

    await press('Save anyway');
    await page.locator('button:focus', { hasText: 'not a name' }).waitFor();
  });

  it('the console neither edits nor releases an address that has since moved to another VM', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.180.2.0/28' });
    const floating = { network, ip: '10.180.2.5', nic: 'vip', floating: true };
    const { id } = await client.allocations.create({ ...floating, vm_id: 'lb-1' });
    const { page } = await open(`#/networks/${network}`);
    const { form, row, type, select, selection } = networkPage(page);
    await select('10.180.2.5');
    await selection('Release').click();
    await client.allocations.create({ ...floating, vm_id: 'lb-2' });
    await row('lb-2').waitFor();
    assert.match(await form.refusal('Release'), /10\.180\.2\.5 has moved from lb-1 to lb-2/);
    await form.submit('Cancel');
    assert.equal(await selection('Release').count(), 0);

    await page.route('**/addresses?*', (route) => route.abort()); // the list goes stale
    await type('name of 10.180.2.5', 'of-lb-2');
    await client.allocations.create({ ...floating, vm_id: 'lb-3' });
    await page.keyboard.press('Enter');
    await row('lb-2').getByText('has moved from lb-2 to lb-3').waitFor();
    const { vm_id, hostname } = await client.allocations.get(id);
    assert.deepEqual([vm_id, hostname], ['lb-3', '']);
  });

  it('the console can search, sort, and page the address list of a /64 with 1,000 allocations', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const client = new Client({ server: server.url });
    const cidr = 'fd00:180::/64';
    const { id: network } = await client.networks.add({ cidr, ranges: [cidr], strategy: 'lowest' });
    const requests = Array.from({ length: 1000 }, (_, index) => ({ network, vm_id: `many-${index + 1}` }));
    await client.allocations.bulk({ requests });
    const { page, problems } = await openPage((await consoleSite()).browser, `${server.url}/#/networks/${network}`);
    const { rows, row, press, act } = networkPage(page);
    const first = (text: string) => rows.first().getByText(text, { exact: true }).waitFor();
    await first('Network address');
    assert.equal(await rows.count(), 200);
    await press('More');
    await first('many-200');
    await press('Name');
    await first('many-1');
    await press('Name');
    await first('many-1000');
    await page.getByRole('searchbox').fill('many-77');
    await first('many-779');
    await page.getByRole('searchbox').fill('fd00:180::abcd');
    await first('1 free address');
    await page.getByRole('searchbox').clear();
    await first('many-1000');
    await press('Free');
    await row('fd00:180::3e9-fd00:180::ffff:ffff:ffff:ffff').getByText('Free addresses', { exact: true }).waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /2\^|%/);
    await act('Allocate an address', 'Allocate', { VM: 'the-next' });
    await first('the-next');
    assert.deepEqual(problems, []);
  });
});
