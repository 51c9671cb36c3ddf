import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { endsIn, FAILS, FAULTS, Fixture, INTEGRATION, PASSES, SUPPORT } from './fixture.ts';

const crash = (signal: string) =>
  `import { reportIfCrashed } from '${SUPPORT}/programs/crash.ts'; reportIfCrashed('QEMU', '${signal}');`;

const failsOnce = (
  code = `throw new Error('the first time')`,
  title = 'fails once',
) => `import assert from 'node:assert';
  it('${title}', async () => {
    const tried = path('tried ' + import.meta.url.split('/').at(-1));
    if (fs.existsSync(tried)) return;
    fs.writeFileSync(tried, '');
    ${code};
  });`;

const LOSES_JOURNAL = `const { open } = await import('${join(SUPPORT, '../../src/library/open.ts')}');
  const pool = await open({ data: path('data') });
  await pool.ip.allocate({ vm_id: 'vm-1' });
  for (const name of fs.readdirSync(path('data'))) if (/^journal/.test(name)) fs.truncateSync(path('data/' + name));
  await pool.close()`;

describe('after the crash of an outside program, the runner', () => {
  const cases = {
    'retries a test file after an external program such as QEMU crashes': [
      crash('SIGSEGV') + failsOnce(),
      ['a RETRY', 'a passed'],
      0,
    ],
    'retries a test file only once if an external program crashes every time': [
      crash('SIGABRT') + FAILS,
      ['a RETRY', 'a FAILED'],
      1,
    ],
    'does not retry a test file if an external program was killed with SIGKILL': [
      crash('SIGKILL') + failsOnce(),
      ['a FAILED'],
      1,
    ],
    'does not retry if the test itself crashed': [`process.kill(process.pid, 'SIGBUS');`, ['a FAILED'], 1],
  } as const;
  for (const [name, [test, ends, code]] of Object.entries(cases)) {
    it(`the test runner ${name}`, async (t) => {
      const { status, stdout } = await new Fixture(t, { 'a.faults.test.ts': test }).run(FAULTS);
      assert.deepEqual([endsIn(stdout), status], [ends, code]);
      assert.equal(/^Retried once.*\n.*test\.ts: QEMU crashed with SIG/m.test(stdout), ends.length === 2);
    });
  }
});

describe('a failed integration file', () => {
  it('the test runner reruns a failed integration test file at the end, and lists it as flaky if it then passes', async (t) => {
    const files = { 'a.integration.test.ts': failsOnce(), 'b.integration.test.ts': PASSES };
    const { status, stdout } = await new Fixture(t, files).run(INTEGRATION);
    assert.deepEqual(
      [endsIn(stdout).sort(), endsIn(stdout).at(-1), status],
      [['a RETRY', 'a passed', 'b passed'], 'a passed', 0],
    );
    assert.match(stdout, /^Flaky.*\n.*a\.integration\.test\.ts: fails once\n +Error: the first time$/m);
  });

  it('a test run fails if an integration test file is retried and fails a second time', async (t) => {
    const { status, stdout } = await new Fixture(t, { 'a.integration.test.ts': FAILS }).run(INTEGRATION);
    assert.deepEqual([endsIn(stdout), status], [['a RETRY', 'a FAILED'], 1]);
    assert.doesNotMatch(stdout, /^Flaky/m);
  });

  const findings = {
    'the file contains fault-injection tests': ['faults', failsOnce()],
    'the file is named *.extended.test.ts': ['extended', failsOnce()],
    'the file uses random input': [
      'integration',
      `import { Random } from '${SUPPORT}/../faults/random.ts'; new Random(1); ${failsOnce()}`,
    ],
    'a test left a corrupt ippool journal, even if an external program also crashed': [
      'integration',
      crash('SIGSEGV') + failsOnce(LOSES_JOURNAL),
    ],
    'the failed assertion compared IP addresses': [
      'integration',
      failsOnce(`assert.notDeepEqual({ ip: '10.1.0.2' }, { ip: '10.1.0.2' })`),
    ],
    'the title of the failed test mentions an address': ['integration', failsOnce(undefined, 'keeps its address')],
  } as const;
  for (const [name, [suffix, test]] of Object.entries(findings)) {
    it(`the test runner does not retry a failed test file if ${name}`, async (t) => {
      const { status, stdout } = await new Fixture(t, { [`a.${suffix}.test.ts`]: test }).run([
        ...INTEGRATION,
        ...FAULTS,
      ]);
      assert.deepEqual([endsIn(stdout), status], [['a FAILED'], 1]);
    });
  }

  if (!IS_FULL_SIZE) return;

  it('the test runner retries a failing integration test file only once, even if an external program such as QEMU has also crashed', async (t) => {
    const { stdout } = await new Fixture(t, { 'a.integration.test.ts': crash('SIGABRT') + FAILS }).run(INTEGRATION);
    assert.deepEqual(endsIn(stdout), ['a RETRY', 'a FAILED']);
  });

  it('the test runner retries at most five failed integration test files in one run', async (t) => {
    const files = Object.fromEntries([...'abcdef'].map((name) => [`${name}.integration.test.ts`, failsOnce()]));
    const { status, stdout } = await new Fixture(t, files).run(INTEGRATION);
    assert.deepEqual(
      [endsIn(stdout).map((end) => end.slice(2)), status],
      [[...Array(5).fill('RETRY'), 'FAILED', ...Array(5).fill('passed')], 1],
    );
  });
});
