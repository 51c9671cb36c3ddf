// A cluster made with go-ipam's commands, whose members have no certificates. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { missingSeparateNodes, SeparateNodes } from '../../../support/programs/separate-nodes.ts';
import { eventually } from '../../../support/until.ts';

describe('nodes without certificates on separate machines', { skip: missingSeparateNodes() }, () => {
  let nodes: SeparateNodes;
  before(async () => {
    nodes = await SeparateNodes.make();
    await nodes.found();
  });
  after(() => nodes?.machine.stop());

  const allocate = (id: number, vm_id: string) => nodes.call(id, 'POST', '/ip/allocate', { vm_id });
  const logs = (id: number, text: string) => nodes.machine.until(`grep '${text}' node${id}.log`);

  it('members that send from other addresses than their listed ones form a healthy cluster', async () => {
    const { ip } = JSON.parse(await allocate(2, 'vm-1'));
    assert.equal(JSON.parse(await nodes.call(3, 'GET', '/ip/vm-1')).ip, ip);
    await eventually(async () => {
      const { members, clients } = await nodes.status(1);
      assert.deepEqual([members.filter(({ healthy }) => healthy).length, clients.length], [3, 3]);
    });
  });

  it("etcdctl reads nothing at a peer port, not even from a member's address, which a VM behind NAT has", async () => {
    const keys = await Promise.all([
      nodes.keysFor('stranger', 1),
      nodes.keysFor('stranger', 3),
      nodes.keysFor('node2', 1),
    ]);
    assert.deepEqual(keys, ['', '', '']);
  });

  it('a peer port refuses every request without a proof that a member confirms', async () => {
    const requests = [
      '/members',
      '/version',
      '/raft/probing',
      '/raft/stream/message/1',
      '/ippool/confirm',
      '/raft -d x',
    ];
    const claims = ['', `${nodes.addressOf(1)} 00`, `${nodes.addressOf(2)} 00`, 'stranger.example.com:5001 00', 'x'];
    const lines = claims.flatMap((claim) =>
      requests.map(
        (request) =>
          `curl -s -o /dev/null -w '%{http_code}\\n' -H 'Ippool-Member: ${claim}' http://${nodes.addressOf(1)}${request}`,
      ),
    );
    const { stdout } = await nodes.on('stranger', lines.join('\n'));
    assert.equal(stdout, '401\n'.repeat(lines.length));
    await logs(1, `refused a request in the name of the member ${nodes.addressOf(2)}`);
  });

  it('a new node that lists itself waits until it is added, and then joins', async () => {
    await nodes.configure(4, [1, 2, 3, 4]);
    await nodes.start(4);
    await logs(4, 'waiting to be added');

    await nodes.call(1, 'POST', '/cluster/nodes', { node_id: 4, addr: nodes.addressOf(4) });
    await nodes.ready(4);
    await nodes.call(4, 'GET', '/ip/vm-1');
  });

  it('a node that was removed while it was down learns that when it starts', async () => {
    await nodes.stop(4, 'KILL');
    await nodes.call(1, 'DELETE', '/cluster/nodes/4');
    await nodes.start(4);
    await logs(4, 'this node was removed from the cluster');
    await logs(4, 'exited with 0');
  });

  it('the others go on after the leader is killed, and admit it again with its new key', async () => {
    const leader = Number((await nodes.status(1)).leader_id);
    await nodes.stop(leader, 'KILL');
    await allocate((leader % 3) + 1, 'vm-2');

    await nodes.start(leader);
    await nodes.call(leader, 'GET', '/ip/vm-2');
  });

  it('the others go on while the leader is cut off, and it catches up afterward', async () => {
    const leader = Number((await nodes.status(1)).leader_id);
    await nodes.machine.run(`ip link set node${leader} nomaster`);
    await allocate((leader % 3) + 1, 'vm-3');
    await logs(leader, 'reaches only 1 of 3 nodes');

    await nodes.machine.run(`ip link set node${leader} master lan`);
    await nodes.call(leader, 'GET', '/ip/vm-3');
  });

  it('a node whose peer port is taken says so', async () => {
    const { code, stderr } = await nodes.on(
      'node1',
      'ippool server --cluster --config node1-data/cluster.json --port 0',
    );
    assert.equal(code, 70, stderr);
    assert.match(stderr, /cannot serve node1.example.com:5001: .*address already in use/);
  });

  it('the cluster forms again after all nodes have stopped', async () => {
    for (const id of [1, 2, 3]) await nodes.stop(id, 'TERM');
    for (const id of [1, 2, 3]) await nodes.start(id);
    await nodes.call(2, 'GET', '/ip/vm-3');
  });
});
