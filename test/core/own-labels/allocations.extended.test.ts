import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../cli/exchange/site.ts';
import { MAC, nic } from '../../server/http/vms/site.ts';
import { machineOf, macOf, nicOf, startSite as startHostSite } from '../../features/hypervisors/hosts/site.ts';
import { assertError } from '../../support/error-response.ts';
import { EDITS, FULL, type MarkSite, startMarkSite, TEAM } from './site.ts';

for (const [name, edit] of Object.entries(EDITS)) {
  describe(`a label that is set by ${name}`, () => {
    const label = async (site: MarkSite, ip: string) => {
      const find = async () => (await site.all()).find((each) => each.ip === ip);
      const { text } = await edit(site, await find(), { labels: TEAM });
      assert.equal((await find()).labels.team, 'web', text);
    };

    it("after a user labels a VM's address, the VM's netplan is unchanged, and removing the NIC still releases the address", async () => {
      const site = await startMarkSite();
      const eth1 = nic('eth1', { networks: ['wan'], mac: 'auto' });
      await site.declare('t', [nic('eth0', { mac: 'auto' }), eth1]);
      const config = async () => (await site.api.get('/api/v1/vms/t/config?format=netplan').expect(200)).text;
      const before = await config();
      await label(site, '10.1.0.2');
      assert.equal(await config(), before);
      await site.declare('t', [eth1]);
      assert.deepEqual(await site.ips(''), ['10.2.0.2']);
    });

    it('an address that the CNI plugin allocated is still released by CNI DEL after a user has edited its labels', async () => {
      const site = await startMarkSite();
      await site.cni('ADD', 'hv1').expect(200);
      await label(site, '10.1.0.2');
      assert.match((await site.cni('ADD', 'hv2')).text, /in use on hv1/);
      await site.cni('DEL', 'hv1').expect(200);
      assert.deepEqual(await site.ips(''), []);
    });

    it("a late request to delete an earlier instance of a recreated VM does not release the VM's address, even if a user has labeled the address", async () => {
      const site = await startMarkSite();
      for (const instance of ['old', 'new']) await site.declare(`t?instance=${instance}`, [nic('eth0')]);
      await label(site, '10.1.0.2');
      await site.remove('/vms/t?instance=old');
      assert.deepEqual(await site.ips(''), ['10.1.0.2']);
    });

    it("an OVN cluster keeps listing a workload after a user labels the workload's allocation", async () => {
      const site = await startMarkSite();
      await site.register('east');
      const { body } = await site.ovn('post', 'east/allocations', { workload_id: 'shop/pod', owner: 'shop/vm' });
      await label(site, '10.50.0.1');
      const [listed] = (await site.ovn('get', 'east/allocations')).body.references;
      assert.deepEqual([listed.ips, listed.owner], [body.ips, 'shop/vm']);
    });

    it('labeling an address keeps its NetBox status, and an edit through the NetBox API keeps the label', async () => {
      const site = await startMarkSite();
      const address = { address: '10.1.0.9/24', status: 'dhcp', description: `mac:${MAC}` };
      const path = `ip-addresses/${(await site.netbox('post', 'ip-addresses/', address)).body.id}/`;
      await label(site, '10.1.0.9');
      assert.equal((await site.netbox('get', path)).body.status.value, 'dhcp');
      await site.netbox('patch', path, { status: 'active' }).expect(200);
      assert.deepEqual((await site.all())[0].labels, TEAM);
    });
  });
}

describe('the marks of an allocation', () => {
  const MARKS = { 'ippool/instance': 'a', 'ippool/nic': '0' };

  async function start() {
    const site = await startMarkSite();
    await site.give({ network: 'lan', vm_id: 't', nic: 'eth0', labels: FULL });
    await site.declare('t?instance=a', [nic('eth0')]);
    const [{ id }] = await site.all();
    return { ...site, edit: (change: object) => site.patch(`/allocations/${id}`, change) };
  }

  for (const [name, change, expected] of [
    ['survive a PATCH that sets labels to null', { labels: null }, MARKS],
    ['survive a PATCH with empty labels', { labels: {} }, MARKS],
    ['survive a PATCH that sends labels in the tags field', { tags: TEAM }, { ...MARKS, ...TEAM }],
    ['do not count toward the limit of 32 labels in a PATCH', { labels: { ...MARKS, ...FULL } }, { ...MARKS, ...FULL }],
    ['can be changed by a PATCH that names them', { labels: { 'ippool/nic': '3' } }, { ...MARKS, 'ippool/nic': '3' }],
    [
      'are removed by a PATCH that gives them an empty value',
      { labels: { 'ippool/instance': '', a: '' } },
      { 'ippool/nic': '0', a: '' },
    ],
  ]) {
    it(`ippool's internal labels on an allocation ${name}`, async () => {
      const site = await start();
      assert.deepEqual((await site.edit(change)).body.labels, expected);
    });
  }

  it("a user's labels are not mistaken for ippool's internal labels with similar names", async () => {
    const site = await start();
    await site.edit({ labels: { 'ippool/team': 'a', 'ippool/nic.2': 'b', 'ovn/owners': 'c' } });
    assert.deepEqual((await site.edit({ labels: null })).body.labels, MARKS);
  });

  it("if an internal label's long value continues in a second label, setting a short value removes the second label", async () => {
    const site = await start();
    await site.edit({ labels: { 'ovn/owner': 'a'.repeat(255), 'ovn/owner.2': 'b' } });
    assert.equal((await site.edit({ labels: null })).body.labels['ovn/owner.2'], 'b');
    assert.deepEqual((await site.edit({ labels: { 'ovn/owner': 'c' } })).body.labels, { ...MARKS, 'ovn/owner': 'c' });
  });

  it("ippool's internal labels and a user's labels have separate limits on their number", async () => {
    const site = await start();
    const marks = Object.fromEntries(Object.keys(FULL).map((key) => [`ippool/cni.${key}`, 'x']));
    for (const labels of [{ ...FULL, ...TEAM }, marks]) {
      assertError(await site.edit({ labels }), 400, 'invalid_request', 'labels');
    }
    assertError(await site.edit({ tags: { ...FULL, ...TEAM } }), 400, 'invalid_request', 'tags');
    assert.deepEqual((await site.all())[0].labels, { ...MARKS, ...FULL });
  });

  it("an allocation's internal labels survive the commands that edit, import, and export", async (t) => {
    const site = await startSite(t);
    const labelsIn = async ({ run }) => JSON.parse((await run('list', '--json')).stdout)[0].labels;
    const mark = { 'ippool/nic': '0' };
    await site.client.vms.set('web', { nics: [{ name: 'eth0', networks: ['default'] }] });
    await site.import('vm_id,nic,ip,labels\nweb,eth0,10.6.0.2,team=web');
    assert.deepEqual(await labelsIn(site), { ...mark, ...TEAM });
    await site.run('allocation', 'edit', '10.6.0.2', '--labels', 'none');
    assert.deepEqual(await labelsIn(site), mark);
    await site.run(
      'allocation',
      'edit',
      '10.6.0.2',
      '--labels',
      Object.keys(FULL)
        .map((key) => `${key}=x`)
        .join(),
    );
    for (const format of ['csv', 'json']) {
      const other = await startSite(t);
      await other.import((await site.run('export', '--format', format)).stdout);
      assert.deepEqual(await labelsIn(other), { ...mark, ...FULL }, format);
    }
    await site.run('allocation', 'edit', '10.6.0.2', '--labels', 'team=web,ippool/nic=', '--only');
    assert.deepEqual(await labelsIn(site), TEAM);
  });
});

describe('labels on a linked VM', () => {
  it("if a libvirt domain adds a NIC to an imported VM, deleting the domain releases that NIC's address, even after a user has labeled it", async (t) => {
    const { admin, register } = await startHostSite(t);
    const uuid = 'abcdef00-0000-4000-8000-000000000001';
    const identity = machineOf(1);
    const hosts = (await register(1, { identity, networks: ['lan'] })).client.hosts.as(identity);
    await admin.import({ allocations: [{ vm_id: 'web1', ip: '10.9.0.5', mac: macOf(1) }] });
    const { epoch } = await hosts.declareVm('hv1', uuid, { reason: 'start', nics: [nicOf(1), nicOf(2)] });
    for await (const { id } of admin.allocations.list({})) await admin.allocations.update(id, { labels: TEAM });
    await hosts.releaseVm('hv1', uuid, undefined, { epoch });
    const { nics } = await admin.vms.get('web1');
    assert.deepEqual(
      nics.map(({ mac }) => mac),
      [macOf(1)],
    );
  });
});
