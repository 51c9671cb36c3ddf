import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

const NETWORKS = [
  { name: 'outer', cidr: '10.1.0.0/16', kind: 'container' },
  { name: 'inner', cidr: '10.1.0.0/20', kind: 'container' },
  { name: 'rack-10', cidr: '10.1.1.0/32', region: 'eu', tier: 'prd', vlan: 7, description: 'Blue row' },
  { name: 'rack-9', cidr: '10.1.16.0/24', region: 'us', platform: 'kvm', account: 'aws:1' },
  { name: 'spare', cidr: '10.2.0.0/24', region: 'ap', owner: 'ada' },
];

describe('the filters of networks', () => {
  let site: Awaited<ReturnType<typeof startSite>>;
  const tree = (query: string) =>
    site.get<{ name: string }[]>(`/networks?tree=true&stats=true&within=10.0.0.0/14&${query}`);
  const names = async (query: string) => (await tree(query)).body.map(({ name }) => name).join(' ');
  before(async () => {
    site = await startSite({ cidr: '10.9.0.0/24' });
    for (const network of NETWORKS) assert.equal((await site.post('/networks', network)).status, 201);
    for (const network of ['rack-9', 'rack-10']) await site.post('/allocations', { network, vm_id: network });
  });

  for (const [query, expected] of Object.entries({
    'search=RACK%20blue': 'rack-10',
    'kind=container': 'outer inner',
    'region=eu,ap': 'rack-10 spare',
    'tier=prd': 'rack-10',
    'vlan=7': 'rack-10',
    'platform=kvm': 'rack-9',
    'owner=ada': 'spare',
    'has_room=true': 'outer inner rack-9 spare',
    'sort=name': 'inner outer rack-9 rack-10 spare',
    'sort=-cidr&limit=1': 'spare',
    'sort=-utilization_percent': 'rack-10 rack-9 spare outer inner',
  })) {
    it(`the network list with the filter ${query} returns only these networks: ${expected}`, async () => {
      assert.equal(await names(query), expected);
    });
  }

  it('GET /networks?collapsed=ID lists that container, but not the networks inside it', async () => {
    const { body } = await site.get<{ id: string }>('/networks/outer');
    assert.equal(await names(`collapsed=${body.id}`), 'outer spare');
  });

  it('GET /networks?ids=… lists only those networks and containers, and ignores an unknown ID', async () => {
    const ids = ['net-unknown'];
    for (const name of ['spare', 'inner']) ids.push((await site.get<{ id: string }>(`/networks/${name}`)).body.id);
    assert.equal(await names(`ids=${ids.join()}`), 'inner spare');
  });

  it('the next page of a network list that is sorted by name continues in the same order', async () => {
    const first = await tree('sort=name&limit=2');
    const [cursor = ''] = /cursor=\w+/.exec(first.get('Link') ?? '') ?? [];
    assert.equal(await names(`sort=name&limit=2&${cursor}`), 'rack-9 rack-10');
  });

  it("GET /allocations can be filtered by the account, platform, or region of each allocation's network", async () => {
    for (const query of ['account=aws:1', 'platform=kvm', 'region=us,ap']) {
      const { body } = await site.get<{ vm_id: string }[]>(`/allocations?${query}`);
      assert.deepEqual(
        body.map(({ vm_id }) => vm_id),
        ['rack-9'],
        query,
      );
    }
  });

  it('GET /networks refuses an unsupported combination of parameters, such as ?sort= without ?tree=true', async () => {
    for (const path of [
      '/networks?sort=name',
      '/networks?has_room=true',
      '/networks?tree=true&sort=available_ips',
      '/allocations?tier=prd&all=true',
    ]) {
      assert.equal((await site.get(path)).status, 400, path);
    }
  });
});
