import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../src/client/client.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { overviewPage } from './pages/overview.ts';
import { tablePage } from './pages/table.ts';
import { vmPage } from './pages/vm.ts';
import { consoleSite, MARKUP } from './site.ts';

const addressesOf = ({ nics }: Vm) => nics.flatMap(({ addresses }) => addresses);
const ipsOf = (vm: Vm) => addressesOf(vm).map(({ ip }) => ip);

/** The shared site with a new network, 10.182.N.0/24. */
async function siteWith(octet: number) {
  const site = await consoleSite();
  const cidr = `10.182.${octet}.0/24`;
  // Without ranges or a gateway, VMs would get .1 last.
  const { id: network } = await site.client.networks.add({ cidr, ranges: [cidr], unique_mac: true });
  return { ...site, network, nics: [{ name: 'eth0', networks: [network], mac: 'auto' }] };
}

describe('one dialog of the console', () => {
  it("the console's Add a VM dialog creates a VM with a DHCP entry on its hypervisor, and rejects an ID that already exists", async () => {
    const { client, open, network, nics } = await siteWith(0);
    await client.hosts.report('hv-adding', { bindings: [{ networks: [network] }] });
    await client.vms.set('taken', { nics });
    const { page } = await open('#/vms');
    const { form, press, heading, link, countImages } = vmPage(page);
    await press('Add a VM');
    await form.dialog.getByLabel(/^Network/).selectOption(network);
    const fields = { ID: 'taken', Hypervisor: 'hv-adding', MAC: '52:54:00:18:20:01', Description: MARKUP };
    assert.match(await form.refusal('Add', fields), /already exists/);
    await form.submit('Add', { ID: 'added' });
    await heading('added').waitFor();
    const { dhcp } = await client.hosts.getVm('hv-adding', 'added');
    assert.deepEqual(
      dhcp.map(({ ip, mac, name }) => [ip, mac, name]),
      [['10.182.0.2', fields.MAC, 'added']],
    );
    await link('hv-adding').first().click();
    await tablePage(page).row('added').getByText(MARKUP).waitFor();
    assert.equal(await countImages(), 0);
  });

  it("the console warns when a user adds a VM on a hypervisor that has no agent, as when the hypervisor's name is misspelled", async () => {
    const { client, open, network } = await siteWith(1);
    await client.hosts.report('hv-spelled', { bindings: [{ networks: [network] }] });
    const { page } = await open('#/vms?add=1');
    const { form } = vmPage(page);
    await form.dialog.getByLabel(/^Network/).selectOption(network);
    await form.enter({ ID: 'unserved', Hypervisor: 'hv-misspelled' });
    await form.dialog.getByRole('alert').waitFor();
    await assert.rejects(client.vms.get('unserved'), { status: 404 });
    await form.confirm('hv-misspelled');
    assert.equal((await client.vms.get('unserved')).host, 'hv-misspelled');
  });

  it('"Save anyway" confirms a warning once: it returns neither as a banner nor at an unrelated edit', async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.182.40.0/24' });
    for (const [nth, vm_id] of ['original', 'copy'].entries()) {
      await client.allocations.create({ network, vm_id, mac: `52:54:00:18:24:0${nth}` });
    }
    const { page } = await open('#/vms/copy');
    const { form, press, act, shows } = vmPage(page);
    await press('Edit');
    await form.enter({ MAC: '52:54:00:18:24:00' });
    await form.confirm('also used by original');

    await act('Edit', 'Save', { Description: 'Unrelated' });
    await shows('Unrelated');
    assert.equal(await page.getByRole('button', { name: 'Dismiss' }).count(), 0);
  });

  it("the console's VM dialog changes an address, and keeps every field that it does not show", async () => {
    const { client, open, network, nics } = await siteWith(2);
    const second = { name: 'eth1', networks: [network], mac: 'auto' };
    await client.vms.set(
      'edited',
      { hostname: 'old', host: 'hv-a', ttl: 3600, nics: [...nics, second] },
      { instance: 'tf' },
    );
    await client.allocations.create({
      network,
      vm_id: 'edited',
      nic: 'vip',
      ip: '10.182.2.3',
      floating: true,
      hostname: 'shop',
    });
    const read = async () =>
      Promise.all(
        addressesOf(await client.vms.get('edited')).map(({ allocation_id }) => client.allocations.get(allocation_id)),
      );
    const hidden = async () =>
      (await read()).map(({ nic, mac, host, tags, labels, description, expires_at }) => [
        nic,
        mac,
        host,
        tags,
        labels,
        description,
        expires_at,
      ]);
    for (const { id, nic } of await read()) await client.allocations.update(id, { tags: ['prod'], description: nic });
    const before = await hidden();
    const { page, problems } = await open('#/vms/edited');
    const { form, press, nic } = vmPage(page);
    await press('Edit');
    await form.dialog
      .getByLabel(/^Address/)
      .first()
      .fill('10.182.2.50');
    await form.says('10.182.2.1 will be replaced');
    await assertAccessible(page);
    await form.submit('Save', { 'Host name': 'new' });
    await nic('10.182.2.50').waitFor();
    assert.deepEqual(
      (await read()).map(({ ip, hostname }) => `${ip} ${hostname}`),
      ['10.182.2.50 new', '10.182.2.2 new', '10.182.2.3 shop'],
    );
    assert.deepEqual(await hidden(), before);
    assert.deepEqual(problems, []);
  });

  it("the console's VM dialog adds and removes NICs, but refuses to save if someone else added a NIC while the dialog was open", async () => {
    const { client, open, network, nics } = await siteWith(3);
    await client.vms.set('raced', { nics });
    const { page } = await open('#/vms/raced');
    const { form, press, nic } = vmPage(page);
    await press('Edit');
    await form.dialog.waitFor();
    await client.vms.set('raced', { nics: [...nics, { name: 'eth1', networks: [network] }] });
    await nic('eth1').waitFor();
    assert.match(await form.refusal('Save', { Description: 'late' }), /changed since you opened/);
    await form.submit('Cancel');
    await press('Edit');
    await press('Add a NIC');
    await form.dialog.getByRole('combobox', { name: 'Network' }).selectOption(network);
    await form.submit('Save');
    await nic('eth2').waitFor();
    await press('Edit');
    await press('Remove 10.182.3.1');
    await form.says('10.182.3.1 will be released');
    await form.submit('Save', { Description: 'rewired' });
    assert.deepEqual(
      (await client.vms.get('raced')).nics.map(({ name }) => name),
      ['eth1', 'eth2'],
    );
  });

  it("the console's VM dialog sets the primary NIC, DNS aliases, and a PTR name, and keeps the first two when the PTR name is cleared", async () => {
    const { client, open, network, nics } = await siteWith(6);
    await client.networks.update(network, { domain: 'example.net', gateway: '10.182.6.254' });
    await client.vms.set('relay', {
      nics: [...nics, { name: 'eth1', networks: [network], mac: 'auto', primary: true }],
    });
    const { page } = await open('#/vms/relay');
    const { form, press, act, nic, dnsNames } = vmPage(page);
    await press('Edit');
    await form.dialog.getByLabel('Primary').first().check();
    await form.enter({ Aliases: 'smtp, imap', 'PTR name': 'mail.example.org' });
    await form.confirm('gets no DNS record');
    await nic('eth0').getByText('Default route').waitFor();
    for (const name of ['imap.example.net', 'mail.example.org']) await dnsNames.getByText(name).waitFor();
    await act('Edit', 'Save', { 'PTR name': '' });
    const vm = await client.vms.get('relay');
    assert.deepEqual(
      [vm.aliases, vm.ptr, vm.nics.map(({ primary }) => primary)],
      [['smtp', 'imap'], undefined, [true, undefined]],
    );

    await act('Edit', 'Save', { Aliases: 'pop' });
    assert.deepEqual((await client.vms.get('relay')).aliases, ['pop']);
  });

  it("for a NIC in two networks, the console's VM dialog lets the user choose which gateway is the default route, and undo that", async () => {
    const { client, open } = await consoleSite();
    const networks = ['10.182.200.0/24', '10.182.201.0/24'];
    for (const cidr of networks) await client.networks.add({ cidr, gateway: 'first' });
    await client.vms.set('two-ways', { nics: [{ name: 'eth0', networks, mac: 'auto' }] });
    const { page } = await open('#/vms/two-ways');
    const { form, press, nic } = vmPage(page);
    const marks = async () => addressesOf(await client.vms.get('two-ways')).map(({ primary }) => primary);
    const choice = form.dialog.getByLabel('Use the gateway of 10.182.201.0/24');
    await press('Edit');
    await form.dialog.getByLabel('Primary').check();
    await choice.check();
    await form.submit('Save');
    await nic('eth0').getByText('Default route').waitFor();
    assert.deepEqual(await marks(), [undefined, true]);
    await press('Edit');
    await choice.uncheck();
    await form.submit('Save');
    assert.deepEqual(await marks(), [true, true]);
  });

  it("a hook still finds its VM's address after the VM is edited in the console", async () => {
    const { client, open, network } = await siteWith(4);
    for (const vm_id of ['hooked', 'neighbor']) await client.allocations.create({ network, vm_id });
    const before = await client.vms.get('hooked');
    const { page } = await open('#/vms/hooked');
    const { form, press } = vmPage(page);
    await press('Edit');
    const fields = { 'Host name': 'named', Hypervisor: 'hv-b', MAC: '52:54:00:18:24:01' };
    assert.match(await form.refusal('Save', { ...fields, Address: '10.182.4.2' }), /10\.182\.4\.2/);
    assert.deepEqual(await client.vms.get('hooked'), before);
    await form.submit('Save', { Address: '10.182.4.9', Aliases: 'www' });
    assert.deepEqual((await client.vms.get('hooked')).aliases, ['www']);
    const { ip, hostname, host, mac } = await client.allocations.create({ network, vm_id: 'hooked' });
    assert.deepEqual([ip, hostname, host, mac], ['10.182.4.9', ...Object.values(fields)]);
  });

  it('the console moves one or all VMs off a dead hypervisor, and its overview warns while any VM is left there', async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/vms');
    await client.networks.add({ cidr: '10.1.0.0/24', name: 'lan', unique_mac: true });
    for (const host of ['hv1', 'hv2']) await client.hosts.report(host, { bindings: [{ networks: ['lan'] }] });
    const nics = [{ name: 'eth0', networks: ['lan'], mac: 'auto' }];
    for (const id of ['a', 'b', 'c', 'd']) await client.vms.set(id, { host: 'hv1', nics });
    const { form, press, pressIn, visit, row } = tablePage(page);
    const target = { 'New hypervisor': 'hv2' };
    await visit('#/vms/a');
    await press('Move');
    await form.fill(target);
    await form.dialog.getByLabel('no longer runs on hv1').check();
    await form.submit('Move');

    await client.hosts.declareDead('hv1', { force: true });
    await visit('#/vms/b');
    await page.getByRole('heading', { level: 1, name: 'b' }).waitFor();
    await press('Move');
    await form.dialog.locator('option[value=hv2]').waitFor({ state: 'attached' });
    await form.submit('Move', target);
    await visit('#/');
    const { problem, shows } = overviewPage(page);
    await shows('4 VMs · 1 hypervisor');
    await problem('2 VMs are left on the dead hypervisor hv1').getByRole('link').click();
    await row('hv1').waitFor();
    assert.deepEqual(await row('hv1').getByRole('button').allInnerTexts(), ['Move VMs']);
    await pressIn('hv1', 'Move VMs');
    await form.submit('Move', target);
    await row('hv2').getByRole('cell', { name: '4', exact: true }).waitFor();
    await visit('#/');
    await shows('All is well');
    const { rows } = await client.vms.page({ host: 'hv2' }, { limit: 10 });
    assert.deepEqual(rows.flatMap(ipsOf), ['10.1.0.2', '10.1.0.3', '10.1.0.4', '10.1.0.5']);
    assert.deepEqual(problems, []);
  });

  it("the console's VM dialog says which address will be replaced, and replaces only that address", async () => {
    const { client, open, network } = await siteWith(7);
    const { network: other } = await siteWith(8);
    await client.vms.set('paired', { nics: [{ name: 'eth0', networks: [network, other] }] });
    const { form, press } = vmPage((await open('#/vms/paired')).page);
    const addresses = form.dialog.getByLabel(/^Address/);
    await press('Edit');
    await addresses.first().fill('10.182.8.9');
    assert.match(await form.refusal('Save'), /enter an address in 10\.182\.7\.0/);
    await press('Add an address');
    await form.dialog.getByRole('combobox', { name: 'Network' }).selectOption(network);
    await press('Remove 10.182.7.1');
    await form.says('10.182.7.1 will be replaced');
    await addresses.last().fill('10.182.7.9');
    await form.submit('Save');
    assert.deepEqual(ipsOf(await client.vms.get('paired')).sort(), ['10.182.7.9', '10.182.8.1']);
  });

  it("the console's VM dialog refuses to save an edit of the NICs that would fail to release an address that the user has removed", async () => {
    const { client, open, network, nics } = await siteWith(9);
    await client.vms.set('heir', { nics: [...nics, { name: 'eth1', networks: [network] }] });
    const before = await client.vms.get('heir');
    const { form, press } = vmPage((await open('#/vms/heir')).page);
    await press('Edit');
    await press('Remove 10.182.9.2');
    await press('Add a NIC');
    await form.dialog.getByRole('combobox', { name: 'Network' }).selectOption(network);
    await form.dialog.locator('[name="nics[1].name"]').fill('eth1');
    assert.match(await form.refusal('Save'), /would keep all addresses, not release 10\.182\.9\.2/);
    await form.dialog
      .getByLabel(/^Address/)
      .first()
      .fill('10.182.9.50');
    await form.send('Save');
    await form.says('cannot add, remove, and replace');
    assert.deepEqual(await client.vms.get('heir'), before);
  });

  it('the console\'s VM dialog sends only changed fields, so editing a description does not clear a VM\'s "missing" state', async () => {
    const { client, open, network, nics } = await siteWith(10);
    await client.vms.set('leaked', { host: 'hv-a', nics });
    await client.reconcile({ network, live: ['another'], force: true });
    const { page } = await open('#/vms/leaked');
    const { form, press, act } = vmPage(page);
    const sent: Record<string, unknown>[] = [];
    page.on('request', (request) => {
      if (request.method() !== 'GET' && !request.url().includes('dry_run')) sent.push(request.postDataJSON());
    });
    await act('Edit', 'Save');
    await press('Edit');
    await form.fill({ Description: 'probably leaked' });
    await form.submit('Save');
    const isMissing = async () => (await client.vms.page({ network }, { limit: 1 })).rows[0]?.missing;
    assert.equal(await isMissing(), true);
    await page.reload();
    await press('Edit');
    await form.fill({ Hypervisor: 'hv-b' });
    await form.dialog.getByLabel('no longer runs on hv-a').check();
    await form.submit('Save');
    assert.deepEqual(
      sent.map(({ expected: _, ...change }) => change),
      [{ description: 'probably leaked' }, { host: 'hv-b', from: 'hv-a', force: true }],
    );
    assert.equal(await isMissing(), undefined);
  });

  it("the console refuses to move a VM that may still run on another host, even if the user has confirmed the destination host's name", async () => {
    const { client, open, network, nics } = await siteWith(11);
    for (const host of ['hv-source', 'hv-sink']) {
      await client.hosts.report(host, { bindings: [{ networks: [network] }] });
    }
    for (const id of ['resting', 'moving']) await client.vms.set(id, { host: 'hv-source', nics });
    await client.vms.set('moving', { host: 'hv-sink', migrating: true, nics });
    await client.hosts.declareDead('hv-source', { force: true });
    const { form, press, pressIn, visit } = tablePage((await open('#/hypervisors')).page);
    const chooseTarget = async () => {
      await form.fill({ 'New hypervisor': 'bare' });
      await form.dialog.getByLabel('bare is spelled correctly').check();
    };
    await pressIn('hv-source', 'Move VMs');
    await chooseTarget();
    assert.match(await form.refusal('Move'), /moving may be running on hv-sink/);
    await form.submit('Cancel');

    await visit('#/vms/moving');
    await press('Move');
    await chooseTarget();
    await form.dialog.getByLabel('no longer runs on hv-sink').check();
    await form.enter();
    await form.confirm('No agent has registered as bare');
    await visit('#/hypervisors');
    await pressIn('hv-source', 'Move VMs');
    await chooseTarget();
    await form.send('Move');
    await form.says('No agent has registered as bare');
    assert.equal((await client.vms.get('resting')).host, 'hv-source');
    await form.confirm('No agent');
    for (const id of ['resting', 'moving']) assert.equal((await client.vms.get(id)).host, 'bare');
  });

  it('restoring a VM, editing its address, and giving it another each show their warnings before the change', async () => {
    const { client, open, network, nics } = await siteWith(12);
    await client.networks.update(network, { domain: 'warned.example' });
    await client.hosts.report('hv-warned', { bindings: [{ networks: [network] }] });
    await client.vms.set('warned', { host: 'hv-typo', nics });
    await client.vms.delete('warned');
    const { form, press, visit } = vmPage((await open('#/vms?restore=1')).page);
    const read = async () => (await client.allocations.page({ vm_id: 'warned' }, {})).rows;
    const confirm = async (warning: string | RegExp, before: unknown) => {
      await form.says(warning);
      assert.deepEqual(await read(), before);
      await form.confirm(warning);
      return read();
    };

    await form.fill({ 'ID or host name': 'warned' });
    await form.says('10.182.12.1');
    await form.enter();
    const restored = await confirm('No agent has registered as hv-typo', []);

    await visit(`#/allocations/${restored[0].id}`);
    await press('Edit');
    await form.enter({ Name: 'not a name' });
    const renamed = await confirm(/DNS/, restored);
    assert.equal(renamed[0].hostname, 'not a name');

    const device = await client.allocations.create({ network, hostname: 'nor this' });
    await visit(`#/allocations/${device.id}`);
    await press('Give to a VM');
    await form.enter({ VM: 'warned' });
    assert.equal((await confirm(/DNS|DHCP/, renamed)).length, 2);
  });

  it("the console restores a deleted VM by its host name, but names the new owner instead if the VM's address has been reallocated", async () => {
    const { client, open, network, nics } = await siteWith(5);
    await client.vms.set('vm-4711', { hostname: 'undone', description: 'Team wiki', nics });
    await client.vms.delete('vm-4711');
    const { page } = await open('#/vms');
    const { form, press, act, heading } = vmPage(page);
    await press('Restore a VM');
    await form.fill({ 'ID or host name': 'undone' });
    await form.says('10.182.5.1');
    await form.submit('Restore');
    await heading('undone').waitFor();
    const restored = await client.vms.get('vm-4711');
    assert.deepEqual([ipsOf(restored), restored.description], [['10.182.5.1'], 'Team wiki']);

    await act('Delete');
    await client.allocations.create({ network, vm_id: 'successor', ip: '10.182.5.1' });
    await press('Restore');
    await form.says('successor');
    assert.ok(await form.button('Restore').isDisabled());
  });
});
