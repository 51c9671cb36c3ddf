import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BulkResponse } from '../../../../src/api/schemas/allocations.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const MAC = '52:54:00:00:00:01';
const OTHER = '52:54:00:00:00:02';

async function start(isUnique: boolean) {
  const site = await startSite();
  await site.add('10.1.0.0/24', { name: 'vms', unique_mac: isUnique });
  const ask = (vm_id: string | undefined, more: object = {}) =>
    site.post('/allocations', { network: 'vms', mac: MAC, ...(vm_id === undefined ? {} : { vm_id }), ...more });
  return { ...site, ask };
}

describe('a MAC that another VM of the network has', () => {
  it('a duplicate MAC in a network causes a warning and a log line', async () => {
    const { ask, log } = await start(false);
    assert.equal((await ask('a')).get('Warning'), undefined);
    const second = await ask('b');
    assert.equal(second.status, 201);
    assert.equal(second.get('Warning'), `299 - "MAC ${MAC} of b is also used by a (10.1.0.1)"`);
    const [line] = log.filter(({ level }) => level === 'warn');
    assert.deepEqual(
      [line?.facts.mac, line?.facts.vm_id, line?.facts.other_vm_id, line?.facts.other_ip],
      [MAC, 'b', 'a', '10.1.0.1'],
    );
  });

  it('a duplicate MAC causes a warning when an allocation is updated, assigned to a VM, or made in bulk', async () => {
    const { ask, patch, post } = await start(false);
    await ask('a');
    const { id } = (await ask('b', { mac: OTHER })).body;
    assert.match((await patch(`/allocations/${id}`, { mac: MAC })).get('Warning') ?? '', /of b is also used by a/);
    const loose = (await ask(undefined)).body;
    assert.match((await patch(`/allocations/${loose.id}`, { vm_id: 'c' })).get('Warning') ?? '', /of c is also/);
    const requests = Array.from({ length: 12 }, (_, i) => ({ network: 'vms', vm_id: `vm-${i}`, mac: MAC }));
    const bulk = await post<BulkResponse>('/allocations/bulk', { requests });
    assert.equal(bulk.body.created, 12);
    assert.equal(bulk.get('Warning')?.split(';').length, 10);
  });

  it('importing allocations or restoring an export returns a warning if two VMs in a network have the same MAC', async () => {
    const { ask, post, get } = await start(false);
    await ask('a');
    const allocations = [{ network: 'vms', ip: '10.1.0.9', vm_id: 'b', mac: MAC }];
    assert.equal((await post('/import?dry_run', { allocations })).get('Warning'), undefined);
    assert.match((await post('/import', { allocations })).get('Warning') ?? '', /of b is also used by a/);
    assert.equal((await post('/import', { allocations })).get('Warning'), undefined, 'nothing has changed');
    const restored = await (await startSite()).post('/import', (await get<object>('/export')).body);
    assert.match(
      restored.get('Warning') ?? '',
      /of a is also used by b \(10\.1\.0\.9\); MAC .* of b is also used by a/,
    );
  });

  it('reusing a MAC causes no duplicate warning on the same VM, for an allocation without a VM, or in another network', async () => {
    const { ask, add } = await start(false);
    await add('10.2.0.0/24', { name: 'other' });
    await ask('a');
    for (const response of [
      await ask('a', { nic: '#1' }),
      await ask(undefined),
      await ask('b', { network: 'other' }),
      await ask('b', { mac: 'auto' }),
    ]) {
      assert.deepEqual([response.status, response.get('Warning')], [201, undefined]);
    }
  });

  it("the warning about a duplicate MAC works even if the VM's ID has characters that an HTTP header cannot contain", async () => {
    const { ask, post } = await start(false);
    const network = { id: 'old', cidr: '10.3.0.0/24', excluded: [], strategy: 'lowest' };
    const at = '2026-01-01T00:00:00Z';
    const restored = await post('/import', {
      format: 'ippool',
      version: 1,
      networks: [{ ...network, created_at: at, updated_at: at }],
      allocations: [{ network: 'old', ip: '10.3.0.1', vm_id: 'ü"\n', mac: MAC, allocated_at: at }],
    });
    assert.equal(restored.status, 200, restored.text);
    const response = await ask('b', { network: 'old' });
    assert.equal(response.status, 201, response.text);
    assert.match(response.get('Warning') ?? '', /also used by \?\\"\? \(10\.3\.0\.1\)/);
  });
});

describe('a network with unique_mac', () => {
  it("a network that requires unique MACs refuses an allocation with another VM's MAC, and the error names that VM", async () => {
    const { ask, patch, ips } = await start(true);
    await ask('a');
    const details = assertError(await ask('b'), 409, 'mac_taken', 'mac');
    assert.deepEqual([details.vm_id, details.ip, details.mac], ['a', '10.1.0.1', MAC]);
    const { id } = (await ask('b', { mac: OTHER })).body;
    assertError(await patch(`/allocations/${id}`, { mac: MAC }), 409, 'mac_taken', 'mac');
    assertError(await ask('b'), 409, 'mac_taken', 'mac');
    const loose = (await ask(undefined)).body;
    assertError(await patch(`/allocations/${loose.id}`, { vm_id: 'c' }), 409, 'mac_taken', 'mac');
    assert.equal((await ask('a', { nic: '#1' })).status, 201);
    assert.equal((await ips('?network=vms')).length, 4);
  });

  it('a network that requires unique MACs lets another VM use the MAC of a released or expired allocation', async () => {
    const { ask, api, pass } = await start(true);
    await ask('a', { ttl: 60 });
    pass(60_000);
    assert.equal((await ask('b')).status, 201);
    await api.delete('/api/v1/ip/release/b?network=vms').expect(200);
    assert.equal((await ask('c')).status, 201);
  });

  it('in a network that requires unique MACs, only one of several concurrent requests with the same MAC succeeds', async () => {
    const { ask, post } = await start(true);
    const responses = await Promise.all(['a', 'b', 'c'].map((vm) => ask(vm)));
    assert.deepEqual(responses.map(({ status }) => status).sort(), [201, 409, 409]);
    for (const { status, body } of responses) {
      if (status === 409) assert.equal((body as unknown as { code: string }).code, 'mac_taken');
    }
    const requests = ['d', 'e'].map((vm_id) => ({ network: 'vms', vm_id, mac: OTHER }));
    assertError(await post('/allocations/bulk', { requests, atomic: true }), 400, 'invalid_request', 'mac');
    const { body } = await post<BulkResponse>('/allocations/bulk', { requests });
    assert.deepEqual([body.created, body.failed], [1, 1]);
  });

  it('an import refuses a row with a duplicate MAC if the network requires unique MACs', async () => {
    const { post } = await start(true);
    const allocations = ['a', 'b'].map((vm_id) => ({ network: 'vms', vm_id, mac: MAC }));
    for (const more of [{}, { networks: [{ cidr: '10.4.0.0/24', name: 'new', unique_mac: true }] }]) {
      const network = 'networks' in more ? 'new' : 'vms';
      const rows = allocations.map((row) => ({ ...row, network }));
      const response = await post<{ refused: { code: string; index: number }[] }>('/import?dry_run', {
        ...more,
        allocations: rows,
      });
      assert.deepEqual(
        response.body.refused.map(({ code, index }) => [code, index]),
        [['mac_taken', 1]],
      );
    }
  });

  it("turning on a network's unique_mac keeps existing duplicate MACs and rejects new ones, until it is turned off again", async () => {
    const { ask, patch, get } = await start(false);
    await ask('a');
    await ask('b');
    assert.equal((await patch<Network>('/networks/vms', { unique_mac: true })).body.unique_mac, true);
    assert.equal((await ask('b', { hostname: 'web' })).status, 200);
    assertError(await ask('c'), 409, 'mac_taken', 'mac');
    assert.equal((await patch<Network>('/networks/vms', { unique_mac: false })).body.unique_mac, false);
    assert.equal((await ask('c')).status, 201);
    assert.equal((await get<Network>('/networks/vms')).body.unique_mac, false);
  });
});
