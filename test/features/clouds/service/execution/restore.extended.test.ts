import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SCOPE } from '../../../../support/service.ts';
import { MINUTE, startLab } from './lab.ts';
import { startNode, World } from './nodes.ts';

describe('the state of a backup', () => {
  it("a backup includes which providers have their cloud changes frozen, and each provider's limits on changes", async () => {
    const { interventions, reducers } = await startLab();
    const freezes = await interventions.freeze(SCOPE, { provider: 'test' });
    const limits = await interventions.setLimits(SCOPE, 'other', { changes_per_hour: 3 });
    const world = new World();
    world.commits.push([...reducers.snapshot().events]);
    const { interventions: loaded } = await startNode(world, () => assert.fail());
    assert.deepEqual([await loaded.freezes(SCOPE), await loaded.limits(SCOPE, 'other')], [freezes, limits]);
  });

  it("restoring a backup suspends ippool's changes to clouds, and the approved proposals in the backup are never carried out", async () => {
    const { policies, reducers, world, creation, propose, interventions, workFor, status, log } = await startLab();
    const approved = await propose(creation(1));
    await policies.set(SCOPE, { name: 'careful', provider: 'other', approvals: 'one' });
    const pending = await propose(creation(2, { provider: 'other' }));
    world.commits.push(reducers.afterRestore(world.now));
    const later = await propose(creation(3));
    await workFor(MINUTE);
    assert.deepEqual([approved, pending, later].map(status), ['half_done', 'pending', 'approved']);
    await interventions.unfreeze(SCOPE, undefined);
    await workFor(MINUTE);
    assert.deepEqual([status(later), log()], ['done', 'CreateSubnet']);
  });

  it('restoring a backup does not freeze cloud changes if ippool is not set up to change any cloud', async () => {
    const { policies, reducers, world } = await startLab();
    await policies.remove(SCOPE, 'all');
    assert.deepEqual(
      reducers.afterRestore(world.now).map(({ type }) => type),
      ['loss_noticed'],
    );
  });
});
