import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RemedyReport } from '../../../../../src/api/schemas/drift.ts';
import type { Network } from '../../../../../src/api/schemas/networks.ts';
import { observationKey } from '../../../../../src/features/observed/key.ts';
import { FORGET_MS } from '../../../../../src/features/observed/reading.ts';
import { runAdvice } from '../../../../cli/remedies/advice.ts';
import { NOW } from '../../../../support/app.ts';
import { LAB, type Lab, REALIZE, refused, startLab } from './site.ts';

const CIDR = '10.0.1.0/24';
const isGone = async (lab: Lab, name = 'web') => (await lab.get(`/networks/${name}`)).status === 404;

async function start() {
  const lab = await startLab();
  const { id, realization } = await lab.realized(CIDR, 'web');
  await lab.sync();
  return { ...lab, id, subnet: realization?.subnet ?? '' };
}

describe('the deletion of a realized network', () => {
  it('decommissioning a network deprecates it, deletes its cloud subnet after approval, and only then frees its address range', async () => {
    const lab = await start();
    await lab.require('one');
    const dry = await lab.ok(lab.post<Network>('/networks/web/decommission'));
    assert.deepEqual(
      [dry.dry_run, dry.realization?.confirmation?.calls[0]?.operation, (await lab.show('web')).status],
      [true, 'DeleteSubnet', 'active'],
    );
    const { status, realization } = await lab.decommission('web');
    assert.deepEqual([status, realization?.state], ['deprecated', 'deleting']);
    assert.equal((await lab.decommission('web')).realization?.proposal, realization?.proposal);
    await refused(lab.post('/networks', { cidr: CIDR }), 'network_overlap');
    await refused(lab.remove('/networks/web?purge=true'), 'network_realized', /when the proposal prop-\w+ is done/);
    await lab.approve(realization?.proposal);
    await lab.settle();
    assert.deepEqual([lab.subnets(), await isGone(lab), await lab.lines()], [[], true, []]);
    assert.deepEqual([lab.proposalTable.realizations.all.size, lab.proposalTable.realizations.marks.size], [0, 0]);
    const restored = await lab.ok(lab.post<Network>('/networks/web/restore'));
    assert.deepEqual([restored.status, restored.realization, await lab.lines()], ['deprecated', undefined, []]);
    await lab.require('none');
    await lab.update('web', REALIZE);
    await lab.settle();
    assert.deepEqual([(await lab.show('web')).status, lab.subnets().length], ['active', 1]);
  });

  for (const part of ['network', 'subnet']) {
    it(`trying to delete only the ${part} of a network with a cloud subnet advises the decommission command, which deletes both`, async () => {
      const lab = await start();
      const other = await lab.realized('10.0.2.0/24', 'db');
      const { text } = await (part === 'network'
        ? lab.remove('/networks/web')
        : lab.post('/proposals', {
            kind: 'delete_subnet',
            observation: observationKey('lab', LAB, 'subnet', lab.subnet),
          }));
      const follow = async (...flags: string[]) => {
        const { code, stderr } = await runAdvice(text, 'network decommission', ['--server', lab.url, ...flags]);
        assert.equal(code, 0, stderr);
        await lab.settle();
        return [await isGone(lab), await isGone(lab, 'db'), lab.subnets().map(({ id }) => id)];
      };
      assert.deepEqual(await follow(), [false, false, [lab.subnet, other.realization?.subnet]]);
      assert.deepEqual(await follow('--apply'), [true, false, [other.realization?.subnet]]);
    });
  }

  it("the forced deletion of a network with a cloud subnet fails before it releases any of the network's allocations", async () => {
    const lab = await startLab({ atOnce: 2 });
    const { id } = await lab.realized(CIDR, 'web');
    for (const vm_id of 'abc') await lab.ok(lab.post('/allocations', { network: 'web', vm_id }));
    await lab.update('web', { drain: true });
    await refused(lab.remove('/networks/web?force=true'), 'network_realized', /decommission/);
    assert.equal(lab.pool.network(id).count, 3);
  });

  it('restoring a network cancels the pending deletion of its cloud subnet, and a new deletion is refused once the network has allocations', async () => {
    const lab = await start();
    await lab.decommission('web');
    const { status, realization } = await lab.ok(lab.post<Network>('/networks/web/restore'));
    assert.deepEqual([status, realization?.state, lab.proposalTable.open.size], ['active', 'realized', 0]);
    await lab.give({ network_id: 'web', vm_id: 'vm' });
    await refused(lab.post('/networks/web/decommission'), 'network_in_use');
  });

  it('decommissioning a network cannot be cancelled once the call to delete its cloud subnet has been sent', async () => {
    const lab = await start();
    await lab.decommission('web');
    const refusals: Promise<void>[] = [];
    lab.fake.control.faults.fate = async () => {
      refusals.push(refused(lab.post('/networks/web/restore'), 'network_realized', /wait/));
      refusals.push(refused(lab.patch('/networks/web', { realize: false }), 'network_realized', /wait/));
      await Promise.allSettled(refusals);
      return undefined;
    };
    await lab.settle();
    assert.deepEqual([(await Promise.all(refusals)).length, await isGone(lab)], [2, true]);
  });

  it("if a cloud subnet cannot be deleted because it is still in use, ippool keeps the subnet's network and shows the reason", async () => {
    const lab = await start();
    lab.fake.put(LAB, { kind: 'address', id: 'a', ip: '10.0.1.9', source: 'interface', subnet: lab.subnet });
    await lab.decommission('web');
    await lab.settle();
    const { status, realization } = await lab.show('web');
    assert.deepEqual([status, realization?.state], ['deprecated', 'deletion_failed']);
    assert.match(realization?.problem ?? '', /1 address/);
    lab.fake.remove(LAB, 'address', 'a');
    await lab.decommission('web');
    await lab.settle();
    assert.ok(await isGone(lab));
  });

  it('decommissioning a network before its cloud subnet exists deletes the network without any call to the cloud', async () => {
    const lab = await startLab();
    await lab.add(CIDR, { name: 'web', ...REALIZE });
    await refused(lab.remove('/networks/web'), 'network_realized', /decommission/);
    await lab.decommission('web');
    await lab.settle();
    assert.deepEqual([await isGone(lab), lab.calls(), lab.proposalTable.realizations.all.size], [true, [], 0]);
  });

  it('correcting drift deletes a network whose ippool-created cloud subnet was deleted outside ippool', async () => {
    const lab = await start();
    lab.fake.remove(LAB, 'subnet', lab.subnet);
    await lab.sync();
    assert.equal(
      (await lab.ok(lab.post<RemedyReport>('/drift/remedies', { remedy: 'correct', dry_run: false }))).applied,
      1,
    );
    const { all, marks } = lab.proposalTable.realizations;
    assert.deepEqual([await isGone(lab), all.size, marks.size], [true, 0, 1]);
    lab.pass(FORGET_MS + 1);
    await lab.sync();
    lab.proposalTable.all.clear();
    await lab.follower.run();
    assert.equal(marks.size, 0);
  });

  it('ippool refuses to delete a network without deleting the cloud subnet created for it, even if the latest sync missed that subnet', async () => {
    const lab = await startLab();
    await lab.realized(CIDR, 'web');
    const [subnet = assert.fail()] = lab.subnets();
    lab.fake.remove(LAB, 'subnet', subnet.id);
    await lab.sync();
    lab.fake.put(LAB, subnet);
    await refused(lab.remove('/networks/web'), 'network_realized');
    await lab.decommission('web');
    await lab.settle();
    assert.deepEqual([lab.subnets(), await isGone(lab)], [[], true]);
  });

  it("an unanswered call to delete a cloud subnet is not retried if the subnet's network has gained allocations meanwhile", async () => {
    const lab = await start();
    await lab.decommission('web');
    lab.fake.control.faults.fate = () => 'lost_request';
    await lab.execute();
    lab.fake.control.faults.fate = () => undefined;
    const exported = await lab.ok(lab.get<object>('/export'));
    const allocations = [{ network: lab.id, ip: '10.0.1.9', vm_id: 'vm', allocated_at: new Date(NOW).toISOString() }];
    await lab.ok(lab.post('/import', { ...exported, allocations }));
    await lab.settle();
    assert.deepEqual([lab.subnets().length, (await lab.show('web')).realization?.state], [1, 'deletion_failed']);
  });

  it('a network and its cloud subnet cannot be deleted while another network represents a secondary CIDR of that subnet', async () => {
    const lab = await start();
    const pods = await lab.realized('10.0.8.0/22', 'pods', {
      range_of: 'web',
      provider: undefined,
      labels: { for: 'pods' },
    });
    assert.deepEqual(
      [pods.status, pods.realization?.range_of, pods.realization?.subnet],
      ['active', lab.id, lab.subnet],
    );
    assert.deepEqual(await lab.lines(), []);
    await lab.sync();
    assert.deepEqual(await lab.lines(), []);
    await refused(lab.post('/networks/web/decommission'), 'network_realized', new RegExp(pods.id));
    for (const name of ['pods', 'web']) {
      await lab.decommission(name);
      await lab.settle();
      assert.deepEqual([await isGone(lab, name), await lab.lines()], [true, []]);
    }
    assert.deepEqual(lab.calls().slice(1), ['AddRange 10.0.8.0/22', 'RemoveRange 10.0.8.0/22', `DeleteSubnet ${CIDR}`]);
  });
});

describe('a realized network', () => {
  it('ippool refuses to split, resize, move, or merge a network for which it has created a cloud subnet, even in a dry run', async () => {
    const lab = await start();
    await lab.add('10.0.0.0/24', { name: 'neighbor', gateway: 'first', ...LAB });
    const before = lab.store.commits.length;
    for (const query of ['', '?force=true', '?purge=true']) {
      await refused(lab.remove(`/networks/web${query}`), 'network_realized');
    }
    for (const body of [{ cidr: '10.0.1.0/25' }, { account: 'aws:1' }, { region: null }, { gateway: 'last' }]) {
      await refused(lab.patch('/networks/web', body), 'network_realized');
      await refused(lab.patch('/networks/web', { ...body, ...REALIZE }), 'network_realized');
    }
    const reshapes = {
      'web/split': { prefix_length: 25, gateway: 'first' },
      'web/resize': { cidr: '10.0.1.0/25' },
      'web/move': { vrf: 'blue' },
      'neighbor/merge': { prefix_length: 23 },
    };
    for (const [path, body] of Object.entries(reshapes)) {
      for (const dry_run of [true, false]) {
        await refused(lab.post(`/networks/${path}`, { ...body, dry_run }), 'network_realized', /--no-realize/);
      }
    }
    assert.equal(lab.store.commits.length, before);
  });

  it('a network stays attached to its cloud subnet when its container is deleted or a network with the same CIDR is imported', async () => {
    const lab = await start();
    const other = await startLab();
    await other.add(CIDR, { name: 'other' });
    await lab.ok(lab.post('/import', await other.ok(other.get<object>('/export'))));
    assert.equal((await lab.remove('/networks/10.0.0.0%2F16')).status, 204);
    assert.equal((await lab.show('web')).realization?.state, 'realized');
  });

  it('after somebody enlarges a cloud subnet that ippool created, correcting the drift enlarges the network to match', async () => {
    const lab = await start();
    lab.fake.put(LAB, { ...(lab.subnets()[0] ?? assert.fail()), cidrs: ['10.0.0.0/23'] });
    await lab.sync();
    await lab.ok(lab.post('/drift/remedies', { remedy: 'correct', dry_run: false }));
    assert.deepEqual([(await lab.show('web')).cidr, await lab.lines()], ['10.0.0.0/23', []]);
  });

  it('during a renumbering, the source network keeps its cloud subnet, and the target network cannot be decommissioned', async () => {
    const lab = await start();
    await lab.realized('10.0.2.0/24', 'new');
    await lab.give({ network_id: 'web', vm_id: 'vm' });
    await lab.ok(lab.post('/networks/web/renumbering', { to: 'new' }));
    await refused(lab.post('/networks/new/decommission'), 'renumbering_conflict');
    assert.equal((await lab.show('web')).realization?.state, 'realized');
  });

  it('a network can detach from its cloud subnet without deleting it, and attach again', async () => {
    const lab = await start();
    assert.equal((await lab.update('web', { realize: false })).realization, undefined);
    assert.equal((await lab.update('web', REALIZE)).realization?.state, 'realized');
    await lab.update('web', { realize: false });
    assert.equal((await lab.remove('/networks/web')).status, 204);
    await lab.settle();
    assert.deepEqual([lab.calls(), await lab.lines()], [[`CreateSubnet ${CIDR}`], [`unmanaged ${CIDR}`]]);
  });

  it("a network cannot be reattached to its cloud subnet with a CIDR or gateway address that differs from the subnet's", async () => {
    const lab = await start();
    await lab.update('web', { realize: false });
    await refused(lab.patch('/networks/web', { ...REALIZE, cidr: '10.0.0.0/23' }), 'network_realized', /CIDR/);
    await refused(lab.patch('/networks/web', { ...REALIZE, gateway: 'last' }), 'network_realized', /10.0.1.1/);
  });

  it('a network imported from a cloud subnet that ippool did not create cannot be turned into a realized network', async () => {
    const lab = await startLab();
    lab.fake.put(LAB, { kind: 'subnet', id: 'theirs', name: 'web', network: 'vpc', cidrs: [CIDR] });
    await lab.sync();
    await lab.ok(lab.post('/drift/remedies', { remedy: 'import', dry_run: false }));
    await refused(lab.patch('/networks/web', REALIZE), 'invalid_request', /did not create/);
  });
});
