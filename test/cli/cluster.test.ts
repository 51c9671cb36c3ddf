import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';
import { startServer } from '../support/server.ts';

const cwd = mkdtempSync(join(tmpdir(), 'ippool-cluster-'));
after(() => rmSync(cwd, { recursive: true }));
const THREE = ['--initial-members', '1:a:5001,2:b:5002,3:c:5003'];

describe('ippool cluster', () => {
  it('writes the cluster.json of go-ipam, and says what comes next', async () => {
    const args = ['--node-id', '2', '--cluster-id', '100', '--raft-addr', 'b:5002', '--data-dir', 'two'];
    const { code, stdout, stderr } = await runCli(['cluster', 'join', ...args, ...THREE], { cwd });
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

  it('has the defaults of go-ipam', async () => {
    assert.equal((await runCli(['cluster', 'init', '--single-node'], { cwd })).code, 0);
    const { node_id, cluster_id, raft_addr } = JSON.parse(
      readFileSync(join(cwd, 'ipam-cluster-data/cluster.json'), 'utf8'),
    ) as Record<string, unknown>;
    assert.deepEqual({ node_id, cluster_id, raft_addr }, { node_id: 1, cluster_id: 1, raft_addr: 'localhost:5000' });
  });

  it('accepts --db for the folder, as other commands do', async () => {
    const { code, stderr } = await runCli(['cluster', 'init', '--single-node', '--db', 'named'], { cwd });
    assert.equal(code, 0, stderr);
    const { data_dir } = JSON.parse(readFileSync(join(cwd, 'named/cluster.json'), 'utf8')) as { data_dir: string };
    assert.equal(data_dir, 'named');
  });

  it('changes nothing and succeeds when it runs again, as at every start of a container', async () => {
    const path = join(cwd, 'again/cluster.json');
    const init = ['cluster', 'init', '--data-dir', 'again', '--raft-addr', 'a:5001', ...THREE];
    assert.equal((await runCli(init, { cwd })).code, 0);
    const { ino, mtimeMs } = statSync(path);
    const { code, stderr } = await runCli(init, { cwd });
    assert.equal(code, 0, stderr);
    assert.deepEqual([statSync(path).ino, statSync(path).mtimeMs], [ino, mtimeMs]);
    assert.equal((await runCli([...init, '--cluster-id', '2'], { cwd })).code, 2);
  });

  it('overwrites nothing', async () => {
    const before = readFileSync(join(cwd, 'ipam-cluster-data/cluster.json'), 'utf8');
    const { code, stderr } = await runCli(['cluster', 'init', '--single-node', '--cluster-id', '7'], { cwd });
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
    it(`says ${says} when it refuses ${args.join(' ')}`, async () => {
      const { code, stderr } = await runCli(['cluster', ...args, '--data-dir', 'never'], { cwd });
      assert.equal(code, 2);
      assert.ok(stderr.includes(says), stderr);
      assert.equal(existsSync(join(cwd, 'never')), false);
    });
  }

  it('says that a service is alone', async () => {
    const server = await startServer({ args: ['--memory'] });
    const { code, stderr } = await runCli(['cluster', 'status', '--server', server.url], { cwd });
    assert.equal(code, 1);
    assert.match(stderr, /route_not_found/);
    await server.stop();
  });
});

describe('ippool serve --cluster', () => {
  const serve = (args: readonly string[]) => runCli(['server', '--cluster', '--port', '0', ...args], { cwd });

  it('refuses a file that is none, is missing, or contradicts a flag', async () => {
    mkdirSync(join(cwd, 'bad'));
    writeFileSync(join(cwd, 'bad/cluster.json'), '{"node_id":"one"}');
    const table: readonly [RegExp, readonly string[]][] = [
      [/"node_id"/, ['--config', 'bad/cluster.json']],
      [/cluster init/, ['--config', 'nowhere.json']],
      [/--etcd/, ['--etcd', 'http://127.0.0.1:1']],
      [/--memory/, ['--memory']],
      [/--node-id/, ['--node-id', 'other']],
    ];
    for (const [pattern, args] of table) {
      const { code, stderr } = await serve(args);
      assert.equal(code, 2, stderr);
      assert.match(stderr, pattern);
    }
  });

  it('names a variable of go-ipam that is wrong', async () => {
    const start = (env: Record<string, string>) => runCli(['server', '--port', '0'], { cwd, env });
    const missing = await start({ IPAM_CLUSTER_MODE: '1', IPAM_CONFIG_FILE: 'nowhere.json' });
    assert.deepEqual([missing.code, /nowhere\.json/.test(missing.stderr)], [2, true], missing.stderr);
    const unclear = await start({ IPAM_CLUSTER_MODE: 'perhaps' });
    assert.deepEqual([unclear.code, /IPAM_CLUSTER_MODE "perhaps"/.test(unclear.stderr)], [2, true], unclear.stderr);
  });

  it('says what to install when there is no etcd', async () => {
    const { code, stderr } = await serve(['--etcd-binary', 'no-such-etcd']);
    assert.equal(code, 2);
    assert.match(stderr, /--etcd-binary no-such-etcd .*etcd-server/);
  });

  it('ends with 70 when its etcd does', async () => {
    const { code, stderr } = await serve(['--etcd-binary', 'false']);
    assert.equal(code, 70);
    assert.match(stderr, /exited with 1/);
  });
});
