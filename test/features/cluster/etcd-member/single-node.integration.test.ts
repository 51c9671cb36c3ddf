import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { runCli } from '../../../support/cli.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { MAIN, startServer } from '../../../support/server.ts';

// About 5 s.
describe('a cluster of one node', { skip: missingEtcd() }, () => {
  it('a one-node cluster keeps its allocated addresses when it is restarted from a different working directory', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-single-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const [port = 0] = await freePorts(1);
    const init = ['cluster', 'init', '--single-node', '--cluster-id', '7', '--raft-addr', `127.0.0.1:${port}`];
    assert.equal((await runCli(init, { cwd: folder })).code, 0);
    const config = join(folder, 'ipam-cluster-data/cluster.json');
    const start = async (cwd: string, flags: string[], env = {}) => {
      const args = [...flags, '--etcd-binary', etcdBinary()];
      const server = await startServer({ command: [process.execPath, MAIN, 'serve'], args, cwd, env });
      t.after(() => server.kill('SIGKILL'));
      const allocate = async (vmId: string) => {
        const headers = { 'Content-Type': 'application/json' };
        const body = JSON.stringify({ vm_id: vmId });
        const response = await fetch(`${server.url}/api/v1/ip/allocate`, { method: 'POST', headers, body });
        return ((await response.json()) as { ip: string }).ip;
      };
      return { ...server, allocate };
    };

    const first = await start(folder, ['--cluster']);
    for (const n of [2, 3, 4]) assert.equal(await first.allocate(`vm-${n}`), `172.16.0.${n}`);
    await first.stop();

    const elsewhere = mkdtempSync(join(folder, 'elsewhere-'));
    const second = await start(elsewhere, [], { IPAM_CLUSTER_MODE: 'true', IPAM_CONFIG_FILE: config });
    assert.equal(await second.allocate('vm-3'), '172.16.0.3', 'it has its data');
    assert.equal(await second.allocate('vm-5'), '172.16.0.5');
    const { stdout, stderr } = await runCli(['cluster', 'status', '--config', config], { cwd: elsewhere });
    assert.match(stdout, /Cluster ID: +7\n/, stderr);
    await second.stop();
  });
});
