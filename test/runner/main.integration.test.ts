import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingMachine } from '../support/programs/machine.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { endsIn, FAILS, Fixture, INTEGRATION, PASSES, SUPPORT } from './fixture.ts';

const SKIPS = `${PASSES} describe('lacks a program', { skip: 'missing' }, () => {});`;
/** So many files that each process gets two. */
const TWO_EACH = 2 * (availableParallelism() + 1);

const numbered = (count: number, code: string) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${1000 + index}.test.ts`, code]));

describe('the test runner', () => {
  it('the test runner finishes a test file, including its after() hooks, before it loads the next file into the same process', async (t) => {
    const test = `if (globalThis.isOpen) throw new Error('the previous file is still open');
      globalThis.isOpen = true;
      after(() => { globalThis.isOpen = false; });
      await new Promise((resolve) => setImmediate(resolve));
      it('is open', () => { if (!globalThis.isOpen) throw new Error('closed'); });`;
    const { status, stdout } = await new Fixture(t, numbered(TWO_EACH, test)).run();
    assert.equal(status, 0, stdout);
    assert.match(stdout, new RegExp(`^ℹ pass ${TWO_EACH}$`, 'm'));
  });

  it('the test runner prints output only for failures, lists all failures, and ends with the totals', async (t) => {
    const files = { 'a.test.ts': FAILS, 'b.test.ts': `console.log('noise'); ${PASSES}`, 'c.test.ts': FAILS };
    const { status, stdout, stderr } = await new Fixture(t, files).run();
    assert.equal(status, 1);
    assert.deepEqual(endsIn(stdout).sort(), ['a FAILED', 'b passed', 'c FAILED']);
    assert.match(stdout, /a\.test\.ts\n +a hint\n +✖ a suite > fails\n +Error: a reason\n +at /);
    assert.doesNotMatch(stdout, /noise/);
    for (const name of 'ac') assert.match(stderr, new RegExp(`${name}\\.test\\.ts: a suite > fails$`, 'm'));
    assert.match(stdout, /\nℹ tests 3\nℹ pass 1\nℹ fail 2\nℹ skipped 0\nℹ duration_ms \d+\n$/);
  });

  it('the test runner fails an integration test if replaying the ippool journal that the test leaves behind does not reproduce its data', async (t) => {
    const test = `import { open } from '${join(import.meta.dirname, '../../src/library/open.ts')}';
      it('loses its journal', async () => {
        const pool = await open({ data: path('data') });
        await pool.ip.allocate({ vm_id: 'vm-1' });
        for (const name of fs.readdirSync(path('data'))) if (/^journal/.test(name)) fs.truncateSync(path('data/' + name));
        await pool.close();
      });`;
    const { stdout } = await new Fixture(t, { 'a.integration.test.ts': test }).run(INTEGRATION);
    assert.match(stdout, /✖ loses its journal\n.*(does not replay|differs from the live state)/);
  });

  const failures = {
    'a file cannot be loaded': [`${PASSES} throw new Error();`, /Tests failed/],
    'a hook fails': [`${PASSES} after(() => { throw new Error(); });`, /Tests failed/],
    'no test ran': ['', /No test ran/],
    'a test of the default tier is skipped': [SKIPS, /default tier does not allow: lacks a program/],
    'a process exits early': [`it('exits', () => process.exit(0));`, /a\.test\.ts: The process ended early/],
    'an error follows the last test': [
      `it('passes', () => { process.once('beforeExit', () => { process.exitCode = 3; }); });`,
      /The tests passed, but the process ended with exit code 3/,
    ],
  } as const;
  for (const [name, [test, message]] of Object.entries(failures)) {
    it(`the test runner fails when ${name}`, async (t) => {
      const { status, stderr } = await new Fixture(t, { 'a.test.ts': test }).run();
      assert.match(stderr, message);
      assert.equal(status, 1);
    });
  }

  it('if several test files share a process and one of them ends the process, the test runner still runs the rest', async (t) => {
    const test = `it('exits', () => process.exit(0));`;
    const { stdout } = await new Fixture(t, { ...numbered(TWO_EACH, PASSES), '1000.test.ts': test }).run();
    assert.ok(endsIn(stdout).includes('1000 FAILED'), stdout);
    assert.match(stdout, new RegExp(`^ℹ pass ${TWO_EACH - 1}$`, 'm'));
  });

  it('the test runner allows skipped integration tests, except in CI', async (t) => {
    const fixture = new Fixture(t, { 'a.integration.test.ts': SKIPS });
    assert.equal((await fixture.run(INTEGRATION)).status, 0);
    const { status, stderr } = await fixture.run(INTEGRATION, { CI: 'true' });
    assert.match(stderr, /CI does not allow: lacks a program/);
    assert.equal(status, 1);
  });

  it('the test runner reports a file that does not compile, and runs the others', async (t) => {
    const files = { 'a.integration.test.ts': 'it(;', 'b.integration.test.ts': PASSES };
    const { stdout } = await new Fixture(t, files).run(INTEGRATION);
    assert.deepEqual(endsIn(stdout).sort(), ['a FAILED', 'a RETRY', 'b passed']);
    assert.match(stdout, /a\.integration\.test\.ts:3\n[^]*Expression expected/);
  });

  const lateErrors = {
    exception: [`setImmediate(culprit)`, 'Test "leaks"'],
    rejection: [`setImmediate(async () => culprit())`, 'Test "leaks"'],
    // By then, node:test no longer tracks the tests.
    'rejection during the exit': [`process.once('beforeExit', () => setImmediate(async () => culprit()))`, ''],
  } as const;
  for (const [name, [code, origin]] of Object.entries(lateErrors)) {
    it(`the test runner's list of failures shows the stack of an uncaught ${name} that occurs after its test has ended`, async (t) => {
      const test = `function culprit() { throw new Error('too' + ' late'); } it('leaks', () => { ${code}; });`;
      const { status, stderr } = await new Fixture(t, { ...numbered(TWO_EACH, PASSES), '1000.test.ts': test }).run();
      const error = String.raw`Error: too late.* at \S*culprit .*1000\.test\.ts:3:`;
      assert.match(stderr, new RegExp(`exit code 1\\. An earlier file.*${origin}.*${error}`));
      assert.equal(status, 1);
    });
  }

  it('test processes have their own temporary folders, but share the files that tsx has compiled', async (t) => {
    const test = `import { tmpdir } from 'node:os';
      it('has its own folder', () => { if (!tmpdir().startsWith(path('tmp/ipt-'))) throw new Error(tmpdir()); });`;
    const fixture = new Fixture(t, { 'a.test.ts': test });
    const { status, stdout } = await fixture.run([], { IPPOOL_TEST_TSX_TMPDIR: fixture.folder });
    assert.equal(status, 0, stdout);
    assert.notDeepEqual(globSync('tsx-*/*', { cwd: fixture.folder }), []);
  });

  // The cases above keep a failed run from passing. The others are about the runner's output and options.
  if (!IS_FULL_SIZE) return;

  it("the test runner prints the seed, passes it to fast-check, and prints each file's time", async (t) => {
    const test = `import * as fc from ${JSON.stringify(import.meta.resolve('fast-check'))};
      it('seed is ' + fc.readConfigureGlobal().seed, () => {});`;
    const { status, stdout } = await new Fixture(t, { 'a.test.ts': test }).run(['--times'], { IPPOOL_SEED: '42' });
    assert.equal(status, 0, stdout);
    assert.match(stdout, /^IPPOOL_SEED=42$/m);
    assert.match(stdout, /seed is 42/);
    assert.match(stdout, /^ +\d+\.\d +\d+\.\d {2}.*a\.test\.ts$/m);
  });

  it('the list of failures says why and where a test failed, however long its message is', async (t) => {
    const test = String.raw`it('fails', () => { throw new Error('a reason\n\n' + 'a log line\n'.repeat(100)); });`;
    const { stderr } = await new Fixture(t, { 'a.test.ts': test }).run();
    assert.match(stderr, /a\.test\.ts: fails\n +Error: a reason( \| a log line){7}\n +at .*a\.test\.ts:3:\d+\)?\n$/);
  });

  it('a test file that runs in its own process needs no tsx loader, and sees its source paths in import.meta.url and stack traces', async (t) => {
    const test = `import { url } from './helper.ts';
      it('fails', () => { console.log(process.execArgv.some((word) => word.endsWith('/tsx.ts')), url, 'import.meta.url'); throw new Error(); });`;
    const fixture = new Fixture(t, {
      'a.integration.test.ts': test,
      'helper.ts': 'export const url = import.meta.url;',
    });
    const { stdout } = await fixture.run(INTEGRATION);
    assert.ok(stdout.includes(`false file://${fixture.folder}/tests/helper.ts import.meta.url\n`), stdout);
    assert.match(stdout, /at .*\/tests\/a\.integration\.test\.ts:4:/);
    assert.deepEqual(fixture.leftovers(), []);
  });

  it('a test file that runs in its own process can import a systemd unit file as a string', async (t) => {
    const test = `import unit from './a.service'; it(unit.trim(), () => {});`;
    const fixture = new Fixture(t, { 'a.integration.test.ts': test });
    writeFileSync(join(fixture.folder, 'tests/a.service'), '[Unit]\n');
    assert.match((await fixture.run(INTEGRATION)).stdout, /✔ \[Unit\]/);
  });

  const skip = missingMachine();
  it('the test runner counts the CPU time of background processes inside a simulated machine', { skip }, async (t) => {
    const test = `import { Machine } from '${SUPPORT}/programs/machine.ts';
      it('keeps a machine busy', async (t) => {
        const machine = await Machine.make();
        t.after(() => machine.stop());
        await machine.start("perl -e '1 while (times)[0] < 4; open F, q(>), q(done); sleep'", 'busy.log');
        while (!fs.existsSync(machine.folder + '/done')) await new Promise((resolve) => setTimeout(resolve, 100));
      });`;
    const { stdout } = await new Fixture(t, { 'a.integration.test.ts': test }).run([...INTEGRATION, '--times']);
    assert.ok(Number(/^ +([\d.]+) +[\d.]+ {2}total$/m.exec(stdout)?.[1]) >= 4, stdout);
  });

  it("the test runner's --resume runs only the files that failed or have not yet run with the same --size", async (t) => {
    const fixture = new Fixture(t, { 'a.test.ts': PASSES, 'b.test.ts': FAILS });
    await fixture.run();
    for (const name of ['b.test.ts', 'c.test.ts']) fixture.write(name, PASSES);
    assert.deepEqual(endsIn((await fixture.run(['--resume'])).stdout).sort(), ['b passed', 'c passed']);
    const { status, stdout } = await fixture.run(['--resume']);
    assert.deepEqual([status, endsIn(stdout)], [0, []]);
    assert.equal(endsIn((await fixture.run(['--resume', '--size', 'full'])).stdout).length, 3);
  });

  for (const args of [
    ['--tier', 'slow'],
    ['--size', 'huge'],
    ['--shard', '3/2'],
    ['--timeout', 'soon'],
  ]) {
    it(`the test runner rejects ${args.join(' ')}`, async (t) => {
      const { status, stderr } = await new Fixture(t, {}).run(args);
      assert.ok(stderr.includes(`"${args[1]}"`), stderr);
      assert.equal(status, 2);
    });
  }
});
