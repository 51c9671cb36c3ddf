import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { drain } from '../../support/drain.ts';
import { settled } from '../../support/manual-store.ts';
import { ELSEWHERE, ipOf, isPending, rejects, SCOPE, startService, requestOf } from '../../support/service.ts';

/** @param gone number of VMs before a, b, and c that are in no list */
async function start(gone = 0) {
  const service = await startService('10.0.0.0/16', { strategy: 'lowest' });
  const requests = Array.from({ length: gone }, (_, i) => requestOf(`gone-${i}`));
  const outcomes = service.bulk.allocate(SCOPE, requests);
  const allocated = (async () => {
    while ((await outcomes.next()).done !== true);
  })();
  await drain(service.store, allocated);
  for (const vm_id of ['a', 'b', 'c']) await service.hold(vm_id);
  const run = (live: readonly string[], more: { dryRun?: boolean; network?: string } = {}) =>
    service.hostLists.reconcile(SCOPE, {
      network: undefined,
      vmIdPrefix: undefined,
      tag: undefined,
      live: new Set(live),
      graceSeconds: 0,
      dryRun: false,
      force: true,
      ...more,
    });
  const missing = async (running: ReturnType<typeof run>) => {
    await drain(service.store, running);
    return (await running).missing.map(({ allocation, released }) => [allocation.vm_id, released]);
  };
  return { ...service, run, missing };
}

/** The decisions after the first commit. */
const startSliced = () => start(500);

describe('reconciliation.run', () => {
  it('the cleanup of vanished VMs (reconcile) ignores an allocation that is still being stored', async () => {
    const { run, allocate, commit } = await start();
    const requested = allocate('new');
    await settled();
    const { missing: found } = await run(['a', 'b', 'c']);
    assert.deepEqual(found, []);
    commit().succeed();
    await requested;
  });

  it("the cleanup of vanished VMs (reconcile) waits for a VM's request in progress, and then spares that VM's allocation", async () => {
    const { run, missing, allocate, commit, visible } = await start();
    assert.deepEqual(await missing(run(['a', 'b'])), [['c', false]]);
    const again = allocate('c', 'alive'); // a VM that makes a request is alive
    await settled();
    const running = run(['a', 'b']);
    assert.equal(await isPending(running), true);
    commit().succeed();
    await again;
    assert.deepEqual(await missing(running), [['c', false]]);
    assert.deepEqual(visible(), ['a', 'b', 'c']);
  });

  it('the cleanup of vanished VMs (reconcile) skips an allocation that is being released at the same time', async () => {
    const { run, release, commit, missing, visible } = await start();
    await missing(run(['a', 'b']));
    const released = release('c');
    await settled();
    const running = run(['a', 'b']);
    assert.equal(await isPending(running), true);
    commit().succeed();
    await released;
    assert.deepEqual(await missing(running), []);
    assert.deepEqual(visible(), ['a', 'b']);
  });

  it('the cleanup of vanished VMs (reconcile) does not free an address that has gone to another VM during the run', async () => {
    const { run, missing, store, visible } = await startSliced();
    await missing(run(['a', 'b']));
    const running = run(['a', 'b']);
    await store.untilCommit(); // the first five hundred; c comes after them
    // Another writer releases the address of c and allocates it to d.
    const ip = '10.0.1.248';
    store.deliver({ type: 'ip_released', ...ELSEWHERE, vm_id: 'c', ip });
    store.deliver({ type: 'ip_allocated', ...ELSEWHERE, at: ELSEWHERE.at + 5, vm_id: 'd', ip });
    const found = await missing(running);
    assert.deepEqual([found.length, found.every(([, released]) => released)], [500, true]);
    assert.deepEqual(visible(), ['a', 'b', 'd']);
  });

  it('the cleanup of vanished VMs (reconcile) skips a network that is removed during the run', async () => {
    const { run, missing, store, add, allocations, durable, pool } = await startSliced();
    await add('10.9.0.0/24', 'nine');
    const allocated = await durable(allocations.allocate(SCOPE, requestOf('z', { network: 'nine' })));
    const running = run(['a', 'b', 'c']);
    await store.untilCommit();
    const event = { type: 'ip_released', ...ELSEWHERE, network: 'nine', vm_id: 'z', ip: ipOf(allocated) } as const;
    store.deliver(event, { ...ELSEWHERE, type: 'network_removed', network: 'nine', cidr: '10.9.0.0/24' });
    assert.equal(pool.find('nine'), undefined);
    const found = await missing(running);
    assert.equal(found.length, 500);
    assert.ok(!found.some(([vm_id]) => vm_id === 'z'));
  });

  it('the cleanup of vanished VMs (reconcile) frees at most 500 addresses per commit', async () => {
    const { run, missing, store } = await start(1200);
    await missing(run(['a', 'b', 'c']));
    const running = run(['a', 'b', 'c']);
    assert.deepEqual(await drain(store, running), [500, 500, 200]);
    assert.equal((await running).missing.filter(({ released }) => released).length, 1200);
  });

  it('the cleanup of vanished VMs (reconcile) fails if the store is full, and leaves the allocations for the next run', async () => {
    const { run, missing, commit, visible } = await start();
    await missing(run(['a', 'b']));
    const running = run(['a', 'b']);
    await settled();
    commit().fail();
    await rejects(running, 'storage_full');
    assert.deepEqual(visible(), ['a', 'b', 'c']);
    assert.deepEqual(await missing(run(['a', 'b'])), [['c', true]]);
  });
});
