import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { prune } from '../../src/cli/backup/series.ts';
import { runCli } from '../support/cli.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { MAIN, startServer } from '../support/server.ts';
import { FIXTURE } from '../core/store/backup/fixture.ts';
import { ippool } from './in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-backup-'));
after(() => rmSync(dir, { recursive: true }));

const node = [process.execPath, MAIN] as const;
const modeOf = (path: string) => (statSync(path).mode & 0o777).toString(8);

describe('ippool backup', () => {
  it('backup writes a file that only its owner can read, and replaces an older file', async () => {
    const db = join(dir, 'one');
    const file = join(dir, 'one.gz');
    await ippool(['restore', FIXTURE, '--db', db]);
    writeFileSync(file, 'older');
    chmodSync(file, 0o666);
    const { code, stderr } = await ippool(['backup', file, '--db', db]);
    assert.deepEqual([code, stderr], [0, '']);
    assert.equal(modeOf(file), '600');
    assert.match((await ippool(['restore', file, '--dry-run'])).stdout, /^\S+ is sound:\n/);
  });

  it('restore --dry-run refuses a folder whose copy of the admin token does not fit the newest backup', async () => {
    const db = join(dir, 'drill');
    const copies = join(dir, 'drill-copies');
    mkdirSync(copies);
    const copyToken = async (line: string) =>
      writeFileSync(join(copies, 'admin.token'), (await ippool([...line.split(' '), '-q', '--db', db])).stdout);
    const drill = () => ippool(['restore', copies, '--dry-run']);

    await copyToken('token create admin --role admin');
    await ippool(['backup', copies, '--db', db]);
    assert.match((await drill()).stdout, /is sound:\n/);

    await copyToken('token rotate admin');
    const { code, stdout, stderr } = await drill();
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /admin\.token is not an admin token of /);
  });

  it('backup leaves an older file intact if the service is down or the disk is full', async () => {
    const file = join(dir, 'kept.gz');
    writeFileSync(file, 'older');
    const away = await ippool(['backup', file, '--server', 'http://127.0.0.1:1']);
    assert.equal(away.code, 3);
    const line = `ulimit -f 1; "$@"`; // of 512 or 1024 bytes
    const words = ['backup', file, '--db', join(dir, 'one')];
    const full = execFileSync('sh', ['-c', `${line} 2>&1; echo "exit code $?"`, 'sh', ...node, ...words]).toString();
    assert.match(full, /^ippool: Cannot write \S+kept\.gz: EFBIG.*\nexit code 74\n$/);
    assert.equal(readFileSync(file, 'utf8'), 'older');
    assert.deepEqual(
      readdirSync(dir).filter((name) => name.endsWith('.tmp')),
      [],
    );
  });

  it('backup does not replace a path that is not a regular file, such as a device', async () => {
    const pipe = join(dir, 'device');
    execFileSync('mkfifo', [pipe]);
    const { code, stderr } = await ippool(['backup', pipe, '--db', join(dir, 'one')]);
    assert.equal(code, 2);
    assert.match(stderr, /device is not a regular file/);
    assert.ok(statSync(pipe).isFIFO());
  });

  it('a compressed backup can be sent through a pipe', () => {
    const db = join(dir, 'piped');
    const line = '"$1" "$2" backup - --db "$3" | tee "$5" | "$1" "$2" restore - --db "$4" --json';
    const output = execFileSync('sh', ['-c', line, 'sh', ...node, join(dir, 'one'), db, join(dir, 'tee.gz')]);
    const named = 'mkfifo "$4" && { cat "$3" > "$4" & "$1" "$2" restore "$4" --dry-run; }';
    const fromPipe = execFileSync('sh', ['-c', named, 'sh', ...node, FIXTURE, join(dir, 'pipe')]).toString();
    assert.match(fromPipe, /pipe is sound/);
    assert.equal((JSON.parse(output.toString()) as { allocations: number }).allocations, 7);
    assert.equal(readFileSync(join(dir, 'tee.gz'))[0], 0x1f);
  });

  it('a piped backup is restored although /tmp is read-only', () => {
    const line = 'mount --rbind /tmp /tmp && mount -o remount,bind,ro /tmp && exec "$@"';
    const args = ['--map-root-user', '--mount', 'sh', '-c', line, 'sh', ...node, 'restore', '-', '--dry-run'];
    const options = { input: readFileSync(FIXTURE), env: { PATH: process.env.PATH } };
    assert.match(execFileSync('unshare', args, options).toString(), /^Standard input is sound/);
  });

  it('restoring a piped backup refuses a TMPDIR that is not writable, and accepts the data folder that it replaces', () => {
    const db = join(dir, 'without-tmp');
    const restore = (TMPDIR: string) =>
      spawnSync(process.execPath, [MAIN, 'restore', '-', '--db', db, '--replace'], {
        input: readFileSync(FIXTURE),
        env: { ...process.env, TMPDIR },
        encoding: 'utf8',
      });
    const { status, stderr } = restore('/dev/null');
    assert.equal(status, 1);
    assert.match(stderr, /^ippool: Cannot copy the piped backup to \/dev\/null .* set TMPDIR .*\n$/);
    assert.ok(!existsSync(db));

    assert.equal(restore(dir).status, 0);
    assert.equal(restore(db).status, 0);
  });

  it('a restore that is ended by a signal leaves no copy of the piped backup', async () => {
    const TMPDIR = mkdtempSync(join(dir, 'tmp-'));
    const child = spawn(process.execPath, [MAIN, 'restore', '-', '--dry-run'], { env: { ...process.env, TMPDIR } });
    // More than a pipe holds, so the copy has begun when the write ends.
    await new Promise((resolve) => child.stdin.write(Buffer.alloc(4 << 20), resolve));
    child.kill('SIGTERM');
    await once(child, 'exit');
    assert.deepEqual(readdirSync(TMPDIR), []);
  });
});

describe('ippool restore', () => {
  it('ippool restore refuses a data folder that a server is using, and replaces existing data only with --replace', async (t) => {
    const db = join(dir, 'used');
    const server = await startServer({ args: ['--data', db] });
    t.after(() => server.kill('SIGKILL'));
    for (const more of [[], ['--replace']]) {
      const locked = await ippool(['restore', FIXTURE, '--db', db, ...more]);
      assert.deepEqual([locked.code, locked.stdout], [75, '']);
    }
    await server.stop();
    const before = readdirSync(db);
    const refused = await ippool(['restore', FIXTURE, '--db', db]);
    assert.equal(refused.code, 78);
    assert.match(refused.stderr, /^ippool: \S+used already contains data: nothing was changed\. .*--replace.*\n$/);
    assert.deepEqual(readdirSync(db), before);
    assert.equal((await ippool(['restore', FIXTURE, '--db', db, '--replace'])).code, 0);
    const kept = readdirSync(db).find((name) => name.startsWith('before-restore-')) ?? assert.fail();
    assert.match((await ippool(['journal', 'verify', join(db, kept)])).stdout, /: sound; /);
  });

  it('ippool restore refuses the folder of a node from cluster init, which would ignore a journal', async () => {
    const db = join(dir, 'node');
    await ippool(['cluster', 'init', '--single-node', '--data-dir', db]);
    const assertRefused = async (remedy: RegExp) => {
      const before = readdirSync(db);
      const { code, stderr } = await ippool(['restore', FIXTURE, '--db', db, '--replace']);
      assert.deepEqual([code, readdirSync(db)], [78, before]);
      assert.match(stderr, remedy);
    };
    await assertRefused(/folder of a cluster node.*ippool restore \S+ --node-data \S+node$/m);
    // A node that has run, with its cluster file elsewhere, as under Compose.
    rmSync(join(db, 'cluster.json'));
    mkdirSync(join(db, 'etcd/member'), { recursive: true });
    await assertRefused(/folder of a cluster node.*Choose another folder/);
  });

  it('an interrupted restore can be repeated, and no server starts on half-restored data', async () => {
    const db = join(dir, 'half');
    assert.equal((await ippool(['restore', FIXTURE, '--db', db])).code, 0);
    for (const name of readdirSync(db)) if (name.startsWith('snapshot-')) rmSync(join(db, name)); // written last
    assert.equal((await runCli(['serve', '--data', db, '--port', '0'])).code, 65);
    rmSync(join(db, readdirSync(db).find((name) => name.startsWith('journal-')) ?? assert.fail()));
    assert.notEqual((await runCli(['serve', '--data', db, '--port', '0'])).code, 0);
    assert.equal((await ippool(['restore', FIXTURE, '--db', db])).code, 78);
    assert.equal((await ippool(['restore', FIXTURE, '--db', db, '--replace'])).code, 0);
    assert.match((await ippool(['journal', 'verify', db])).stdout, /: sound; .* 7 allocations/);
  });

  it('ippool restore changes nothing if the backup file is damaged, and reports the damaged line', async () => {
    const file = join(dir, 'cut.gz');
    const db = join(dir, 'never');
    writeFileSync(file, readFileSync(FIXTURE).subarray(0, 1200));
    const { code, stdout, stderr } = await ippool(['restore', file, '--db', db]);
    assert.deepEqual([code, stdout, existsSync(db)], [65, '', false]);
    assert.match(
      stderr,
      /^ippool: \S+cut\.gz is damaged at line \d: the file is truncated\. Nothing was changed\. .+\n$/,
    );
  });
});

describe('a folder of backups', () => {
  const nameAt = (day: number) => `ippool-2026-12-0${day}T03-00-00Z.backup.gz`;

  it('backup rotation deletes the oldest backups, but keeps unrelated files and the backup just written, even if the clock was set back', async () => {
    const folder = mkdtempSync(join(dir, 'series-'));
    for (const name of [...[1, 2, 3, 4, 5].map(nameAt), 'ippool.backup.gz', 'notes']) {
      writeFileSync(join(folder, name), '');
    }
    // The clock was set back: the new one has the oldest name.
    assert.equal(await prune(folder, join(folder, nameAt(1)), 3, Date.now()), 2);
    assert.deepEqual(readdirSync(folder), [nameAt(1), nameAt(4), nameAt(5), 'ippool.backup.gz', 'notes']);
  });

  it('ippool backup refuses with a one-line error if the destination folder is actually a file', async () => {
    for (const flags of [
      ['--keep', '2'],
      ['--every', '1d'],
    ]) {
      const { code, stderr } = await ippool(['backup', FIXTURE, ...flags, '--db', join(dir, 'one')]);
      assert.equal(code, 74);
      assert.match(stderr, /^ippool: Cannot write backups to \S+: it is a file, not a folder\n$/);
    }
  });

  it('backup --every writes a backup at each interval; a failed backup is reported, deletes no older one, and is retried', async (t) => {
    const folder = mkdtempSync(join(dir, 'every-'));
    const db = join(dir, 'served');
    const first = await startServer({ args: ['--data', db] });
    t.after(() => first.kill('SIGKILL'));
    const child = spawn(node[0], [node[1], 'backup', folder, '--every', '1s', '--keep', '2', '--server', first.url]);
    t.after(() => child.kill('SIGKILL'));
    let errors = '';
    const changes = new EventEmitter();
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      errors += text;
      changes.emit('change');
    });
    const watcher = watch(folder, () => changes.emit('change'));
    t.after(() => watcher.close());
    const backups = () => readdirSync(folder).filter((name) => name.endsWith('.gz'));
    const until = async (isSo: () => boolean) => {
      const signal = AbortSignal.timeout(LIMIT_MS);
      while (!isSo()) await once(changes, 'change', { signal });
    };
    await until(() => backups().length === 2);
    await first.stop();
    await until(() => errors.split('Retrying in 1 s').length > 3);
    const left = backups();
    assert.equal(left.length, 2);
    assert.match(errors, /^ippool: .*127\.0\.0\.1/);
    const second = await startServer({ args: ['--data', db], port: Number(new URL(first.url).port) });
    t.after(() => second.kill('SIGKILL'));
    await until(() => backups().length === 2 && !left.some((name) => backups().includes(name)));
    // Stop the schedule, which could delete the backup while it is read.
    child.kill('SIGKILL');
    await once(child, 'exit');
    assert.equal((await ippool(['restore', folder, '--dry-run'])).code, 0, 'the newest one');
  });
});
