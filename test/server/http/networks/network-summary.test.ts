import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkSummary } from '../../../../src/api/schemas/network-summary.ts';
import type { ListedNetwork } from '../../../../src/api/schemas/networks.ts';
import type { Summary } from '../../../../src/api/schemas/summary.ts';
import type { NetworkUse } from '../../../../src/api/schemas/usage.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import { assertError } from '../../../support/error-response.ts';
import { FakeMembership, member, UNPROBED } from '../../../support/fake-membership.ts';
import { startSite } from '../../../support/site.ts';

describe('GET /api/v1/networks/{network}/summary', () => {
  it("a network's summary returns the network, its stats, address map, reservations, and label keys in one response", async () => {
    const { add, give, get, post } = await startSite();
    await add('10.1.0.0/24', { name: 'vms' });
    await give({ network: 'vms', vm_id: 'web', labels: { team: 'web' } });
    await give({ network: 'vms', vm_id: 'db', labels: { app: 'db', team: 'data' } });
    await post('/networks/vms/reservations', { range: '10.1.0.9', reason: 'a printer' });
    const of = async (path: string) => (await get(`/networks/vms${path}`)).body;
    const view = '?prefix=10.1.0.0/28&by=label:team';
    assert.deepEqual(await of(`/summary${view}`), {
      network: await of(''),
      addresses: {
        stats: await of('/stats'),
        map: await of(`/map${view}`),
        label_keys: ['app', 'team'],
        reservations: await of('/reservations'),
        reservation_count: 1,
      },
    });
    assertError(await get('/networks/vms/summary?prefix=10.2.0.0/28'), 400, 'invalid_request', 'prefix');
  });

  it('GET /networks/{id}/summary for a container returns only the container, with no address counts or map', async () => {
    const { add, get } = await startSite();
    await add('10.0.0.0/8', { name: 'site', kind: 'container' });
    const { body } = await get<NetworkSummary>('/networks/site/summary');
    assert.deepEqual(body, { network: (await get('/networks/site')).body });
  });
});

describe('GET /api/v1/networks?free_ranges=true', () => {
  it('GET /networks?tree=true&free_ranges=true includes the free ranges of each container', async () => {
    const { add, get } = await startSite();
    await add('10.0.0.0/16', { kind: 'container' });
    await add('10.0.1.0/24', { kind: 'container' });
    await add('10.0.1.0/24');
    const { body } = await get<ListedNetwork[]>('/networks?tree=true&free_ranges=true&within=10.0.0.0/8');
    assert.deepEqual(
      body.map(({ free_ranges }) => free_ranges),
      [['10.0.0.0-10.0.0.255', '10.0.2.0-10.0.255.255'], [], undefined],
    );
    assertError(await get('/networks?free_ranges=true'), 400, 'invalid_request', 'free_ranges');
  });

  it('GET /networks?tree=true&free_ranges=true reports the space of networks that the caller may not see as free', async () => {
    const networks = new Set<string>();
    const { add, api } = await startSite({
      identify: (request, id) => ({ ...anonymous(request, id), ...('x-actor' in request.headers && { networks }) }),
    });
    networks.add((await add('10.0.0.0/16', { kind: 'container' })).id).add((await add('10.0.1.0/24')).id);
    await add('10.0.3.0/24');
    const response = await api.get('/api/v1/networks?tree=true&free_ranges=true').set('X-Actor', 'limited');
    const [container] = response.body as ListedNetwork[];
    assert.deepEqual(container?.free_ranges, ['10.0.0.0-10.0.0.255', '10.0.2.0-10.0.255.255']);
  });

  it('GET /networks?free_ranges=true omits the free ranges of a container that has too many to list', async () => {
    const { add, get, post } = await startSite();
    await add('10.0.0.0/16', { kind: 'container' });
    await add('fd00::/32', { kind: 'container' });
    // Each leaves 64 free blocks.
    await post('/import', { networks: Array.from({ length: 50 }, (_, n) => ({ cidr: `fd00:0:${n}::/112` })) });
    const path = '/networks?tree=true&free_ranges=true&kind=container';
    const { body } = await get<ListedNetwork[]>(path);
    assert.deepEqual(
      body.map(({ free_ranges }) => free_ranges?.length),
      [1, undefined],
    );
  });
});

describe('?include=', () => {
  it('GET /networks/{id}/usage?include=forecast adds the forecast of when the network will be full', async () => {
    const { get } = await startSite();
    const { forecast, ...use } = (await get<NetworkUse>('/networks/default/usage?include=forecast')).body;
    assert.deepEqual(forecast, (await get('/networks/default/forecast')).body);
    assert.deepEqual(use, (await get('/networks/default/usage')).body);
  });

  it('GET /summary?include=cluster adds the cluster status, and omits it if the cluster has no quorum', async (t) => {
    const membership = new FakeMembership([member('1'), member('2')]);
    const { get } = await startSite({
      cluster: new Cluster({ membership, node: '1', name: '100', ownsMembers: true, ...UNPROBED }),
    });
    const { cluster, ...summary } = (await get<Summary>('/summary?include=cluster')).body;
    assert.deepEqual(cluster, (await get('/cluster/status')).body);
    assert.deepEqual(summary, (await get('/summary')).body);
    t.mock.method(membership, 'cluster', () => Promise.reject(new PoolError('store_unavailable', 'no quorum')));
    assert.deepEqual((await get('/summary?include=cluster')).body, summary);
  });
});
