import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { MemberCalls } from '../../../../src/features/cluster/etcd-member/member-calls.ts';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../../src/features/cluster/etcd/engine.ts';
import { EtcdMembership } from '../../../../src/features/cluster/etcd-member/membership.ts';
import { REMOVED } from '../../../../src/features/cluster/log/fence.ts';
import { escapedName, FENCE, JOIN, NODE } from '../../../../src/features/cluster/log/names.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { eventually } from '../../../support/until.ts';
import { Site } from './site.ts';

/** The members as a node of an unused prefix sees them. */
function place(t: TestContext, site: Site) {
  const client = site.client(t);
  const engine = new EtcdEngine(client, site.prefix());
  const membership = new EtcdMembership({ client, engine, tls: undefined, now: () => Date.now() });
  t.after(() => membership.close());
  const valueOf = async (name: string) => (await (await engine.view()).get(name))?.value.toString();
  const write = (name: string, value = 'x') => engine.change({ put: [[name, value]] });
  return { client, membership, valueOf, write };
}

// About 1 s.
describe('EtcdMembership', { skip: missingEtcd() }, () => {
  it('the list of etcd nodes skips malformed registrations', async (t) => {
    const site = await Site.start();
    t.after(() => site.stop());
    const { write, membership } = place(t, site);
    const told = { url: 'http://a', version: '1', clock: 7 };
    const values = ['{broken', 'null', '{}', '{"clock":"x"}', '{"clock":1e300}', JSON.stringify(told)];
    for (const [n, value] of values.entries()) {
      await write(escapedName(NODE, `n${n}`), value);
    }
    assert.deepEqual(await membership.nodes(), [{ node: 'n5', ...told, process: '' }]);
  });

  it('a joining etcd member is listed under the right node name, even if an earlier join from the same endpoint was refused', async (t) => {
    const site = await Site.start();
    t.after(() => site.stop());
    const { membership } = place(t, site);
    await membership.add('6', '127.0.0.1:7006');
    await assert.rejects(membership.add('7', '127.0.0.1:7007'), { code: 'quorum_at_risk' }); // one learner at a time
    assert.equal(await membership.fenceOff('7'), false, 'the refusal has left nothing behind');
    const learner = async () => (await membership.cluster()).members.find(({ isLearner }) => isLearner);
    const first = await learner();
    assert.equal(first?.node, '6');
    await membership.remove(first.id);
    await membership.fenceOff('6');
    await membership.add('5', '127.0.0.1:7007');
    assert.equal((await learner())?.node, '5');
  });
});

describe('the members of an etcd', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  it('if etcd rejects the removal of a member, the member stays in the cluster, and its ippool node keeps its write access', async (t) => {
    const { membership, valueOf, write } = place(t, site);
    await write(escapedName(FENCE, 'm1'));
    const { members } = await membership.cluster();
    await assert.rejects(membership.remove(members[0]!.id), { code: 'quorum_at_risk' });
    assert.equal(await valueOf(escapedName(FENCE, 'm1')), 'x');
    assert.equal((await membership.cluster()).members.length, 1);
  });

  it('removing an etcd member succeeds when it is repeated, or its response was lost', async (t) => {
    const { membership, valueOf, client } = place(t, site);
    await membership.add('n2', '127.0.0.1:1');
    const { members } = await membership.cluster();
    const { id } = members.find(({ node }) => node === 'n2') ?? assert.fail();
    await new MemberCalls(client).remove(BigInt(`0x${id}`).toString()); // the attempt that nobody heard of
    await membership.remove(id);
    assert.equal((await membership.cluster()).members.length, 1);
    assert.equal(await valueOf(escapedName(JOIN, 'n2')), '127.0.0.1:1', 'for the second half');
    assert.equal(await membership.fenceOff('n2'), true, 'a node that never wrote is known by its place');
    assert.equal(await membership.fenceOff('n2'), false);
  });

  it('a change of etcd members may take longer than the timeout of other calls', async (t) => {
    const { membership, client } = place(t, site);
    await membership.add('n4', '127.0.0.1:2');
    const { members } = await membership.cluster();
    const { id } = members.find(({ node }) => node === 'n4') ?? assert.fail();
    const hasty = new EtcdClient({ endpoints: site.etcd.endpoints, timeoutMs: 100, now: () => Date.now() });
    t.after(() => hasty.close());
    const calls = new MemberCalls(hasty);
    // The first call also opens the connection, which may take longer than this client waits.
    await eventually(() => calls.list());
    const [member] = site.etcd.members;
    await member!.kill('SIGSTOP');
    const removed = calls.remove(BigInt(`0x${id}`).toString());
    await new Promise((resolve) => setTimeout(resolve, 300));
    await member!.kill('SIGCONT');
    await removed;
    assert.equal((await new MemberCalls(client).list()).members.length, 1);
  });

  it("revoking a node's right to write to etcd also removes its registration and its join request", async (t) => {
    const { membership, valueOf, write } = place(t, site);
    const fence = escapedName(FENCE, 'n3');
    const node = escapedName(NODE, 'n3');
    const join = escapedName(JOIN, 'n3');
    for (const name of [fence, node, join]) {
      await write(name);
      assert.equal(await membership.fenceOff('n3'), true, name);
      assert.deepEqual([await valueOf(node), await valueOf(join)], [undefined, undefined]);
      assert.ok([undefined, REMOVED].includes(await valueOf(fence)));
    }
    assert.equal(await valueOf(fence), REMOVED);
    assert.equal(await membership.fenceOff('n3'), false);
  });
});
