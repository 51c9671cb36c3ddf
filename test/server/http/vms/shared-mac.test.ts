import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parse } from 'yaml';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { ipsOf, MAC, nic, OTHER_MAC, startVmSite } from './site.ts';

const ETH0 = nic('eth0', { mac: MAC });
const VLAN = nic('eth0.20', { mac: MAC, networks: ['wan'] });
const BOTH = { eth0: ['10.1.0.2'], 'eth0.20': ['10.2.0.2'] };

it('two NICs in different networks can be declared with one MAC, also repeatedly', async () => {
  const { declare } = await startVmSite();
  assert.deepEqual(ipsOf(await declare('web', [ETH0, VLAN])), BOTH);
  assert.deepEqual(ipsOf(await declare('web', [ETH0, VLAN])), BOTH);
  assert.deepEqual(ipsOf(await declare('web', [nic('eth0'), nic('eth0.20', { networks: ['wan'] })])), BOTH);
});

it("a NIC that is added in another network with an existing NIC's MAC does not rename that NIC", async () => {
  const { declare, put } = await startVmSite();
  await declare('web', [ETH0]);
  for (const set of [[VLAN], [VLAN], [ETH0, VLAN]]) {
    assert.deepEqual(ipsOf((await put('web', { nic_changes: { set } })).body), BOTH);
  }
});

it('an edit can give a NIC the MAC of a NIC in another network, but not in the same one', async () => {
  const { declare, patch, put } = await startVmSite();
  await declare('web', [ETH0, { ...VLAN, mac: OTHER_MAC }, nic('eth1')]);

  const edit = (name: string) => patch<Vm>('/vms/web', { nic_edits: [{ nic: name, mac: MAC }] });
  assert.equal((await edit('eth0.20')).body.nics[1]?.mac, MAC);
  assert.equal((await edit('eth1')).status, 400);
  assert.equal((await put('web', { nic_changes: { set: [{ name: 'eth1', mac: MAC }] } })).status, 409);
  assert.equal((await put('other', { nics: [ETH0, nic('eth1', { mac: MAC })] })).status, 400);
});

it("a VLAN that moves to another network keeps its own tags, although it has its parent's MAC", async () => {
  const { declare, patch, get } = await startVmSite();
  const { nics } = await declare('web', [ETH0, VLAN]);
  await patch(`/allocations/${nics[1]!.addresses[0]!.allocation_id}`, { tags: ['dmz'] });

  const after = await declare('web', [ETH0, { ...VLAN, networks: ['lan6'] }]);
  assert.deepEqual((await get(`/allocations/${after.nics[1]!.addresses[0]!.allocation_id}`)).body.tags, ['dmz']);
});

it("the configuration of a guest makes eth0.20 a VLAN of the device that has eth0's MAC", async () => {
  const { declare, get } = await startVmSite();
  await declare('web', [ETH0, VLAN]);
  const config = (query: string) => get(`/vms/web/config?${query}`);
  const device = { match: { macaddress: MAC }, 'set-name': 'eth0' };
  const vlans = { 'eth0.20': { id: 20, link: 'eth0', addresses: ['10.2.0.2/24'] } };

  const ethernets = { eth0: { ...device, addresses: ['10.1.0.2/24'], gateway4: '10.1.0.1' } };
  assert.deepEqual(parse((await config('format=cloud-init')).text), { version: 2, ethernets, vlans });
  const alone = parse((await config('format=cloud-init&nic=eth0.20')).text) as unknown;
  assert.deepEqual(alone, { version: 2, ethernets: { eth0: device }, vlans });
  assert.match((await config('format=networkd&nic=eth0.20')).text, /^\[Match\]\nName=eth0\.20\n/);

  // These formats would lose an address.
  for (const format of ['firecracker', 'proxmox']) assert.equal((await config(`format=${format}`)).status, 400);
});

it('the guest finds other NICs with one MAC by their names', async () => {
  const { declare, get } = await startVmSite();
  await declare('web', [ETH0, { ...VLAN, name: 'eth1' }]);
  assert.deepEqual(parse((await get('/vms/web/config')).text).ethernets, {
    eth0: { addresses: ['10.1.0.2/24'], gateway4: '10.1.0.1' },
    eth1: { addresses: ['10.2.0.2/24'] },
  });
});
