import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';

const STAGES = fileURLToPath(new URL('../../.ci/stages.sh', import.meta.url));

/** Runs lines of shell as .ci/run does. @param stopAt SIGTERM is sent when this has been printed */
async function run(lines: string, stopAt?: string) {
  const child = spawn('bash', ['-euo', 'pipefail', '-c', `hard_limit=600; source "$0"\n${lines}`, STAGES]);
  let stdout = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    if (stopAt !== undefined && stdout.includes(stopAt) && !child.killed) child.kill();
  });
  await once(child, 'close');
  return { status: child.exitCode, stdout, failures: stdout.split('== Failures\n')[1] };
}

describe(
  'the stages of CI',
  { skip: missingTools({ bash: 'bash', timeout: 'coreutils', setsid: 'util-linux' }) },
  () => {
    it('CI passes if every stage passes', async () => {
      const { status, stdout, failures } = await run('stage one 1 echo first');
      assert.deepEqual([status, failures], [0, undefined]);
      assert.match(stdout, /^== one\nfirst\n +\d+ s {2}one$/m);
    });

    it('all CI stages end when one fails, and only that failure is listed', async () => {
      const { status, stdout, failures } = await run(String.raw`mkfifo "$scratch/begun"
      stage beside 10 sh -c 'echo > "$0"; exec sleep 600' "$scratch/begun" &
      read -r < "$scratch/begun"
      stage tests 1 sh -c 'printf "noise\nTests failed.\n  a.test.ts: a\n\ntotals\n"; exit 1'
      wait
      stage last 1 echo reached`);
      assert.doesNotMatch(stdout, /reached/);
      assert.match(stdout, /beside \(stopped\)$/m);
      assert.deepEqual([status, failures], [1, 'tests FAILED\n  Tests failed.\n    a.test.ts: a\n']);
    });

    it('when a CI stage that runs in the background fails, the running foreground stage is stopped too', async () => {
      const { status, failures } = await run('stage beside 1 false & stage slow 10 sleep 600');
      assert.deepEqual([status, failures], [1, 'beside FAILED\n']);
    });

    it('CI passes, with warnings at the end, if some test files were flaky', async () => {
      const lists = String.raw`Flaky: passed alone:\n  b.test.ts: b\n\ntotals\n`;
      const { status, stdout } = await run(`stage tests 1 printf '${lists}'`);
      const warnings = '  Flaky: passed alone:\n    b.test.ts: b\n';
      assert.deepEqual([status, stdout.split('== Warnings\n')[1]], [0, warnings]);
    });

    it('a CI stage that is cut off fails even if it exits with 0, and lists the test files that it did not finish', async () => {
      // The stage signals its own `timeout`, as the timer would.
      const stops = String.raw`trap "printf \"Not reached (1):\n  a.test.ts\n\"; exit 0" TERM; kill -ALRM $PPID; while :; do sleep 1; done`;
      const { status, failures } = await run(`stage tests 10 sh -c '${stops}'`);
      assert.deepEqual([status, failures], [1, 'tests FAILED\n  Not reached (1):\n    a.test.ts\n']);
    });

    it('CI stages end at the hard time limit', async () => {
      const { status, stdout, failures } = await run(
        'hard_limit=1; stage slow 10 sleep 600; stage late 1 echo reached',
      );
      assert.doesNotMatch(stdout, /reached/);
      assert.deepEqual([status, failures], [1, 'slow FAILED (out of time)\n']);
    });

    it('no CI stage begins after the hard time limit', async () => {
      const { stdout, failures } = await run('hard_limit=0; stage late 1 echo reached');
      assert.doesNotMatch(stdout, /reached/);
      assert.equal(failures, 'late FAILED (out of time)\n');
    });

    it('an interrupted CI stage gets time to clean up', async () => {
      const waits = `sh -c 'trap "echo cleaned; exit" TERM; echo begun; while :; do sleep 1; done'`;
      const { status, stdout } = await run(
        `{ stage waits 10 ${waits}; stage late 1 echo reached; } & wait; stage later 1 echo reached`,
        'begun',
      );
      assert.equal(status, 143);
      assert.match(stdout, /^cleaned$/m);
      assert.doesNotMatch(stdout, /reached/);
    });
  },
);
