import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MARK_TAG } from '../../../../../src/features/clouds/drift/action.ts';
import { proposalStatusOf } from '../../../../../src/features/clouds/drift/proposals/proposal.ts';
import { DriftReports } from '../../../../../src/features/clouds/service/drift/reports.ts';
import { LAB, refused, startLab } from './site.ts';

const CIDR = '10.0.1.0/24';
const THEIRS = { kind: 'subnet', id: 'theirs', name: 'db', network: 'vpc', cidrs: ['10.0.2.0/24'], zone: 'a' } as const;
const IMPORT = { remedy: 'import', dry_run: false };

/** With a subnet that ippool has created and the plan no longer has, and one of somebody else, who has copied its mark. */
async function startUnmanaged() {
  const lab = await startLab();
  await lab.realized(CIDR, 'web');
  await lab.update('web', { realize: false });
  await lab.remove('/networks/web');
  lab.fake.put(LAB, { ...THEIRS, tags: { [MARK_TAG]: lab.subnets()[0]?.tags?.[MARK_TAG] ?? '' } });
  await lab.sync();
  return lab;
}

/** With the active network web, which has a VM but no subnet. The provider reserves .1 to .3, and proposals need an approval. */
async function startMissing() {
  const reservedIn = () => ({ gateway: '10.0.1.1', reserved: ['10.0.1.2', '10.0.1.3'] });
  const lab = await startLab({ writer: () => ({ reservedIn }) });
  await lab.add(CIDR, { name: 'web', ...LAB });
  await lab.give({ network_id: 'web', vm_id: 'old', ip: '10.0.1.9' });
  await lab.sync();
  await lab.require('one');
  const propose = async () => (await lab.propose({ action: 'create_subnet', dry_run: false })).results[0]?.proposal;
  return { lab, propose };
}

describe('a proposal from drift', () => {
  for (const status of ['rejected', 'withdrawn', 'expired'] as const) {
    it(`a proposal to create the subnet of an active network changes nothing, also if it ends as "${status}"`, async () => {
      const { lab, propose } = await startMissing();
      const shown = async () => ({ ...(await lab.show('web')), updated_at: undefined });
      const before = await shown();
      const drifts = await lab.drifts();

      const proposal = await propose();
      assert.deepEqual({ ...(await shown()), realization: undefined }, { ...before, realization: undefined });
      assert.deepEqual(await lab.lines(), [`missing ${CIDR}`]);

      await lab.end(proposal, status, 'not now');
      await lab.settle();
      assert.deepEqual([await shown(), await lab.drifts()], [before, drifts]);
      await lab.give({ network_id: 'web', vm_id: 'new' });
    });
  }

  it("an active network serves VMs and can be edited while its subnet is proposed, and gets the provider's settings with the subnet", async () => {
    const { lab, propose } = await startMissing();
    const proposal = await propose();
    await lab.give({ network_id: 'web', vm_id: 'new', ip: '10.0.1.10' });
    await lab.update('web', { description: 'the shop' });

    await lab.approve(proposal);
    await lab.settle();
    const { status, gateway, realization } = await lab.show('web');
    assert.deepEqual([status, gateway, realization?.state], ['active', '10.0.1.1', 'realized']);
    assert.equal((await lab.give({ network_id: 'web', vm_id: 'next' })).ip, '10.0.1.4');
  });

  it('a proposal to create a subnet is withdrawn if a VM has since got an address that the provider reserves', async () => {
    const { lab, propose } = await startMissing();
    const proposal = await propose();
    await lab.give({ network_id: 'web', vm_id: 'new', ip: '10.0.1.2' });
    await lab.approve(proposal);
    await lab.settle();
    assert.deepEqual([[...lab.proposalTable.all.values()].map(proposalStatusOf), lab.calls()], [['withdrawn'], []]);
  });

  it("a network's subnet is linked even if a VM has got the gateway's address during the creation", async () => {
    const { lab, propose } = await startMissing();
    await lab.approve(await propose());
    for (let round = 0; lab.proposalTable.open.size > 0; round++) {
      assert.ok(round < 20, 'the proposal does not end');
      await lab.execute();
      lab.pass(30_000);
    }
    await lab.give({ network_id: 'web', vm_id: 'new', ip: '10.0.1.1' });
    await lab.settle();
    const { gateway, realization } = await lab.show('web');
    assert.deepEqual([gateway, realization?.state], [null, 'realized']);
  });

  it('a network that release 1.2.0 has left reserved after a rejected proposal can be made active again', async () => {
    const { lab, propose } = await startMissing();
    const proposal = await propose();
    await lab.update('web', { status: 'reserved' });
    await lab.end(proposal, 'rejected', 'no');
    await lab.settle();
    await lab.update('web', { status: 'active' });
    await lab.give({ network_id: 'web', vm_id: 'new' });
    assert.deepEqual(await lab.lines(), [`missing ${CIDR}`]);
  });

  it('a proposal to fix drift recreates a deleted cloud subnet with its former name, VPC, and zone', async () => {
    const lab = await startLab();
    lab.fake.put(LAB, THEIRS);
    await lab.sync();
    await lab.ok(lab.post('/drift/remedies', IMPORT));
    lab.fake.remove(LAB, 'subnet', 'theirs');
    await lab.sync();
    const [{ id, action, proposal } = assert.fail()] = await lab.drifts();
    assert.deepEqual([action, proposal], ['create_subnet', null]);
    const dry = await lab.propose({ action });
    assert.deepEqual(
      [dry.dry_run, dry.proposed, dry.results[0]?.proposal, lab.proposalTable.open.size],
      [true, 1, null, 0],
    );
    const { results } = await lab.propose({ action, ids: [id], dry_run: false, reason: 'an accident' });
    const { made } = lab.proposalTable.open.get(results[0]?.proposal ?? '') ?? assert.fail();
    assert.deepEqual([made.drift, made.severity, made.reason], [id, 'warning', 'an accident']);
    assert.equal((await lab.drifts())[0]?.proposal, made.proposal);
    assert.equal((await lab.propose({ action, dry_run: false })).unchanged, 1);
    await lab.settle();
    assert.deepEqual(
      lab.subnets().map(({ name, network, zone }) => [name, network, zone]),
      [['db', 'vpc', 'a']],
    );
    assert.deepEqual([(await lab.show('db')).status, await lab.lines()], ['active', []]);
  });

  it('a proposal to fix drift creates the cloud subnet of a network whose subnet was deleted or never existed', async () => {
    const lab = await startLab();
    const { realization } = await lab.realized(CIDR, 'web');
    await lab.add('10.0.3.0/24', LAB);
    await lab.sync();
    lab.fake.remove(LAB, 'subnet', realization?.subnet ?? '');
    await lab.sync();
    assert.equal((await lab.propose({ action: 'create_subnet' }, '?network=web')).proposed, 1);
    assert.equal((await lab.propose({ action: 'create_subnet', dry_run: false })).proposed, 2);
    await lab.settle();
    await lab.sync();
    assert.deepEqual([lab.subnets().length, await lab.lines()], [2, []]);
  });

  it('proposing fixes for several drift findings compares ippool with the clouds only once', async (t) => {
    const lab = await startLab();
    for (const cidr of ['10.0.3.0/24', '10.0.4.0/24', '10.0.5.0/24']) await lab.add(cidr, LAB);
    await lab.sync();
    const latest = t.mock.method(DriftReports.prototype, 'latest');
    assert.equal((await lab.propose({ action: 'create_subnet', dry_run: false })).proposed, 3);
    assert.equal(latest.mock.callCount(), 1);
  });

  it('a proposal to fix drift deletes a cloud subnet only if ippool created the subnet or a policy explicitly allows its deletion', async () => {
    const lab = await startUnmanaged();
    assert.deepEqual(
      (await lab.drifts()).map(({ action }) => action),
      ['delete_subnet', null],
    );
    const { results } = await lab.propose({ action: 'delete_subnet', dry_run: false });
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ['proposed', 'failed'],
    );
    assert.match(results[1]?.description ?? '', /did not create the subnet theirs/);
    await lab.settle();
    assert.deepEqual(
      lab.subnets().map(({ id }) => id),
      ['theirs'],
    );
    await lab.commit({ type: 'policy_set', name: 'old', may_delete: ['theirs'], at: 0, actor: '', request_id: '' });
    await lab.sync();
    assert.equal((await lab.propose({ action: 'delete_subnet', dry_run: false })).proposed, 1);
    await lab.settle();
    assert.deepEqual(lab.subnets(), []);
  });

  it("ippool refuses to restore a deleted network while a proposal to delete the network's cloud subnet is open", async () => {
    const lab = await startUnmanaged();
    await lab.propose({ action: 'delete_subnet', dry_run: false });
    await refused(lab.post('/networks/web/restore'), 'network_realized', /withdraw the proposal/);
  });

  for (const [how, path, body] of [
    ['imported', '/drift/remedies', IMPORT],
    ['added', '/networks', { cidr: CIDR }],
  ] as const) {
    it(`a proposal to delete a cloud subnet that has no network in ippool is withdrawn if a network with the subnet's CIDR is then ${how}`, async () => {
      const lab = await startUnmanaged();
      await lab.propose({ action: 'delete_subnet', dry_run: false });
      await lab.ok(lab.post(path, body));
      await lab.settle();
      assert.deepEqual(
        [[...lab.proposalTable.all.values()].map(proposalStatusOf), lab.subnets().length],
        [['done', 'withdrawn'], 2],
      );
    });
  }

  it("a proposal to fix drift makes a cloud subnet's tags match the network's labels, and leaves ippool's ownership tag", async () => {
    const lab = await startLab();
    await lab.realized(CIDR, 'web', { labels: { team: 'shop', tier: 'a' } });
    const [subnet = assert.fail()] = lab.subnets();
    const mark = { [MARK_TAG]: subnet.tags?.[MARK_TAG] ?? '' };
    lab.fake.put(LAB, { ...subnet, tags: { ...mark, team: 'other', stray: 'x' } });
    await lab.sync();
    const [{ id, action } = assert.fail()] = await lab.drifts();
    assert.equal((await lab.propose({ action: 'create_subnet', ids: [id] })).failed, 1);
    await lab.propose({ action, dry_run: false });
    await lab.settle();
    await lab.sync();
    assert.deepEqual([lab.subnets()[0]?.tags, await lab.lines()], [{ ...mark, team: 'shop', tier: 'a' }, []]);
  });
});
