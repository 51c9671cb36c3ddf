import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { MAX_PIPELINED } from '../../../../src/server/http/server/pipelining.ts';
import { sendRaw } from '../../../support/raw.ts';
import { serve } from '../serve-handler.ts';

const GET = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';
const LAST = 'GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';

describe('pipelined requests', () => {
  it('the server closes all pending responses when a client disconnects after pipelining requests', async (t) => {
    const open = new Set<ServerResponse>();
    const server = new EventEmitter();
    const { url } = await serve(t, (_, response) => {
      open.add(response);
      response.once('close', () => open.delete(response));
      server.emit('request', response);
    });
    const client = connect(Number(new URL(url).port), '127.0.0.1');
    client.write(GET.repeat(10));
    const [first] = (await once(server, 'request')) as [ServerResponse];
    client.destroy();
    await once(first, 'close');
    assert.equal(open.size, 0);
  });

  it('pipelined requests are served up to a limit, beyond which the connection is closed', async (t) => {
    const { url } = await serve(t, (_, response) => setImmediate(() => response.end()));
    const served = async (count: number) =>
      (await sendRaw(url, GET.repeat(count - 1) + LAST)).text.split('200 OK').length - 1;
    assert.equal(await served(MAX_PIPELINED), MAX_PIPELINED);
    assert.ok((await served(2 * MAX_PIPELINED)) < MAX_PIPELINED);
  });
});
