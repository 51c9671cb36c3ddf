import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Summary } from '../../../../src/api/schemas/summary.ts';
import { COUNTED_AT_ONCE } from '../../../../src/features/ipam/reports/vm-counts.ts';
import { ELSEWHERE, SCOPE } from '../../../support/service.ts';
import { startSite, V1 } from '../../../support/site.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

describe('the count of VMs', () => {
  it('GET /summary counts each VM once, and only in networks that match the filter and that the caller may see', async () => {
    const { api, add, give, get, pass, vmCounts } = await startSite();
    const { id: blue } = await add('10.1.0.0/24', { vrf: 'blue' });
    await api.put(`${V1}/hosts/idle`).send({ bindings: [] }).expect(200);
    for (const network of ['default', blue]) await give({ network, vm_id: 'both', host: 'hv1' });
    for (let nic = 0; nic < 10; nic++) await give({ network: 'default', vm_id: 'many', nic: `eth${nic}`, host: 'hv1' });
    await give({ network: blue, vm_id: 'nowhere' });
    await give({ network: blue, vm_id: 'expired', ttl: 1 });
    await give({ network: blue, hostname: 'printer' });
    pass(2000);
    const { vms } = (await get<Summary>('/summary?vms=true')).body;
    assert.equal(vms?.total, 3);
    assert.deepEqual(vms.hosts, [
      { name: 'hv1', vms: 2, status: null, in_served_network: false },
      { name: 'idle', vms: 0, status: 'online' },
    ]);
    assert.equal((await get<Summary>('/summary?vms=true&vrf=blue')).body.vms?.total, 2);
    assert.equal((await get<Summary>('/summary')).body.vms, undefined);
    const limited = await vmCounts.of({ ...SCOPE, networks: new Set([blue]) }, {});
    assert.deepEqual([limited?.total, limited?.byHost], [2, new Map([['hv1', 1]])]);
  });

  it('GET /summary says for each host without an agent whether it has a VM in a network that agents serve', async () => {
    const { api, add, give, get } = await startSite();
    const { id: served } = await add('10.1.0.0/24', { unique_mac: true });
    await api
      .put(`${V1}/hosts/hv1`)
      .send({ bindings: [{ networks: [served] }] })
      .expect(200);
    await give({ network: 'default', vm_id: 'hooked', host: 'hook' });
    for (const network of ['default', served]) await give({ network, vm_id: 'lost', host: 'hv-1' });
    const { vms } = (await get<Summary>('/summary?vms=true')).body;
    assert.deepEqual(Object.fromEntries(vms!.hosts.map((host) => [host.name, host.in_served_network])), {
      hook: false,
      'hv-1': true,
      hv1: undefined,
    });
  });

  it('GET /summary lists a misspelled host, although 20 hosts without an agent have more VMs', async () => {
    const { api, add, give, get } = await startSite();
    const { id: served } = await add('10.1.0.0/24', { unique_mac: true });
    await api
      .put(`${V1}/hosts/hv1`)
      .send({ bindings: [{ networks: [served] }] })
      .expect(200);
    for (let vm = 0; vm < 40; vm++) await give({ network: 'default', vm_id: `vm${vm}`, host: `hook${vm % 20}` });
    await give({ network: served, vm_id: 'lost', host: 'hv-1' });

    const { hosts } = (await get<Summary>('/summary?vms=true')).body.vms!;
    assert.deepEqual(
      hosts.slice(19).map(({ name }) => name),
      ['hv-1', 'hv1'],
    );
  });

  it('with very many allocations, VMs are counted in the background, and the count is reused for callers with the same permissions', async (t) => {
    const { pool, give, remove, pass, vmCounts } = await startSite({ cidr: '10.0.0.0/16' });
    const network = pool.network('default');
    const size = COUNTED_AT_ONCE + 1;
    for (let index = 0; index < size; index++) {
      pool.apply({
        ...ELSEWHERE,
        type: 'ip_allocated',
        ip: `10.0.${1 + (index >> 8)}.${index & 255}`,
        vm_id: `vm${index}`,
      });
    }
    await give({ network: 'default', vm_id: 'last', host: 'hv1' });
    const scans = t.mock.method(network, 'allocations').mock;
    const reaches = (total: number, scope: Parameters<typeof vmCounts.of>[0] = SCOPE) =>
      until(`the count is ${total}`, async () => (await vmCounts.of(scope, {}))?.total === total, EVERY_TURN);
    assert.equal(await vmCounts.of(SCOPE, {}), undefined);
    await reaches(size + 1);
    await remove('/vms/last').expect(200);
    const reused = await vmCounts.of(SCOPE, {});
    assert.deepEqual([reused?.total, reused?.byHost.size, scans.callCount()], [size + 1, 0, 1]);
    pass(size);
    await vmCounts.of(SCOPE, {}, 10);
    assert.equal(scans.callCount(), 1, 'a scrape accepts an older count');
    await reaches(size);
    pass(size);
    await vmCounts.of(SCOPE, {});
    assert.equal(scans.callCount(), 2, 'nothing has changed since the last count');
    const limited = { ...SCOPE, networks: new Set(['default']) };
    assert.equal(await vmCounts.of(limited, {}), undefined);
    await reaches(size, limited);
  });
});
