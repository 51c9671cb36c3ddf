import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';

const cwd = mkdtempSync(join(tmpdir(), 'ippool-cluster-'));
before(async () => assert.equal((await runCli(['cluster', 'init', '--single-node'], { cwd })).code, 0));
after(() => rmSync(cwd, { recursive: true }));

describe('ippool serve --cluster', () => {
  const serve = (args: readonly string[]) => runCli(['server', '--cluster', '--port', '0', ...args], { cwd });

  it('serve --cluster refuses a cluster file that is invalid, missing, or contradicts a flag', async () => {
    mkdirSync(join(cwd, 'bad'));
    writeFileSync(join(cwd, 'bad/cluster.json'), '{"node_id":"node one"}');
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

  it("the server exits with 2 and shows the value if go-ipam's IPAM_CLUSTER_MODE or IPAM_CONFIG_FILE variable is invalid", async () => {
    const start = (env: Record<string, string>) => runCli(['server', '--port', '0'], { cwd, env });
    const missing = await start({ IPAM_CLUSTER_MODE: '1', IPAM_CONFIG_FILE: 'nowhere.json' });
    assert.deepEqual([missing.code, /nowhere\.json/.test(missing.stderr)], [2, true], missing.stderr);
    const unclear = await start({ IPAM_CLUSTER_MODE: 'perhaps' });
    assert.deepEqual([unclear.code, /IPAM_CLUSTER_MODE "perhaps"/.test(unclear.stderr)], [2, true], unclear.stderr);
  });

  it('serve --cluster says what to install if etcd is missing', async () => {
    const { code, stderr } = await serve(['--etcd-binary', 'no-such-etcd']);
    assert.equal(code, 2);
    assert.match(stderr, /--etcd-binary no-such-etcd .*etcd-server/);
  });

  it('serve --cluster exits with 70 when its etcd exits', async () => {
    const { code, stderr } = await serve(['--etcd-binary', 'false']);
    assert.equal(code, 70);
    assert.match(stderr, /exited with 1/);
  });
});
