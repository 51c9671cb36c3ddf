// Hooks call a node of a cluster from the moment when it is started. kill.faults.test.ts does the same to a single server.
import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { start } from '../../src/server/wiring/compose.ts';
import { loadConfig } from '../../src/config/load.ts';
import { EtcdClient } from '../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../src/features/cluster/etcd/engine.ts';
import { added, allocated } from '../features/cluster/log/events.ts';
import { logStore } from '../features/cluster/log/node.ts';
import { RAISED_LIMITS_ENV } from '../support/limit.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { type Etcd, freePorts, startEtcd } from '../support/programs/etcd.ts';
import { startServer } from '../support/server.ts';
import { assertEarlyLease } from './early-hook.ts';

const DAY_MS = 86_400_000;

describe('a node that is called while it starts', { skip: missingEtcd() }, () => {
  let etcd: Etcd;
  before(async () => {
    etcd = await startEtcd();
  });
  after(() => etcd.stop());

  /** Keeps etcd paused until the node that `launch` starts has refused a hook, and checks the lease that the hook gets then. */
  async function startUnderCalls<T>(launch: (port: number) => Promise<T>, toleranceMs?: number): Promise<T> {
    const [port = 0] = await freePorts(1);
    const [member] = etcd.members;
    await member.kill('SIGSTOP');
    const started = launch(port);
    const onRefusal = () => void member.kill('SIGCONT');
    await assertEarlyLease(`http://127.0.0.1:${port}`, { onRefusal, toleranceMs }).finally(() => started);
    return started;
  }

  async function startNode(t: TestContext, prefix: string, node: string, now: () => number, port = 0) {
    const place = { etcd: etcd.endpoints.join(), 'etcd-prefix': prefix, 'node-id': node, port: String(port) };
    const config = loadConfig({ ...place, limits: 'shared', jobs: 'off' }, undefined, RAISED_LIMITS_ENV);
    const running = await start({ ...config, logLevel: 'silent' }, assert.ifError, now);
    t.after(() => running.stop());
    return running.url;
  }

  it("a new cluster's first lease has the right time, and the node does not warn about its clock", async (t) => {
    const server = await startUnderCalls(async (port) => {
      const started = await startServer({ port, args: ['--etcd', etcd.endpoints.join(), '--limits', 'shared'] });
      t.after(() => started.stop());
      return started;
    });
    assert.doesNotMatch(server.stdout(), /clock/);
  });

  it('a cluster whose records are from 1970 opens with its allocations, and grants new leases at the right time', async (t) => {
    const client = new EtcdClient({ endpoints: etcd.endpoints, tls: undefined, now: Date.now });
    const former = logStore(t, new EtcdEngine(client, '/1970/'));
    await former.open(() => undefined);
    await former.commit([added('default', '10.0.0.0/24')]);
    await former.commit([allocated('kept', '10.0.0.7'), allocated('leased', '10.0.0.8', { expires_at: 3_600_000 })]);
    await former.close();

    const url = await startUnderCalls((port) => startNode(t, '/1970/', 'n1', Date.now, port));
    const found = await (await fetch(`${url}/api/v1/allocations?network=default`)).json();
    assert.deepEqual(
      found.map(({ vm_id, ip, allocated_at }) => [vm_id, ip, allocated_at]),
      [['kept', '10.0.0.7', '1970-01-01T00:00:00.001Z']],
    );
  });

  it('a node whose clock is a day ahead grants its first lease at the time of the other nodes', async (t) => {
    for (const node of ['n1', 'n2']) await startNode(t, '/ahead/', node, Date.now);
    // The others publish their clocks only every few seconds.
    await startUnderCalls((port) => startNode(t, '/ahead/', 'n3', () => Date.now() + DAY_MS, port), 60_000);
  });
});
