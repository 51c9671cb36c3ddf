import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { PlanTable } from '../../../../src/features/ipam/plan/plan-table.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { rejects, requestOf, SCOPE } from '../../../support/service.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const OLD = { network: 'default' };
const VM = { owner: { vm_id: 'vm-0', nic: '' } };

/** Two nodes, and a renumbering of some VMs that has just started. */
async function start(t: TestContext, count = 2) {
  const shelf = new Shelf();
  const open = async (node: string) => {
    const pool = new AddressSpace();
    const plans = new PlanTable();
    const engine = new MemoryEngine(shelf);
    const store = logStore(t, engine, { node, reducers: reducersOf(pool, undefined, undefined, plans) });
    const app = await createTestApp({ store, pool, plans, timeoutMs: 60_000 });
    /** Lets something happen between this node's next decision and its commit. */
    const overtake = (change: () => Promise<unknown>) => {
      const append = engine.append.bind(engine);
      engine.append = async (...args) => {
        engine.append = append;
        await change();
        return append(...args);
      };
    };
    return { ...app, store, overtake };
  };
  const a = await open('n1');
  const b = await open('n2');
  await a.networks.add(SCOPE, { cidr: parseCidr('10.2.0.0/24')! }, 'new');
  await a.allocations.allocateAll(
    SCOPE,
    Array.from({ length: count }, (_, nth) => requestOf(`vm-${nth}`)),
  );
  await a.renumberings.start(SCOPE, OLD, 'new');
  await b.store.barrier();
  const networksOfVm = () => a.vms.of(SCOPE, 'vm-0').map(({ network }) => network.id);
  return { a, b, networksOfVm };
}

describe('a renumbering on two nodes', () => {
  it('if two nodes run the same network renumbering concurrently, each VM gets only one new address', async (t) => {
    const { a, b } = await start(t, 250);
    await Promise.all([a.renumberingJob.run(), b.renumberingJob.run()]);
    assert.equal((await b.renumberings.get(SCOPE, OLD)).stages.both, 250);
    assert.equal(b.pool.network('new').count, 250);
  });

  it('a network renumbering gives no new address to a VM whose old address another node has just released', async (t) => {
    const { a, b, networksOfVm } = await start(t);
    a.overtake(() => b.allocations.release(SCOPE, { ...OLD, ...VM }));
    await a.renumberingJob.run();
    assert.deepEqual(networksOfVm(), []);
  });

  it("if one cluster node renumbers a VM while another releases the VM's old address, the VM is left with no address in either network", async (t) => {
    const { a, b, networksOfVm } = await start(t);
    a.overtake(() => b.renumberingJob.run());
    await a.allocations.release(SCOPE, { ...OLD, ...VM });
    assert.deepEqual(networksOfVm(), []);
  });

  it("a network renumbering does not release a VM's old address if another node has just released the VM's new address", async (t) => {
    const { a, b, networksOfVm } = await start(t);
    await a.renumberingJob.run();
    a.overtake(() => b.allocations.release(SCOPE, { network: 'new', ...VM }));
    await rejects(a.renumberings.confirm(SCOPE, OLD, ['vm-0']), 'renumbering_conflict');
    assert.deepEqual(networksOfVm(), ['default']);
  });

  it("a cluster node's renumbering job moves no VM if another node pauses the renumbering at the same time", async (t) => {
    const { a, b, networksOfVm } = await start(t);
    a.overtake(() => b.renumberings.update(SCOPE, OLD, { status: 'paused' }));
    await a.renumberingJob.run();
    assert.deepEqual(networksOfVm(), ['default']);
  });
});
