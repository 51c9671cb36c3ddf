import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from '../../../../src/api/schemas/events.ts';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { NOW } from '../../../support/app.ts';
import { after } from '../../../support/history-site.ts';
import { startSite } from '../../../support/site.ts';

describe('the event of a split, merge, or move', () => {
  it("the event for a network's move names both VRFs, and split and merge events are found under every affected network", async () => {
    const { add, post, get } = await startSite();
    const { id } = await add('10.1.0.0/24');
    await post(`/networks/${id}/move`, { vrf: 'green' });
    await post(`/networks/${id}/split`, { prefix_length: 25 });
    const upper = (await get<Network>('/networks/10.1.0.128%2F25')).body.id;
    await post(`/networks/${id}/merge`, { prefix_length: 24 });
    const events = async (query: string) => (await get<Event[]>(`/events?type=networks_reshaped&${query}`)).body;
    const audit = async (query: string) =>
      (await get<AuditEntry[]>(`/audit?action=networks_reshaped&${query}`)).body.reverse();
    const [move, split, merge] = await events('');
    assert.deepEqual([move?.data.from_vrf, move?.data.to_vrf, merge?.data.merged], ['default', 'green', [upper]]);
    assert.equal((await audit(''))[0]?.details, 'Moved network 10.1.0.0/24 from the VRF default to the VRF green');
    const { vrf, to_vrf } = (await audit('details=object'))[0]?.details ?? {};
    assert.deepEqual([vrf, to_vrf], ['default', 'green']);
    const ids = (list: readonly ({ id: string } | undefined)[]) => list.map((each) => each?.id);
    for (const [query, expected] of [
      ['vrf=default', [move]],
      ['vrf=green', [move, split, merge]],
      ['within=10.1.0.128/25', [split]],
      ['containing=10.1.0.200', [move, split, merge]],
      [`network=${upper}`, [split, merge]],
    ] as const) {
      assert.deepEqual(ids(await events(query)), ids(expected), query);
      assert.deepEqual(ids(await audit(query.replace('network=', 'resource='))), ids(expected), query);
    }
  });
});

describe('ip_updated', () => {
  it("an ip_updated event has the allocation's ID and the old values of the changed fields", async () => {
    const { give, patch, post, get, pass } = await startSite();
    const old = { hostname: 'old', description: 'same', ttl: 60, role: 'web', purpose: 'same' };
    const { id } = await give({ network: 'default', vm_id: 'vm-1', ...old });
    pass(1000);
    const response = await patch(`/allocations/${id}`, { hostname: 'new', tags: ['a'], role: 'db' });
    assert.equal(response.status, 200, response.text);
    await post(`/allocations/${id}/renew`);
    const [event, renewal] = (await get<Event[]>('/events?type=ip_updated')).body;
    assert.equal(event?.data.id, id);
    assert.deepEqual(event.data.before, { hostname: 'old', tags: null, role: 'web' });
    assert.deepEqual(renewal?.data.before, { expires_at: after(NOW, 60) });
    const [entry] = (await get<AuditEntry[]>('/audit?action=ip_updated&details=object')).body;
    assert.deepEqual(entry?.details.before, { expires_at: after(NOW, 60) });
  });
});
