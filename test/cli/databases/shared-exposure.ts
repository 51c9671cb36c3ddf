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

/** Tests who is served, TLS, and the checks for browsers on a node of a cluster. @param flags of an empty place in its database */
export function exposedNode(flags: () => string[]): void {
  it('without any API token, a node of a cluster serves only its own machine', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-exposed-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const { ca, cert, key } = makeCertificates(folder);
    const node = ['--node-id', 'a', '--network', '10.1.0.0/16', '--tls-cert', cert, '--tls-key', key];
    const server = await startServer({ args: [...flags(), ...node, ...EXPOSED] });
    t.after(() => server.kill('SIGKILL'));
    assert.match(server.stdout(), /no token exists, so only this machine is served/);
    const get = (scheme: string) =>
      request(`${scheme}://127.0.0.1:${new URL(server.url).port}`)
        .get('/api/v1/networks')
        .ca(readFileSync(ca));
    await get('https')
      .expect(200)
      .expect('Content-Security-Policy', /default-src 'none'/);
    await get('https').set('Origin', 'https://evil.test').expect(403);
    await get('https').set('X-Forwarded-For', '192.0.2.7').expect(401);
    await get('http').expect(400);
  });
}
