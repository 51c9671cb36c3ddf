import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { stopProcess } from '../../src/cli/process/stop.ts';

/** Replaces the clock and both ways to end the process. */
function watch(t: TestContext, resources: string[] = []) {
  const endings: string[] = [];
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  t.mock.method(process, 'getActiveResourcesInfo', () => resources);
  t.mock.method(process, 'exit', () => endings.push('exit'));
  t.mock.method(process, 'kill', (_, signal) => endings.push(signal));
  return { endings, printError: t.mock.fn() };
}

describe('stopProcess', () => {
  it("if the server's shutdown hangs, the process kills itself with SIGKILL after 10 to 15 seconds", (t) => {
    const { endings, printError } = watch(t);
    void stopProcess(() => new Promise(() => undefined), printError);
    t.mock.timers.tick(10_000);
    assert.deepEqual(endings, []);
    t.mock.timers.tick(5000);
    assert.deepEqual([endings[0], printError.mock.callCount()], ['SIGKILL', 1]);
  });

  it('the server process exits after a shutdown even if a timer is still pending', async (t) => {
    const { endings, printError } = watch(t, ['Timeout']);
    await stopProcess(() => Promise.resolve(), printError);
    t.mock.timers.tick(1000);
    assert.deepEqual([endings, printError.mock.callCount()], [['exit'], 0]);
  });

  it('if a file operation hangs at shutdown, the server kills itself instead of calling process.exit(), which would block', async (t) => {
    const { endings, printError } = watch(t, ['FSReqPromise']);
    await stopProcess(() => Promise.resolve(), printError);
    t.mock.timers.tick(15_000);
    assert.equal(endings[0], 'SIGKILL');
  });
});
