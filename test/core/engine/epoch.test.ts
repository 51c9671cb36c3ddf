import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { decideUpdate } from '../../../src/core/pool/decide/update.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { NOW } from '../../support/app.ts';
import { reducersOf } from '../../support/reducers.ts';
import { startSite } from '../../support/site.ts';

const EPOCH = 1_234_567_890_123;
const IP = '172.16.0.2';

const epochsOf = (pool: AddressSpace, vmId: string) =>
  pool.ofVm(vmId).map(({ allocation }) => allocation.attributes.epoch);

/** The VM `web` has one address, with an epoch. */
async function start(more: object = {}) {
  const store = new MemoryStore();
  const site = await startSite({ store });
  const { id } = await site.give({ network: 'default', vm_id: 'web', nic: 'eth0', ip: IP, host: 'hv1', ...more });
  const { network, allocation } = site.pool.ofVm('web')[0]!;
  const origin = { at: NOW, actor: 'hv1', request_id: 'start' };
  await store.commit(decideUpdate(network, allocation, { epoch: EPOCH }, origin));
  return { ...site, id };
}

describe('the epoch of an allocation', () => {
  it('the VM epoch that is stored with an allocation survives updates and a snapshot', async () => {
    const { id, patch, post, pool, reducers } = await start();
    assert.equal((await patch(`/allocations/${id}`, { hostname: 'web1' })).status, 200);
    assert.equal((await post('/allocations', { network: 'default', vm_id: 'web', nic: 'eth0' })).status, 200);
    assert.deepEqual(epochsOf(pool, 'web'), [EPOCH]);
    const copy = new AddressSpace();
    const copying = reducersOf(copy);
    for (const event of reducers.snapshot().events) copying.apply(event);
    assert.deepEqual(epochsOf(copy, 'web'), [EPOCH]);
  });

  it("renumbering copies a VM's epoch to the allocation of its new address", async () => {
    const { add, post, renumberingJob, pool } = await start();
    const { id } = await add('10.2.0.0/24');
    const response = await post('/networks/default/renumbering', { to: id });
    assert.ok(response.ok, response.text);
    await renumberingJob.run();
    assert.deepEqual(epochsOf(pool, 'web'), [EPOCH, EPOCH]);
  });

  it("a floating address that moves to another VM does not carry over the previous VM's epoch", async () => {
    const { post, pool } = await start({ floating: true });
    await post('/allocations', { network: 'default', vm_id: 'db', nic: 'eth0', ip: IP, floating: true });
    assert.deepEqual(epochsOf(pool, 'db'), [undefined]);
  });

  it("a user cannot set a VM's epoch through the allocations API or an import", async () => {
    const { id, get, patch, post, pool } = await start();
    const exported = (await get<{ allocations: object[] }>('/export')).body;
    const row = { ...exported.allocations[0], id: undefined, vm_id: 'db', ip: '172.16.0.9', epoch: 1 };
    await post('/import', { ...exported, allocations: [row] });
    await post('/import', { allocations: [{ vm_id: 'db', nic: 'eth1', ip: '172.16.0.10', epoch: 1 }] });
    await post('/allocations', { network: 'default', vm_id: 'db', nic: 'eth2', epoch: 1 });
    await patch(`/allocations/${id}`, { epoch: 1 });
    assert.deepEqual(epochsOf(pool, 'web'), [EPOCH]);
    assert.ok(!epochsOf(pool, 'db').includes(1));
  });

  it("a VM's epoch appears in no user-facing API response", async () => {
    const { id, get } = await start();
    for (const path of [
      '/allocations',
      `/allocations/${id}`,
      '/vms',
      '/vms/web',
      '/export',
      '/search?q=web',
      '/audit',
      '/audit?details=object',
      `/history?ip=${IP}`,
      '/networks/default/addresses',
      `/networks/default/addresses/${IP}`,
    ]) {
      const { status, text } = await get(path);
      assert.equal(status, 200, `${path}: ${text}`);
      assert.match(text, /web/, path);
      assert.doesNotMatch(text, new RegExp(`epoch|${EPOCH}`), path);
    }
  });
});
