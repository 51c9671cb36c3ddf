import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ESSENTIAL_BY_LOT } from './essential.ts';
import { Fixture } from './fixture.ts';

const PASSES = `it('passes', () => {});`;
const FAILS = `describe('a suite', () => it('fails', () => { console.log('a hint'); throw new Error('a reason'); }));`;
const SKIPS = `${PASSES} describe('lacks a program', { skip: 'missing' }, () => {});`;
const INTEGRATION = ['--tier', 'integration'];
/** So many files that each process gets two. */
const TWO_EACH = 2 * (availableParallelism() + 1);

const numbered = (count: number, code: string) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${1000 + index}.test.ts`, code]));

/** The result and the name of each file, from the lines that the runner prints for them. */
const endsIn = (stdout: string) =>
  [...stdout.matchAll(/^ *\d+\/\d+ (\w+) +\d+\.\d s {2}.*\/(\w+)\..*$/gm)].map(([, end, name]) => `${name} ${end}`);

describe('the test runner', () => {
  it('prints the seed, gives it to fast-check, and prints the time of each file', async (t) => {
    const test = `import fc from ${JSON.stringify(import.meta.resolve('fast-check'))};
      it('seed is ' + fc.readConfigureGlobal().seed, () => {});`;
    const { status, stdout } = await new Fixture(t, { 'a.test.ts': test }).run(['--times'], { IPPOOL_SEED: '42' });
    assert.equal(status, 0, stdout);
    assert.match(stdout, /^IPPOOL_SEED=42$/m);
    assert.match(stdout, /seed is 42/);
    assert.match(stdout, /^ +\d+\.\d +\d+\.\d {2}.*a\.test\.ts$/m);
  });

  it('finishes a file, with its hooks, before it loads the next one into the same process', async (t) => {
    const test = `if (globalThis.isOpen) throw new Error('the previous file is still open');
      globalThis.isOpen = true;
      after(() => { globalThis.isOpen = false; });
      await new Promise((resolve) => setImmediate(resolve));
      it('is open', () => { if (!globalThis.isOpen) throw new Error('closed'); });`;
    const { status, stdout } = await new Fixture(t, numbered(TWO_EACH, test)).run();
    assert.equal(status, 0, stdout);
    assert.match(stdout, new RegExp(`^ℹ pass ${TWO_EACH}$`, 'm'));
  });

  it('prints the output of a failure only, lists all failures, and ends with the totals', async (t) => {
    const files = { 'a.test.ts': FAILS, 'b.test.ts': `console.log('noise'); ${PASSES}`, 'c.test.ts': FAILS };
    const { status, stdout, stderr } = await new Fixture(t, files).run();
    assert.equal(status, 1);
    assert.deepEqual(endsIn(stdout).sort(), ['a FAILED', 'b passed', 'c FAILED']);
    assert.match(stdout, /a\.test\.ts\n +a hint\n +✖ a suite > fails\n +Error: a reason\n +at /);
    assert.doesNotMatch(stdout, /noise/);
    for (const name of 'ac') assert.match(stderr, new RegExp(`${name}\\.test\\.ts: a suite > fails$`, 'm'));
    assert.match(stdout, /\nℹ tests 3\nℹ pass 1\nℹ fail 2\nℹ skipped 0\nℹ duration_ms \d+\n$/);
  });

  it('says in the list of failures why and where a test failed, however long its message is', async (t) => {
    const test = String.raw`it('fails', () => { throw new Error('a reason\n\n' + 'a log line\n'.repeat(100)); });`;
    const { stderr } = await new Fixture(t, { 'a.test.ts': test }).run();
    assert.match(stderr, /a\.test\.ts: fails\n +Error: a reason( \| a log line){7}\n +at .*a\.test\.ts:3:\d+\)?\n$/);
  });

  it('runs a file with a process of its own without tsx, and as if from its own folder', async (t) => {
    const test = `import { url } from './helper.ts';
      it('fails', () => { console.log(process.execArgv.includes('tsx'), url, 'import.meta.url'); throw new Error(); });`;
    const fixture = new Fixture(t, {
      'a.integration.test.ts': test,
      'helper.ts': 'export const url = import.meta.url;',
    });
    const { stdout } = await fixture.run(INTEGRATION);
    assert.ok(stdout.includes(`false file://${fixture.folder}/tests/helper.ts import.meta.url\n`), stdout);
    assert.match(stdout, /at .*\/tests\/a\.integration\.test\.ts:4:/);
    assert.deepEqual(fixture.leftovers(), []);
  });

  it('replays the journal of a server in such a file', async (t) => {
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

  it('reports a file that does not compile, and runs the others', async (t) => {
    const files = { 'a.integration.test.ts': 'it(;', 'b.integration.test.ts': PASSES };
    const { stdout } = await new Fixture(t, files).run(INTEGRATION);
    assert.deepEqual(endsIn(stdout).sort(), ['a FAILED', 'b passed']);
    assert.match(stdout, /a\.integration\.test\.ts:3:\d+: ERROR: Unexpected/);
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
    it(`fails when ${name}`, async (t) => {
      const { status, stderr } = await new Fixture(t, { 'a.test.ts': test }).run();
      assert.match(stderr, message);
      assert.equal(status, 1);
    });
  }

  const lateErrors = {
    exception: [`setImmediate(culprit)`, 'Test "leaks"'],
    rejection: [`setImmediate(async () => culprit())`, 'Test "leaks"'],
    // By then, node:test no longer tracks the tests.
    'rejection during the exit': [`process.once('beforeExit', () => setImmediate(async () => culprit()))`, ''],
  } as const;
  for (const [name, [code, origin]] of Object.entries(lateErrors)) {
    it(`describes a late ${name} in the list of failures`, async (t) => {
      const test = `function culprit() { throw new Error('too' + ' late'); } it('leaks', () => { ${code}; });`;
      const { status, stderr } = await new Fixture(t, { ...numbered(TWO_EACH, PASSES), '1000.test.ts': test }).run();
      const error = String.raw`Error: too late.* at \S*culprit .*1000\.test\.ts:3:`;
      assert.match(stderr, new RegExp(`exit code 1\\. An earlier file.*${origin}.*${error}`));
      assert.equal(status, 1);
    });
  }

  const endings = {
    'ends the process': `it('exits', () => process.exit(0));`,
    // Node 24 does not cancel such a test, so only the time limit ends it.
    ...(process.version.startsWith('v20.') && {
      'waits for what cannot happen': `it('waits', () => new Promise(() => {}));`,
    }),
  };
  for (const [name, test] of Object.entries(endings)) {
    it(`runs the rest of a batch after a file that ${name}`, async (t) => {
      const { stdout } = await new Fixture(t, { ...numbered(TWO_EACH, PASSES), '1000.test.ts': test }).run();
      assert.ok(endsIn(stdout).includes('1000 FAILED'), stdout);
      assert.match(stdout, new RegExp(`^ℹ pass ${TWO_EACH - 1}$`, 'm'));
    });
  }

  it('lets another tier skip, except in CI', async (t) => {
    const fixture = new Fixture(t, { 'a.integration.test.ts': SKIPS });
    assert.equal((await fixture.run(INTEGRATION)).status, 0);
    const { status, stderr } = await fixture.run(INTEGRATION, { CI: 'true' });
    assert.match(stderr, /CI does not allow: lacks a program/);
    assert.equal(status, 1);
  });

  it('resumes with the files that failed or have not run at this size', async (t) => {
    const fixture = new Fixture(t, { 'a.test.ts': PASSES, 'b.test.ts': FAILS });
    await fixture.run();
    for (const name of ['b.test.ts', 'c.test.ts']) fixture.write(name, PASSES);
    assert.deepEqual(endsIn((await fixture.run(['--resume'])).stdout).sort(), ['b passed', 'c passed']);
    const { status, stdout } = await fixture.run(['--resume']);
    assert.deepEqual([status, endsIn(stdout)], [0, []]);
    assert.equal(endsIn((await fixture.run(['--resume', '--size', 'full'])).stdout).length, 3);
  });

  it('prints the files that do not fit into the budget, and resumes with them', async (t) => {
    const optional = Array.from({ length: ESSENTIAL_BY_LOT + 1 }, (_, index) => [
      `b${index}.integration.test.ts`,
      PASSES,
    ]);
    const fixture = new Fixture(t, { 'a.test.ts': PASSES, ...Object.fromEntries(optional) });
    const tiers = ['--tier', 'default', ...INTEGRATION];
    await fixture.run(tiers);
    const { status, stdout } = await fixture.run([...tiers, '--budget', '0', '--essential']);
    assert.deepEqual([status, endsIn(stdout).length], [0, 1 + ESSENTIAL_BY_LOT]);
    const [, left] = /^Not reached \(1\).*\n.*\/(b\d)\.integration\.test\.ts$/m.exec(stdout) ?? assert.fail(stdout);
    assert.deepEqual(endsIn((await fixture.run([...tiers, '--resume'])).stdout), [`${left} passed`]);
  });

  const crash = (
    signal: string,
  ) => `import { reportIfCrashed } from '${join(import.meta.dirname, '../support/programs/crash.ts')}';
    reportIfCrashed('QEMU', '${signal}');`;
  const FAILS_ONCE = `it('fails once', () => {
    if (fs.existsSync(path('tried'))) return;
    fs.writeFileSync(path('tried'), '');
    throw new Error();
  });`;
  const retries = {
    'retries a file after an outside program crashed': [crash('SIGSEGV') + FAILS_ONCE, ['a RETRY', 'a passed'], 0],
    'retries only once': [crash('SIGABRT') + FAILS, ['a RETRY', 'a FAILED'], 1],
    'does not retry after a program was killed': [crash('SIGKILL') + FAILS_ONCE, ['a FAILED'], 1],
    'does not retry after a crash of the test itself': [`process.kill(process.pid, 'SIGBUS');`, ['a FAILED'], 1],
  } as const;
  for (const [name, [test, ends, code]] of Object.entries(retries)) {
    it(name, async (t) => {
      const { status, stdout } = await new Fixture(t, { 'a.integration.test.ts': test }).run(INTEGRATION);
      assert.deepEqual([endsIn(stdout), status], [ends, code]);
      assert.equal(/^Retried once.*\n.*test\.ts: QEMU crashed with SIG/m.test(stdout), ends.length === 2);
    });
  }

  for (const args of [
    ['--tier', 'slow'],
    ['--size', 'huge'],
    ['--shard', '3/2'],
    ['--budget', 'soon'],
  ]) {
    it(`rejects ${args.join(' ')}`, async (t) => {
      const { status, stderr } = await new Fixture(t, {}).run(args);
      assert.ok(stderr.includes(`"${args[1]}"`), stderr);
      assert.equal(status, 2);
    });
  }
});
