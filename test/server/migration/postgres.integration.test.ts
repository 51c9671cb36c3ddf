import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import type { StateSummary } from '../../../src/server/migration/checksum.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import { runCli } from '../../support/cli.ts';
import { type Etcd, startEtcd } from '../../support/programs/etcd.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { MAIN, startServer } from '../../support/server.ts';
import { added, allocated } from '../../features/cluster/log/events.ts';
import { Site } from '../../features/cluster/postgres/site.ts';
import { until } from '../../support/until.ts';
import { COUNTS, exported, fill } from './full-folder.ts';

// About 10 s.
describe('ippool migrate with PostgreSQL', { skip: missingPostgres() || missingEtcd() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-migrate-'));
  const source = join(folder, 'source');
  let site: Site;
  let etcd: Etcd;
  let moved: StateSummary;
  before(async () => {
    [site, etcd] = await Promise.all([Site.start(), startEtcd(), fill(source)]);
  });
  after(async () => {
    await Promise.all([site.stop(), etcd.stop()]);
    rmSync(folder, { recursive: true });
  });

  const migrate = async (schema: string, ...words: string[]) => {
    const finished = await runCli(['migrate', ...words, '--postgres-schema', schema, '--json']);
    return { ...finished, summary: JSON.parse(finished.stdout || '{}') as StateSummary };
  };
  const there = (schema: string, from = source) => migrate(schema, '--from', from, '--to-postgres', site.postgres.url);
  const back = (schema: string, to: string) =>
    migrate(schema, '--from-postgres', site.postgres.url, '--to', join(folder, to));
  const node = (schema: string) =>
    startServer({ args: ['--postgres', site.postgres.url, '--postgres-schema', schema, '--node-id', 'a'] });
  const rows = (schema: string) =>
    site.postgres.sql(`SELECT (SELECT count(*) FROM ${schema}.network)::int AS networks,
      (SELECT count(*) FROM ${schema}.reservation)::int AS reservations, (SELECT count(*) FROM ${schema}.v_address)::int AS allocations`);
  const history = (schema: string) =>
    site.postgres.sql(`SELECT at, type, host(ip) AS ip, vm_id FROM ${schema}.history ORDER BY 1, 2, 3, 4`);
  let past: Awaited<ReturnType<typeof history>>;
  const { remembered, ...counts } = COUNTS;

  it('ippool migrate copies all data to PostgreSQL, and fills the SQL tables of networks, reservations, allocations, and history', async () => {
    const { code, stderr, summary } = await there('one');
    assert.equal(code, 0, stderr);
    moved = summary;
    const { networks, reservations, allocations } = moved;
    assert.deepEqual({ networks, reservations, allocations, remembered: moved.remembered }, { ...counts, remembered });
    assert.deepEqual(await rows('one'), [counts]);
    assert.equal((await there('one')).code, 78, 'it has data');

    past = await history('one');
    const ofVm = past.filter(({ vm_id }) => vm_id === 'vm-1').map(({ type, ip }) => [type, ip]);
    assert.deepEqual(ofVm, [['ip_allocated', '172.16.0.2']]);
  });

  it('data that ippool migrate moves from PostgreSQL back to a folder is identical to the original data', async () => {
    const { code, stderr, summary } = await back('one', 'back');
    assert.equal(code, 0, stderr);
    assert.deepEqual(summary, moved);
    assert.deepEqual(await exported(join(folder, 'back')), await exported(source));
    assert.equal((await back('nothing', 'none')).code, 78);
  });

  it('ippool migrate moves the state from PostgreSQL to etcd, and back', async () => {
    const endpoints = etcd.endpoints.join(',');
    const on = await migrate('one', '--from-postgres', site.postgres.url, '--to-etcd', endpoints);
    assert.equal(on.code, 0, on.stderr);
    assert.deepEqual(on.summary, moved);
    const again = await migrate('two', '--from-etcd', endpoints, '--to-postgres', site.postgres.url);
    assert.equal(again.code, 0, again.stderr);
    assert.deepEqual(again.summary, moved);
    assert.deepEqual(await rows('two'), [counts]);
    assert.deepEqual(await history('two'), past);
  });

  it('after a migration to PostgreSQL, a node serves the migrated allocations, and refuses to allocate their addresses again', async () => {
    const server = await node('one');
    const { ip, allocations } = new Client({ server: server.url });
    const taken = await ip.get('vm-1');
    assert.equal(taken.ip, '172.16.0.2');
    await assert.rejects(allocations.create({ network: 'default', vm_id: 'vm-late', ip: taken.ip }));
    await allocations.create({ network: 'default', vm_id: 'vm-late' });
    await ip.release('vm-1');
    assert.equal((await back('one', 'late')).code, 75, 'a node runs');
    await server.stop();
    const { code, summary } = await back('one', 'late');
    assert.equal(code, 0);
    assert.deepEqual([summary.allocations, summary.remembered], [COUNTS.allocations, COUNTS.remembered + 1]);
    assert.deepEqual(await rows('one'), [counts]);
  });

  it('after an interrupted migration to PostgreSQL, the server refuses to start, and running ippool migrate again succeeds', async () => {
    const large = join(folder, 'large');
    await createDataFolder(large, { families: ['pool'], events: many() }, '2026-01-01T00:00:00.000Z');
    const words = ['migrate', '--from', large, '--to-postgres', site.postgres.url, '--postgres-schema', 'half'];
    const child = spawn(process.execPath, [MAIN, ...words], { stdio: 'ignore' });
    const ended = new Promise((resolve) => child.on('close', (_, signal) => resolve(signal)));
    const hasTwoParts = async () => {
      assert.equal(child.exitCode, null);
      const found = await site.postgres
        .sql(`SELECT count(*)::int FROM half.document WHERE name LIKE 'state/%'`)
        .catch(() => []);
      return Number(found[0]?.count ?? 0) >= 2;
    };
    await until(hasTwoParts, { everyMs: 20 });
    child.kill('SIGKILL');
    assert.equal(await ended, 'SIGKILL');
    const [{ allocations } = {}] = await rows('half');
    assert.ok(Number(allocations) > 0 && Number(allocations) < MANY, String(allocations));
    await assert.rejects(node('half'), /78/);
    assert.equal((await back('half', 'half')).code, 78);
    // A later interruption would also have left rows of the history.
    await site.postgres.sql(`SET search_path = half; SET ippool.writes = 'on';
      SELECT add_month(now()); INSERT INTO history (type) VALUES ('left')`);
    const { code, stderr, summary } = await there('half');
    assert.equal(code, 0, stderr);
    assert.deepEqual(summary, moved);
    assert.deepEqual(await rows('half'), [counts]);
    assert.deepEqual(await history('half'), past);
  });

  it('ippool migrate refuses a command line with two sources, or with PostgreSQL as both source and target', async () => {
    const url = site.postgres.url;
    for (const words of [
      ['--from', source, '--from-postgres', url, '--to-etcd', 'http://127.0.0.1:1'],
      ['--from-postgres', url, '--to-postgres', url],
      ['--from', source, '--to-postgres', 'mysql://nowhere'],
    ]) {
      assert.equal((await migrate('three', ...words)).code, 2, words.join(' '));
    }
  });
});

/** More than fits into a few of the pieces that a migration writes. */
const MANY = 30_000;

function* many(): Generator<PoolEvent> {
  yield added('default', '10.0.0.0/8');
  for (let n = 256; n < MANY + 256; n++) yield allocated(`vm-${n}`, `10.0.${n >> 8}.${n & 255}`);
}
