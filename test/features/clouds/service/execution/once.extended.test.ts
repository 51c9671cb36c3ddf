import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MAX_ATTEMPTS } from '../../../../../src/features/clouds/drift/execution/step.ts';
import { begunCallsOf, proposalEventsOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { writableFake } from '../../provider/fake/writable.ts';
import { runKillPoints } from '../../provider/kill-points.ts';
import { SCOPE } from '../../../../support/service.ts';
import { MINUTE, startLab } from './lab.ts';
import { World } from './nodes.ts';

describe('a call of the executor', () => {
  it("a call to a cloud API is recorded before it is sent, and afterwards with its outcome and the cloud's request ID", async () => {
    const { world, creation, execute, calls, subnets } = await startLab();
    const before = world.commits.length;
    const end = await execute(creation());
    const events = world.commits.slice(before).flat();
    assert.deepEqual(
      events.map(({ type }) => type),
      ['proposal_made', 'call_begun', 'call_ended', 'proposal_ended'],
    );
    assert.deepEqual(events[2], {
      ...events[2],
      operation: 'CreateSubnet',
      outcome: 'ok',
      provider_request_id: 'request-1',
    });
    assert.deepEqual([end.status, end.subnet], ['done', subnets()[0]?.id]);
    assert.deepEqual(calls, ['test CreateSubnet ok']);
  });

  it('a call that changes a cloud is not sent without the approval that the policy requires', async () => {
    const { changes, creation, propose, workFor, status, log, fake } = await startLab();
    await changes.run(SCOPE, (origin) => [{ type: 'policy_removed', name: 'all', ...origin }]);
    const proposal = await propose(creation());
    await workFor(MINUTE);
    assert.deepEqual([status(proposal), fake.requests], ['pending', 0]);
    await changes.run(SCOPE, (origin) => [{ type: 'proposal_approved', proposal, person: 'ben', ...origin }]);
    await workFor(0);
    assert.deepEqual([status(proposal), log()], ['done', 'CreateSubnet']);
  });

  it("a successful call to create a cloud subnet is never repeated, even if the cloud's reads never show the subnet", async () => {
    const { fake, creation, execute, log } = await startLab();
    fake.control.faults.staleMs = () => 59 * MINUTE;
    assert.equal((await execute(creation())).status, 'half_done');
    assert.equal(log(), 'CreateSubnet');
  });

  it('a cloud API call whose outcome is unknown is repeated after 12 minutes, with the same idempotency token', async () => {
    const { fake, doom, creation, propose, workFor, log, waiting } = await startLab();
    doom({ CreateSubnet: ['lost_request', undefined] });
    const id = await propose(creation(1, { tags: { a: 'b' } }));
    await workFor(12 * MINUTE - 1);
    assert.equal(log(), '(CreateSubnet)');
    assert.match(waiting(id), /outcome of CreateSubnet is not known/);
    await workFor(MINUTE);
    assert.equal(log(), '(CreateSubnet) CreateSubnet AddTags');
    const [first, second, third] = fake.control.calls.map(({ token }) => token);
    assert.ok(first === second && second !== third);
  });

  it('a cloud API call whose outcome is unknown is not repeated early when the wall clock jumps ahead', async () => {
    const { doom, creation, propose, workFor, log, life } = await startLab();
    doom({ CreateSubnet: ['lost_request', undefined] });
    await propose(creation());
    await workFor(MINUTE);
    life.aheadMs = 60 * MINUTE;
    await workFor(MINUTE);
    assert.equal(log(), '(CreateSubnet)');
  });

  it('a subnet creation counts as done if the cloud refuses the retry because the first attempt had worked', async () => {
    const { fake, doom, creation, execute, log } = await startLab();
    doom({ CreateSubnet: ['lost_response', undefined] });
    fake.control.faults.staleMs = () => 15 * MINUTE;
    assert.equal((await execute(creation())).status, 'done');
    assert.equal(log(), 'CreateSubnet (CreateSubnet)');
  });

  it('a cloud subnet is not created again after a lost response if ippool has seen the subnet and somebody then deleted it', async () => {
    const { fake, site, doom, creation, propose, work, finish, log, subnets } = await startLab();
    doom({ CreateSubnet: ['lost_response', undefined], AddTags: ['throttled'] });
    const id = await propose(creation(1, { tags: { a: 'b' } }));
    await work();
    fake.remove(site.place, 'subnet', subnets()[0]?.id ?? '');
    assert.equal((await finish(id))?.status, 'half_done');
    assert.equal(log(), 'CreateSubnet (AddTags)');
  });

  it('ippool gives up creating a cloud subnet after three unanswered API calls, and sets the proposal\'s status to "half_done"', async () => {
    const { doom, creation, execute, log } = await startLab();
    doom({ CreateSubnet: ['lost_request'] });
    assert.equal((await execute(creation())).status, 'half_done');
    assert.equal(log(), '(CreateSubnet) (CreateSubnet) (CreateSubnet)');
  });

  it('a call that the cloud keeps throttling is retried with growing delays, and the change fails after a limited number of attempts', async () => {
    const { doom, creation, propose, finish, get } = await startLab();
    doom({ CreateSubnet: ['throttled'] });
    const id = await propose(creation());
    assert.equal((await finish(id, 1000))?.status, 'failed');
    const times = begunCallsOf(get(id)).map(({ at }) => at / 1000);
    assert.equal(times.length, MAX_ATTEMPTS);
    const waits = times.slice(1).map((at, index) => Math.round(at - (times[index] ?? 0)));
    for (const [index, wait] of waits.entries()) {
      const longest = Math.min(300, 2 ** index);
      assert.ok(wait >= longest / 2 && wait <= longest, `wait ${index} is ${wait} s`);
    }
    assert.ok(new Set(waits.slice(10)).size > 1, 'there is no jitter');
  });

  it('the outcome of a cloud API call that could not be stored is recorded once the store is available again', async () => {
    const { life, creation, propose, work, finish, get, log } = await startLab();
    life.at = (point) =>
      point === 'before call_ended' && Promise.reject(new PoolError('store_unavailable', 'It is away'));
    const id = await propose(creation());
    await work();
    life.at = undefined;
    assert.equal((await finish(id))?.status, 'done');
    assert.deepEqual(
      [proposalEventsOf(get(id), 'call_ended')[0]?.provider_request_id, log()],
      ['request-1', 'CreateSubnet'],
    );
  });

  it("a newly created subnet is deleted on request even if the cloud's reads do not show the subnet yet", async () => {
    const { fake, created, execute, log } = await startLab();
    const target = await created();
    fake.control.faults.staleMs = () => 4 * MINUTE;
    assert.equal((await execute({ kind: 'delete_subnet', ...target })).status, 'done');
    assert.equal(log(), 'CreateSubnet DeleteSubnet');
  });

  // All kinds, with throttling and faults, are in test/features/clouds/provider/fake/kill-points.faults.test.ts.
  it('a call that changes a cloud takes effect once, at whatever point the ippool node is killed', async () => {
    const world = new World();
    const site = writableFake(() => world.now);
    const { cidrs } = await runKillPoints(site, { world, kinds: [], isThrottled: () => false });
    assert.equal(site.fake.control.calls.length, 1 + 2 * cidrs.length);
  });
});
