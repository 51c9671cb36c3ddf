import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { type AddressInfo, isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { makeCertificates } from '../../../support/programs/certificates.ts';
import { missingTools } from '../../../support/programs/tools.ts';

/** Calls 127.0.0.1, where a server that is no etcd has a certificate for `names`. Unlike etcd, it can tell the server names that it got. */
async function call(t: TestContext, names: string): Promise<{ message: string; serverNames: string[] }> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-server-name-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const files = makeCertificates(folder, { names });

  const serverNames: string[] = [];
  const server = createSecureServer({ cert: readFileSync(files.cert), key: readFileSync(files.key) });
  server.on('secureConnection', ({ servername }) => serverNames.push(String(servername)));
  server.on('request', (_, response) => response.writeHead(404).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());

  const endpoints = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const client = new EtcdClient({ endpoints, tls: { ca: readFileSync(files.ca) }, timeoutMs: LIMIT_MS, now: Date.now });
  const { message } = await client.range({ key: Buffer.from('a') }).catch((error) => error);
  client.close();
  return { message, serverNames };
}

describe('TLS to an etcd at an IP address', { skip: missingTools({ openssl: 'openssl' }) }, () => {
  it('the client does not send an IP address as the server name, which Node.js 26 refuses', async (t) => {
    const { message, serverNames } = await call(t, 'IP:127.0.0.1');
    assert.match(message, /UNIMPLEMENTED/);
    assert.deepEqual(serverNames.map(isIP), [0]);
  });

  it("the client requires etcd's certificate to have the IP address, not the server name that it sends", async (t) => {
    assert.match((await call(t, 'IP:10.9.9.9,DNS:etcd.invalid')).message, /its certificate must name this host/);
  });
});
