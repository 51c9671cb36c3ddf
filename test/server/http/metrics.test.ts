import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOW } from '../../support/app.ts';
import { startSite } from '../../support/site.ts';

/** The samples of a metric in the text format, without its name. */
function samples(text: string, name: string): string[] {
  return text.split('\n').flatMap((line) => (line.startsWith(name) ? [line.slice(name.length)] : []));
}

describe('GET /metrics', () => {
  it('/metrics counts the addresses of each network by state', async () => {
    const { api, post } = await startSite({ cidr: '10.1.0.0/29' });
    await post('/ip/allocate', { vm_id: 'a' });
    const { text, headers } = await api.get('/metrics').expect(200);
    assert.equal(headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8');
    const network = 'network="default",vrf="default",cidr="10.1.0.0/29",family="4"';
    assert.deepEqual(samples(text, 'ippool_addresses'), [
      `{${network},state="allocated"} 1`,
      `{${network},state="free"} 4`,
      `{${network},state="cooling"} 0`,
      `{${network},state="reserved"} 3`,
    ]);
  });

  it('/metrics counts both single and bulk address requests by outcome: created, existing, exhausted, or refused', async () => {
    const { api, post } = await startSite({ cidr: '10.1.0.0/29' });
    await post('/ip/allocate', { vm_id: 'a' });
    await post('/ip/allocate', { vm_id: 'a' });
    await post('/ip/allocate', { vm_id: 'b', network: 'none' });
    const requests = ['a', 'c', 'd', 'e', 'f', 'g'].map((vm_id) => ({ vm_id, network: 'default' }));
    await post('/allocations/bulk', { requests });
    const { text } = await api.get('/metrics').expect(200);
    assert.deepEqual(samples(text, 'ippool_allocation_requests_total'), [
      '{outcome="created"} 5',
      '{outcome="existing"} 2',
      '{outcome="exhausted"} 1',
      '{outcome="refused"} 1',
    ]);
  });

  it('/metrics records request durations by route and status, including the optimized allocation routes', async () => {
    const { api, post } = await startSite();
    await post('/ip/allocate', { vm_id: 'a' });
    await api.get('/api/v1/ip/a');
    await api.get('/api/v1/ip/b');
    await api.get('/api/v1/networks/default');
    await api.get('/nothing/here/4711');
    const { text } = await api.get('/metrics').expect(200);
    assert.deepEqual(samples(text, 'ippool_http_request_duration_seconds_count').sort(), [
      '{method="GET",route="/api/v1/ip/{vm_id}",status="200"} 1',
      '{method="GET",route="/api/v1/ip/{vm_id}",status="404"} 1',
      '{method="GET",route="/api/v1/networks/{network}",status="200"} 1',
      '{method="POST",route="/api/v1/ip/allocate",status="201"} 1',
      '{method="other",route="other",status="404"} 1',
    ]);
    assert.deepEqual(samples(text, 'ippool_http_requests_active'), [' 1'], 'this one');
  });

  it('/metrics groups more than 1,000 networks by tenant, without blocking other requests', async () => {
    const site = await startSite({ cidr: '192.168.0.0/24' });
    const origin = { at: NOW, actor: 'test', request_id: 'r' };
    const settings = { excluded: [], strategy: 'lowest', ...origin } as const;
    for (let i = 0; i < 1001; i++) {
      const network = `n${i}`;
      const cidr = `10.${i >> 8}.${i & 255}.0/24`;
      const vrf = i % 2 ? 'blue' : 'red';
      site.reducers.apply({ type: 'network_added', network, cidr, vrf, ...settings });
    }
    const tenant = { type: 'tenant_set', name: 'acme', vrfs: [['blue', NOW]], networks: [], ...origin };
    site.reducers.apply(tenant);
    let turns = 0;
    let isDone = false;
    void site.addressCounts.count({ actor: 'test', requestId: 'r' }).then(() => (isDone = true));
    for (; !isDone; turns++) await new Promise(setImmediate);
    assert.ok(turns >= 4, `${turns} turns of the event loop`);
    const { text } = await site.api.get('/metrics').expect(200);
    assert.deepEqual(
      samples(text, 'ippool_addresses').filter((line) => line.includes('free')),
      [
        `{tenant="",family="4",state="free"} ${253 + 501 * 254}`,
        `{tenant="acme",family="4",state="free"} ${500 * 254}`,
      ],
    );
  });
});
