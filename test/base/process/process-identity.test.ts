import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { thisProcess } from '../../../src/base/process/process-identity.ts';

describe('whether a process has ended', () => {
  const { name, hasEnded } = thisProcess();
  const of = (pid: number | string) => name.replace(/\d+$/, String(pid));

  it('hasEnded is false for a running process on this machine, and true for a process that has exited', (t) => {
    const lives = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
    t.after(() => lives.kill());
    assert.equal(hasEnded(of(lives.pid ?? 0)), false);
    assert.equal(hasEnded(of(spawnSync(process.execPath, ['--version']).pid)), true);
    assert.equal(hasEnded(of(1)), false);
    assert.equal(hasEnded(name), true);
  });

  it('the check whether a process has exited answers no if the process is on another machine or its recorded ID is malformed', () => {
    const ended = spawnSync(process.execPath, ['--version']).pid;
    for (const other of [
      '',
      `other/${ended}`,
      String(ended),
      of(''),
      of('x'),
      of(-1),
      of(0),
      of(1.5),
      `${of(ended)}/`,
    ]) {
      assert.equal(hasEnded(other), false, other);
    }
  });
});
