import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { countUnattended } from '../../../../../src/features/clouds/drift/execution/neighbors.ts';
import { SCOPE } from '../../../../support/service.ts';
import { gate, MINUTE, startLab } from './lab.ts';

const TAGGED = { tags: { a: 'b' } };

describe('a freeze', () => {
  it("freezing a provider stops ippool's changes to that cloud until the freeze is lifted, also across a restart", async () => {
    const { interventions, creation, propose, start, workFor, status, waiting } = await startLab();
    await interventions.freeze(SCOPE, { provider: 'test', reason: 'incident' });
    const ids = [await propose(creation(1)), await propose(creation(2, { provider: 'other' }))];
    await (await start()).workFor(MINUTE);
    await workFor(0);
    assert.deepEqual(ids.map(status), ['approved', 'done']);
    assert.deepEqual(ids.map(waiting), ['The provider test is frozen by anna: incident', '']);
    assert.deepEqual(await interventions.unfreeze(SCOPE, 'test'), []);
    await workFor(0);
    assert.deepEqual(ids.map(status), ['done', 'done']);
  });

  it('a freeze on cloud changes cannot be bypassed by re-adding the provider, or by unfreezing one provider during a global freeze', async () => {
    const { interventions, providers, creation, propose, workFor, log } = await startLab();
    await interventions.freeze(SCOPE, { provider: 'test' });
    await providers.remove(SCOPE, 'test');
    await providers.set(SCOPE, { provider: 'test', provider_type: 'test', settings: {} });
    await propose(creation(1));
    await workFor(MINUTE);
    await interventions.freeze(SCOPE, {});
    await propose(creation(2, { provider: 'other' }));
    await assert.rejects(interventions.unfreeze(SCOPE, 'test'), { code: 'provider_conflict' });
    await assert.rejects(interventions.freeze(SCOPE, { provider: 'tset' }), { code: 'provider_not_found' });
    await workFor(MINUTE);
    assert.equal(log(), '');
    assert.deepEqual(await interventions.unfreeze(SCOPE, undefined), []);
  });

  for (const [point, sent] of [
    ['before call_begun', ''],
    ['after CreateSubnet', 'CreateSubnet'],
    ['after call_ended', 'CreateSubnet'],
  ]) {
    it(`a node sends no more cloud API calls while cloud changes are frozen, if another node freezes them at the step "${point}"`, async () => {
      const { life, creation, propose, start, work, workFor, finish, log, outcomes } = await startLab();
      const pause = gate();
      life.at = (reached) => reached === point && pause.pass();
      const id = await propose(creation(1, TAGGED));
      const working = work();
      await pause.reached;
      const { interventions } = await start();
      const [freeze] = await interventions.freeze(SCOPE, {});
      assert.deepEqual(freeze?.running, sent ? [id] : []);
      pause.open();
      await working;
      await workFor(60 * MINUTE, 5 * MINUTE);
      assert.deepEqual([log(), outcomes(id)], [sent, sent ? ['ok'] : []]);
      await interventions.unfreeze(SCOPE, undefined);
      assert.deepEqual([(await finish(id))?.status, log()], ['done', 'CreateSubnet AddTags']);
    });
  }

  it('freezing cloud changes stops a cloud API call that ippool has already stored as begun but has not yet sent', async () => {
    const { life, creation, propose, start, work, catchUp, outcomes, log } = await startLab();
    life.at = async (point) => {
      if (point !== 'after call_begun') return;
      await (await start()).interventions.freeze(SCOPE, {});
      await catchUp();
    };
    const id = await propose(creation());
    await work();
    assert.deepEqual([outcomes(id), log()], [['unsent'], '']);
  });
});

describe('the limits of a provider', () => {
  it('the limit on cloud changes per hour for a provider applies to all cluster nodes together', async () => {
    const { interventions, creation, propose, start, workFor, subnets, waiting } = await startLab();
    await interventions.setLimits(SCOPE, 'test', { changes_per_hour: 2 });
    const ids = [];
    for (const n of [1, 2, 3, 4, 5]) ids.push(await propose(creation(n, TAGGED)));
    await propose(creation(6, { provider: 'other' }));
    await workFor(0);
    assert.equal(waiting(ids[2] ?? ''), 'The provider test has reached its limit of 2 changes per hour');
    assert.deepEqual(await interventions.limits(SCOPE, 'test'), {
      provider: 'test',
      changes_per_hour: 2,
      changes_last_hour: 2,
    });
    const restarted = await start();
    await restarted.workFor(60 * MINUTE - 1);
    assert.deepEqual(
      subnets()
        .map(({ name }) => name)
        .sort(),
      ['w1', 'w2', 'w6'],
    );
    await restarted.workFor(1);
    assert.equal(subnets().length, 5);
  });

  it("no cloud change begins during a provider's quiet hours, but running changes may finish", async () => {
    const { interventions, doom, creation, propose, work, workFor, status, waiting } = await startLab();
    doom({ AddTags: ['throttled', undefined] });
    const begun = await propose(creation(1, TAGGED));
    await work();
    // It is 04:04 there.
    const quiet_hours = { from: '22:00', to: '05:00', time_zone: 'Europe/Berlin' };
    await interventions.setLimits(SCOPE, 'test', { quiet_hours });
    const later = await propose(creation(2));
    await workFor(55 * MINUTE);
    assert.deepEqual(
      [status(begun), waiting(later)],
      ['done', 'The provider test has quiet hours until 05:00 Europe/Berlin'],
    );
    await workFor(MINUTE);
    assert.equal(status(later), 'done');
  });

  it("setting a provider's limits on cloud changes refuses an unknown time zone, and writes nothing if the limits are unchanged", async () => {
    const { interventions, world } = await startLab();
    const { length } = world.commits;
    await assert.rejects(
      interventions.setLimits(SCOPE, 'test', {
        quiet_hours: { from: '01:00', to: '02:00', time_zone: 'Mars/Olympus' },
      }),
      {
        details: { field: 'quiet_hours.time_zone' },
      },
    );
    for (const limits of [{}, { changes_per_hour: 5 }, { changes_per_hour: 5 }, {}]) {
      await interventions.setLimits(SCOPE, 'test', limits);
    }
    assert.equal(world.commits.length, length + 2);
    assert.equal((await interventions.limits(SCOPE, 'test')).changes_per_hour, 100);
  });
});

describe('a retry', () => {
  async function halfDone() {
    const lab = await startLab();
    lab.doom({ AddTags: ['denied', undefined], DeleteSubnet: ['denied'] });
    return { ...lab, id: (await lab.execute(lab.creation(1, TAGGED))).proposal };
  }

  it('retrying a cloud subnet creation that failed halfway reuses the subnet that the first attempt left behind', async () => {
    const { interventions, proposalTable, fake, id, finish, log } = await halfDone();
    await interventions.retry(SCOPE, id, true);
    assert.deepEqual([proposalTable.all.size, countUnattended(proposalTable)], [1, 1]);
    fake.control.faults.staleMs = () => 4 * MINUTE;
    const { made } = (await interventions.retry(SCOPE, id, false)).proposal;
    assert.equal((await finish(made.proposal))?.status, 'done');
    assert.deepEqual([log(), countUnattended(proposalTable)], ['CreateSubnet (AddTags) (DeleteSubnet) AddTags', 0]);
    await assert.rejects(interventions.retry(SCOPE, made.proposal, false), { code: 'proposal_conflict' });
  });

  it('retrying a cloud change that failed halfway needs the approvals that the current policies require', async () => {
    const { interventions, policies, id, workFor, status } = await halfDone();
    await policies.remove(SCOPE, 'all');
    const { made } = (await interventions.retry(SCOPE, id, false)).proposal;
    await workFor(MINUTE);
    assert.equal(status(made.proposal), 'pending');
  });

  it('a cloud change that failed halfway no longer counts as needing attention once a user comments on its proposal', async () => {
    const { reviews, proposalTable, id } = await halfDone();
    await reviews.comment(SCOPE, id, 'deleted by hand');
    assert.equal(countUnattended(proposalTable), 0);
  });
});
