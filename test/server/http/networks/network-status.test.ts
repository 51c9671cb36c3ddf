import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from '../../../../src/api/schemas/events.ts';
import type { ListedNetwork, Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const STATUSES = ['planned', 'reserved', 'blocked', 'deprecated'] as const;

describe('the status of a network', () => {
  it('a new network is active, and only an active network gives out new addresses', async () => {
    const { add, give, patch, post } = await startSite();
    const { id, status } = await add('10.1.0.0/24');
    assert.equal(status, 'active');
    const { ip } = await give({ network: id, vm_id: 'old' });
    for (const status of STATUSES) {
      const { body } = await patch<Network>(`/networks/${id}`, { status });
      assert.deepEqual([body.status, body.drain], [status, true]);
      const refused = await post('/allocations', { network: id, vm_id: 'new' });
      assert.deepEqual(assertError(refused, 409, 'network_draining'), { network: id, status });
      assert.match(refused.text, new RegExp(`${id} is ${status} .*status active`));
      const renewed = await post('/allocations', { network: id, vm_id: 'old', ttl: 60 });
      assert.deepEqual([renewed.status, renewed.body.ip], [200, ip], renewed.text);
    }
    assert.equal((await patch<Network>(`/networks/${id}`, { status: 'active' })).body.drain, false);
    await give({ network: id, vm_id: 'new' });
  });

  it('a network\'s "status" and its legacy "drain" field stay consistent when a PATCH changes either one', async () => {
    const { add, patch } = await startSite();
    const { id } = await add('10.1.0.0/24', { drain: true });
    const change = async (body: object) => {
      const { status, drain } = (await patch<Network>(`/networks/${id}`, body)).body;
      return [status, drain];
    };
    assert.deepEqual(await change({ name: 'a' }), ['deprecated', true]);
    assert.deepEqual(await change({ drain: false }), ['active', false]);
    assert.deepEqual(await change({ status: 'planned' }), ['planned', true]);
    assert.deepEqual(await change({ drain: true }), ['planned', true]);
    assert.deepEqual(await change({ status: 'planned', drain: true }), ['planned', true]);
    assertError(await patch(`/networks/${id}`, { status: 'active', drain: true }), 400, 'invalid_request', 'drain');
    assertError(await patch(`/networks/${id}`, { status: 'old' }), 400, 'invalid_request', 'status');
    assert.deepEqual(await change({ drain: false }), ['active', false]);
  });

  it('the network list can be filtered by ?status=, and the event for a new network includes its status', async () => {
    const { add, get } = await startSite({ cidr: '172.16.0.0/24' });
    await add('172.17.0.0/24');
    await add('10.0.0.0/8', { kind: 'container', status: 'reserved' });
    for (const [i, status] of STATUSES.entries()) await add(`10.${i}.0.0/16`, { status });
    const listed = async (query: string) =>
      (await get<ListedNetwork[]>(`/networks?${query}`)).body.map(({ cidr }) => cidr);
    assert.deepEqual(await listed('status=reserved'), ['10.1.0.0/16']);
    assert.deepEqual(await listed('status=active'), ['172.16.0.0/24', '172.17.0.0/24']);
    assert.deepEqual(await listed('status=reserved&tree=true'), ['10.0.0.0/8', '10.1.0.0/16']);
    assertError(await get('/networks?status=old'), 400, 'invalid_request', 'status');
    const events = (await get<Event[]>('/events?limit=100')).body;
    const added = events.filter(({ type }) => type.endsWith('_added')).map(({ data }) => data.status);
    assert.deepEqual(added.sort(), ['active', 'blocked', 'deprecated', 'planned', 'reserved', 'reserved']);
  });
});

describe('the status of a container', () => {
  it('an inactive container refuses requests for new networks, but still occupies its prefix in the parent container', async () => {
    const { add, patch, post } = await startSite({ cidr: '172.16.0.0/24' });
    const outer = await add('10.0.0.0/22', { kind: 'container' });
    const inner = await add('10.0.0.0/23', { kind: 'container', status: 'reserved' });
    await add('10.0.2.0/24', { status: 'blocked' });
    const carve = (id: string) => post<Network[]>(`/networks/${id}/children`, { prefix_length: 24 });
    assert.deepEqual(
      (await carve(outer.id)).body.map(({ cidr }) => cidr),
      ['10.0.3.0/24'],
    );
    assertError(await carve(outer.id), 503, 'pool_exhausted');
    for (const status of STATUSES) {
      assert.equal((await patch<Network>(`/networks/${inner.id}`, { status })).body.status, status);
      assert.deepEqual(assertError(await carve(inner.id), 409, 'network_draining'), { network: inner.id, status });
    }
    await patch(`/networks/${inner.id}`, { status: 'active' });
    assert.equal((await carve(inner.id)).status, 201);
  });
});
