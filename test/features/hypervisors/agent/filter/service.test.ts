// What the service tells port filters, and what it stores about them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Place } from '../../../../core/store/journal/place.ts';
import { reducersOf } from '../../../../support/reducers.ts';
import { startLan } from '../service.ts';

/** It must never be regenerated. */
const JOURNAL = new URL('../../../../core/store/journal/fixture-v9-filter/journal-0.jsonl', import.meta.url);

describe('the service and port filters', () => {
  it("the service tells agents to filter a network's gateway and allocatable addresses, except floating addresses and allocated ranges", async (t) => {
    const { admin } = await startLan(t);
    const network = 'office';
    const shape = {
      cidr: '10.1.0.0/24',
      gateway: '10.1.0.1',
      ranges: ['10.1.0.100-10.1.0.199'],
      excluded: ['10.1.0.150'],
    };
    await admin.networks.add({ name: network, ...shape, strategy: 'lowest', unique_mac: true });
    const range = await admin.allocations.create({ network, vm_id: 'a', count: 3 });
    await admin.allocations.create({ network, vm_id: 'a', nic: 'vip', ip: '10.1.0.199', floating: true });
    const guarded = async (filter?: []) =>
      (await admin.hosts.report('hv1', { bindings: [{ networks: [network] }], filter })).bindings[0]!.networks[0]!
        .guarded;
    assert.equal(await guarded(), undefined);
    assert.deepEqual(await guarded([]), ['10.1.0.1', '10.1.0.103-10.1.0.149', '10.1.0.151-10.1.0.198']);
    await admin.allocations.release(range.id);
    assert.equal((await guarded([]))![1], '10.1.0.100-10.1.0.149');
  });

  it("the service stops showing a host's port filter violations once that host has stopped reporting", async (t) => {
    const { app, admin } = await startLan(t);
    const { ip } = await admin.allocations.create({ network: 'lan', vm_id: 'web' });
    const finding = {
      vm_id: 'clone',
      kind: 'address',
      vrf: 'default',
      mac: '52:54:00:00:00:01',
      ip,
      blocked: false,
    } as const;
    await admin.hosts.report('hv1', { bindings: [{ networks: ['lan'] }], filter: [finding] });
    const counts = async () => [
      (await admin.hosts.get('hv1')).filter_findings?.length,
      (await admin.vms.why('web')).links.filter(({ text }) => text.includes('port filter')).length,
    ];
    assert.deepEqual(await counts(), [1, 1]);
    app.clock.now += 600_000;
    assert.deepEqual(await counts(), [0, 0]);
  });

  it('port filter violations and exemptions are loaded from a journal of format version 9, and the server keeps them in its next snapshot', async (t) => {
    const place = await Place.make(t);
    await place.restore(new Map([['journal-0.jsonl', readFileSync(JOURNAL)]]));
    const reducers = reducersOf();
    await place.journal({ reducers }).open(({ events }) => {
      for (const event of events) reducers.apply(event);
    });
    const stored = (wanted: string) => [...reducers.snapshot().events].filter(({ type }) => type === wanted);
    assert.deepEqual(
      stored('filter_exemption_added').map(({ name }) => name),
      ['router'],
    );
    assert.equal(stored('host_reported')[0].filter[0].ip, '172.16.0.2');
  });
});
