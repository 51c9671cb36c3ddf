import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { it } from 'node:test';
import { ippool } from './in-process.ts';

it('a command sends no change to a service of 1.2.0, but still reads from it', async (t) => {
  const requests: string[] = [];
  const server = createServer(({ method, url }, response) => {
    requests.push(`${method} ${url}`);
    const body = url === '/api/v1/health' ? { status: 'healthy', service: 'ipam', version: '1.2.0' } : [];
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const env = { IPPOOL_SERVER: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };

  const { code, stderr } = await ippool(['tenant', 'set', 'acme', '--quota', '3'], { env });
  assert.equal(code, 2);
  assert.match(stderr, /runs ippool 1\.2\.0: upgrade it first/);
  assert.equal((await ippool(['tenant', 'list', '--json'], { env })).code, 0);
  assert.deepEqual(requests, ['GET /api/v1/health', 'GET /api/v1/tenants']);
});
