import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { updateBodyOf } from '../../../src/web/settings/setting.ts';
import { LAB, startLab } from '../../features/clouds/service/realization/site.ts';
import { assertError } from '../../support/error-response.ts';
import { FULL, startMarkSite, TEAM } from './site.ts';

describe('new labels of a network', () => {
  it('a NetBox client can delete a network or container that it created, even after relabeling', async () => {
    const site = await startMarkSite();
    for (const status of ['active', 'container']) {
      const { id } = (await site.netbox('post', 'prefixes/', { prefix: '10.7.0.0/24', status })).body;
      assert.equal((await site.patch('/networks/10.7.0.0%2F24', { labels: TEAM })).status, 200);
      await site.netbox('delete', `prefixes/${id}/`).expect(204);
    }
  });

  it("deleting a prefix through the NetBox API undoes the NetBox client's change of the gateway, even if a user has relabeled the network", async () => {
    const site = await startMarkSite();
    const { id } = (await site.netbox('post', 'prefixes/', { prefix: '10.2.0.0/24' })).body;
    await site.netbox('post', 'ip-addresses/', { address: '10.2.0.254/24', description: 'gateway' }).expect(201);
    await site.patch('/networks/wan', { labels: TEAM });
    await site.netbox('delete', `prefixes/${id}/`).expect(204);
    const { gateway, labels } = await site.all('/networks/wan');
    assert.deepEqual([gateway, labels], ['10.2.0.1', TEAM]);
  });

  it("replacing a network's labels keeps the internal labels local-to, ovn/network, and dotmac/name", async () => {
    const site = await startMarkSite();
    const marks = { 'local-to': 'hv1', 'ovn/network': 'long' };
    const { id } = await site.add('10.7.0.0/24', { network_name: 'Rack 1', labels: marks });
    const labelsAfter = async (change: object) => (await site.patch(`/networks/${id}`, change)).body.labels;
    assert.deepEqual(await labelsAfter({ labels: TEAM }), { ...marks, ...TEAM, 'dotmac/name': 'Rack 1' });
    assert.deepEqual(await labelsAfter({ network_name: 'Rack 2' }), { ...marks, ...TEAM, 'dotmac/name': 'Rack 2' });
  });
});

describe('new tags of a network', () => {
  it('when a user replaces or clears the tags of a network, the server keeps the "ovn:" tags that record which OVN clusters use the network', async () => {
    const site = await startMarkSite();
    for (const cluster of ['east', 'west']) await site.register(cluster);
    const edit = (change: object) => site.patch('/networks/blue-ipv4', change);
    for (const change of [{ tags: null }, { tags: [] }, { tags: ['ovn:west', 'prod'] }]) {
      const { ok, text } = await edit(change);
      assert.ok(ok, text);
      await site.ovn('get', 'east/allocations').expect(200);
    }
    assertError(await edit({ tags: Object.keys(FULL) }), 400, 'invalid_request', 'tags');
    await site.ovn('delete', 'west').expect(204);
    assert.deepEqual((await site.all('/networks/blue-ipv4')).tags, ['prod', 'ovn:east']);
  });

  it('in a VRF that OVN does not manage, replacing a network\'s tags removes a tag such as "ovn:east" like any other tag', async () => {
    const site = await startMarkSite();
    await site.patch('/networks/lan', { tags: ['ovn:east'] });
    assert.deepEqual((await site.patch('/networks/lan', { tags: ['prod'] })).body.tags, ['prod']);
  });
});

describe('a merge of networks with different marks', () => {
  it('two networks cannot be merged while only one of them has the internal label "local-to", and the error names that label', async () => {
    const site = await startMarkSite();
    await site.add('10.7.0.0/25', { network_name: 'Rack 1', labels: TEAM });
    await site.add('10.7.0.128/25', { network_name: 'Rack 2', labels: { ...TEAM, 'local-to': 'hv1' } });
    const merge = () => site.post('/networks/Rack-1/merge', { prefix_length: 24 });
    assert.match((await merge()).text, /differs in local-to: .* empty value/);
    await site.patch('/networks/Rack-2', { labels: { ...TEAM, 'local-to': '' } });
    assert.equal((await merge()).status, 200);
  });
});

describe('the tags of a cloud subnet', () => {
  it("a network's internal labels are neither copied to its cloud subnet's tags nor compared with those tags for drift", async () => {
    const lab = await startLab();
    await lab.realized('10.0.1.0/24', 'web', { labels: { ...TEAM, 'local-to': 'hv1' } });
    const [subnet] = lab.subnets();
    assert.deepEqual([subnet.tags.team, subnet.tags['local-to']], ['web', undefined]);
    lab.fake.put(LAB, { ...subnet, tags: { ...subnet.tags, 'local-to': 'hv2', 'ippool/netbox': 'created' } });
    await lab.sync();
    assert.deepEqual(await lab.lines(), []);
  });
});

describe("the console's form", () => {
  it("the console's form keeps a network's internal labels unless the user sets them to an empty value", async () => {
    const site = await startMarkSite();
    const settings = [{ name: 'labels', label: 'Labels', kind: 'labels' }] as const;
    const save = async (labels: string) =>
      (await site.patch('/networks/wan', updateBodyOf(settings, { labels }))).body.labels;
    await save('local-to=hv1\nteam=web');
    assert.deepEqual(await save(''), { 'local-to': 'hv1' });
    assert.deepEqual(await save('local-to=\nteam=web'), TEAM);
  });
});

describe('a pool that an operator has named netbox-vms', () => {
  it('a NetBox client can delete an IP range that it created, but not a pool that an operator created with the name "netbox-vms"', async () => {
    const site = await startMarkSite();
    await site.patch('/networks/lan', { pools: [{ name: 'netbox-vms', range: '10.1.0.10-10.1.0.19' }] });
    await site.netbox('post', 'ip-ranges/', { start_address: '10.1.0.20/24', end_address: '10.1.0.29/24' }).expect(201);
    for (const { id } of (await site.netbox('get', 'ip-ranges/')).body.results) {
      await site.netbox('delete', `ip-ranges/${id}/`);
    }
    assert.deepEqual(
      (await site.all('/networks/lan')).pools.map(({ name }) => name),
      ['netbox-vms'],
    );
  });
});
