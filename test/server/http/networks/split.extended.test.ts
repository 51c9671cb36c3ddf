import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AuditEntry, Tenure } from '../../../../src/api/schemas/history.ts';
import type { Reshaped } from '../../../../src/api/schemas/reshaping.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** A /24 with addresses in both halves, a reservation, an exclusion, and a pool. */
async function startNetwork() {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const web = await site.add('10.0.0.0/24', {
    name: 'web',
    gateway: 'first',
    tags: ['a'],
    excluded: ['10.0.0.120-10.0.0.140'],
    pools: [{ name: 'dhcp', range: '10.0.0.200-10.0.0.220', ttl: 600 }],
  });
  const low = await site.give({ network: 'web', vm_id: 'vm-1', ip: '10.0.0.9', hostname: 'one' });
  const high = await site.give({ network: 'web', vm_id: 'vm-2', ip: '10.0.0.201', mac: '02:00:00:00:00:01' });
  await site.post(`/networks/web/reservations`, { range: '10.0.0.150-10.0.0.151', reason: 'printers' });
  const split = (body: object, name = 'web') => site.post<Reshaped>(`/networks/${name}/split`, body);
  return { ...site, web, low, high, split };
}

describe('a network that is split', () => {
  it('splitting a network puts each allocation, reservation, and pool into the part that contains its addresses', async () => {
    const { split, get, web, low, high } = await startNetwork();
    const dry = await split({ prefix_length: 25, gateway: 'last', dry_run: true });
    assert.equal(dry.status, 200, dry.text);
    assert.deepEqual((await get('/networks/web')).body, web, 'nothing has changed');
    const done = await split({ prefix_length: 25, gateway: 'last' });
    assert.deepEqual({ ...dry.body, dry_run: false }, done.body);
    const { before, after } = done.body;
    const facts = after.map(({ cidr, name, gateway, excluded, pools, allocations, reservations }) => {
      return { cidr, name, gateway, excluded, pools: pools?.map(({ name }) => name), allocations, reservations };
    });
    assert.deepEqual(facts, [
      { cidr: '10.0.0.0/25', name: 'web', gateway: '10.0.0.1', excluded: ['10.0.0.120-10.0.0.127'], pools: undefined, allocations: 1, reservations: 0 }, // prettier-ignore
      { cidr: '10.0.0.128/25', name: '', gateway: '10.0.0.254', excluded: ['10.0.0.128-10.0.0.140'], pools: ['dhcp'], allocations: 1, reservations: 1 }, // prettier-ignore
    ]);
    assert.deepEqual([before[0]?.cidr, before[0]?.allocations, before[0]?.reservations], ['10.0.0.0/24', 2, 1]);
    const [first, second] = after;
    assert.equal(first?.id, web.id);
    for (const { allocations: _, reservations: __, ...network } of after) {
      assert.deepEqual((await get(`/networks/${network.id}`)).body, network);
    }
    assert.deepEqual((await get(`/allocations/${low.id}`)).body, { ...low, network: '10.0.0.0/25', prefix_length: 25 });
    const { body } = await get(`/allocations/${high.id}`);
    assert.deepEqual([body.network_id, body.mac, body.expires_at], [second?.id, high.mac, high.expires_at]);
    assert.equal((await get<unknown[]>(`/networks/${second?.id}/reservations`)).body.length, 1);
  });

  it('repeating a request to split a network into /26 parts succeeds, and changes nothing', async () => {
    const { split, get } = await startNetwork();
    const once = await split({ prefix_length: 26, gateway: 'none' });
    assert.equal(once.body.after.length, 4);
    const again = await split({ prefix_length: 26, gateway: 'none' });
    assert.deepEqual([again.status, again.body.before, again.body.after], [200, [], once.body.after.slice(0, 1)]);
    assert.equal((await get<unknown[]>('/networks')).body.length, 5);
  });

  it('a split network keeps the history of its addresses', async () => {
    const { split, get, post, high } = await startNetwork();
    await split({ prefix_length: 25, gateway: 'none' });
    await post(`/allocations/${high.id}/release`);
    const { body: history } = await get<Tenure[]>('/history?ip=10.0.0.201');
    assert.deepEqual(
      history.map(({ vm_id, from, until }) => [vm_id, from, until !== null]),
      [['vm-2', high.allocated_at, true]],
    );
    const { body: audit } = await get<AuditEntry[]>('/audit?action=networks_reshaped');
    const text = 'Put 10.0.0.0/25, 10.0.0.128/25 in the place of network 10.0.0.0/24';
    assert.deepEqual(
      audit.map(({ resource, details }) => [resource, details]),
      [['10.0.0.0/24', text]],
    );
  });

  it('splitting a network is refused without a change if, for example, a range would span two parts or a gateway is invalid', async () => {
    const { split, get, give, patch, post, web } = await startNetwork();
    assertError(await split({ prefix_length: 25 }), 400, 'invalid_request', 'gateway');
    assert.match((await split({ prefix_length: 25 })).text, /10\.0\.0\.1 stays in 10\.0\.0\.0\/25/);
    assertError(await split({ prefix_length: 23 }), 400, 'invalid_request', 'prefix_length');
    assertError(await split({ prefix_length: 33 }), 400, 'invalid_request', 'prefix_length');
    const outside = { prefix_length: 25, gateways: ['10.0.1.1'] };
    assertError(await split(outside), 400, 'invalid_request', 'gateways');
    const broadcast = { prefix_length: 25, gateway: 'none', gateways: ['10.0.0.127'] };
    assertError(await split(broadcast), 400, 'invalid_request', 'gateways');
    const refusals: [object, RegExp][] = [
      [{ prefix_length: 25, gateways: ['10.0.0.201'] }, /10\.0\.0\.201/], // the address of vm-2
      [{ prefix_length: 28, gateway: 'none' }, /dhcp/],
      [{ prefix_length: 32, gateway: 'none' }, /dhcp/],
    ];
    for (const [body, text] of refusals) {
      const refused = await split(body);
      assertError(refused, 409, 'network_in_use');
      assert.match(refused.text, text);
    }
    await patch('/networks/web', { pools: [], excluded: [] });
    const { id } = await give({ network: 'web', vm_id: 'vm-3', ip: '10.0.0.128' });
    assertError(await split({ prefix_length: 25, gateway: 'none' }), 409, 'network_in_use');
    await post(`/allocations/${id}/release`);
    await post('/networks/web/reservations', { range: '10.0.0.126-10.0.0.130', reason: 'both' });
    assertError(await split({ prefix_length: 25, gateway: 'none' }), 409, 'network_in_use');
    assert.equal((await get<typeof web>('/networks/web')).body.cidr, web.cidr);
    assertError(await split({ prefix_length: 25 }, 'nowhere'), 404, 'network_not_found');
  });
});
