// A recovery on the first of three nodes, without agents and without systemd. The etcd members are real. Each test continues from the one before.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openAuthority } from '../../../src/server/auto-tls/authority.ts';
import { writeBackup } from '../../../src/cli/backup/write.ts';
import { type Backup, openBackup } from '../../../src/cli/setup/server/restore/backup.ts';
import { chooseSource } from '../../../src/cli/setup/server/restore/node-data.ts';
import { requireOldServiceGone } from '../../../src/cli/setup/server/restore/old-service.ts';
import { runSteps } from '../../../src/cli/setup/steps.ts';
import { newSecret } from '../../../src/base/process/secret.ts';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { type Running, start } from '../../../src/server/wiring/compose.ts';
import type { Config } from '../../../src/config/config.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { formatPosition, POSITION_GAP } from '../../../src/core/store/position.ts';
import { keepRevocations } from '../../../src/server/migration/revocations.ts';
import { siteFactsOf } from '../../../src/server/wiring/backup-facts.ts';
import { readSuccession, writeSuccession } from '../../../src/server/succession/file.ts';
import { discard, evidenceFolder } from '../../support/evidence.ts';
import { RAISED_LIMITS_ENV } from '../../support/limit.ts';
import { etcdBinary, missingEtcd } from '../../support/programs/etcd-binary.ts';
import { freePorts } from '../../support/programs/etcd.ts';
import { eventually, until } from '../../support/until.ts';

const NODES = [1, 2, 3];
const ROOT = newSecret();
const LEAVER = newSecret();

describe('a recovery on a node', { skip: missingEtcd() }, () => {
  const folder = evidenceFolder('ippool-node-data-');
  const data = join(folder, 'hv1');
  const copies = join(folder, 'copies');
  const running = new Map<number, Running>();
  let config: Config;
  let backup: Backup;
  let ca: string;

  const choose = (changes: Partial<Backup> = {}, certificate = ca) =>
    chooseSource({ ...backup, ...changes }, certificate, { config, binary: etcdBinary() });
  const stop = async (id: number) => {
    await running.get(id)?.stop();
    running.delete(id);
  };
  const run = ({ steps }) => runSteps(steps, async () => undefined);

  before(async () => {
    ca = (await openAuthority(join(copies, 'tls'))).certificate;
    const [port, ...peerPorts] = await freePorts(4);
    const initial_members = Object.fromEntries(NODES.map((id) => [id, `127.0.78.${id}:${peerPorts[id - 1]}`]));
    const launch = async (node_id: number) => {
      const data_dir = join(folder, `hv${node_id}`);
      const cluster = join(data_dir, 'cluster.json');
      cpSync(copies, data_dir, { recursive: true });
      const raft_addr = initial_members[node_id];
      writeFileSync(cluster, JSON.stringify({ node_id, cluster_id: 7, raft_addr, data_dir, initial_members }));
      const place = { cluster, host: `127.0.78.${node_id}`, port: String(port), 'etcd-binary': etcdBinary() };
      const own = loadConfig(
        { ...place, 'tls-auto': true, jobs: 'off', network: '10.9.0.0/24' },
        undefined,
        RAISED_LIMITS_ENV,
      );
      if (node_id === 1) config = { ...own, data };
      running.set(node_id, await start({ ...own, logLevel: 'silent' }, assert.ifError));
    };
    await Promise.all(NODES.map(launch));
    await until('it knows the other nodes', () => readSuccession(data).candidates.length === 2);
    const connection = { server: running.get(1)!.url, fetch: nodeFetch(undefined, { ca }) };
    await new Client(connection).tokens.create({ name: 'root', role: 'admin', secret: ROOT });
    const client = new Client({ ...connection, token: ROOT });
    await client.tokens.create({ name: 'leaver', role: 'admin', secret: LEAVER });
    await client.ip.allocate({ vm_id: 'old' });
    await writeBackup(join(copies, 'ippool-2026-01-01T03-00-00Z.backup.gz'), client.backup({}));
    backup = await openBackup(copies);
    await client.tokens.revoke('leaver');
    await client.ip.allocate({ vm_id: 'new' });
  });
  after(async () => {
    await Promise.all(NODES.map(stop));
    discard(folder);
  });

  it("a cluster recovery chooses the local node's data instead of the backup if the node's data is newer", async () => {
    const files = readdirSync(data);
    // The member is running, so a copy of its files can lack the last change until etcd's next periodic commit.
    const { chosen, notes } = await eventually(async () => {
      const source = await choose();
      assert.equal(source.chosen.summary.allocations, 2);
      return source;
    });
    assert.ok(chosen.asOf >= backup.asOf && chosen.asOf < Date.parse(chosen.head.created));
    assert.match(notes.join(), /^ippool-\S+, with 1 allocation as of \S+ \(\w+ ago\), is not restored/);
    assert.deepEqual(readdirSync(data), files);
  });

  it('a cluster recovery is refused while any cluster node listed in the backup or in the local data folder is still running', async () => {
    await stop(1);
    // With another port of its own, the service does not take the loopback addresses for itself.
    const settings = { unit: { isActive: async () => false }, users: { port: 1 } };
    for (const [machines, dir] of [
      [backup.machines, copies],
      [[], data],
    ]) {
      const goal = { config: { ...config, data: dir }, endpoint: { ca: () => ca }, names: [], settings };
      const refusal = /old service still \w+ at https:\/\/127\.0\.78\.[23]/;
      await assert.rejects(requireOldServiceGone({ machines, goal }, undefined, []), refusal);
    }
    await Promise.all(NODES.map(stop));
  });

  it("a cluster recovery from a backup file that the user names also saves a copy of the node's current data, and prints the copy's path", async () => {
    const source = await choose(await openBackup(backup.file));
    assert.equal(source.chosen.file, backup.file);
    await run(source);
    const [, path] = /with 2 allocations .*named a file.* --restore (\S+)$/.exec(source.notes.join())!;
    assert.equal((await openBackup(path)).summary.allocations, 2);
  });

  it("a backup that replaces a node's data keeps the revocations of that data", async () => {
    const { chosen, replaced, isPreview } = await choose(await openBackup(backup.file));
    assert.deepEqual([chosen.isAdmin(LEAVER), isPreview], [true, undefined]);

    const { notes } = await keepRevocations(chosen, replaced!);
    assert.deepEqual(notes, ['these tokens of the backup stay revoked: leaver']);
    assert.deepEqual([ROOT, LEAVER].map(siteFactsOf(chosen.reducers, Date.now()).isAdmin), [true, false]);
    assert.equal((await choose()).isPreview, true);
  });

  it("a cluster recovery falls back on the backup if the local node's etcd database is corrupt", async () => {
    const database = join(data, 'etcd/member/snap/db');
    const sound = readFileSync(database);
    writeFileSync(database, Buffer.alloc(sound.length, 'damage'));
    const source = await choose();
    assert.equal(source.chosen.file, backup.file);
    assert.match(source.notes.join(), /unreadable/);
    await run(source);
    writeFileSync(database, sound);
    await assert.rejects(run(source), /readable now/);
  });

  it("a cluster recovery fails if the etcd program that reads the node's data is missing, unless the user names a specific backup file", async () => {
    const service = { config, binary: join(folder, 'missing') };
    await assert.rejects(chooseSource(backup, ca, service), /etcd cannot be run.*name the backup's file/);
    assert.equal((await chooseSource(await openBackup(backup.file), ca, service)).chosen.file, backup.file);
  });

  it("if a cluster recovery is repeated after etcd's folder was moved aside, it uses the copy of the data that the first attempt saved", async () => {
    await run(await choose());
    renameSync(join(data, 'etcd'), join(data, 'former-node'));
    const { chosen, steps } = await choose();
    assert.deepEqual([chosen.summary.allocations, steps], [2, []]);
  });

  it("to find the newer data, a cluster recovery compares the node with a cluster's backup by log position, and with a single server's backup by time", async () => {
    const head = { ...backup.head, position: formatPosition(POSITION_GAP) };
    for (const [changes, allocations] of [
      [{ head }, 1],
      [{ asOf: Date.now() }, 2],
      [{ memberIds: [], head, asOf: backup.asOf - 1 }, 2],
      [{ memberIds: [], asOf: Date.now() }, 1],
    ] as const) {
      assert.equal((await choose(changes)).chosen.summary.allocations, allocations, JSON.stringify(changes));
    }
  });

  it("a second recovery prefers the node's data to a backup from before the first recovery", async () => {
    const head = { ...backup.head, position: formatPosition(POSITION_GAP) };
    const { chosen, notes } = await choose({ rank: backup.rank - 1, head });
    assert.equal(chosen.summary.allocations, 2);
    assert.match(notes.join(), /is not restored, because this node's data is newer/);
  });

  it("a cluster recovery prefers the backup to the node's data if the node missed an earlier recovery, or if their CAs differ", async () => {
    const { certificate } = await openAuthority(join(folder, 'other'));
    assert.equal((await choose({ rank: 1 })).chosen.file, backup.file);
    assert.equal((await choose({}, certificate)).chosen.file, backup.file);
    const successor = { url: 'https://127.0.78.2:8080', recovered_at: 1, rank: 1 };
    await writeSuccession(data, { successor, candidates: [] });
    assert.equal((await choose()).chosen.file, backup.file);
  });
});
