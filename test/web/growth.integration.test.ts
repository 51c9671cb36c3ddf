import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { networkPage } from './pages/network.ts';
import { consoleSite } from './site.ts';

describe('the form of a served network', () => {
  it("when a user enlarges a network, the console's form lists the manual steps that remain, such as restarting dnsmasq on each host", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.174.0.0/24', gateway: 'first', unique_mac: true });
    const cidr = '10.174.0.0/23';
    const bindings = [{ networks: ['10.174.0.0/24'] }];
    for (const name of ['hv1', 'hv2']) await client.hosts.report(name, { bindings });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press, shows } = networkPage(page);
    await press('Edit');
    await form.fill({ CIDR: cidr });
    await shows('netmask 255.255.254.0');
    await shows('On hv1 and hv2, restart dnsmasq');
    assert.deepEqual(await client.networks.reservations(id), []);
    await form.send('Save');
    await form.confirm('the added range is reserved until every host serves it');
    await shows(cidr);
    const ranges = (await client.networks.reservations(id)).map(({ range }) => range);
    assert.deepEqual(ranges, ['10.174.1.0-10.174.1.254', '10.174.0.255']);
    await client.hosts.report('hv1', { bindings, subnets: [{ vrf: 'default', cidr, needs: [] }] });
    await press('Edit');
    await shows('On hv2, restart dnsmasq');
  });

  it("the console's network form says what the bridge needs if a network grows that ippool does not serve", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.175.0.0/24', unique_mac: false });
    await client.allocations.create({ network: id, vm_id: 'micro' });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press } = networkPage(page);
    await press('Edit');
    await form.enter({ CIDR: '10.175.0.0/23' });
    await form.dialog.getByText('change the prefix length to /23 on the bridge and the router').waitFor();
  });

  it("the console's network form warns before saving a CIDR that is too large for DHCP", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: 'fd00:174::/64', gateway: 'none', unique_mac: true });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press } = networkPage(page);
    await press('Edit');
    await form.enter({ CIDR: 'fd00:174::/63' });
    const warning = 'Guests get no address by DHCP';
    await form.dialog.getByText(warning).waitFor();
    assert.equal(await page.getByText(warning).count(), 1, 'the page warns of a change that was not made');
    assert.equal((await client.networks.get(id)).cidr, 'fd00:174::/64');
  });
});
