import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { inBatches, MAX_BATCH } from '../../../../src/server/http/server/batches.ts';
import { createTestApp } from '../../../support/app.ts';
import { serve } from '../serve-handler.ts';

/** Sends requests such as `POST /a` in one turn, and returns the order of their two steps. */
async function stepsOf(lines: string[], responses: object[] = []) {
  const steps = [];
  const handler = inBatches(async ({ index }) => {
    steps.push(`read ${index}`);
    await Promise.resolve();
    steps.push(`decide ${index}`);
  });
  for (const [index, line] of lines.entries()) {
    const [method, url] = line.split(' ');
    handler({ index, method, url }, responses[index] ?? {});
  }
  await turn();
  return steps;
}

describe('inBatches', () => {
  for (const lines of [
    ['POST /a', 'POST /a'],
    ['GET /a', 'GET /b'],
    ['DELETE /a', 'DELETE /b'],
  ]) {
    it(`takes each step of ${lines.join(' and ')} in a row`, async () => {
      assert.deepEqual(await stepsOf(lines), ['read 0', 'read 1', 'decide 0', 'decide 1']);
    });
  }

  for (const lines of [
    ['POST /a', 'POST /b', 'POST /a'],
    ['POST /a', 'DELETE /a', 'POST /a'],
  ]) {
    it(`starts ${lines.join(', ')} one after another`, async () => {
      assert.deepEqual(await stepsOf(lines), ['read 0', 'decide 0', 'read 1', 'decide 1', 'read 2', 'decide 2']);
    });
  }

  it('begins another batch in the same turn when one is full', async () => {
    const steps = await stepsOf(Array(MAX_BATCH + 1).fill('POST /a'));
    assert.deepEqual(steps.slice(-3), [`decide ${MAX_BATCH - 1}`, `read ${MAX_BATCH}`, `decide ${MAX_BATCH}`]);
  });

  it('skips a request whose connection has closed meanwhile', async () => {
    assert.deepEqual(await stepsOf(['GET /a', 'GET /a'], [{ destroyed: true }]), ['read 1', 'decide 1']);
  });

  it('does not let a release overtake an allocation that was read in the same turn', async (t) => {
    const app = await createTestApp();
    const { url } = await serve(t, app.handler);
    const sockets = [0, 1].map(() => connect(Number(new URL(url).port), '127.0.0.1').setEncoding('latin1'));
    t.after(() => sockets.forEach((socket) => socket.destroy()));
    const ask = async (index: number, line: string, body = '') => {
      sockets[index].write(`${line} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      const [text] = await once(sockets[index], 'data');
      return Number(text.slice(9, 12));
    };
    // The server accepts one connection in each turn.
    for (const index of [0, 1]) await ask(index, 'GET /livez');

    const allocated = ask(0, 'POST /api/v1/ip/allocate', '{"vm_id":"web"}');
    const released = ask(1, 'DELETE /api/v1/ip/release/web');
    assert.deepEqual(await Promise.all([allocated, released]), [201, 200]);
  });
});
