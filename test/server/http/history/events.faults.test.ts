import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { startSite } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';

/** Together, they are larger than the buffers of a connection. */
const EVENTS = 30_000;

describe('GET /api/v1/events', () => {
  it('the event stream disconnects a client that does not read, and no other client', async (t) => {
    const { handler, post } = await startSite({ cidr: '10.0.0.0/16' });
    const { url } = await serve(t, handler);
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    t.after(() => socket.destroy());
    socket.write('GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n');
    await new Promise((resolve) => socket.once('data', resolve));
    socket.pause();
    const read = new Set<string>();
    const reading = (async () => {
      for await (const { id } of new Client({ server: url }).watch({ since: '2026-01-01' })) {
        if (read.add(id).size === EVENTS) break;
      }
    })();
    const closed = new Promise((resolve) => socket.once('close', resolve).once('error', resolve));
    const description = 'x'.repeat(500);
    for (let from = 0; from < EVENTS; from += 5000) {
      const requests = Array.from({ length: 5000 }, (_, n) => ({
        network: 'default',
        vm_id: `v-${from + n}`,
        description,
      }));
      assert.equal((await post('/allocations/bulk', { requests })).status, 200);
    }
    await reading;
    assert.equal(read.size, EVENTS);
    socket.resume();
    await closed;
    assert.ok(socket.bytesRead < 20_000_000, `it got ${socket.bytesRead} bytes`);
  });
});
