import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import type { NetworkUpdated } from '../../../../src/core/pool/events/events.ts';
import type { Network } from '../../../../src/features/ipam/networks/networks.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, rejects, SCOPE, startService } from '../../../support/service.ts';

/** Accepts a network with this description, as a client has read it. */
const described = (text: string | undefined) => (network: Network) =>
  network.settings.description === text ? undefined : new PoolError('precondition_failed', 'changed');

/** What another node commits. */
const CHANGE: NetworkUpdated = {
  type: 'network_updated',
  excluded: [],
  strategy: 'round-robin',
  description: 'theirs',
  network: ELSEWHERE.network,
  at: ELSEWHERE.at,
  actor: ELSEWHERE.actor,
  request_id: ELSEWHERE.request_id,
};

describe('a change with a precondition', () => {
  it('a conditional network update is refused if another node changes the network first', async () => {
    const { networks, store, commit, network } = await startService();
    const change = networks.update(SCOPE, 'default', { description: 'ours' }, undefined, described(undefined));
    await settled();
    const pending = commit();
    store.deliver(CHANGE);
    pending.fail(new PoolError('conflict', 'another node was first'));
    await rejects(change, 'precondition_failed');
    assert.deepEqual(store.commits, []);
    assert.equal(network.settings.description, 'theirs');
  });

  it('a conditional release is refused if the allocation has changed, and frees nothing', async () => {
    const { allocations, ask, durable, visible } = await startService();
    const id = new AllocationIds().of(await durable(ask('a')));
    const hasChanged = () => new PoolError('precondition_failed', 'changed');

    await rejects(durable(allocations.releaseById(SCOPE, id, undefined, hasChanged)), 'precondition_failed');
    assert.deepEqual(visible(), ['a']);
  });

  it('of two concurrent conditional network updates on one node, the second fails its precondition', async () => {
    const { networks, commit, network } = await startService();
    const [one, two] = ['one', 'two'].map((description) =>
      networks.update(SCOPE, 'default', { description }, undefined, described(undefined)),
    );
    await settled();
    commit().succeed();
    await one;
    await rejects(two ?? assert.fail(), 'precondition_failed');
    assert.equal(network.settings.description, 'one');
  });

  it("a cluster node that lags behind reads the other nodes' changes before it checks the precondition of a network update", async () => {
    const { networks, store, commit, network } = await startService();
    store.isShared = true;
    store.atBarrier = () => store.deliver(CHANGE);
    const change = networks.update(SCOPE, 'default', { description: 'ours' }, undefined, described('theirs'));
    await settled();
    commit().succeed();
    await change;
    assert.equal(network.settings.description, 'ours');
  });
});
