import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { createLog } from '../../../src/base/process/log.ts';
import { NonblockingOutput } from '../../../src/base/process/nonblocking-output.ts';

/** Returns the line of a warning whose facts have the names of pino's own keys. */
async function warningAs(t: TestContext, format: 'json' | 'text'): Promise<string> {
  const log = await createLog('info', format);
  const write = t.mock.method(NonblockingOutput.prototype, 'write', () => undefined);
  log.warn({ level: 80, time: 'noon', msg: 'fact', hostname: 'web1', percent: 81 }, 'nearly full');
  write.mock.restore();
  return String(write.mock.calls[0]?.arguments[0]);
}

describe("a logged fact with the name of one of pino's keys", () => {
  it("a JSON line has each of pino's keys once, and keeps the fact under another name", async (t) => {
    const { time, ...others } = JSON.parse(await warningAs(t, 'json'));
    assert.match(time, /^\d{4}-.*Z$/);
    assert.deepEqual(others, {
      level: 40,
      msg: 'nearly full',
      percent: 81,
      fact_level: 80,
      fact_time: 'noon',
      fact_msg: 'fact',
      hostname: 'web1',
    });
  });

  it('a text line begins with its own time and level', async (t) => {
    const line = stripVTControlCharacters(await warningAs(t, 'text'));
    assert.match(line, /^\[[\d:]{8}\] WARN.*: nearly full /);
  });
});
