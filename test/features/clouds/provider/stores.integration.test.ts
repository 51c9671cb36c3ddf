import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import type { Client, DiscoveredResource, Sync } from '../../../../src/client/client.ts';
import { ETCD, POSTGRES } from '../../../cli/databases/shared-databases.ts';
import { until } from '../../../support/until.ts';
import { succeed, tools } from './servers.ts';

// Real servers are killed during a sync. Throttling makes it last some seconds; the tests hold wherever the kill lands.

const settings = { accounts: '10', regions: '10', subnets: '10', page_size: '4', throttle_every: '5' };
const COUNTS = { listings: 200, listed: 200, created: 1100, updated: 0, stale: 0, reclaimed: 0 };

const untilSync = ({ providers }: Client, isReached: (sync: Sync) => boolean) =>
  until(async () => (await providers.syncs('lab')).slice(0, 1).find(isReached));

const untilAudited = (client: Client, action: string) =>
  until(async () => (await client.audit({ action }).next()).value ?? undefined);

/** Whether a node has called a provider. It asks on a connection of its own, which no server is about to close. */
async function hasCalled(url: string): Promise<boolean> {
  const [response] = (await once(get(`${url}/metrics`, { agent: false }), 'response')) as [IncomingMessage];
  return /^ippool_provider_calls_total/m.test(await text(response));
}

async function beginSync(client: Client): Promise<void> {
  await client.providers.set({ name: 'lab', type: 'fake', settings, interval_seconds: 0 });
  await client.providers.sync('lab');
  await untilSync(client, ({ counts }) => counts.created > 0);
}

async function assertSynced(client: Client): Promise<readonly DiscoveredResource[]> {
  const { sync, status, counts } = await untilSync(client, (last) => last.status !== 'running');
  assert.deepEqual({ sync, status, counts }, { sync: 1, status: 'succeeded', counts: COUNTS });
  const { rows } = await client.discovery.page({ limit: 2000 });
  assert.deepEqual([rows.length, rows.every((row) => row.status === 'active')], [COUNTS.created, true]);
  return rows;
}

// Side by side, because a killed node stays registered for 15 seconds.
describe('a sync in a real server', { concurrency: true, timeout: 600_000 }, () => {
  it('a cloud sync continues after kill -9, and the discovered resources survive snapshots, a backup, and a restore', async (t) => {
    const { folder, start } = tools(t);
    const [data = '', backup = '', copy = ''] = ['data', 'backup.gz', 'copy'].map((name) => join(folder, name));
    const first = await start('--data', data, '--compact-bytes', '65536');
    await beginSync(first.client);
    await first.kill();
    const second = await start('--data', data, '--compact-bytes', '65536');
    const resources = await assertSynced(second.client);
    await until(() => readdirSync(data).find((name) => /^snapshot-\d+\.json$/.test(name)));
    await succeed('backup', backup, '--server', second.url);
    await second.stop();
    await succeed('journal', 'verify', data);
    await succeed('restore', backup, '--db', copy);
    for (const each of [data, copy]) {
      assert.deepEqual(await assertSynced((await start('--data', each)).client), resources);
    }
  });

  for (const { name, skip, start: startDatabase } of [ETCD, POSTGRES]) {
    it(
      `in a cluster that uses --${name}, only one node runs a cloud sync, and another node finishes the sync if the first crashes`,
      { skip },
      async (t) => {
        const { folder, start } = tools(t);
        const database = await startDatabase();
        t.after(() => database.stop());
        const a = await start(...database.flags(1), '--node-id', 'a');
        await untilAudited(a.client, 'node_joined');
        const b = await start(...database.flags(1), '--node-id', 'b');
        await beginSync(b.client);
        assert.deepEqual([await hasCalled(a.url), await hasCalled(b.url)], [true, false]);
        await a.kill();
        const resources = await assertSynced(b.client);
        await untilAudited(b.client, 'node_left'); // a migration refuses a cluster with a node
        await b.stop();
        const data = join(folder, 'data');
        await succeed('migrate', `--from-${name}`, ...database.flags(1).slice(1), '--to', data);
        assert.deepEqual(await assertSynced((await start('--data', data)).client), resources);
      },
    );
  }
});
