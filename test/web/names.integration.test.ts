import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openNewSite } from './new-site.ts';
import { consolePage } from './pages/console.ts';

describe('names and VLANs in the console', () => {
  it('each page calls a network by its name and VLAN, and follows a new name', async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/access/roles');
    const { visit, link } = consolePage(page);
    await client.networks.add({ cidr: '10.1.0.0/24', name: 'office', vlan: 20 });
    const { id } = await client.allocations.create({ network: 'office', vm_id: 'web1' });
    for (const path of [
      'networks',
      'networks?view=table',
      'reports/utilization',
      'vms/web1',
      `allocations/${id}`,
      'allocations',
    ]) {
      await visit('#/access/roles');
      await page.locator('.roles').waitFor();
      await visit(`#/${path}`);
      await link('office (VLAN 20)').waitFor();
    }
    await client.networks.update('office', { name: 'staff' });
    await link('staff (VLAN 20) 10.1.0.0/24').waitFor();
    assert.deepEqual(problems, []);
  });

  it("a healthy VM's page begins with its addresses and the user's labels", async (t) => {
    const { client, page } = await openNewSite(t, '#/vms/web1');
    await client.allocations.create({ network: 'default', vm_id: 'web1', labels: { env: 'prod', 'ippool/nic': '0' } });
    await page.reload();
    await page.locator('.why-verdict').waitFor();
    await page.locator('.vm .panel').first().getByText('env=prod', { exact: true }).waitFor();
    assert.equal(await page.locator('.vm h2').first().innerText(), 'Addresses');
  });

  it('"Add a VM" preselects the other network of the VLAN, and drops it with the next choice', async (t) => {
    const { client, page } = await openNewSite(t, '#/vms');
    const { press, form } = consolePage(page);
    const { id } = await client.networks.add({ cidr: '10.1.0.0/24', vlan: 20 });
    await client.networks.add({ cidr: 'fd00:1::/64', vlan: 20 });
    await client.networks.add({ cidr: '10.2.0.0/24', vlan: 20 });
    await client.networks.add({ cidr: 'fd00:2::/64', vlan: 20, site: 'elsewhere' });
    await press('Add a VM');
    const choices = form.dialog.locator('fieldset select');
    for (const [network, rows] of [
      [id, 2],
      ['default', 1],
      [id, 2],
    ]) {
      await choices.first().selectOption(network);
      assert.equal(await choices.count(), rows);
    }
    await form.submit('Add', { ID: 'web1' });
    const { nics } = await client.vms.get('web1');
    assert.deepEqual(
      nics[0].addresses.map(({ network }) => network),
      ['10.1.0.0/24', 'fd00:1::/64'],
    );
  });
});
