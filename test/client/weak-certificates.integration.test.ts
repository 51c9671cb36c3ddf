import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type ClientTls, nodeFetch } from '../../src/client/node-fetch.ts';
import { makeCertificates } from '../support/programs/certificates.ts';

describe('a certificate with an RSA key of 1024 bits', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-weak-'));
  const files = makeCertificates(folder, { rsaBits: 1024 });
  const pair = { cert: readFileSync(files.cert), key: readFileSync(files.key) };
  const server = createServer({ ...pair, ciphers: 'DEFAULT@SECLEVEL=1' }, (_, response) => response.end());
  before(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  function get(tls: ClientTls) {
    const { port } = server.address() as AddressInfo;
    return nodeFetch(undefined, tls)(`https://127.0.0.1:${port}/`, { method: 'GET', headers: {} });
  }

  it("the client says how to replace a server's certificate that is too weak", async () => {
    const message = /^the certificate of 127\.0\.0\.1, or its CA, .* too weak: .*2048/;
    await assert.rejects(get({ ca: readFileSync(files.ca) }), { name: 'TlsError', message });
  });

  it('the client names the file of its own certificate if that is too weak', async () => {
    await assert.rejects(get({ ...pair, files }), { name: 'TlsError', message: /cert\.pem .* too weak: .*2048/ });
  });
});
