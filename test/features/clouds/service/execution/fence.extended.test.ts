import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { INTENT_MS, LAG_MS } from '../../../../../src/features/clouds/drift/execution/timing.ts';
import { proposalEndOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { LAB } from '../../provider/fake/writable.ts';
import { creationIn } from '../../provider/writing.ts';
import { gate, MINUTE, startLab } from './lab.ts';

/** A node is paused at a point of a creation that the fake would carry out twice. */
async function pausedAt(point: string) {
  const lab = await startLab();
  const pause = gate();
  lab.life.at = (reached) => reached === point && pause.pass();
  const id = await lab.propose(creationIn({ ...lab.site, place: LAB }, 1));
  const working = lab.work();
  await pause.reached;
  const resume = async () => {
    pause.open();
    await working;
  };
  return { ...lab, id, resume };
}

describe('a node that comes late', () => {
  for (const point of [
    'before call_begun',
    'after call_begun',
    'after CreateSubnet',
    'before call_ended',
    'after call_ended',
    'before proposal_ended',
  ]) {
    it(`a former leader that was paused at the step "${point}" does not repeat or alter a cloud change that the new leader has finished`, async () => {
      const { id, start, resume, workFor, get, log, world } = await pausedAt(point);
      const end = await (await start()).finish(id);
      await resume();
      await workFor(MINUTE);
      assert.deepEqual([end?.status, proposalEndOf(get(id)), log()], ['done', end, 'CreateSubnet']);
      const keys = world.commits.flat().map((event) => `${event.type} ${'call' in event ? Number(event.call) : ''}`);
      const recorded = keys.filter((key) => /^(call_|proposal_ended)/.test(key));
      assert.deepEqual(recorded, [...new Set(recorded)]);
    });
  }

  it('a former leader that resumes after a pause does not create a cloud subnet that the new leader has already created', async () => {
    const { id, start, resume, log, fake, status } = await pausedAt('before call_begun');
    fake.control.faults.staleMs = () => MINUTE;
    await (await start()).work();
    await resume();
    assert.deepEqual([status(id), log()], ['running', 'CreateSubnet']);
  });

  it("if checking a cloud's current state takes too long, ippool checks again before it sends an approved change", async () => {
    const { fake, world, propose, creation, work, finish, log } = await startLab();
    const id = await propose(creation());
    fake.control.faults.staleMs = () => ((world.now += LAG_MS), 0);
    await work();
    assert.equal(log(), '');
    fake.control.faults.staleMs = () => 0;
    assert.equal((await finish(id))?.status, 'done');
  });

  it('a former leader that resumes after a pause still records the outcome of the cloud API call that it had sent', async () => {
    const { id, start, resume, outcomes } = await pausedAt('after CreateSubnet');
    await (await start()).finish(id);
    await resume();
    assert.deepEqual(outcomes(id), ['ok']);
  });

  it('a new leader does not repeat a cloud API call that the paused former leader may still send', async () => {
    const { id, start, resume, log, fake } = await pausedAt('before CreateSubnet');
    const successor = await start();
    await successor.workFor(6 * MINUTE);
    fake.control.faults.staleMs = () => 5 * MINUTE;
    await resume();
    assert.deepEqual([(await successor.finish(id))?.status, log()], ['done', 'CreateSubnet']);
  });

  const fences: Readonly<Record<string, (lab: Awaited<ReturnType<typeof pausedAt>>) => unknown>> = {
    'the call was prepared too long ago': ({ world }) => (world.now += INTENT_MS),
    'its machine was suspended for too long': ({ life }) => (life.aheadMs = INTENT_MS),
    'the node is no longer the leader': ({ life }) => (life.isLeader = false),
  };
  for (const [reason, fence] of Object.entries(fences)) {
    it(`a node records a prepared cloud API call as unsent if ${reason}, so that another node can send the call at once`, async () => {
      const lab = await pausedAt('after call_begun');
      fence(lab);
      await lab.resume();
      assert.deepEqual([lab.outcomes(lab.id), lab.log()], [['unsent'], '']);
      await (await lab.start()).work();
      assert.equal(lab.log(), 'CreateSubnet');
    });
  }

  it('each cloud API call is sent once, even if two nodes both believe that they are the leader', async () => {
    const { start, site, propose, workFor, log, subnets } = await startLab();
    for (const n of [1, 2, 3]) await propose({ ...creationIn({ ...site, place: LAB }, n), tags: { a: 'b' } });
    await Promise.all([workFor(MINUTE, 1000), (await start()).workFor(MINUTE, 1000)]);
    assert.deepEqual([subnets().length, log().split(' ').length], [3, 6]);
  });
});
