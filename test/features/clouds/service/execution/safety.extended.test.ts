import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MARK_TAG, type ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import type { ObservedSubnet } from '../../../../../src/features/observed/resource.ts';
import { LAB } from '../../provider/fake/writable.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startLab } from './lab.ts';

const CIDR = '10.0.1.0/24';
const RANGE = '10.0.2.0/24';
const PLAIN: ObservedSubnet = { kind: 'subnet', id: 's', network: 'vpc', cidrs: [CIDR, RANGE] };
const OURS = { ...PLAIN, tags: { [MARK_TAG]: 'ours' } };
const THEIRS = { ...PLAIN, tags: { [MARK_TAG]: 'theirs' } };
const UNMARKED = { provider: 'test', ...LAB, cidr: CIDR, subnet: 's' };
const ON = { ...UNMARKED, mark: 'ours' };
const DELETE = { kind: 'delete_subnet', ...ON } as const;
const REMOVE = { kind: 'remove_range', ...ON, cidr: RANGE } as const;
const CREATE = {
  kind: 'create_subnet',
  provider: 'test',
  ...LAB,
  parent: 'vpc',
  cidr: CIDR,
  name: 'n',
  mark: 'ours',
} as const;

async function attempt(action: ProviderAction, subnet: ObservedSubnet, ip?: string, may_delete?: readonly string[]) {
  const { fake, changes, execute, log } = await startLab();
  fake.put(LAB, subnet);
  if (ip) fake.put(LAB, { kind: 'address', id: 'a', ip, source: 'interface', subnet: 's' });
  if (may_delete) await changes.run(SCOPE, (origin) => [{ type: 'policy_set', name: 'old', may_delete, ...origin }]);
  return [(await execute(action)).status, log()];
}

describe('the safety of the executor', () => {
  const refused: Readonly<Record<string, Parameters<typeof attempt>>> = {
    'delete a subnet that has lost its ownership tag': [DELETE, PLAIN],
    'delete a subnet that ippool never tagged as its own': [{ kind: 'delete_subnet', ...UNMARKED }, PLAIN],
    'delete a subnet of another ippool installation': [DELETE, THEIRS],
    'delete a subnet whose CIDR differs from the approved CIDR': [DELETE, { ...OURS, cidrs: [RANGE] }],
    'delete a subnet with an unexpected CIDR, even if a policy allows the deletion': [
      DELETE,
      { ...OURS, cidrs: [RANGE] },
      undefined,
      ['s'],
    ],
    'delete a subnet that is in use': [DELETE, OURS, '10.0.1.9'],
    'delete an untagged subnet that the deletion policy does not list': [DELETE, PLAIN, undefined, ['t']],
    'remove a secondary range from a subnet without an ownership tag': [REMOVE, PLAIN],
    'remove a secondary range that is in use': [REMOVE, OURS, '10.0.2.9'],
    'create a subnet whose CIDR somebody else already uses': [{ ...CREATE, tags: { a: 'b' } }, PLAIN],
    'create a subnet whose CIDR another ippool installation uses': [CREATE, THEIRS],
    'create a subnet whose ownership tag was copied to another subnet': [CREATE, { ...OURS, cidrs: [RANGE] }],
    'create a subnet whose ownership tag and CIDR were copied to another VPC': [CREATE, { ...OURS, network: 'other' }],
    'tag a subnet that has lost its ownership tag': [{ kind: 'tag_subnet', ...ON, tags: { a: 'b' } }, THEIRS],
    'tag a subnet that no longer exists': [{ kind: 'tag_subnet', ...ON, subnet: 't', tags: { a: 'b' } }, OURS],
  };
  for (const [name, row] of Object.entries(refused)) {
    it(`an approved cloud change fails without writing to the cloud if it would ${name}`, async () =>
      assert.deepEqual(await attempt(...row), ['failed', '']));
  }

  it('an approved deletion removes an empty cloud subnet that ippool created or that a policy allows it to delete', async () => {
    assert.deepEqual(await attempt(DELETE, OURS), ['done', 'DeleteSubnet']);
    assert.deepEqual(await attempt(REMOVE, OURS, '10.0.1.9'), ['done', 'RemoveRange']);
    assert.deepEqual(await attempt(DELETE, PLAIN, undefined, ['s']), ['done', 'DeleteSubnet']);
    assert.deepEqual(await attempt(DELETE, OURS, '10.0.1.9', ['s']), ['failed', '(DeleteSubnet)']);
  });

  it('while creating a cloud subnet, ippool does not adopt a subnet that has the expected ownership tag but a different CIDR', async () => {
    const { fake, doom, propose, work, finish } = await startLab();
    doom({ CreateSubnet: ['lost_request'] });
    const id = await propose(CREATE);
    await work();
    fake.put(LAB, { ...OURS, cidrs: [RANGE] });
    const end = await finish(id);
    assert.deepEqual([end?.status, end?.subnet], ['half_done', undefined]);
  });

  it('a proposed cloud change can be withdrawn after a throttled API call, but not after a call whose outcome is unknown', async () => {
    const { doom, propose, work, reviews, status, log } = await startLab();
    doom({ CreateSubnet: ['throttled', 'lost_request'] });
    const throttled = await propose(CREATE);
    await work();
    await reviews.withdraw(SCOPE, throttled);
    const unknown = await propose(CREATE);
    await work();
    await assert.rejects(reviews.withdraw(SCOPE, unknown), { code: 'proposal_conflict' });
    assert.deepEqual([status(throttled), log()], ['withdrawn', '(CreateSubnet) (CreateSubnet)']);
  });

  it('a throttled cloud change is withdrawn instead of retried once a new policy requires more approvals', async () => {
    const { doom, propose, work, policies, finish, log } = await startLab();
    doom({ CreateSubnet: ['throttled', undefined] });
    const id = await propose(CREATE);
    await work();
    await policies.set(SCOPE, { name: 'all', approvals: 'two' });
    assert.deepEqual([(await finish(id))?.status, log()], ['withdrawn', '(CreateSubnet)']);
  });

  it("a throttled subnet deletion is not retried if the subnet has lost ippool's ownership tag in the meantime", async () => {
    const { fake, doom, propose, work, finish, log } = await startLab();
    fake.put(LAB, OURS);
    doom({ DeleteSubnet: ['throttled', undefined] });
    const id = await propose(DELETE);
    await work();
    fake.put(LAB, PLAIN);
    assert.deepEqual([(await finish(id))?.status, log()], ['failed', '(DeleteSubnet)']);
  });

  it("a change of a cloud subnet's tags fails without a write call if it would set ippool's ownership tag", async () => {
    const { fake, changes, proposals, finish, log } = await startLab();
    fake.put(LAB, PLAIN);
    const action = { kind: 'tag_subnet', ...UNMARKED, tags: { a: 'b' } } as const;
    const { made } = (await proposals.propose(SCOPE, { action }, true)).proposal;
    await changes.run(SCOPE, () => [{ ...made, action: { ...action, tags: { [MARK_TAG]: 'ours' } } }]);
    assert.deepEqual([(await finish(made.proposal))?.status, log()], ['failed', '']);
  });
});

describe('an action that fails half way', () => {
  const tagged = { ...CREATE, tags: { a: 'b' } };

  it('ippool rolls back a subnet creation if the cloud denies tagging the subnet, even if the server is killed at any step', async () => {
    for (let killAt = 0, isKilled = true; isKilled; killAt++) {
      const { doom, life, propose, finish, start, fake, subnets } = await startLab();
      doom({ AddTags: ['denied'] });
      const id = await propose(tagged);
      let count = 0;
      life.at = () => (life.isKilled = count++ === killAt);
      const end = (await finish(id)) ?? (await (await start()).finish(id));
      const effects = fake.control.calls.filter(({ effect }) => effect).map(({ operation }) => operation);
      assert.deepEqual([end?.status, effects, subnets()], ['failed', ['CreateSubnet', 'DeleteSubnet'], []]);
      assert.match(end?.reason ?? '', /AddTags is denied.*was deleted again/);
      ({ isKilled } = life);
    }
  });

  it('a failed subnet creation that cannot be rolled back is marked half done, and names the leftover subnet', async () => {
    const { doom, execute, subnets } = await startLab();
    doom({ AddTags: ['denied'], DeleteSubnet: ['denied'] });
    const { status, subnet } = await execute(tagged);
    assert.deepEqual([status, subnet], ['half_done', subnets()[0]?.id ?? 'missing']);
  });

  it('a failed subnet creation is not rolled back if the subnet is already in use, even if a policy permits the deletion', async () => {
    const { fake, site, changes, execute, subnets, log } = await startLab();
    const may_delete = ['subnet-request-1'];
    await changes.run(SCOPE, (origin) => [{ type: 'policy_set', name: 'old', may_delete, ...origin }]);
    fake.control.faults.fate = async () => {
      for (const subnet of subnets()) await site.occupy?.(subnet);
      return subnets().length > 0 ? 'denied' : undefined;
    };
    assert.deepEqual([(await execute(tagged)).status, log()], ['half_done', 'CreateSubnet (AddTags)']);
  });

  it("a change of a cloud subnet's tags is marked half done, not rolled back, if it fails halfway", async () => {
    const { fake, doom, execute, log } = await startLab();
    fake.put(LAB, { ...PLAIN, tags: { old: '' } });
    doom({ RemoveTags: ['denied'] });
    const { status } = await execute({ kind: 'tag_subnet', ...UNMARKED, tags: { a: 'b' }, untags: ['old'] });
    assert.deepEqual([status, log()], ['half_done', 'AddTags (RemoveTags)']);
  });
});
