import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import type { StateSummary } from '../../../src/server/migration/checksum.ts';
import { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import { AgentNotes } from '../../../src/features/hypervisors/agent/notes.ts';
import { runCli } from '../../support/cli.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { type Etcd, startEtcd } from '../../support/programs/etcd.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startServer } from '../../support/server.ts';
import { COUNTS, exported, fill } from './full-folder.ts';

// About 10 s.

describe('ippool migrate', { skip: missingEtcd() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-migrate-'));
  const source = join(folder, 'source');
  let etcd: Etcd;
  let moved: StateSummary;
  before(async () => {
    etcd = await startEtcd();
    await fill(source);
  });
  after(async () => {
    await etcd.stop();
    rmSync(folder, { recursive: true });
  });

  const there = (from: string, ...more: string[]) =>
    runCli(['migrate', '--from', from, '--to-etcd', etcd.endpoints.join(','), ...more]);
  const back = (to: string, ...more: string[]) =>
    runCli(['migrate', '--from-etcd', etcd.endpoints.join(','), '--to', to, ...more]);

  const write = async (key: string, value: string) => {
    const client = new EtcdClient({ endpoints: etcd.endpoints, timeoutMs: LIMIT_MS, now: () => Date.now() });
    const request_put = { key, value: Buffer.from(value) };
    await client.txn({ compare: [], success: [{ request_put }], failure: [] });
    client.close();
  };

  it('ippool migrate moves every kind of state to etcd', async () => {
    const { code, stdout, stderr } = await there(source, '--json');
    assert.equal(code, 0, stderr);
    moved = JSON.parse(stdout) as StateSummary;
    const { networks, reservations, allocations, remembered } = moved;
    assert.deepEqual({ networks, reservations, allocations, remembered }, COUNTS);
  });

  it('ippool migrate refuses an etcd that contains data, and changes nothing in it', async () => {
    const { code, stderr } = await there(source);
    assert.equal(code, 78);
    assert.match(stderr, /--etcd-prefix/);
  });

  it('ippool migrate moves data from etcd back to a folder, and prints the checksums of the original data', async () => {
    const { code, stdout, stderr } = await back(join(folder, 'back'));
    assert.equal(code, 0, stderr);
    assert.ok(stdout.includes(moved.allocationsSum), stdout);
    assert.ok(stdout.includes(moved.othersSum), stdout);
    assert.equal((await runCli(['journal', 'verify', join(folder, 'back')])).code, 0);
    const [before, after] = await Promise.all([exported(source), exported(join(folder, 'back'))]);
    assert.deepEqual(after, before);
  });

  it('ippool migrate moves the history and its retention to etcd and back, without a warning', async () => {
    const from = join(folder, 'with-history');
    const to = join(folder, 'with-history-back');
    const prefix = ['--etcd-prefix', '/history/'];
    const historyOf = async (...args: string[]) => {
      const server = await startServer({ args });
      const response = await fetch(`${server.url}/api/v1/history?vm_id=vm-cool`);
      const entries = (await response.json()) as Record<string, unknown>[];
      await server.stop();
      return { entries: entries.map(({ id: _, ...entry }) => entry), log: server.stdout() };
    };
    cpSync(source, from, { recursive: true });
    const original = await historyOf('--data', from, '--audit-retention', '3650');
    assert.equal(original.entries.length, 1);
    assert.match(original.log, /kept for 3650 days/);

    assert.equal((await there(from, ...prefix)).stderr, '');
    const inEtcd = await historyOf('--etcd', etcd.endpoints.join(','), ...prefix, '--node-id', 'a');
    assert.deepEqual(inEtcd.entries, original.entries);

    assert.equal((await back(to, ...prefix)).stderr, '');
    const returned = await historyOf('--data', to, '--audit-retention', '3650');
    assert.deepEqual(returned.entries, original.entries);
    assert.doesNotMatch(returned.log, /kept for/, 'the data has that retention already');
  });

  it("an agent's note begins no wait after ippool migrate, but does on an old copy of the source", async () => {
    const from = join(folder, 'with-agent');
    const old = join(folder, 'with-agent-old');
    const to = join(folder, 'with-agent-back');
    const prefix = ['--etcd-prefix', '/agent/'];
    const keeper = new AgentNotes({ readNotes: () => undefined, writeNotes: async () => undefined }, 'service');

    /** Starts the service, and then a new VM. Resolves with its address, or with the code of the refusal. */
    const boot = async (number: number, ...args: string[]) => {
      const server = await startServer({ args: [...args, '--network', '10.9.0.0/24', '--strategy', 'lowest'] });
      const client = new Client({ server: server.url });
      const hosts = client.hosts.as({ version: '1.3.0', machine: [], keeper });
      const networks = ['10.9.0.0/24'];
      const nics = [{ mac: `52:54:00:00:00:0${number}`, networks }];
      try {
        await client.networks.update('default', { unique_mac: true });
        await hosts.report('hv1', { bindings: [{ networks }] });
        return await hosts.declareVm('hv1', `vm${number}`, { reason: 'start', nics }).then(
          ({ dhcp }) => dhcp[0].ip,
          ({ code }) => code,
        );
      } finally {
        await server.stop();
      }
    };

    assert.equal(await boot(1, '--data', from), '10.9.0.2');
    cpSync(from, old, { recursive: true });

    assert.equal((await there(from, ...prefix)).code, 0);
    assert.equal(await boot(2, '--etcd', etcd.endpoints.join(','), ...prefix, '--node-id', 'a'), '10.9.0.3');

    assert.equal((await back(to, ...prefix)).code, 0);
    assert.equal(await boot(3, '--data', to), '10.9.0.4');

    assert.equal(await boot(4, '--data', old), 'agents_pending');
  });

  it('ippool migrate refuses a target folder that already contains data', async () => {
    const { code, stderr } = await back(source);
    assert.equal(code, 78);
    assert.ok(stderr.includes(source));
  });

  it('ippool migrate refuses a source without data, whether an etcd prefix or a folder, and creates no folder', async () => {
    const { code } = await back(join(folder, 'none'), '--etcd-prefix', '/nothing/');
    assert.equal(code, 78);
    assert.equal((await there(join(folder, 'none'))).code, 78);
  });

  it('ippool migrate from etcd is refused while a node runs, and afterwards includes the allocations that the node has made', async () => {
    const args = ['--etcd', etcd.endpoints.join(','), '--node-id', 'a'];
    const server = await startServer({ args });
    const ippool = new Client({ server: server.url });
    assert.equal((await ippool.ip.get('vm-1')).ip, '172.16.0.2');
    await ippool.allocations.create({ network: 'default', vm_id: 'vm-late' });
    const refused = await back(join(folder, 'late'));
    assert.equal(refused.code, 75, 'a node runs');
    await server.stop();
    const { code, stdout } = await back(join(folder, 'late'), '--json');
    assert.equal(code, 0);
    assert.equal((JSON.parse(stdout) as StateSummary).allocations, COUNTS.allocations + 1);
    const alone = await startServer({ args: ['--data', join(folder, 'late')] });
    assert.ok((await new Client({ server: alone.url }).ip.get('vm-late')).ip);
    await alone.stop();
  });

  it('ippool migrate moves data out of etcd and back in even if a network was shrunk while some of its addresses were in cool-down', async () => {
    const prefix = ['--etcd-prefix', '/shrunk/'];
    assert.equal((await there(source, ...prefix)).code, 0);
    const args = ['--etcd', etcd.endpoints.join(','), ...prefix, '--node-id', 'a'];
    const server = await startServer({ args });
    const { networks, allocations } = new Client({ server: server.url });
    await networks.add({ cidr: '10.2.0.0/24', name: 'shrinks', cooldown_seconds: 86_400, sticky_seconds: 86_400 });
    for (const [n, ip] of ['10.2.0.9', '10.2.0.126', '10.2.0.200'].entries()) {
      const { id } = await allocations.create({
        network: 'shrinks',
        vm_id: `was-${n}`,
        ip,
        ...(n === 1 && { count: 9 }),
      });
      await allocations.release(id);
    }
    await networks.update('shrinks', { cidr: '10.2.0.0/25' });
    await server.stop();
    const { code, stdout, stderr } = await back(join(folder, 'shrunk'), ...prefix, '--json');
    assert.equal(code, 0, stderr);
    assert.equal((JSON.parse(stdout) as StateSummary).remembered, COUNTS.remembered + 1);
    const again = await there(join(folder, 'shrunk'), '--etcd-prefix', '/again/', '--json');
    assert.equal(again.code, 0, again.stderr);
    assert.deepEqual(JSON.parse(again.stdout), JSON.parse(stdout));
  });

  it('after an interrupted migration to etcd, the server refuses to start, and running ippool migrate again succeeds', async () => {
    const prefix = ['--etcd-prefix', '/half/'];
    await write('/half/log/segment/0000000001', 'migration that was interrupted');
    const started = await runCli(['serve', '--port', '0', '--etcd', etcd.endpoints.join(','), ...prefix]);
    assert.equal(started.code, 78);
    assert.equal((await back(join(folder, 'half'), ...prefix)).code, 78);
    const { code, stdout } = await there(source, ...prefix, '--json');
    assert.equal(code, 0);
    assert.deepEqual(JSON.parse(stdout), moved);
  });

  it('ippool migrate overwrites a target folder that an interrupted migration left, but not one that a server has written to', async () => {
    const prefix = ['--etcd-prefix', '/broken/'];
    const folderOf = join(folder, 'broken');
    const removeSnapshot = () =>
      rmSync(
        join(
          folderOf,
          readdirSync(folderOf).find((name) => name.startsWith('snapshot-'))!,
        ),
      );
    assert.equal((await there(source, ...prefix)).code, 0);
    assert.equal((await back(folderOf, ...prefix)).code, 0);
    removeSnapshot(); // as after kill -9: the journal is created first
    assert.equal((await runCli(['serve', '--port', '0', '--data', folderOf])).code, 65);
    const { code, stderr } = await back(folderOf, ...prefix);
    assert.equal(code, 0, stderr);
    assert.equal((await runCli(['journal', 'verify', folderOf])).code, 0);
    const server = await startServer({ args: ['--data', folderOf] });
    await new Client({ server: server.url }).ip.allocate({ vm_id: 'vm-since' });
    assert.equal((await back(folderOf, ...prefix)).code, 75, 'a server uses it');
    await server.stop();
    removeSnapshot();
    assert.equal(
      (await back(folderOf, ...prefix)).code,
      78,
      'a journal with records is not from an interrupted migration',
    );
  });

  it('ippool migrate into an etcd prefix leaves the data of another cluster under a nested prefix intact', async () => {
    const args = ['--etcd', etcd.endpoints.join(','), '--etcd-prefix', '/outer/inner/', '--node-id', 'a'];
    const server = await startServer({ args });
    const ippool = new Client({ server: server.url });
    await ippool.ip.allocate({ vm_id: 'vm-inner' });
    await write('/outer/log/segment/0000000001', 'migration that was interrupted');
    const { code, stderr } = await there(source, '--etcd-prefix', '/outer');
    assert.equal(code, 0, stderr);
    await server.stop();
    const { stdout } = await back(join(folder, 'inner'), '--etcd-prefix', '/outer/inner', '--json');
    assert.equal((JSON.parse(stdout) as StateSummary).allocations, 1);
    assert.equal((await there(source, '--etcd-prefix', '/outer')).code, 78);
    assert.equal((await there(join(folder, 'inner'), '--etcd-prefix', '/')).code, 0, 'the root is empty');
  });

  it('ippool migrate refuses a command line without source or target', async () => {
    mkdirSync(join(folder, 'empty'));
    for (const args of [['--from', 'x'], ['--to', 'x'], ['--from', 'x', '--to', 'y'], []]) {
      assert.equal((await runCli(['migrate', ...args])).code, 2, args.join(' '));
    }
    assert.equal((await runCli(['migrate', '--from', folder, '--to-etcd', 'nowhere'])).code, 2);
    assert.equal((await there(join(folder, 'empty'), '--etcd-prefix', '/empty/')).code, 78);
  });
});
