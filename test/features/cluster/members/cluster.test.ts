import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { Cluster, type ClusterOptions } from '../../../../src/features/cluster/members/cluster.ts';
import type { LiveNode, Member } from '../../../../src/features/cluster/membership.ts';
import { FakeMembership, member, UNPROBED } from '../../../support/fake-membership.ts';

const SCOPE = { actor: 'test', requestId: 'r' };
const DOWN = { state: undefined };

function cluster(members: FakeMembership, { ownsMembers = false, ...more }: Partial<ClusterOptions> = {}): Cluster {
  return new Cluster({ membership: members, node: '1', name: undefined, ownsMembers, ...UNPROBED, ...more });
}

describe('cluster.status', () => {
  it('if etcd members disagree about the leader, the cluster status shows the leader of the newest Raft term', async () => {
    const old = member('1');
    const late = { ...old, state: { ...old.state!, leader: 'a3', term: 1 } };
    const found = await cluster(new FakeMembership([late, member('2'), member('3')])).status(SCOPE);
    assert.equal(found.leader?.id, 'a1');
    assert.equal(found.own?.id, 'a1');
    assert.equal(found.cluster, 'cafe');
  });

  it('the cluster status reports no leader if no etcd member knows of one', async () => {
    const lost = member('1');
    const alone = { ...lost, state: { ...lost.state!, leader: undefined } };
    assert.equal((await cluster(new FakeMembership([alone])).status(SCOPE)).leader, undefined);
  });
});

describe('a probe', () => {
  const silent = (...ids: string[]) => ({
    probe: {
      member: (address: string) => Promise.resolve(!ids.some((id) => address === member(id).address)),
      node: ({ node }: LiveNode) => Promise.resolve(!ids.includes(node)),
    },
  });

  it('the cluster status shows a killed node as not responding, although the store still lists the node as live', async () => {
    const members = new FakeMembership([member('10'), member('2'), member('1')]);
    members.nodes = () => Promise.resolve(['10', '2', '1'].map(live));
    const found = await cluster(members, silent('10')).status(SCOPE);
    assert.deepEqual(
      found.members.map(({ node, responds, state }) => [node, responds, state !== undefined]),
      [
        ['1', true, true],
        ['2', true, true],
        ['10', false, false],
      ],
    );
    assert.deepEqual(
      found.nodes?.map(({ node }) => node),
      ['1', '2'],
    );
  });

  it('right after the leader is killed, the cluster status shows no leader, and a removal that would lose the quorum fails', async () => {
    const members = new FakeMembership([member('1'), member('2'), member('3')]);
    const service = cluster(members, { ...silent('1'), node: '2' });
    assert.equal((await service.status(SCOPE)).leader, undefined);
    await assert.rejects(service.remove(SCOPE, '3'), { code: 'quorum_at_risk' });
    assert.deepEqual(members.calls, []);
  });

  const live = (node: string): LiveNode => ({ node, url: 'http://a', version: '1', clock: 7, process: '' });
});

describe('the removal of the leader', () => {
  for (const step of ['remove', 'fenceOff'] as const) {
    it(`removing the cluster's leader retries the step ${step} and succeeds if an election interrupts that step`, async () => {
      const members = new FakeMembership([member('1'), member('2'), member('3')]);
      const call = members[step].bind(members);
      let attempts = 0;
      members[step] = ((name: string) =>
        ++attempts === 1 ? Promise.reject(new PoolError('store_unavailable', 'no leader')) : call(name)) as never;
      await cluster(members, { node: '2', settleMs: 60_000 }).remove(SCOPE, '1');
      assert.deepEqual([attempts, members.calls.length], [2, 2]);
    });
  }
});

describe('a change of the members that etcd refuses', () => {
  /** etcd refuses a number of attempts to add a node. */
  const refusing = (times: number, ...more: Member[]) => {
    const members = new FakeMembership([member('1'), ...more]);
    const add = members.add.bind(members);
    let attempts = 0;
    members.add = (node, address) =>
      ++attempts <= times ? Promise.reject(new PoolError('quorum_at_risk', 'unhealthy')) : add(node, address);
    return { members, attempts: () => attempts };
  };

  it('if etcd rejects a new cluster member although all existing members are up, ippool retries adding the member', async () => {
    const { members } = refusing(1);
    await cluster(members, { settleMs: 60_000 }).add(SCOPE, '2', '10.0.0.2:5001');
    assert.deepEqual(members.calls, ['add 2 10.0.0.2:5001']);
  });

  it('if etcd keeps refusing a new cluster member, ippool gives up at once when an existing member is down, or else after a timeout', async () => {
    const down = refusing(9, member('2', DOWN));
    await assert.rejects(cluster(down.members, { settleMs: 60_000 }).add(SCOPE, '3', 'a:1'), {
      code: 'quorum_at_risk',
    });
    assert.equal(down.attempts(), 1);
    await assert.rejects(cluster(refusing(9).members, { settleMs: 1 }).add(SCOPE, '3', 'a:1'), {
      code: 'quorum_at_risk',
    });
  });
});

describe('cluster.remove', () => {
  const table = [
    { what: 'one of three nodes', up: [1, 2, 3], down: [], leaving: '3', code: undefined },
    { what: 'the node of three that is down', up: [1, 2], down: [3], leaving: '3', code: undefined },
    { what: 'one of three nodes while another is down', up: [1, 2], down: [3], leaving: '2', code: 'quorum_at_risk' },
    { what: 'one of two nodes', up: [1, 2], down: [], leaving: '2', code: undefined },
    { what: 'the only node', up: [1], down: [], leaving: '1', code: 'quorum_at_risk' },
    { what: 'one of five nodes while two are down', up: [1, 2, 3], down: [4, 5], leaving: '1', code: 'quorum_at_risk' },
    { what: 'one of five nodes while one is down', up: [1, 2, 3, 4], down: [5], leaving: '1', code: undefined },
    { what: 'an unknown node', up: [1, 2, 3], down: [], leaving: '9', code: 'node_not_found' },
  ] as const;
  for (const { what, up, down, leaving, code } of table) {
    it(`cluster.remove ${code === undefined ? 'removes' : 'refuses'} ${what}`, async () => {
      const members = new FakeMembership([
        ...up.map((id) => member(String(id))),
        ...down.map((id) => member(String(id), DOWN)),
      ]);
      const removed = cluster(members).remove(SCOPE, leaving);
      if (code === undefined) {
        await removed;
        assert.deepEqual(members.calls, [`remove a${leaving}`, `fence ${leaving}`]);
      } else {
        await assert.rejects(removed, { code });
        assert.ok(!members.calls.some((requested) => requested.startsWith('remove')));
        if (code === 'quorum_at_risk') assert.deepEqual(members.calls, []);
      }
    });
  }

  it("a cluster node can be removed by its etcd member ID or its address, which also blocks the node's further writes", async () => {
    for (const named of ['a3', '10.0.0.3:5001']) {
      const members = new FakeMembership([member('1'), member('2'), member('3')]);
      await cluster(members).remove(SCOPE, named);
      assert.deepEqual(members.calls, ['remove a3', 'fence 3']);
    }
  });

  it('a non-voting etcd member (learner) can be removed from the cluster while it is down', async () => {
    const members = new FakeMembership([member('1'), member('2', { isLearner: true, ...DOWN })]);
    await cluster(members).remove(SCOPE, '2');
    assert.deepEqual(members.calls, ['remove a2', 'fence 2']);
  });

  it("removing a cluster node that is not an etcd member blocks the node's further writes", async () => {
    const members = new FakeMembership([member('1')]);
    members.fences.add('host-a');
    await cluster(members).remove(SCOPE, 'host-a');
    assert.deepEqual(members.calls, ['fence host-a']);
  });

  it("a cluster node keeps its registration and its write access if etcd refuses to remove the node's member", async () => {
    const members = three();
    members.remove = () => Promise.reject(new PoolError('quorum_at_risk', 'unhealthy cluster'));
    await assert.rejects(cluster(members).remove(SCOPE, '3'), { code: 'quorum_at_risk' });
    assert.deepEqual([...members.fences], ['3']);
    assert.deepEqual(members.calls, []);
  });

  it('removing a cluster node can be completed by a retry if the first attempt removed the etcd member and then failed', async () => {
    for (const named of ['3', 'a3', '10.0.0.3:5001']) {
      const members = three();
      const fenceOff = members.fenceOff.bind(members);
      members.fenceOff = () => Promise.reject(AWAY);
      await assert.rejects(cluster(members).remove(SCOPE, named), AWAY);
      assert.deepEqual([...members.fences], ['3']);
      members.fenceOff = fenceOff;
      await cluster(members).remove(SCOPE, '3');
      assert.deepEqual([...members.fences], []);
      await assert.rejects(cluster(members).remove(SCOPE, '3'), { code: 'node_not_found' });
    }
  });

  it('removing a cluster node succeeds on a retry after etcd was unreachable, whether or not the first attempt removed the etcd member', async () => {
    for (const hasCounted of [true, false]) {
      const members = three();
      const remove = members.remove.bind(members);
      members.remove = async (id) => {
        if (hasCounted) await remove(id);
        throw AWAY;
      };
      await assert.rejects(cluster(members).remove(SCOPE, '3'), AWAY);
      assert.deepEqual([...members.fences], ['3']);
      members.remove = remove;
      await cluster(members).remove(SCOPE, '3');
      assert.deepEqual([members.members.map(({ node }) => node), [...members.fences]], [['1', '2'], []]);
    }
  });

  const AWAY = new PoolError('store_unavailable', 'no answer');

  /** Three members that are up. The node of the third has written something. */
  function three(): FakeMembership {
    const members = new FakeMembership([member('1'), member('2'), member('3')]);
    members.fences.add('3');
    return members;
  }
});

describe('cluster.add', () => {
  it('adding a node to the cluster is refused if a member already has that name or address', async () => {
    const members = new FakeMembership([member('1')]);
    await assert.rejects(cluster(members).add(SCOPE, '1', 'x:1'), { code: 'node_exists' });
    await assert.rejects(cluster(members).add(SCOPE, '2', '10.0.0.1:5001'), { code: 'node_exists' });
    assert.deepEqual(members.calls, []);
  });

  it('ippool tries to promote a new etcd member from learner to voter until the member has caught up, and then stops trying', async () => {
    const members = new FakeMembership([member('1')]);
    const service = cluster(members);
    await service.tend();
    await service.add(SCOPE, '2', '10.0.0.2:5001');
    await service.tend();
    await service.tend();
    members.ready.add('a2');
    await service.tend();
    await service.tend();
    assert.deepEqual(members.calls, ['add 2 10.0.0.2:5001', 'promote a2', 'promote a2', 'promote a2']);
  });

  it('a cluster node promotes an etcd learner that another node has added, but only if ippool runs the etcd members itself', async () => {
    const members = new FakeMembership([member('1'), member('2', { isLearner: true })]);
    await cluster(members).tend();
    assert.deepEqual(members.calls, []);
    await cluster(members, { ownsMembers: true }).tend();
    assert.deepEqual(members.calls, ['promote a2']);
  });
});
