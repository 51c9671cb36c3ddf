import assert from 'node:assert/strict';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statfsSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { checkSpace, checkSync } from '../../src/cli/doctor/disk.ts';
import { checkClock, checkVersions } from '../../src/cli/doctor/machine.ts';
import type { Diagnosis } from '../../src/cli/doctor/diagnosis.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { startServer } from '../support/server.ts';
import { FIXTURE } from '../core/store/backup/fixture.ts';
import { ippool } from './in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-doctor-'));
after(() => rmSync(dir, { recursive: true }));

/** How fast the disk of the test machine is tells nothing about ippool. */
const OF_MACHINE = 'Sync time';
/** Nothing listens there. */
const NOBODY = ['--port', '1'];

async function examine(...args: string[]) {
  const { code, stdout, stderr } = await ippool(['doctor', '--json', ...args]);
  assert.equal(stderr, '');
  const { healthy, findings } = JSON.parse(stdout) as { healthy: boolean; findings: Diagnosis[] };
  assert.equal(code, healthy ? 0 : 1);
  const bad = findings.filter(({ level }) => level === 'warning' || level === 'problem');
  const open = bad.filter(({ about }) => about !== OF_MACHINE);
  for (const { what, remedy } of open) assert.ok(remedy, `what to do about ${what}`);
  return { code, findings, open: open.map(({ about, level, what }) => `${level} ${about}: ${what}`) };
}

/** A new folder with the data of the fixture. */
async function folder(): Promise<string> {
  const db = join(mkdtempSync(join(dir, 'data-')), 'data');
  assert.equal((await ippool(['restore', FIXTURE, '--db', db])).code, 0);
  return db;
}

const filesIn = (db: string) =>
  readdirSync(db).map((name) => {
    const { size, mtimeMs, mode } = lstatSync(join(db, name));
    return [name, size, mtimeMs, mode];
  });

describe('ippool doctor', () => {
  it('ippool doctor finds no problem in a healthy installation and changes no files, whether or not the server is running', async (t) => {
    const db = await folder();
    const before = filesIn(db);
    const alone = await examine('--data', db, ...NOBODY);
    assert.deepEqual(alone.open, []);
    assert.deepEqual(filesIn(db), before);
    const abouts = new Set(alone.findings.map(({ about }) => about));
    for (const about of ['Node.js', 'Kernel', 'Clock', 'Data folder', 'Free space', 'Sync time', 'Data', 'Tokens']) {
      assert.ok(abouts.has(about), about);
    }

    const fresh = join(dir, 'fresh');
    const server = await startServer({ args: ['--data', fresh] });
    t.after(() => server.kill('SIGKILL'));
    const during = filesIn(fresh);
    const beside = await examine('--data', fresh, '--port', new URL(server.url).port);
    assert.deepEqual(beside.open, []);
    assert.ok(
      beside.findings.some(
        ({ about, level, what }) => about === 'Service' && level === 'ok' && what.includes(server.url),
      ),
    );
    assert.deepEqual(filesIn(fresh), during);
    const lost = await examine('--data', fresh, ...NOBODY);
    assert.match(lost.open.join(), new RegExp(`^warning Service: nothing responds .* process ${server.pid} uses`));
  });

  const faults: readonly (readonly [name: string, make: (db: string) => void, finds: RegExp])[] = [
    ['a folder that others can change', (db) => chmodSync(db, 0o777), /^problem Data folder: other users can change /],
    [
      'a folder that others can replace',
      (db) => chmodSync(join(db, '..'), 0o777),
      /^problem Data folder: other users can replace /,
    ],
    ['a file that others can read', (db) => chmodSync(join(db, 'LOCK'), 0o644), /^warning Data folder: .*LOCK/],
    [
      'a symbolic link',
      (db) => symlinkSync('/etc/passwd', join(db, 'journal-1.jsonl.tmp')),
      /^problem Data folder: .* symbolic link/,
    ],
    [
      'damage that would stop a start',
      (db) => appendFileSync(join(db, readdirSync(db).find((name) => name.startsWith('snapshot')) ?? ''), 'x'),
      /^problem Data: snapshot-\d+\.json is damaged/,
    ],
  ];
  for (const [name, make, finds] of faults) {
    it(`ippool doctor reports exactly one finding for a data folder with this fault: ${name}`, async () => {
      const db = await folder();
      make(db);
      const { open } = await examine('--data', db, ...NOBODY);
      assert.equal(open.length, 1, open.join('\n'));
      assert.match(open[0] ?? '', finds);
    });
  }

  it("doctor accepts the owner and the permissions that Kubernetes gives a pod's volume, but no file that everyone can read", async () => {
    const db = await folder();
    chmodSync(db, 0o2775);
    for (const name of readdirSync(db)) chmodSync(join(db, name), 0o660);
    if (process.getuid?.() === 0) chownSync(join(db, 'LOCK'), 10001, 10001);
    const levelsOfFolder = async () => {
      const env = { KUBERNETES_SERVICE_HOST: '10.96.0.1' };
      const { stdout } = await ippool(['doctor', '--json', '--data', db, ...NOBODY], { env });
      const { findings } = JSON.parse(stdout) as { findings: Diagnosis[] };
      return levels(findings.filter(({ about }) => about === 'Data folder'));
    };
    assert.deepEqual(await levelsOfFolder(), ['ok']);

    chmodSync(join(db, 'LOCK'), 0o664);
    assert.deepEqual(await levelsOfFolder(), ['warning']);
  });

  it('in a pod, doctor finds an open folder without the fsGroup, and its advice leaves the folder to the server', async () => {
    const db = await folder();
    const findingsWith = async (mode: number) => {
      chmodSync(db, mode);
      const env = { KUBERNETES_SERVICE_HOST: '10.96.0.1' };
      const { stdout } = await ippool(['doctor', '--json', '--data', db, ...NOBODY], { env });
      const { findings } = JSON.parse(stdout) as { findings: Diagnosis[] };
      return findings.filter(({ about }) => about === 'Data folder');
    };
    assert.deepEqual(levels(await findingsWith(0o2777)), ['ok']); // an emptyDir
    assert.deepEqual(levels(await findingsWith(0o777)), ['problem']);
    if (process.getuid?.() !== 0) return;

    chownSync(db, 10001, 10001);
    const ofAnotherUser = await findingsWith(0o2777);
    assert.deepEqual(levels(ofAnotherUser), ['problem']);
    assert.match(JSON.stringify(ofAnotherUser), /give the folder to user 0 /);

    // Root may only be visiting the pod of a server that has its own user.
    assert.doesNotMatch(JSON.stringify(await findingsWith(0o700)), /chown -R 0:0/);
    for (const name of readdirSync(db)) chownSync(join(db, name), 10001, 10001);
    assert.deepEqual(levels(await findingsWith(0o700)), ['ok']);
    assert.match(JSON.stringify(await findingsWith(0o755)), /chmod 700/);
  });

  it('doctor finds expiring tokens, both in the data folder and through the service', async (t) => {
    const db = join(dir, 'tokens');
    const create = async (...words: string[]) => {
      const { code, stdout, stderr } = await ippool(['token', 'create', ...words, '--json', '--db', db]);
      assert.equal(code, 0, stderr);
      return (JSON.parse(stdout) as { secret: string }).secret;
    };
    const secret = await create('root', '--role', 'admin');
    await create('hook', '--role', 'allocator', '--expires', '7d');
    const expected = /^warning Tokens: hook expires on \d{4}-\d\d-\d\d$/;
    assert.match((await examine('--data', db, ...NOBODY)).open.join(), expected);
    const server = await startServer({ args: ['--data', db] });
    t.after(() => server.kill('SIGKILL'));
    const at = ['--data', db, '--port', new URL(server.url).port];
    assert.match((await examine(...at, '--token', secret)).open.join(), expected);
    assert.deepEqual((await examine(...at)).open, [], 'without a token, it cannot see them');
  });

  it('doctor finds certificates that expire soon or have the wrong name', async () => {
    const db = await folder();
    const { cert, key } = makeCertificates(join(dir, 'tls'));
    const files = ['--tls-cert', cert, '--tls-key', key, '--data', db, ...NOBODY];
    const { open } = await examine(...files, '--advertise-url', 'https://ippool.example.com');
    assert.equal(open.length, 2, open.join('\n'));
    assert.match(open[0] ?? '', /^warning Certificate \(--tls-cert\): expires in 0 days/);
    assert.match(open[1] ?? '', /it is for .*127\.0\.0\.1.*, not for ippool\.example\.com$/);
  });

  it("doctor warns that the server's TLS certificate expires soon, given either the service's settings file or its address", async (t) => {
    const db = join(dir, 'served');
    const { ca, cert, key } = makeCertificates(join(dir, 'served-tls'), { days: 10 });
    const server = await startServer({ args: ['--data', db, '--tls-cert', cert, '--tls-key', key] });
    t.after(() => server.kill('SIGKILL'));
    const { port } = new URL(server.url);
    const file = join(dir, 'variables');
    writeFileSync(file, `IPPOOL_DATA=${db}\nIPPOOL_PORT=${port}\nIPPOOL_TLS_CERT="${cert}"\nIPPOOL_TLS_KEY=${key}\n`);

    const local = await examine('--settings', file);
    assert.match(local.open.join(), /^warning Certificate \(--tls-cert\): expires in 9 days, on [\d-]+$/);
    assert.equal(local.findings.find(({ about }) => about === 'Service')?.level, 'ok');
    const at = ['--server', `https://127.0.0.1:${port}`];
    const remote = await examine(...at, '--cacert', ca);
    assert.match(remote.open.join(), /^warning Served certificate: expires in 9 days, on [\d-]+$/);
    assert.match((await examine(...at)).open.join(), /^warning Served certificate: .*,problem Service: .* certificate/);
  });

  it('doctor finds an unreachable database, and old or missing backups', async () => {
    const away = await examine('--etcd', 'http://127.0.0.1:1', ...NOBODY);
    assert.match(away.open.join(), /^problem etcd: .*ECONNREFUSED/);
    const noServer = await examine('--postgres', 'postgresql://x@127.0.0.1:1/x', ...NOBODY);
    assert.match(noServer.open.join(), /^problem PostgreSQL: .*ECONNREFUSED/);
    const db = await folder();
    const backups = join(dir, 'backups');
    mkdirSync(backups);
    assert.match(
      (await examine('--data', db, ...NOBODY, '--backups', backups)).open.join(),
      /^problem Backups: .* has none/,
    );
    writeFileSync(join(backups, 'ippool-2026-01-02T03-04-05Z.backup.gz'), '');
    assert.match(
      (await examine('--data', db, ...NOBODY, '--backups', backups)).open.join(),
      /^warning Backups: 1 in .* days old/,
    );
  });

  it('doctor prints a line for each finding, with the remedy below it', async () => {
    const db = await folder();
    chmodSync(db, 0o755);
    const { code, stdout } = await ippool(['doctor', '--data', db, ...NOBODY]);
    assert.equal(code, 1);
    assert.match(stdout, /^ok {7}Node\.js {6}v\d+/);
    assert.match(stdout, /\nwarning {2}Data folder {2}other users can read .*\n {22}→ chmod 700 .*\n/);
    const isDiskSlow = stdout.includes(`\nwarning  ${OF_MACHINE} `);
    assert.match(stdout, isDiskSlow ? /\n\n2 things to do\.\n$/ : /\n\n1 thing to do\.\n$/);
  });
});

const levels = (findings: readonly Diagnosis[]) => findings.map(({ level }) => level);

describe('the disk', () => {
  it('ippool doctor checks that the disk has enough space to compact the journal', async () => {
    const folder = mkdtempSync(join(dir, 'space-'));
    const { bavail, bsize } = statfsSync(folder);
    const file = join(folder, 'snapshot');
    writeFileSync(file, '');
    const found = [];
    for (const share of [0, 0.5, 2]) {
      truncateSync(file, Math.floor(share * bavail * bsize)); // a file with a hole needs no space
      found.push(...levels(await checkSpace(folder)));
    }
    assert.deepEqual(found, ['ok', 'warning', 'problem']);
  });

  it('doctor warns about a slow disk', async () => {
    const at = (ms: number) => {
      let time = 0;
      return checkSync(dir, () => (time += ms));
    };
    assert.deepEqual(levels([await at(1), await at(20)]), ['ok', 'warning']);
  });
});

describe('the machine', () => {
  it('ippool doctor checks that Node.js and the kernel are recent enough, and that the system clock has been set', () => {
    assert.deepEqual(levels(checkVersions('26', 'v26.0.0', '6.1.0-28-amd64')), ['ok', 'ok']);
    assert.deepEqual(levels(checkVersions('26', 'v24.24.1', '4.9.0')), ['problem', 'warning']);
    assert.deepEqual(levels(checkVersions('26', 'v100.0.0', '10.0')), ['ok', 'ok']);
    assert.equal(checkClock(0).level, 'problem');
  });
});
