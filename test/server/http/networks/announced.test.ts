import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

type Reshaped = { after: Network[] };
const via = (hop: string, to = '192.168.0.0/16') => ({ to, via: hop });

describe('the next hops and DNS servers of a network', () => {
  it('splitting a network adapts its static routes to each new network, and merging those networks combines the routes', async () => {
    const { add, post } = await startSite();
    const router = via('10.0.0.2');
    const gateway = via('10.0.0.1', '10.8.0.0/16');
    const remote = via('169.254.0.1', '10.9.0.0/16');
    await add('10.0.0.0/24', {
      name: 'vms',
      gateway: 'first',
      routes: [router, gateway, remote],
      dns_servers: ['10.0.0.3'],
    });
    const { after } = (await post<Reshaped>('/networks/vms/split', { prefix_length: 25, gateway: 'first' })).body;
    assert.deepEqual(
      after.map(({ routes }) => routes),
      [
        [router, gateway, remote],
        [{ ...gateway, via: '10.0.0.129' }, remote],
      ],
    );
    assert.deepEqual(after[1]?.dns_servers, ['10.0.0.3']);
    const merged = await post<Reshaped>('/networks/10.0.0.128%2F25/merge', { prefix_length: 24 });
    assert.equal(merged.status, 200, merged.text);
    assert.deepEqual(merged.body.after[0]?.routes, [{ ...gateway, via: '10.0.0.129' }, remote, router]);
  });

  it('splitting or resizing a network is refused if the IP of a next hop or DNS server would become a network or broadcast address', async () => {
    const { add, post } = await startSite();
    await add('10.0.0.0/24', { name: 'dns', dns_servers: ['10.0.0.127'] });
    await add('10.1.0.0/24', { name: 'hop', routes: [via('10.1.0.128')] });
    await add('10.2.0.0/25', { name: 'small', dns_servers: ['10.2.0.255'] });
    const refused = async (path: string, body: object, field: string) =>
      assertError(await post(`/networks${path}`, body), 400, 'invalid_request', field);
    await refused('/dns/split', { prefix_length: 25 }, 'dns_servers');
    await refused('/hop/split', { prefix_length: 25 }, 'routes');
    await refused('/dns/resize', { cidr: '10.0.0.0/25' }, 'dns_servers');
    await refused('/small/resize', { cidr: '10.2.0.0/24' }, 'dns_servers');
    await add('10.2.0.128/25', { dns_servers: ['10.0.0.9'] });
    await refused('', { cidr: '10.3.0.0/24', routes: [via('10.3.0.255')] }, 'routes');
  });

  it('shrinking a network is refused if the next hop of one of its static routes would be outside the new CIDR', async () => {
    const { add, post, patch } = await startSite();
    await add('10.0.0.0/24', { name: 'vms', routes: [via('10.0.0.200')] });
    assertError(await post('/networks/vms/resize', { cidr: '10.0.0.0/25' }), 400, 'invalid_request', 'routes');
    assert.equal((await patch('/networks/vms', { cidr: '10.0.0.0/25', routes: [] })).status, 200);
  });
});
