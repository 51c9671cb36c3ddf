import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { NonblockingOutput } from '../../../src/base/process/nonblocking-output.ts';
import { scratch } from '../../faults/serving.ts';

const LINE = `${'x'.repeat(199)}\n`;

/** Opens a pipe whose reader runs only while the process waits at its exit. */
function openPipe(t: TestContext, { isRead }: { isRead: boolean }) {
  const path = join(scratch(t), 'pipe');
  execFileSync('mkfifo', [path]);
  const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  t.after(() => closeSync(fd));

  let text = '';
  const buffer = Buffer.alloc(1024 * 1024);
  const read = () => (text += buffer.toString('utf8', 0, readSync(fd, buffer)));

  let waitedMs = 0;
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(Atomics, 'wait', (...args: unknown[]) => {
    waitedMs += Number(args[3]);
    if (isRead) read();
  });

  const others = process.listeners('exit');
  const ownListeners = () => process.listeners('exit').filter((each) => !others.includes(each));
  t.after(() => ownListeners().forEach((each) => process.off('exit', each)));

  return {
    read,
    log(lines: number) {
      const output = new NonblockingOutput({ fd }, (dropped) => output.write(`dropped ${dropped}\n`));
      for (let i = 0; i < lines; i++) output.write(LINE);
    },
    /** Returns how long the exit has waited, in milliseconds. */
    exit(code: number) {
      for (const listener of ownListeners()) listener(code);
      return waitedMs;
    },
  };
}

describe('the backlog of an output at the exit', () => {
  it('a slow reader gets a whole burst of lines', (t) => {
    const pipe = openPipe(t, { isRead: true });
    pipe.log(4000);
    pipe.exit(0);
    assert.equal(pipe.read().length / LINE.length, 4000);
  });

  it('a slow reader learns how many lines were dropped', (t) => {
    const pipe = openPipe(t, { isRead: true });
    pipe.log(12_000);
    pipe.exit(0);
    const lines = pipe.read().trimEnd().split('\n');
    assert.equal(lines.pop(), `dropped ${12_000 - lines.length}`);
  });

  for (const [code, ms] of [
    [0, 200],
    [74, 1000],
  ] as const) {
    it(`two stopped outputs together delay the exit code ${code} by ${ms} ms`, (t) => {
      const pipe = openPipe(t, { isRead: false });
      pipe.log(6000);
      pipe.log(1);
      assert.equal(pipe.exit(code), ms);
    });
  }
});
