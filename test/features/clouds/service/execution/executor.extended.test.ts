import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { proposalEndOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { LAB } from '../../provider/fake/writable.ts';
import { SCOPE } from '../../../../support/service.ts';
import { gate, MINUTE, startLab } from './lab.ts';

const SPEC = { provider: 'test', provider_type: 'test', settings: {} };

describe('the executor', () => {
  it('a node that is not the leader does not carry out approved cloud changes', async () => {
    const { life, creation, propose, workFor, fake } = await startLab();
    life.isLeader = false;
    await propose(creation());
    await workFor(MINUTE);
    assert.equal(fake.requests, 0);
  });

  it('a slow cloud provider does not delay approved changes at other providers', async () => {
    const { fake, creation, propose, executor, life, status } = await startLab();
    const slow = gate();
    const ended = gate();
    fake.control.faults.fate = ({ cidr }) => (cidr === '10.0.1.0/24' ? slow.pass() : undefined);
    life.at = (point) => point === 'after proposal_ended' && void ended.pass();
    const ids = [await propose(creation(1)), await propose(creation(2, { provider: 'other' }))];
    executor.poll();
    await Promise.all([slow.reached, ended.reached]);
    assert.deepEqual(ids.map(status), ['running', 'done']);
    slow.open();
    await executor.idle();
  });

  it('approved cloud changes to one subnet run in order, while changes to other subnets run concurrently', async () => {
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

  it('an approved subnet creation is withdrawn without a call to the cloud if its network has been deleted', async () => {
    const { creation, execute, log } = await startLab();
    const { status, reason } = await execute(creation(1, { block: 'net-gone' }));
    assert.deepEqual([status, reason, log()], ['withdrawn', 'The network net-gone is deleted', '']);
  });

  it('an approved cloud change whose only API call was throttled expires at its deadline instead of being retried', async () => {
    const { doom, world, creation, propose, work, status, log } = await startLab();
    doom({ CreateSubnet: ['throttled', undefined] });
    const id = await propose(creation());
    await work();
    world.now += 8 * 24 * 60 * MINUTE;
    await work();
    assert.deepEqual([status(id), log()], ['expired', '(CreateSubnet)']);
  });

  it('approved cloud changes end without further API calls when their provider is removed or reconfigured', async () => {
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

  it("an approved cloud change fails without a write call if the provider is reconfigured while ippool reads the cloud's state", async () => {
    const { fake, providers, creation, execute, log } = await startLab();
    fake.faults.intercept = () =>
      providers.set(SCOPE, { ...SPEC, settings: { url: 'elsewhere' } }).then(() => undefined);
    assert.deepEqual([(await execute(creation())).status, log()], ['failed', '']);
  });

  it('an approved cloud change waits while the cloud cannot be read, and shows why it is waiting', async () => {
    const { fake, creation, propose, workFor, finish, waiting } = await startLab();
    fake.faults.intercept = () => 'transient';
    const id = await propose(creation());
    await workFor(40 * MINUTE);
    assert.equal(waiting(id), 'The provider cannot be read: GetSubnet is transient');
    fake.faults = {};
    assert.equal((await finish(id))?.status, 'done');
  });

  it('if a cloud denies ippool\'s reads, a subnet creation ends as "failed" before the first write call, and as "half_done" after it', async () => {
    const { fake, creation, execute } = await startLab();
    fake.faults.intercept = () => (fake.control.calls.length > 0 ? 'denied' : undefined);
    assert.deepEqual(
      [(await execute(creation(1))).status, (await execute(creation(2))).status],
      ['half_done', 'failed'],
    );
  });

  it('ippool syncs a cloud account after it has created a subnet there', async (t) => {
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

  it('on shutdown, ippool records the outcome of the cloud API call in progress, and starts no further call', async () => {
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
