import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const METADATA = {
  role: 'vms',
  purpose: 'customer 4711',
  environment: 'production',
  tier: 'prd',
  region: 'eu-west-1',
  site: 'ams1',
  platform: 'kvm',
  owner: 'Network team',
  account: 'aws:123456789012',
  vlan: 4094,
  labels: { team: 'web', 'a/b': '' },
} as const;

describe('the metadata of a network', () => {
  for (const kind of ['network', 'container'] as const) {
    it(`a ${kind} stores metadata such as site and labels, and a PATCH changes or clears only the fields that it names`, async () => {
      const { post, patch, get } = await startSite();
      const added = await post<Network>('/networks', { cidr: '10.1.0.0/16', kind, ...METADATA });
      assert.equal(added.status, 201, added.text);
      assert.deepEqual({ ...added.body, ...METADATA }, added.body);
      const path = `/networks/${added.body.id}`;
      const { body } = await patch<Network>(path, { site: null, role: '', labels: { team: 'db' }, vlan: 7 });
      const { site: _, role: __, ...rest } = added.body;
      assert.deepEqual(body, { ...rest, labels: { team: 'db' }, vlan: 7 });
      assert.deepEqual((await get(path)).body, body);
      assert.deepEqual((await patch(path, body)).body, body);
      assert.equal('labels' in (await patch(path, { labels: null })).body, false);
    });
  }

  it("adding a network accepts field names from other IPAMs, such as vlan_id, and prefers ippool's own field if both are given", async () => {
    const { post } = await startSite();
    const { body } = await post<Network>('/networks', {
      cidr: '10.1.0.0/16',
      site_id: 'ams1',
      vlan_id: 7,
      location: 'Amsterdam',
      region: 'eu',
    });
    assert.deepEqual([body.site, body.vlan, body.region], ['ams1', 7, 'eu']);
  });

  it('the network list and the network tree can be filtered by metadata such as role, site, and label', async () => {
    const { post, get } = await startSite();
    await post('/networks', { cidr: '10.0.0.0/8', kind: 'container', labels: { team: 'web' } });
    await post('/networks', { cidr: '10.1.0.0/16', ...METADATA });
    const listed = async (query: string) => (await get<Network[]>(`/networks?${query}`)).body.map(({ cidr }) => cidr);
    const filters = ['role=vms', 'purpose=customer%204711', 'environment=production', 'site=ams1', 'label=a/b'];
    for (const query of [...filters, 'account=aws:123456789012', 'label=team%3Dweb']) {
      assert.deepEqual(await listed(query), ['10.1.0.0/16'], query);
    }
    assert.deepEqual(await listed('label=team&tree=true'), ['10.0.0.0/8', '10.1.0.0/16']);
    assert.deepEqual(await listed('label=team%3Dweb&site=ams2'), []);
  });

  it("the response with a VM's address includes the network's settings for guests, such as DNS servers, routes, and MTU", async () => {
    const { post, get, patch } = await startSite();
    const guest = {
      dns_servers: ['10.0.0.53', 'fd00::53'],
      domain: 'example.net',
      mtu: 9000,
      routes: [{ to: '10.0.0.0/8', via: '172.16.0.1' }],
      gateway_on_link: true,
      point_to_point: true,
      search_domains: ['b.test', 'a.test'],
      ntp_servers: ['10.0.0.123', '169.254.0.123'],
      dhcp_lease_seconds: 600,
      boot_server: '10.0.0.69',
      boot_file: 'a, "b"',
      boot_file_uefi: 'ipxe.efi',
    };
    const spelled = { ...guest, dns_servers: ['10.0.0.53', 'FD00:0::53'], site: 'ams1' };
    assert.equal((await patch('/networks/default', spelled)).status, 200);
    for (const [path, body] of [
      ['/ip/allocate', { vm_id: 'a' }],
      ['/allocations', { network: 'default', vm_id: 'b' }],
    ] as const) {
      const { body: given } = await post<Record<string, unknown>>(path, body);
      assert.deepEqual({ ...given, ...guest, prefix_length: 32 }, given);
      assert.equal('site' in given, false);
    }
    assert.deepEqual((await get<{ mtu?: number }>('/ip/a')).body.mtu, 9000);
  });

  it('invalid network metadata gets 400', async () => {
    const { api } = await startSite();
    const wrong = {
      tier: ['prod', '', 1],
      vlan: [0, 4095, 1.5, '7'],
      dns_servers: ['10.0.0.1', ['10.0.0'], [7]],
      domain: ['a b', '-a', 'a..b', 'a.'],
      gateway_on_link: ['yes'],
      search_domains: ['a.test', ['a b'], ['a.test\n']],
      ntp_servers: [['pool.ntp.org'], ['255.255.255.255'], ['10.0.0.123', 'ff02::101']],
      dhcp_lease_seconds: [119, '1h'],
      boot_server: ['tftp.test', '', '0.0.0.0', '::', '127.0.0.1'],
      boot_file: ['a\nb', 'é', ' a', 'a'.repeat(128)],
      mtu: [67, 65_536],
      routes: [7, [{ to: '10.0.0.0/8', via: 'fd00::1' }], [{ to: '10.0.0.1/8', via: '10.0.0.1' }]],
      site: ['a\nb', 'a'.repeat(65), 7],
      labels: [['a'], { '': 'x' }, { 'a b': 'x' }, { a: 1 }, { a: 'x\n' }],
    };
    for (const [field, values] of Object.entries(wrong)) {
      for (const value of values) {
        const response = await api.post('/api/v1/networks').send({ cidr: '10.1.0.0/16', [field]: value });
        assertError(response, 400, 'invalid_request', field);
      }
    }
  });
});
