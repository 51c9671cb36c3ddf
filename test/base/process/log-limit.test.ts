import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { LogLimit } from '../../../src/base/process/log-limit.ts';

function limitAt(t: TestContext, level: 'info' | 'debug') {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const lines: { omitted: object; msg: string }[] = [];
  const limit = new LogLimit(pino({ level }, { write: (line) => lines.push(JSON.parse(line)) }));
  const admitted = (count: number, noun: string) =>
    Array.from({ length: count }).filter(() => limit.admits(noun)).length;
  return { limit, lines, admitted };
}

describe('LogLimit', () => {
  it('admits 20 lines a second, and logs the count of the others when the second ends', (t) => {
    const { lines, admitted } = limitAt(t, 'info');
    assert.equal(admitted(25, 'allocation'), 20);
    t.mock.timers.tick(999);
    assert.deepEqual([admitted(1, 'release'), lines], [0, []]);
    t.mock.timers.tick(1);
    assert.deepEqual(lines[0]?.omitted, { allocation: 5, release: 1 });
    assert.match(lines[0].msg, /: 5 allocations, 1 release\./);

    assert.equal(admitted(20, 'release'), 20);
    t.mock.timers.tick(1000);
    assert.equal(lines.length, 1, 'a second within the limit has no count');
  });

  it('logs the count of an unfinished second once, when it is flushed', (t) => {
    const { limit, lines, admitted } = limitAt(t, 'info');
    admitted(21, 'allocation');
    limit.flush();
    assert.deepEqual(lines[0]?.omitted, { allocation: 1 });
    t.mock.timers.tick(1000);
    assert.equal(lines.length, 1);
  });

  it('admits every line at the level debug', (t) => {
    assert.equal(limitAt(t, 'debug').admitted(100, 'allocation'), 100);
  });
});
