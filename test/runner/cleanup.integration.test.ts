import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingTools } from '../support/programs/tools.ts';
import { until } from '../support/until.ts';
import { FAILS, Fixture, INTEGRATION } from './fixture.ts';

/** Leaves folders and processes behind. Each process can be traced to the test in one way only. */
const LITTERS = `import { execSync, spawn } from 'node:child_process';
  import { tmpdir } from 'node:os';
  import { ramdir } from '${join(import.meta.dirname, '../support/ramdir.ts')}';
  for (const parent of [tmpdir(), ramdir()]) fs.mkdtempSync(parent + '/litter-');
  const orphan = (words) => Number(execSync(words + ' sleep 600 >/dev/null 2>&1 & echo $!'));
  const pids = [process.pid, orphan('env -i'), orphan('setsid')];
  const detach = () => {
    pids.push(spawn('sleep', ['600'], { detached: true, stdio: 'ignore', env: { PATH: process.env.PATH } }).pid);
  };
  const publish = () => {
    fs.writeFileSync(path('pids.new'), JSON.stringify(pids));
    fs.renameSync(path('pids.new'), path('pids'));
  };`;
const HANGS = `${LITTERS} it('hangs', () => { detach(); publish(); for (;;) execSync('sleep 600'); });`;

function isRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}`) && !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
}

function assertClean(fixture: Fixture): void {
  const pids = JSON.parse(readFileSync(join(fixture.folder, 'pids'), 'utf8')) as number[];
  assert.deepEqual([pids.filter(isRunning), fixture.leftovers()], [[], []]);
}

describe('the test runner leaves nothing behind', { skip: missingTools({ setsid: 'util-linux' }) }, () => {
  it('the test runner leaves nothing behind after a file that passes', async (t) => {
    const fixture = new Fixture(t, { 'a.integration.test.ts': `${LITTERS} it('passes', () => publish());` });
    assert.equal((await fixture.run(INTEGRATION)).status, 0);
    assertClean(fixture);
  });

  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    it(`on ${signal}, the test runner kills only the processes that its tests started, and keeps the results for --resume`, async (t) => {
      const fixture = new Fixture(t, { 'a.integration.test.ts': HANGS, 'b.integration.test.ts': `it('b', () => {});` });
      const { child, printed, ended } = fixture.start(INTEGRATION);
      const bystander = spawn('sleep', ['600'], { env: { ...process.env, TMPDIR: join(fixture.folder, 'tmp') } });
      t.after(() => bystander.kill());
      await until(() => existsSync(join(fixture.folder, 'pids')) && /passed .*b\.integration/.test(printed()));
      child.kill(signal);
      const { status, stdout } = await ended;
      assert.equal(status, code);
      assert.match(stdout, /^Not reached \(1\).*\n.*a\.integration\.test\.ts$/m);
      assertClean(fixture);
      assert.ok(isRunning(bystander.pid!));

      fixture.write('a.integration.test.ts', `it('a', () => {});`);
      assert.match((await fixture.run([...INTEGRATION, '--resume'])).stdout, /^1 of 2 files have passed already/m);
    });
  }

  it('the test runner lists a test that has failed, even if the run is interrupted before its file ends', async (t) => {
    // The reporter needs a turn of the event loop, which the last test blocks.
    const yields = `it('yields', () => new Promise(setImmediate));`;
    const fixture = new Fixture(t, { 'a.integration.test.ts': FAILS + yields + HANGS });
    const { child, ended } = fixture.start(INTEGRATION);
    await until(() => existsSync(join(fixture.folder, 'pids')));
    child.kill();
    assert.match((await ended).stderr, /a\.integration\.test\.ts: a suite > fails$/m);
  });

  it('the test runner leaves nothing behind after a file that exceeds its time limit', async (t) => {
    const fixture = new Fixture(t, { 'a.integration.test.ts': HANGS });
    // On a busy machine, the limit may pass before the file has begun to hang.
    for (let minutes = 0.05; !existsSync(join(fixture.folder, 'pids')); minutes *= 2) {
      const { status, stderr } = await fixture.run([...INTEGRATION, '--timeout', minutes.toFixed(2)]);
      assert.match(stderr, /a\.integration\.test\.ts: Killed at its time limit of \d+ s/);
      assert.equal(status, 1);
    }
    assertClean(fixture);
  });

  const skip = missingTools({ mount: 'mount' }) || (process.getuid?.() !== 0 && 'mounting needs root');
  it(
    "the test runner unmounts a folder that a test left mounted, and keeps the folder's contents",
    { skip },
    async (t) => {
      const mounts = `it('mounts', () => {
      execSync('mkdir "$TMPDIR/a b" && mount --bind ' + path('kept') + ' "$TMPDIR/a b"');
      publish();
    });`;
      const fixture = new Fixture(t, { 'a.integration.test.ts': `${LITTERS} ${mounts}` });
      mkdirSync(join(fixture.folder, 'kept'));
      writeFileSync(join(fixture.folder, 'kept/file'), '');
      assert.equal((await fixture.run(INTEGRATION)).status, 0);
      assertClean(fixture);
      assert.ok(existsSync(join(fixture.folder, 'kept/file')));
    },
  );
});
