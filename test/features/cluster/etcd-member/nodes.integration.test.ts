import assert from 'node:assert/strict';
import { readlinkSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { ClusterStatus } from '../../../../src/api/schemas/cluster.ts';
import { REAL_LIMITS_ENV } from '../../../support/limit.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { until } from '../../../support/until.ts';

/** Whether three nodes are registered, and no election is going on. */
function isSettled({ clients, has_leader, members }: ClusterStatus): boolean {
  return clients.length === 3 && has_leader && members.every(({ healthy }) => healthy);
}

// About 25 s: etcd adds or removes members only after all have been up for 5 s.
describe('three nodes with their own etcd members', { skip: missingEtcd() }, () => {
  let nodes: OwnMembers;
  before(async () => {
    nodes = await OwnMembers.prepare(3, [], REAL_LIMITS_ENV);
    await nodes.startAll();
  });
  after(() => nodes.remove());

  it('three nodes with their own etcd members allocate addresses as one service', async () => {
    const allocated = await Promise.all(
      [1, 2, 3].map(async (id) => {
        const response = await nodes.call(id, 'POST', '/ip/allocate', { vm_id: `vm-${id}` });
        assert.equal(response.status, 201);
        return ((await response.json()) as { ip: string }).ip;
      }),
    );
    assert.equal(new Set(allocated).size, 3);
    for (const id of [1, 2, 3]) {
      const allocation = await nodes.call(id, 'GET', '/ip/vm-2');
      assert.equal(((await allocation.json()) as { ip: string }).ip, allocated[1]);
    }
  });

  it("every node reports the same cluster status, in go-ipam's format", async () => {
    let status = await nodes.status(2);
    let other = await nodes.status(3);
    await until('both see all nodes, in one term', async () => {
      status = await nodes.status(2);
      other = await nodes.status(3);
      return status.term === other.term && [status, other].every(isSettled);
    });
    assert.equal(status.cluster_id, 100);
    assert.equal(status.node_id, 2);
    assert.equal(status.has_leader, true);
    assert.ok([1, 2, 3].includes(Number(status.leader_id)));
    assert.equal(status.role, status.leader_id === 2 ? 'leader' : 'follower');
    assert.deepEqual(
      status.nodes,
      [...nodes.addresses].map(([id, address]) => ({
        node_id: id,
        raft_addr: address,
        is_leader: id === status.leader_id,
      })),
    );
    for (const { healthy, lag, db_size_bytes, alarms, raft_index } of status.members) {
      assert.equal(healthy, true);
      assert.ok(lag !== null && lag < 100);
      assert.ok(Number(db_size_bytes) > 0 && Number(raft_index) > 0);
      assert.deepEqual(alarms, []);
    }
    assert.deepEqual([other.leader_id, other.nodes], [status.leader_id, status.nodes]);
    assert.equal(other.config_change_id, status.config_change_id);
  });

  it('the cluster API refuses to add an invalid or existing node, or to remove an unknown node', async () => {
    const refused = async (method: string, path: string, body?: object) => {
      const response = await nodes.call(1, method, path, body);
      return [response.status, ((await response.json()) as { code: string }).code];
    };
    assert.deepEqual(await refused('POST', '/cluster/nodes', { node_id: 4 }), [400, 'invalid_request']);
    assert.deepEqual(await refused('POST', '/cluster/nodes', { node_id: 0, addr: 'a:1' }), [400, 'invalid_request']);
    assert.deepEqual(await refused('POST', '/cluster/nodes', { node_id: 4, addr: 'a' }), [400, 'invalid_request']);
    assert.deepEqual(await refused('POST', '/cluster/nodes', { node_id: 2, addr: 'a:1' }), [409, 'node_exists']);
    const addr = nodes.addresses.get(3);
    assert.deepEqual(await refused('POST', '/cluster/nodes', { node_id: 4, addr }), [409, 'node_exists']);
    assert.deepEqual(await refused('DELETE', '/cluster/nodes/9'), [404, 'node_not_found']);
  });

  it('a cluster adds a fourth node, first as a learner, and removes it', async () => {
    const [port = 0] = await freePorts(1);
    const addr = `127.0.0.1:${port}`;
    assert.equal((await nodes.call(1, 'POST', '/cluster/nodes', { node_id: 4, addr })).status, 204);
    const added = (await nodes.status(2)).members.find(({ node_id }) => node_id === 4);
    assert.deepEqual([added?.role, added?.healthy, added?.raft_addr], ['learner', false, addr]);
    nodes.addresses.set(4, addr);
    await nodes.configure(4);
    await nodes.start(4); // resolves when it serves, and then it can vote
    assert.notEqual((await nodes.status(4)).role, 'learner');
    const allocation = await nodes.call(4, 'GET', '/ip/vm-2');
    assert.equal(allocation.status, 200);

    const ended = nodes.node(4).exited;
    assert.equal((await nodes.call(1, 'DELETE', '/cluster/nodes/4')).status, 204);
    assert.equal((await nodes.status(1)).nodes.length, 3);
    assert.equal((await ended).code, 0);
    assert.match(nodes.node(4).stderr(), /^ippool: this node was removed from the cluster/);
    await assert.rejects(nodes.start(4), /exited with 0: ippool: this node was removed from the cluster/);
    nodes.addresses.delete(4);
  });

  it('added nodes, removed nodes, and leader changes appear in the audit log and in the events', async () => {
    // A node records a new leader only at its next poll.
    for (const path of ['/audit?limit=1000', '/events?limit=1000']) {
      await until(`${path} has node 4 and the leader`, async () => {
        const { leader_id } = await nodes.status(1);
        const response = await nodes.call(1, 'GET', path);
        if (response.status === 503) return false; // during an election
        const entries = (await response.json()) as { type?: string; action?: string; resource: string }[];
        const changes = entries.map(({ type, action, resource }) => `${type ?? action} ${resource}`);
        const expected = ['member_added 4', 'member_removed 4', `leader_changed ${leader_id}`];
        return expected.every((change) => changes.includes(change));
      });
    }
  });

  it("a node's etcd exits when the node is killed", async () => {
    const own = nodes.processesOf(3);
    const others = [...nodes.processesOf(1), ...nodes.processesOf(2)];
    assert.ok(own.length > 0);
    await nodes.node(3).kill('SIGKILL');
    await until('the etcd of node 3 is gone', () => nodes.processesOf(3).length === 0);
    assert.deepEqual([...nodes.processesOf(1), ...nodes.processesOf(2)], others);
  });

  it('a three-node cluster continues without one node, and refuses a change that would lose the quorum', async () => {
    await until('two allocate', async () => {
      return (await nodes.call(1, 'POST', '/ip/allocate', { vm_id: 'vm-a' })).ok;
    });
    await until('the third is reported as down', async () => {
      return (await nodes.status(1)).members.some(({ node_id, healthy }) => node_id === 3 && !healthy);
    });
    const refusal = async (method: string, path: string, body?: object) => {
      const response = await nodes.call(1, method, path, body);
      return [response.status, ((await response.json()) as { code: string }).code];
    };
    assert.deepEqual(await refusal('DELETE', '/cluster/nodes/2'), [409, 'quorum_at_risk']);
    const five = { node_id: 5, addr: '127.0.0.1:1' };
    assert.deepEqual(await refusal('POST', '/cluster/nodes', five), [409, 'quorum_at_risk']);
    assert.deepEqual(await refusal('DELETE', '/cluster/nodes/5'), [404, 'node_not_found'], 'nothing is left of it');
    assert.equal((await nodes.status(1)).nodes.length, 3);
  });

  it('a cluster node that is started again serves the existing allocations', async () => {
    await nodes.start(3);
    const allocation = await nodes.call(3, 'GET', '/ip/vm-a');
    assert.equal(allocation.status, 200);
  });

  it('a node exits when its etcd does, and logs the reason', async () => {
    const pid = nodes.processesOf(3).find((id) => readlinkSync(`/proc/${id}/exe`).endsWith('/etcd'));
    assert.ok(pid);
    const ended = nodes.node(3).exited;
    process.kill(pid, 'SIGKILL');
    assert.equal((await ended).code, 70);
    assert.match(nodes.node(3).stderr(), /etcd member of this node \(node 3\) exited/);
  });

  it('a node and its etcd shut down cleanly on SIGTERM', async () => {
    const { code } = await nodes.node(2).stop();
    assert.equal(code, 0);
    assert.deepEqual(nodes.processesOf(2), []);
  });
});
