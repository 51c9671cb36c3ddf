import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { runCli } from '../../support/cli.ts';
import { type Etcd, startEtcd } from '../../support/programs/etcd.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { startServer } from '../../support/server.ts';
import { Site } from '../../features/cluster/postgres/site.ts';
import { FIXTURE, FIXTURE_SUMMARY, FIXTURE_TIME, FIXTURE_TOKEN } from '../../core/store/backup/fixture.ts';

interface Shown {
  readonly position: string;
  readonly history: number;
}

/** Sets the clock of a process to the day of the fixture, whose leases and history have expired since. */
const SHIFT_MS = FIXTURE_TIME - Date.now();
const env = shiftedClock(SHIFT_MS);
const AHEAD = shiftedClock(SHIFT_MS + 60_000);

function shiftedClock(ms: number) {
  const script = `const right = Date.now; Date.now = () => right() + ${ms};`;
  return { NODE_OPTIONS: `--import "data:text/javascript,${encodeURIComponent(script)}"` };
}

/** Runs a command that must succeed. Returns its JSON: the checksums, and the rest. */
async function run(...words: string[]) {
  const { code, stdout, stderr } = await runCli([...words, '--json'], { env });
  assert.equal(code, 0, stderr);
  const {
    file: _,
    size: __,
    created: ___,
    application: ____,
    position,
    history,
    ...summary
  } = JSON.parse(stdout) as Shown & Record<string, unknown>;
  return { summary, position, history };
}

/** A node records these in the background, a moment after its start. */
const OF_THE_CLUSTER = ['node_joined', 'member_added', 'leader_changed'];

/** The audit log, oldest first, without the changes of the cluster itself. */
async function audited(client: Client): Promise<string[]> {
  const all: string[] = [];
  for await (const { timestamp, action, resource, user } of client.streamAudit()) {
    if (!OF_THE_CLUSTER.includes(action)) all.unshift([timestamp, action, resource, user].join(' '));
  }
  return all;
}

// The drill: restore, serve, change, back up while it serves, and restore that again somewhere else.
describe('a restored backup', { skip: missingPostgres() || missingEtcd() }, () => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-restore-'));
  let site: Site;
  let etcd: Etcd;
  before(async () => {
    [site, etcd] = await Promise.all([Site.start(), startEtcd()]);
  });
  after(async () => {
    await Promise.all([site.stop(), etcd.stop()]);
    rmSync(dir, { recursive: true });
  });

  it('a restore says that new VMs wait, for a data folder and for a cluster', async () => {
    const places = [
      ['--db', join(dir, 'hints')],
      ['--etcd', etcd.endpoints.join(','), '--etcd-prefix', '/hints/'],
    ];
    for (const place of places) {
      assert.match((await runCli(['restore', FIXTURE, ...place], { env })).stdout, /new VMs .*wait.*ippool resume/s);
    }
  });

  const stores: readonly (readonly [name: string, place: () => string[], args: string[]])[] = [
    ['a data folder', () => ['--db', join(dir, 'data')], []],
    ['etcd', () => ['--etcd', etcd.endpoints.join(',')], ['--node-id', 'a']],
    ['PostgreSQL', () => ['--postgres', site.postgres.url], ['--node-id', 'a']],
  ];
  for (const [name, place, args] of stores) {
    it(`a server starts from a backup that was restored to ${name}, and a further backup and restore keeps the data unchanged`, async (t) => {
      const restored = await run('restore', FIXTURE, ...place());
      assert.deepEqual(restored.summary, FIXTURE_SUMMARY);
      const offline = await run('backup', join(dir, 'offline.gz'), ...place());
      // The state now has the wait too.
      const { othersSum } = FIXTURE_SUMMARY;
      assert.deepEqual([{ ...offline.summary, othersSum }, offline.history], [FIXTURE_SUMMARY, 19]);

      const server = await startServer({ args: [...place(), ...args], env });
      t.after(() => server.kill('SIGKILL'));
      const client = new Client({ server: server.url, token: FIXTURE_TOKEN });
      const past = await audited(client);
      assert.equal(past.length, 19);
      assert.match(past[1] ?? '', /ip_allocated 172\.16\.0\.2 /);
      await assert.rejects(client.ip.allocate({ vm_id: 'vm-after' }), { code: 'agents_pending' });
      await client.hosts.resume();
      const { ip } = await client.ip.allocate({ vm_id: 'vm-after' });
      assert.equal((await client.history({ ip: '172.16.0.2' })).length, 1);

      const at = ['--port', new URL(server.url).port, '--token', FIXTURE_TOKEN];
      const examined = await runCli(['doctor', ...place(), ...at], { env });
      assert.equal(examined.code, 0, examined.stdout + examined.stderr);
      if (args.length > 0) {
        assert.match(examined.stdout, /^ok +Nodes +a$/m);
        const ahead = await runCli(['doctor', ...place(), ...at], { env: AHEAD });
        assert.match(ahead.stdout, /^warning +Nodes +the clock of a differs by -\d+ s from this one$/m);
      }

      const file = join(dir, 'online.gz');
      const online = await run('backup', file, '--server', server.url, '--token', FIXTURE_TOKEN);
      assert.equal(online.summary.allocations, FIXTURE_SUMMARY.allocations + 1);
      assert.ok(online.position > restored.position);
      await server.stop();
      const again = join(dir, `again-${name}`);
      const second = await run('restore', file, '--db', again);
      assert.deepEqual([second.summary, second.history], [online.summary, online.history]);
      assert.equal((await runCli(['journal', 'verify', again])).code, 0);
      const listed = await runCli(['list', '--vm', 'vm-after', '--json', '--db', again]);
      assert.equal((JSON.parse(listed.stdout) as { ip: string }[])[0]?.ip, ip);
      assert.equal((await runCli(['restore', file, ...place()])).code, 78, 'it has data');
    });
  }
});
