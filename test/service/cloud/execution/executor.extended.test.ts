import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { proposalEndOf } from '../../../../src/drift/proposals/proposal.ts';
import { LAB } from '../../../provider/fake/writable.ts';
import { SCOPE } from '../../../support/service.ts';
import { gate, MINUTE, startLab } from './lab.ts';

const SPEC = { provider: 'test', provider_type: 'test', settings: {} };

describe('the executor', () => {
  it('the proposal executor does nothing on a node that is not the leader', async () => {
    const { life, creation, propose, workFor, fake } = await startLab();
    life.isLeader = false;
    await propose(creation());
    await workFor(MINUTE);
    assert.equal(fake.requests, 0);
  });

  it('a slow provider does not delay the proposals of other providers', async () => {
    const { fake, creation, propose, executor, life, status } = await startLab();
    const [slow, ended] = [gate(), gate()];
    fake.control.faults.fate = ({ cidr }) => (cidr === '10.0.1.0/24' ? slow.pass() : undefined);
    life.at = (point) => point === 'after proposal_ended' && void ended.pass();
    const ids = [await propose(creation(1)), await propose(creation(2, { provider: 'other' }))];
    executor.poll();
    await Promise.all([slow.reached, ended.reached]);
    assert.deepEqual(ids.map(status), ['running', 'done']);
    slow.open();
    await executor.idle();
  });

  it('the executor applies changes to one subnet in order, and to other subnets concurrently', async () => {
    const { doom, created, creation, propose, work, workFor, status, waiting, log } = await startLab();
    const target = await created();
    doom({ AddTags: ['lost_request', undefined] });
    const first = await propose({ kind: 'tag_subnet', ...target, tags: { a: 'b' } });
    const second = await propose({
      kind: 'add_range',
      ...target,
      provider: 'other',
      cidr: '10.0.9.0/24',
      name: 'pods',
    });
    const third = await propose(creation(2));
    await work();
    assert.deepEqual([first, second, third].map(status), ['running', 'approved', 'done']);
    assert.match(waiting(second), new RegExp(first));
    await workFor(15 * MINUTE);
    assert.equal(log(), 'CreateSubnet (AddTags) CreateSubnet AddTags AddRange');
  });

  it('the executor withdraws a proposal whose network is gone, without calling the provider', async () => {
    const { creation, execute, log } = await startLab();
    const { status, reason } = await execute(creation(1, { block: 'net-gone' }));
    assert.deepEqual([status, reason, log()], ['withdrawn', 'The network net-gone is deleted', '']);
  });

  it('a proposal whose calls were all throttled can expire', async () => {
    const { doom, world, creation, propose, work, status, log } = await startLab();
    doom({ CreateSubnet: ['throttled', undefined] });
    const id = await propose(creation());
    await work();
    world.now += 8 * 24 * 60 * MINUTE;
    await work();
    assert.deepEqual([status(id), log()], ['expired', '(CreateSubnet)']);
  });

  it('the executor ends the proposals of a provider that is removed or changed', async () => {
    const { doom, providers, creation, propose, work, workFor, get, log } = await startLab();
    doom({ CreateSubnet: ['lost_request', undefined] });
    const running = await propose(creation(1));
    await work();
    const approved = await propose(creation(2, { provider: 'other' }));
    await providers.set(SCOPE, { ...SPEC, settings: { url: 'elsewhere' } });
    await providers.remove(SCOPE, 'other');
    await workFor(MINUTE);
    assert.deepEqual(
      [running, approved].map((id) => `${proposalEndOf(get(id))?.status}: ${proposalEndOf(get(id))?.reason}`),
      [
        'half_done: The provider test has other settings than when this was proposed',
        'failed: The provider other has been removed',
      ],
    );
    assert.equal(log(), '(CreateSubnet)');
  });

  it('the executor sends no call if the provider is changed while it is being read', async () => {
    const { fake, providers, creation, execute, log } = await startLab();
    fake.faults.intercept = () =>
      providers.set(SCOPE, { ...SPEC, settings: { url: 'elsewhere' } }).then(() => undefined);
    assert.deepEqual([(await execute(creation())).status, log()], ['failed', '']);
  });

  it('the executor waits while a provider cannot be read, and says so', async () => {
    const { fake, creation, propose, workFor, finish, waiting } = await startLab();
    fake.faults.intercept = () => 'transient';
    const id = await propose(creation());
    await workFor(40 * MINUTE);
    assert.equal(waiting(id), 'The provider cannot be read: GetSubnet is transient');
    fake.faults = {};
    assert.equal((await finish(id))?.status, 'done');
  });

  it('a proposal fails if reads are denied, and is half done if only the read-back is denied', async () => {
    const { fake, creation, execute } = await startLab();
    fake.faults.intercept = () => (fake.control.calls.length > 0 ? 'denied' : undefined);
    assert.deepEqual(
      [(await execute(creation(1))).status, (await execute(creation(2))).status],
      ['half_done', 'failed'],
    );
  });

  it('the executor triggers a sync of the account after a change', async (t) => {
    const { providers, syncs, observed, world, created } = await startLab();
    t.after(() => syncs.close());
    const sync = async () => {
      world.now += MINUTE;
      await syncs.poll();
      await syncs.idle();
      return observed.sources.get('test')?.syncs.at(-1);
    };
    await providers.set(SCOPE, { ...SPEC, interval_seconds: 86_400 });
    await sync();
    await created();
    const { accounts, counts } = (await sync()) ?? {};
    assert.deepEqual([accounts, counts?.created], [[LAB.account], 1]);
  });

  it('on shutdown, the executor records the outcome of the running call and starts no other', async () => {
    const { fake, creation, propose, executor, outcomes } = await startLab();
    const slow = gate();
    fake.control.faults.fate = slow.pass;
    const id = await propose(creation(1, { tags: { a: 'b' } }));
    executor.poll();
    await slow.reached;
    const closed = executor.close();
    slow.open();
    await closed;
    assert.deepEqual(outcomes(id), ['ok']);
  });
});
