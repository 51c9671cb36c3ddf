import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { checkOwnMember } from '../../../src/cli/doctor/member.ts';
import type { ClusterFile } from '../../../src/config/cluster-file.ts';
import { machineAddresses } from '../../../src/config/machine-names.ts';
import { etcdBinary, missingEtcd } from '../../support/programs/etcd-binary.ts';
import { ippool, startService } from '../in-process.ts';

describe("doctor's checks of a node", { skip: missingEtcd() }, () => {
  const check = (raft_addr: string) =>
    checkOwnMember({ binary: etcdBinary(), file: { raft_addr } as ClusterFile, tls: undefined }, process.env);

  it("ippool doctor does not warn if a cluster node is configured with a host name or with one of the machine's own IP addresses", async () => {
    for (const host of [...machineAddresses(), '127.0.0.2', '0:0::1', 'node.test']) {
      assert.deepEqual(await check(host.includes(':') ? `[${host}]:7380` : `${host}:7380`), [], host);
    }
  });

  it('doctor warns if a cluster node is configured with an IP address that the machine no longer has', async () => {
    const [finding] = await check('[2001:db8::11]:7380');
    assert.match(`${finding?.level} ${finding?.what}`, /^warning .*2001:db8::11, which this machine does not have/);
  });

  it("ippool doctor reports that a cluster node's etcd binary is missing, even though the service responds", async (t) => {
    const service = await startService();
    const dir = mkdtempSync(join(tmpdir(), 'ippool-member-'));
    t.after(() => service.stop().finally(() => rmSync(dir, { recursive: true })));
    const { host, port } = new URL(service.url);
    const file = {
      node_id: 1,
      cluster_id: 1,
      raft_addr: `127.0.0.2:${port}`,
      client_addr: host,
      data_dir: dir,
      enable_single_node: true,
    };
    writeFileSync(join(dir, 'cluster.json'), JSON.stringify(file));
    const flags = ['--cluster', '--config', join(dir, 'cluster.json'), '--etcd-binary', join(dir, 'gone')];
    const { stdout, stderr } = await ippool(['doctor', ...flags, '--server', service.url]);
    assert.match(stdout + stderr, /This node +the program \S+gone does not run/);
  });
});
