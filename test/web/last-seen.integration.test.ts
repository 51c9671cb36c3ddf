import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { eventually } from '../support/until.ts';
import { networkPage } from './pages/network.ts';
import { consoleSite } from './site.ts';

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
    const { row, tab, point, says, shows } = networkPage(page);
    assert.match(await row('10.190.0.2').innerText(), /In use\s+seen (just now|\d+ minute)/);
    await row('10.190.0.3')
      .getByText(`conflict with ${macOf(8)}`)
      .waitFor();
    await row('10.190.0.7')
      .getByText(`used by ${macOf(9)}`)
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
    await shows('reserved or withheld');
    await point(7);
    await says(/10\.190\.0\.7.*withheld/);
    await page.goto(new URL(`#/vms?network=${network}`, page.url()).href);
    await page.getByRole('row', { name: /^db Conflict/ }).waitFor();
    await page.getByRole('row', { name: /^web Seen/ }).waitFor();
    assert.deepEqual(problems, []);
  });
});
