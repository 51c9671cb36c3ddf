import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { endsIn, FAILS, FAULTS, Fixture, PASSES } from './fixture.ts';

const TIERS = ['--tier', 'default', ...FAULTS];

/** Waits until it is killed. */
const hangs = (name: string) => `it('hangs', async () => {
  await new Promise((resolve) => setTimeout(resolve, 100));
  fs.writeFileSync(path('${name}'), '');
  await new Promise(() => setInterval(() => {}, 1000));
});`;

/** On a busy machine, a budget may be spent before the files have got far enough. */
async function runUntil(fixture: Fixture, marks: readonly string[]) {
  for (let minutes = 0.1; ; minutes *= 2) {
    const result = await fixture.run([...TIERS, '--essential', '--budget', minutes.toFixed(1)]);
    if (marks.every((name) => existsSync(join(fixture.folder, name)))) return result;
  }
}

describe('a run with a budget', () => {
  it('with --budget 0, the test runner runs only the test files that are listed as essential, and --resume then runs the rest', async (t) => {
    const fixture = new Fixture(t, { 'a.test.ts': PASSES, 'b.faults.test.ts': PASSES });
    const { status, stdout } = await fixture.run([...TIERS, '--budget', '0', '--essential']);
    assert.deepEqual([status, endsIn(stdout)], [0, ['a passed']]);
    assert.match(stdout, /^Not reached \(1\).*\n.*\/b\.faults\.test\.ts$/m);
    assert.deepEqual(endsIn((await fixture.run([...TIERS, '--resume'])).stdout), ['b passed']);
  });

  it('on a tag, a test file that was not reached fails the run', async (t) => {
    const fixture = new Fixture(t, { 'a.test.ts': PASSES, 'b.faults.test.ts': PASSES });
    const onTag = { GITHUB_REF_TYPE: 'tag' };
    const { status, stderr } = await fixture.run([...TIERS, '--budget', '0', '--essential'], onTag);
    assert.match(stderr, /b\.faults\.test\.ts: not reached/);
    assert.equal(status, 1);
    assert.equal((await fixture.run([...TIERS, '--resume'], onTag)).status, 0);
  });

  it("when a test run's time budget ends, files listed as essential may finish, and the others are stopped without failing the run", async (t) => {
    const outlastsB = `it('ends after b', async () => {
      const isRunning = () => fs.existsSync('/proc/' + fs.readFileSync(path('pid'), 'utf8'));
      while (fs.existsSync(path('pid')) ? isRunning() : process.uptime() < 10) await new Promise((resolve) => setTimeout(resolve, 50));
    });`;
    const b = `fs.writeFileSync(path('pid'), String(process.pid)); ${hangs('b')}`;
    const fixture = new Fixture(t, { 'a.test.ts': outlastsB, 'b.faults.test.ts': b });
    const { status, stdout } = await runUntil(fixture, ['b']);
    assert.deepEqual([status, endsIn(stdout)], [0, ['a passed']]);
    assert.match(stdout, /^Not reached \(1\).*\n.*\/b\.faults\.test\.ts$/m);
    assert.deepEqual(fixture.leftovers(), []);
  });

  it("a failed test fails the test run, even if the run's time budget ends before that test's file has finished", async (t) => {
    const { status, stderr } = await runUntil(new Fixture(t, { 'a.faults.test.ts': FAILS + hangs('a') }), ['a']);
    assert.match(stderr, /a\.faults\.test\.ts: a suite > fails$/m);
    assert.equal(status, 1);
  });
});
