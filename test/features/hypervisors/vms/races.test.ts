import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Declaration } from '../../../../src/features/hypervisors/vms/declaration.ts';
import { MemoryEngine, Shelf } from '../../cluster/log/memory-engine.ts';
import { logStore } from '../../cluster/log/node.ts';
import { createTestApp } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { ipOf, rejects, SCOPE, startService } from '../../../support/service.ts';

const declarationOf = (name: string, network: string, more: Partial<Declaration> = {}): Declaration => ({
  vmId: 'a',
  nics: [{ name, networks: [network] }],
  ...more,
});

describe('changes of one VM on one node', () => {
  it('concurrent changes of one VM take effect one after the other, each in one commit', async () => {
    const { vmChanges, add, durable, store, pool } = await startService();
    await add('10.2.0.0/24', 'wan');
    const first = vmChanges.declare(SCOPE, declarationOf('eth0', 'default'));
    const second = vmChanges.declare(SCOPE, declarationOf('eth1', 'wan'));
    await settled();
    assert.equal(store.commits.length, 1);
    await durable(first);
    assert.deepEqual(
      store.commits.map(({ events }) => events.map(({ type }) => type)),
      [['ip_released', 'ip_allocated']],
    );
    const removed = vmChanges.remove(SCOPE, { vmId: 'a' });
    await durable(Promise.all([second, removed]));
    assert.deepEqual(pool.ofVm('a'), []);
  });

  it('a VM that is being recreated under the same ID keeps its address if a late request to delete the old VM arrives', async () => {
    const { vmChanges, durable, pool } = await startService();
    const declare = (instance: string) => vmChanges.declare(SCOPE, declarationOf('eth0', 'default', { instance }));
    await durable(declare('old'));
    const replaced = declare('new');
    await settled();
    await durable(Promise.all([replaced, vmChanges.remove(SCOPE, { vmId: 'a', instance: 'old' })]));
    assert.equal(pool.ofVm('a').length, 1);
  });

  it("a CNI DEL releases a guest's IP even if the preceding CNI ADD is still being stored", async () => {
    const { attachments, durable, pool } = await startService();
    const reference = { vmId: 'container', key: 'host.key', description: 'eth0' };
    const guest = { ...reference, vmId: 'guest', host: 'hv1', guest: 'web' };
    const attached = attachments.attach(SCOPE, guest, { name: 'eth0', networks: ['default'] });
    await settled();
    const detached = attachments.detach(SCOPE, reference);
    await settled();
    await durable(Promise.all([attached, detached]));
    assert.deepEqual(pool.ofVm('guest'), []);
  });

  it('declaring a VM while a hook allocates an address for it keeps a single allocation, on the declared NIC', async () => {
    const { vmChanges, allocate, durable, pool } = await startService();
    await durable(Promise.all([allocate('a'), vmChanges.declare(SCOPE, declarationOf('eth0', 'default'))]));
    assert.deepEqual(
      pool.ofVm('a').map(({ allocation }) => allocation.nic),
      ['eth0'],
    );
  });

  it('declaring a VM allocates nothing, and leaves its addresses free, if the change cannot be stored', async () => {
    const { vmChanges, commit, network, pool } = await startService();
    const declared = vmChanges.declare(SCOPE, declarationOf('eth0', 'default'));
    await settled();
    assert.deepEqual(pool.ofVm('a'), []);
    commit().fail();
    await rejects(declared, 'storage_full');
    assert.equal(network.free.count, 5n);
  });
});

async function startTwoNodes(t: TestContext) {
  const shelf = new Shelf();
  const start = (node: string) => {
    const pool = new AddressSpace();
    const store = logStore(t, new MemoryEngine(shelf), { node, reducers: reducersOf(pool) });
    return createTestApp({ store, pool, timeoutMs: 60_000 });
  };
  const first = await start('n1');
  const second = await start('n2');
  for (const [id, cidr] of Object.entries({ lan: '10.1.0.0/24', wan: '10.2.0.0/24' })) {
    await first.networks.add(SCOPE, { cidr: parseCidr(cidr)! }, id);
  }
  return [first, second] as const;
}

describe('a replacement on one node, and the removal of the old instance on another', () => {
  it('a VM that is recreated under the same ID keeps its address when a second cluster node concurrently deletes the old VM', async (t) => {
    const [first, second] = await startTwoNodes(t);
    const declare = (instance: string) => first.vmChanges.declare(SCOPE, declarationOf('eth0', 'lan', { instance }));
    const remove = () => second.vmChanges.remove(SCOPE, { vmId: 'a', instance: 'old' });
    for (const steps of [
      [() => declare('new'), remove],
      [remove, () => declare('new')],
    ]) {
      await declare('old');
      await Promise.all(steps.map((step) => step()));
      assert.equal((await second.vmDirectory.get(SCOPE, { vmId: 'a' })).nics.length, 1);
    }
  });
});

describe('two nodes that declare one VM at once, in different networks', () => {
  async function race(t: TestContext, one: Partial<Declaration>, other: Partial<Declaration>) {
    const [first, second] = await startTwoNodes(t);
    const outcomes = await Promise.allSettled([
      first.vmChanges.declare(SCOPE, declarationOf('eth0', 'lan', one)),
      second.vmChanges.declare(SCOPE, declarationOf('eth1', 'wan', other)),
    ]);
    const { nics } = await first.vmDirectory.get(SCOPE, { vmId: 'a' });
    const codes = outcomes.flatMap((each) =>
      each.status === 'rejected' ? [(each.reason as { code: string }).code] : [],
    );
    return { codes, ips: nics.flatMap(({ addresses }) => addresses.map(ipOf)) };
  }

  it('when two cluster nodes declare the same VM at once, the VM gets the NICs of one declaration, never a mix of both', async (t) => {
    const { codes, ips } = await race(t, {}, {});
    assert.deepEqual([codes, ips.length], [[], 1]);
  });

  it('when two cluster nodes declare the same VM on different hosts at once, one of the requests fails with host_mismatch', async (t) => {
    const { codes, ips } = await race(t, { report: { host: 'hv1' } }, { report: { host: 'hv2' } });
    assert.deepEqual([codes, ips.length], [['host_mismatch'], 1]);
  });
});
