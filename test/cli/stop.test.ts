import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stopProcess } from '../../src/cli/stop.ts';

describe('stopProcess', () => {
  it('ends the process with an error when the stop hangs', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const [exit, printError] = [t.mock.method(process, 'exit', () => undefined), t.mock.fn()];
    void stopProcess(() => new Promise(() => undefined), printError);
    t.mock.timers.tick(10_000);
    assert.equal(exit.mock.callCount(), 0);
    t.mock.timers.tick(5000);
    assert.deepEqual([exit.mock.calls[0]?.arguments, printError.mock.callCount()], [[1], 1]);
  });
});
