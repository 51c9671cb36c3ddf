import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterStatus } from '../../../../src/api/schemas/cluster.ts';
import { runCli } from '../../../support/cli.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { EtcdGateway } from '../../../support/programs/etcd-gateway.ts';
import { type Etcd, startEtcd } from '../../../support/programs/etcd.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { until } from '../../../support/until.ts';

const MIB = 2 ** 20;
const QUOTA = 20 * MIB;
/** etcd writes its database every 100 ms, and knows its size only then. */
const COMMITTED_MS = 150;

// About 5 s.
describe('a database that is nearly full', { skip: missingEtcd() }, () => {
  let etcd: Etcd;
  let node: Server;
  before(async () => {
    etcd = await startEtcd({ flags: [`--quota-backend-bytes=${QUOTA}`] });
    const gateway = new EtcdGateway(etcd.endpoints[0]!, LIMIT_MS);
    for (let n = 0; (await gateway.status()).dbSize < 0.8 * QUOTA; n++) {
      await gateway.change([{ put: [`junk/${n}`, 'x'.repeat(MIB)] }]);
      await sleep(COMMITTED_MS);
    }
    assert.deepEqual(await gateway.alarms(), []);
    node = await startServer({ args: ['--etcd', etcd.endpoints.join(','), '--network', '10.9.0.0/24'] });
  });
  after(async () => {
    try {
      await node.stop();
    } finally {
      await etcd.stop(); // otherwise, a failed start would keep this process waiting
    }
  });

  it('the status reports an etcd database that is nearly full', async () => {
    const { members } = (await (await fetch(`${node.url}/api/v1/cluster/status`)).json()) as ClusterStatus;
    assert.deepEqual(
      members.map(({ healthy, db_quota_bytes, db_nearly_full }) => [healthy, db_quota_bytes, db_nearly_full]),
      [[true, QUOTA, true]],
    );
    const { stdout } = await runCli(['cluster', 'status', '--server', node.url]);
    assert.match(stdout, /NEARLY FULL: 1\d\.\d of 20\.0 MiB\n/);
  });

  it('the log warns of a nearly full etcd database before changes are refused', async () => {
    await until('the log says it', () => /has reached [89]\d% of its quota: /.test(node.stdout()));
    const body = JSON.stringify({ vm_id: 'vm1' });
    const headers = { 'Content-Type': 'application/json' };
    const { status } = await fetch(`${node.url}/api/v1/ip/allocate`, { method: 'POST', headers, body });
    assert.equal(status, 201);
  });
});
