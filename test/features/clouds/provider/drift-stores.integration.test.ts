import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Client } from '../../../../src/client/client.ts';
import { ETCD, POSTGRES } from '../../../cli/databases/shared-databases.ts';
import { until } from '../../../support/until.ts';
import { succeed, tools } from './servers.ts';

// The tests hold wherever a kill lands.

const SUBNETS = 100;
const IMPORT = { remedy: 'import', dry_run: false } as const;

/** With addresses, the site has also changed: its network is larger, and its last subnet smaller. */
function push({ discovery }: Client, addresses: readonly string[] = []) {
  const [outer, last] = addresses.length > 0 ? ['10.0.0.0/15', 25] : ['10.1.0.0/16', 24];
  const subnets = Array.from({ length: SUBNETS }, (_, nth) => {
    return {
      kind: 'subnet',
      id: `s${nth}`,
      name: `net-${nth}`,
      network: 'n',
      cidrs: [`10.1.${nth}.0/${nth === SUBNETS - 1 ? last : 24}`],
    } as const;
  });
  const inUse = addresses.map((ip) => ({ kind: 'address', id: ip, ip, source: 'neighbor', network: 'n' }) as const);
  const listings = [
    { kind: 'network', complete: true, resources: [{ kind: 'network', id: 'n', cidrs: [outer] }] },
    { kind: 'subnet', complete: true, resources: subnets },
    { kind: 'address', complete: true, resources: inUse },
  ] as const;
  return discovery.push({ provider: 'lab', listings });
}

/** Maps the site to a VRF, and sets a rule. */
async function prepare(client: Client): Promise<void> {
  await push(client);
  const [{ observation } = assert.fail()] = await client.drift.mappings();
  await client.drift.map({ observation, vrf: 'lab' });
  await client.drift.setRule({ name: 'loud', kind: 'declined', severity: 'critical' });
}

/** Corrects the plan, declines one address, ignores another, and waits until the first is announced. */
async function decide(client: Client): Promise<void> {
  const { drift } = client;
  await push(client, ['10.1.0.8', '10.1.0.9']);
  await drift.remedy({ remedy: 'correct', dry_run: false });
  const [{ id } = assert.fail()] = await Array.fromAsync(drift.list());
  await drift.ignore(id, { reason: 'a printer', until: '2999-01-01' });
  await drift.remedy({ remedy: 'decline', dry_run: false });
  await push(client, ['10.1.0.8', '10.1.0.9']);
  await until(async () => (await announced(client)).find(({ kind }) => kind === 'declined'));
}

async function announced(client: Client) {
  return (await Array.fromAsync(client.audit({ action: 'drift_found' }))).map(({ details }) => details);
}

async function stateOf({ drift }: Client) {
  const drifts = await Array.fromAsync(drift.list({}, 'all'));
  const links = await drift.links();
  const rules = await drift.rules();
  assert.deepEqual(
    drifts.map(({ kind, severity, vrf, ignored }) => [kind, severity, vrf, ignored?.reason]),
    [
      ['in_use_but_free', 'critical', 'lab', 'a printer'],
      ['declined', 'critical', 'lab', undefined],
    ],
  );
  assert.deepEqual([links.length, new Set(links.map(({ cidr }) => cidr)).size], [SUBNETS + 1, SUBNETS + 1]);
  return { drifts, links: new Map(links.map((link) => [link.cidr, link])), rules };
}

describe('drift in a real server', { timeout: 600_000 }, () => {
  it('an import of discovered subnets that kill -9 has interrupted can be finished, and its result survives backup and restore', async (t) => {
    const { folder, start } = tools(t);
    const [data = '', backup = '', copy = ''] = ['data', 'backup.gz', 'copy'].map((name) => join(folder, name));
    const first = await start('--data', data, '--compact-bytes', '65536');
    await prepare(first.client);
    const interrupted = first.client.drift.remedy(IMPORT).catch(() => undefined);
    await until(async () => (await first.client.drift.links())[0]);
    await first.kill();
    await interrupted;
    const second = await start('--data', data, '--compact-bytes', '65536');
    assert.equal((await second.client.drift.remedy(IMPORT)).failed, 0);
    await decide(second.client);
    const state = await stateOf(second.client);
    assert.match(await (await fetch(`${second.url}/metrics`)).text(), /^ippool_drift\{kind="declined"\} 1$/m);
    await until(() => readdirSync(data).find((name) => /^snapshot-\d+\.json$/.test(name)));
    await succeed('backup', backup, '--server', second.url);
    await second.stop();
    await succeed('journal', 'verify', data);
    await succeed('restore', backup, '--db', copy);
    for (const each of [data, copy]) assert.deepEqual(await stateOf((await start('--data', each)).client), state);
  });

  for (const { name, skip, start: startDatabase } of [ETCD, POSTGRES]) {
    it(
      `two nodes with --${name} that import the same discovered resources concurrently end with identical data`,
      { skip },
      async (t) => {
        const { folder, start } = tools(t);
        const database = await startDatabase();
        t.after(() => database.stop());
        const a = await start(...database.flags(1), '--node-id', 'a');
        const b = await start(...database.flags(1), '--node-id', 'b');
        await prepare(a.client);
        await Promise.all([a, b].map(({ client }) => client.drift.remedy(IMPORT)));
        await a.client.drift.remedy(IMPORT); // both may have given up on one, after many conflicts
        await decide(b.client);
        const state = await stateOf(b.client);
        assert.deepEqual(await stateOf(a.client), state);
        assert.equal((await announced(b.client)).filter(({ kind }) => kind === 'declined').length, 1);
        for (const node of [a, b]) await node.stop();
        const data = join(folder, 'data');
        await succeed('migrate', `--from-${name}`, ...database.flags(1).slice(1), '--to', data);
        assert.deepEqual(await stateOf((await start('--data', data)).client), state);
      },
    );
  }
});
