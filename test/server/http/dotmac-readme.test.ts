import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../src/api/schemas/networks.ts';
import type { SavedPlan } from '../../../src/api/schemas/plans.ts';
import { startSite } from '../../support/site.ts';

type Named = Network & { network_name: string };

const NETWORK = {
  tenant_id: 'tenant_123',
  cidr: '10.0.1.0/24',
  network_type: 'customer',
  network_name: 'Customer Network A',
  enable_planning: true,
};

describe("the examples in DotMac's README", () => {
  it("a network_name with spaces, as in the DotMac IPAM's README, is accepted, and the network gets a name with hyphens", async () => {
    const { post, patch, get } = await startSite();
    const { status, body } = await post<Named>('/networks', { ...NETWORK, tags: { team: 'web' } });
    assert.deepEqual([status, body.name, body.network_name], [201, 'Customer-Network-A', 'Customer Network A']);
    const path = `/networks/${body.id}`;
    const renamed = (await patch<Named>(path, { network_name: 'Customer Network B' })).body;
    assert.deepEqual([renamed.network_name, renamed.labels?.team], ['Customer Network B', 'web']);
    assert.equal((await get<Named>(`${path}/stats?names=dotmac`)).body.network_name, 'Customer Network B');
    await patch(path, { name: 'c' });
    assert.equal((await get<Named>(`${path}?names=dotmac`)).body.network_name, 'c');
  });

  it("POST /plans accepts a request in the DotMac IPAM's format, which names no container, and picks a prefix near the existing networks", async () => {
    const { post, get } = await startSite();
    await post('/networks', NETWORK);
    const requirements = [{ purpose: 'customer', min_hosts: 1000, growth_factor: 1.5, priority: 1 }];
    const { status, body } = await post<SavedPlan>('/plans?save=true', { tenant_id: 'tenant_123', requirements });
    assert.deepEqual([status, body.blocks.map(({ cidr }) => cidr)], [201, ['10.0.8.0/21']]);
    assert.equal((await post(`/plans/${body.id}/apply`)).status, 200);
    assert.deepEqual((await get<Network>('/networks/10.0.8.0%2F21')).body.tags, ['tenant:tenant_123']);
  });
});
