import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MAIN, startServer } from '../../support/server.ts';

/** Prints, when a process ends, whether it has loaded fetch. */
const WATCHING = `process.on('exit', () => console.error('fetch: ' + process.moduleLoadList.some((name) => /undici/.test(name))))`;

describe('a response that is a stream', () => {
  // Koa needs it for `instanceof Response`, and loading it takes 40 ms, in which no VM gets an address.
  it("sending a stream as a response does not load Node's fetch implementation", async (t) => {
    const hook = `data:text/javascript,${encodeURIComponent(WATCHING)}`;
    const server = await startServer({ args: ['--memory'], command: [process.execPath, '--import', hook, MAIN] });
    t.after(() => server.kill('SIGKILL'));
    const backup = await (await fetch(`${server.url}/api/v1/backup`)).text();
    assert.match(backup, /^\{"v":1.*\n(?:.*\n)*\{"end":.*\n$/);
    const events = await fetch(`${server.url}/api/v1/events`, { headers: { Accept: 'text/event-stream' } });
    assert.equal(events.status, 200);
    await events.body?.cancel();
    await server.stop();
    assert.match(server.stderr(), /fetch: false/);
  });

  it('streaming events to a caller with a token prints no warning about listeners', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.kill('SIGKILL'));
    const created = await fetch(`${server.url}/api/v1/tokens`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ name: 'admin', role: 'admin' }),
    });
    const { secret } = (await created.json()) as { secret: string };

    const headers = { Accept: 'text/event-stream', Authorization: `Bearer ${secret}` };
    const events = await fetch(`${server.url}/api/v1/events`, { headers });
    assert.equal(events.status, 200);
    await events.body?.cancel();

    await server.stop();
    assert.doesNotMatch(server.stderr(), /MaxListenersExceededWarning/);
  });
});
