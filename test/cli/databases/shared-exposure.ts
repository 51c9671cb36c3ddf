import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import request from 'supertest';
import { makeCertificates } from '../../support/programs/certificates.ts';
import { startServer } from '../../support/server.ts';

/** A spelling of 127.0.0.1 that the settings do not recognize as loopback: the node is exposed to nobody. */
const EXPOSED = ['--host', '::ffff:127.0.0.1'];

/** Tests who may listen, TLS, and the checks for browsers on a node of a cluster. @param flags of an empty place in its database */
export function exposedNode(flags: () => string[]): void {
  it('without any API token, a node of a new cluster refuses to listen on a public address, while a node of an existing cluster only warns', async (t) => {
    const start = async (...more: string[]) => {
      const server = await startServer({ args: [...flags(), '--node-id', 'a', '--network', '10.1.0.0/16', ...more] });
      t.after(() => server.kill('SIGKILL'));
      return server;
    };
    // Twice: the first attempt must leave nothing that makes the cluster look used.
    for (let times = 0; times < 2; times++) await assert.rejects(start(...EXPOSED), /with 2: .*--insecure-no-auth/);
    await (await start()).stop();

    const folder = mkdtempSync(join(tmpdir(), 'ippool-exposed-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const { ca, cert, key } = makeCertificates(folder);
    const server = await start(...EXPOSED, '--tls-cert', cert, '--tls-key', key);
    assert.match(server.stdout(), /no token exists, so anyone who can connect to .* can change everything/);
    const get = (scheme: string) =>
      request(`${scheme}://127.0.0.1:${new URL(server.url).port}`)
        .get('/api/v1/networks')
        .ca(readFileSync(ca));
    await get('https')
      .expect(200)
      .expect('Content-Security-Policy', /default-src 'none'/);
    await get('https').set('Origin', 'https://evil.test').expect(403);
    await get('http').expect(400);
  });
}
