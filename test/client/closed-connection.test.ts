import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { Client, Unreachable } from '../../src/client/client.ts';

/** A server that closes a connection when a change, or the second request, arrives on it: as if it had been idle for too long. */
async function start(t: TestContext) {
  const used = new WeakSet<Socket>();
  const refused: (string | undefined)[] = [];
  const server = createServer(({ socket, method }, response) => {
    if (method === 'POST' || used.has(socket)) {
      refused.push(method);
      socket.destroy();
      return;
    }
    used.add(socket);
    response.setHeader('Content-Type', 'application/json').end('[]');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { refused, client: new Client({ server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }) };
}

describe('client: a connection that the server closes at the moment of a request', () => {
  it('the API client retries a GET request if the server closes a reused connection just as the request arrives', async (t) => {
    const { client, refused } = await start(t);
    for (let i = 0; i < 3; i++) assert.deepEqual(await client.networks.list(), []);
    assert.deepEqual([...new Set(refused)], ['GET']);
  });

  it('the client retries a read if sending it fails on a closed connection, as on a Unix socket', async () => {
    const outcomes = [Promise.reject(Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })), Response.json([])];
    const client = new Client({ server: 'http://ippool.test', fetch: async () => outcomes.shift()! });
    assert.deepEqual(await client.networks.list(), []);
  });

  it('the API client throws Unreachable instead of retrying a POST request if the server closes the connection without a response', async (t) => {
    const { client, refused } = await start(t);
    await assert.rejects(client.ip.allocate({ vm_id: 'vm-1' }), Unreachable);
    assert.deepEqual(refused, ['POST']);
  });
});
