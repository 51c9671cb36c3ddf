import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { ippool, startService } from './in-process.ts';

const cwd = mkdtempSync(join(tmpdir(), 'ippool-cluster-'));
after(() => rmSync(cwd, { recursive: true }));
const THREE = ['--initial-members', '1:a:5001,2:b:5002,3:c:5003'];

describe('ippool cluster', () => {
  it('ippool cluster join writes a cluster.json in the format of go-ipam, and prints the command that starts the node', async () => {
    const args = ['--node-id', '2', '--cluster-id', '100', '--raft-addr', 'b:5002', '--data-dir', 'two'];
    const { code, stdout, stderr } = await ippool(['cluster', 'join', ...args, ...THREE], { cwd });
    assert.equal(code, 0, stderr);
    assert.match(stdout, /ippool serve --cluster --config two\/cluster\.json/);
    assert.deepEqual(JSON.parse(readFileSync(join(cwd, 'two/cluster.json'), 'utf8')), {
      node_id: 2,
      cluster_id: 100,
      raft_addr: 'b:5002',
      api_addr: '',
      data_dir: 'two',
      join: true,
      initial_members: { '1': 'a:5001', '2': 'b:5002', '3': 'c:5003' },
      enable_single_node: false,
    });
  });

  it('ippool cluster init has the same defaults as go-ipam, an address manager that users may migrate from', async () => {
    assert.equal((await ippool(['cluster', 'init', '--single-node'], { cwd })).code, 0);
    const { node_id, cluster_id, raft_addr } = JSON.parse(
      readFileSync(join(cwd, 'ipam-cluster-data/cluster.json'), 'utf8'),
    ) as Record<string, unknown>;
    assert.deepEqual({ node_id, cluster_id, raft_addr }, { node_id: 1, cluster_id: 1, raft_addr: 'localhost:5000' });
  });

  it('ippool cluster init accepts --db as the path of the data folder', async () => {
    const { code, stderr } = await ippool(['cluster', 'init', '--single-node', '--db', 'named'], { cwd });
    assert.equal(code, 0, stderr);
    const { data_dir } = JSON.parse(readFileSync(join(cwd, 'named/cluster.json'), 'utf8')) as { data_dir: string };
    assert.equal(data_dir, 'named');
  });

  it('a repeated cluster init succeeds and changes nothing, as at every start of a container', async () => {
    const path = join(cwd, 'again/cluster.json');
    const init = ['cluster', 'init', '--data-dir', 'again', '--raft-addr', 'a:5001', ...THREE];
    assert.equal((await ippool(init, { cwd })).code, 0);
    const { ino, mtimeMs } = statSync(path);
    const { code, stderr } = await ippool(init, { cwd });
    assert.equal(code, 0, stderr);
    assert.deepEqual([statSync(path).ino, statSync(path).mtimeMs], [ino, mtimeMs]);
    assert.equal((await ippool([...init, '--cluster-id', '2'], { cwd })).code, 2);
  });

  it('cluster init does not overwrite an existing cluster.json', async () => {
    const before = readFileSync(join(cwd, 'ipam-cluster-data/cluster.json'), 'utf8');
    const { code, stderr } = await ippool(['cluster', 'init', '--single-node', '--cluster-id', '7'], { cwd });
    assert.equal(code, 2);
    assert.match(stderr, /--data-dir/);
    assert.equal(readFileSync(join(cwd, 'ipam-cluster-data/cluster.json'), 'utf8'), before);
  });

  const refused: readonly [says: string, args: readonly string[]][] = [
    ['--initial-members', ['init']],
    ['--initial-members', ['init', '--initial-members', 'a:1']],
    ['--initial-members', ['init', '--node-id', '9', ...THREE]],
    ['--raft-addr', ['init', '--raft-addr', 'a', '--single-node']],
    ['--node-id', ['init', '--node-id', '0', '--single-node']],
    ['--node-id is missing', ['join', '--raft-addr', 'b:1', ...THREE]],
    ['--raft-addr is missing', ['join', '--node-id', '2', ...THREE]],
    ['--initial-members is missing', ['join', '--node-id', '2', '--raft-addr', 'b:1']],
    ['--what', ['init', '--what']],
  ];
  for (const [says, args] of refused) {
    it(`"ippool cluster ${args.join(' ')}" is refused with the message "${says}", and creates no folder`, async () => {
      const { code, stderr } = await ippool(['cluster', ...args, '--data-dir', 'never'], { cwd });
      assert.equal(code, 2);
      assert.ok(stderr.includes(says), stderr);
      assert.equal(existsSync(join(cwd, 'never')), false);
    });
  }

  it('cluster status fails against a service that is not part of a cluster', async () => {
    const server = await startService();
    const { code, stderr } = await ippool(['cluster', 'status', '--server', server.url], { cwd });
    assert.equal(code, 1);
    assert.match(stderr, /route_not_found/);
    await server.stop();
  });
});
