import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Sync } from '../../../../../src/api/schemas/providers.ts';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { AMS, FRA, RecordingStore, startLab } from './lab.ts';

const GRACE_MS = 600_000;
const vm = (id: string): Resource => ({ kind: 'vm', id });

/** hv-1 runs a, b, and c, and has lost `gone`. `other` runs on hv-2, and `unknown` has no host. */
async function start(request: object = { reclaim: { hosts: ['hv-1'] } }, store = new RecordingStore()) {
  const lab = await startLab({ request, store });
  lab.fake.put(AMS, vm('a'), vm('b'), { kind: 'vm', id: 'uuid-of-c', name: 'c' });
  for (const vm_id of ['a', 'b', 'c', 'gone']) await lab.give({ network: 'default', vm_id, host: 'hv-1' });
  await lab.give({ network: 'default', vm_id: 'other', host: 'hv-2' });
  await lab.give({ network: 'default', vm_id: 'unknown' });
  const owners = () => [...lab.pool.network('default').allocations()].map(({ vm_id }) => vm_id).join(' ');
  const twice = async (sync: () => Promise<unknown> = lab.sync) => {
    await sync();
    lab.pass(GRACE_MS);
    await sync();
    return owners();
  };
  const push = (provider: string, complete: boolean, ids: string[], region = '') =>
    lab.post<Sync>('/discovery/observations', {
      provider,
      listings: [{ kind: 'vm', region, complete, resources: ids.map(vm) }],
    });
  return { ...lab, owners, twice, push };
}

const ALL = 'a b c gone other unknown';

describe('reclaim by the VMs of a provider', () => {
  it("a VM's addresses are reclaimed once the provider's VM list has lacked the VM for two syncs and the grace period", async () => {
    const { sync, pass, owners } = await start();
    pass(GRACE_MS);
    await sync();
    pass(GRACE_MS - 1);
    await sync();
    assert.equal(owners(), ALL);
    pass(1);
    assert.deepEqual([(await sync()).counts.reclaimed, owners()], [1, 'a b c other unknown']);
  });

  it("an address that a VM launch script has allocated is not reclaimed when the provider's VM list lacks that VM", async () => {
    const { post, twice } = await start();
    for (const lifetime of ['run', 'kept']) await post('/ip/allocate', { vm_id: lifetime, host: 'hv-1', lifetime });
    assert.equal(await twice(), 'a b c other unknown run kept');
  });

  it('the addresses of VMs that a provider no longer lists are reclaimed only after approval if a policy requires approval', async () => {
    const { twice, sync, owners, post, reviews } = await start();
    await post('/policies', { name: 'all', kind: 'release_addresses', approvals: 'one' });
    assert.equal(await twice(), ALL);
    const [id = ''] = /prop-\w+/.exec(JSON.stringify(await sync())) ?? [];
    await reviews.approve({ actor: 'bob', requestId: 'r-1', person: 'bob' }, id);
    await sync();
    assert.equal(owners(), 'a b c other unknown');
  });

  it("the time that a slow provider sync takes does not count toward the grace period before a vanished VM's addresses are reclaimed", async () => {
    const { sync, pass, owners, fake } = await start();
    pass(GRACE_MS);
    await sync();
    fake.faults.intercept = () => {
      pass(GRACE_MS);
      return undefined;
    };
    await sync();
    assert.equal(owners(), ALL);
    await sync();
    assert.equal(owners(), 'a b c other unknown');
  });

  it('a cloud sync that resumes after a storage failure does not count as a second sync confirming that a VM is gone', async () => {
    const store = new RecordingStore();
    const { sync, pass, owners, settled, last } = await start(undefined, store);
    pass(GRACE_MS);
    const commit = store.commit.bind(store);
    store.commit = (events) => {
      const committed = commit(events);
      if (events.some(({ type }) => type === 'ip_updated')) store.capacity = 0;
      return committed;
    };
    assert.equal((await sync()).status, 'running');
    store.capacity = Infinity;
    pass(GRACE_MS);
    await settled();
    assert.deepEqual([last().sync, last().status, owners()], [1, 'succeeded', ALL]);
  });

  it('by default, the addresses of VMs that a provider no longer lists are not reclaimed', async () => {
    assert.equal(await (await start({})).twice(), ALL);
  });

  it("no addresses are reclaimed from a provider's incomplete VM list, even if an earlier list was complete", async () => {
    const { twice, fake, sync } = await start();
    await sync();
    fake.faults.unreadable = ['b'];
    assert.equal(await twice(), ALL);
  });

  it('no addresses of vanished VMs are reclaimed while the provider cannot list the VMs of one of its accounts', async () => {
    const { twice, fake } = await start();
    fake.faults.intercept = ({ account }) => (account === FRA.account ? 'denied' : undefined);
    assert.equal(await twice(), ALL);
  });

  it('the addresses of a migrating VM are not reclaimed although the provider does not list the VM', async () => {
    const { twice, post } = await start();
    await post('/allocations', { network: 'default', vm_id: 'gone', host: 'hv-2', migrating: true });
    assert.equal(await twice(), ALL);
  });

  it('the addresses of a VM that one provider no longer lists are not reclaimed if another provider reports the VM', async () => {
    const { twice, push } = await start();
    await push('hv-2', false, ['gone']);
    assert.equal(await twice(), ALL);
  });

  it("a sync refuses to reclaim addresses if the provider's VM list lacks most VMs, and reports the problem", async () => {
    const { twice, fake, last } = await start();
    for (const id of ['a', 'b']) fake.remove(AMS, 'vm', id);
    assert.deepEqual([await twice(), last().status, last().problems?.[0]?.failure], [ALL, 'partial', 'reclaim']);
  });

  it('the addresses of vanished VMs are not reclaimed while any of the VM lists that a hypervisor has uploaded is marked incomplete', async () => {
    const { twice, push, post } = await start({});
    await post('/providers', { name: 'hv-1', type: 'push', reclaim: { hosts: ['hv-1'] } });
    assert.equal(await twice(() => push('hv-1', false, ['a', 'b', 'c'])), ALL);
    assert.equal(await twice(() => push('hv-1', true, ['d'], 'elsewhere')), ALL);
    await push('hv-1', true, [], 'elsewhere');
    assert.equal(await twice(() => push('hv-1', true, ['a', 'b', 'c'])), 'a b c other unknown');
  });
});
