import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { fromCluster } from '../../../src/server/migration/migrate.ts';
import { EtcdEngine } from '../../../src/features/cluster/etcd/engine.ts';
import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { added, allocated } from '../../features/cluster/log/events.ts';
import { Site } from '../../features/cluster/etcd/site.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { reducersOf } from '../../support/reducers.ts';

// About 2 s.
describe('a migration from etcd', { skip: missingEtcd() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-meanwhile-'));
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(async () => {
    await site.stop();
    rmSync(folder, { recursive: true });
  });

  /** Migrates a network with one allocation. Calls a function after both have been read. */
  async function moving(t: TestContext, to: string, happens: (prefix: string) => Promise<void>) {
    const prefix = site.prefix();
    const store = site.store(t, { prefix });
    await store.open(() => undefined);
    await store.commit([added('default', '10.0.0.0/24')]);
    await store.commit([allocated('vm1', '10.0.0.1')]);
    await store.close();
    const client = site.client(t);
    const range = client.range.bind(client);
    client.range = async (request) => {
      const response = await range(request);
      if (request.key.endsWith('/log/record/0000000001/')) await happens(prefix);
      return response;
    };
    return fromCluster(
      new ClusterState(new EtcdEngine(client, prefix), prefix, 'word'),
      join(folder, to),
      reducersOf(),
      0,
    );
  }

  it('ippool migrate copies the allocations out of etcd if no cluster node runs meanwhile', async (t) => {
    const { allocations } = await moving(t, 'quiet', () => Promise.resolve());
    assert.equal(allocations, 1);
  });

  it('migrating data out of etcd is refused if an ippool node starts and allocates an address while the data is being read', async (t) => {
    const start = async (prefix: string) => {
      const late = site.store(t, { prefix, node: 'late' });
      await late.open(() => undefined);
      await late.commit([allocated('vm2', '10.0.0.2')]);
    };
    await assert.rejects(moving(t, 'late', start), { code: 'data_locked', message: /running as node late/ });
    assert.equal(existsSync(join(folder, 'late')), false);
  });

  it('migrating data out of etcd is refused if an ippool node joins the cluster while the data is being read', async (t) => {
    const start = async (prefix: string) => {
      await new EtcdEngine(site.client(t), prefix).change({ put: [['node/n9', '{}']] });
    };
    await assert.rejects(moving(t, 'told', start), { code: 'data_locked', message: /running as node n9/ });
  });
});
