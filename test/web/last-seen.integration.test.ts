import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { eventually } from '../support/until.ts';
import { networkPage } from './pages/network.ts';
import { palette } from './pages/palette.ts';
import { consoleSite, MARKUP } from './site.ts';

const macOf = (number: number) => `52:54:00:19:00:0${number}`;

describe('what agents have seen', () => {
  it("the console's address list and allocation page show when agents last saw an address", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.190.0.0/28', gateway: 'first', unique_mac: true });
    await client.hosts.report('hv1', { bindings: [{ networks: [network] }] });
    const allocate = (vm_id: string, number: number) =>
      client.allocations.create({ network, vm_id, ip: `10.190.0.${number}`, mac: macOf(number), host: 'hv1' });
    await allocate('web', 2);
    const { id } = await allocate('db', 3);
    const sighting = (host: number, mac: number) =>
      ({ vrf: 'default', ip: `10.190.0.${host}`, mac: macOf(mac), source: 'neighbor', age: 0 }) as const;
    // A conflict counts only some seconds after the allocation.
    await eventually(async () => {
      await client.hosts.reportSightings('hv1', { seen: [sighting(2, 2), sighting(3, 8), sighting(7, 9)] });
      assert.ok((await client.allocations.get(id)).last_seen);
    });

    const { page, problems } = await open(`#/networks/${network}`);
    const { row, tab, point, says, shows, visit } = networkPage(page);
    assert.match(await row('10.190.0.2').innerText(), /In use\s+seen (just now|\d+ minute)/);
    await row('10.190.0.3')
      .getByText(`conflict with ${macOf(8)}`)
      .waitFor();
    await row('10.190.0.7')
      .getByRole('cell', { name: macOf(9), exact: true })
      .waitFor();
    await assertAccessible(page);
    await page.getByRole('link', { name: '10.190.0.3', exact: true }).first().click();
    await page.locator('.facts .conflict', { hasText: macOf(8) }).waitFor();

    // The conflict goes on when the owner answers too.
    await client.hosts.reportSightings('hv1', { seen: [sighting(3, 3)] });
    assert.equal((await client.allocations.get(id)).last_seen?.expected, true);
    await page.goBack();
    assert.match(await row('10.190.0.3').innerText(), /conflict with.*Conflict/s);
    await tab('Map');
    await shows('Withheld: not allocated');
    await point(7);
    await says(/10\.190\.0\.7.*withheld.*52:54:00:19:00:09/);
    await visit(`#/vms?network=${network}`);
    await page.getByRole('row', { name: /^db Conflict/ }).waitFor();
    await page.getByRole('row', { name: /^web Seen/ }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('the console names a device from a lease file, lists it as withheld, finds it, and records it with one click', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.191.0.0/28', ranges: ['10.191.0.1-10.191.0.9'] });
    await client.networks.reserve(network, { range: '10.191.0.1-10.191.0.3', reason: 'router' });
    const leases = [
      { ip: '10.191.0.7', mac: macOf(7), hostname: `camera ${MARKUP}` },
      { ip: '10.191.0.2', mac: macOf(5), hostname: 'in-reservation' },
      { ip: '10.191.0.12', mac: macOf(6), hostname: 'outside-ranges' },
    ];
    const resources = leases.map((lease) => ({ kind: 'address', id: lease.ip, source: 'lease', ...lease }) as const);
    await client.discovery.push({ provider: 'router', listings: [{ kind: 'address', complete: true, resources }] });
    const { page, problems } = await open(`#/networks/${network}`);
    const { row, rows, press, tab, point, says, countImages } = networkPage(page);
    assert.match(await row('camera').innerText(), /Used by an unknown device\s+52:54:00:19:00:07\s+Withheld/);
    assert.match(
      await page.locator('.states').innerText(),
      /^\s*10 reserved or excluded\s+6 free\s+1 of them withheld$/,
    );
    assert.doesNotMatch(await page.locator('main').innerText(), /cooling|Hypervisor|VRF/i);
    assert.equal(await countImages(), 0);
    await press('Free');
    await row('Outside the ranges').waitFor({ state: 'detached' });
    await row('camera').waitFor();
    assert.equal(await rows.count(), 3);
    assert.deepEqual(await row('camera').getByRole('button').allInnerTexts(), ['Record', 'Reserve']);
    await tab('Map');
    await point(7);
    await says(/camera.*52:54:00:19:00:07/);
    for (const { ip, mac, hostname } of leases) {
      await palette(page).search(hostname);
      await palette(page).option(mac).click();
      await press(`Record ${ip}`);
      await row(ip).getByText('In use').waitFor();
      const { allocation } = await client.networks.address(network, ip);
      assert.deepEqual([allocation?.hostname, allocation?.mac], [hostname, mac]);
    }
    assert.deepEqual(problems, []);
  });
});
