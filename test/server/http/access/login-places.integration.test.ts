import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { sessionHeaders } from '../../../support/session.ts';
import { type OidcSite, startProvider } from '../../../support/oidc.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { Postgres } from '../../../support/programs/postgres.ts';
import { startServer } from '../../../support/server.ts';
import { until } from '../../../support/until.ts';

const NAME = 'ippool.example.com';

/** The status of a response. @param to as for node:http */
function send(to: object, headers: object = {}, body = ''): Promise<number> {
  return new Promise((resolve, reject) => {
    const sent = request({ path: '/api/v1/networks', agent: false, ...to, headers: { ...headers } });
    sent.on('error', reject).on('response', (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    sent.end(body);
  });
}

// About 10 s.
describe('people who use a service', () => {
  let provider: OidcSite;
  const folder = mkdtempSync(join(tmpdir(), 'ippool-login-'));
  before(async () => {
    provider = await startProvider(`https://${NAME}/login/callback`);
  });
  after(() => {
    provider.stop();
    rmSync(folder, { recursive: true });
  });
  const flags = () => ['--oidc-issuer', provider.issuer, '--oidc-audience', provider.audience];
  const bearer = async (roles: string) => ({ Authorization: `Bearer ${await provider.accessToken({ roles })}` });
  /** Waits until a server has found the provider. Until then, it responds to the provider's tokens with 503. */
  const untilFound = (to: object) => until(async () => (await send(to, await bearer('viewer'))) !== 503);

  it('with single sign-on enabled, a request over the Unix socket gets 401 unless it has a token', async (t) => {
    const socketPath = join(folder, 'socket');
    const server = await startServer({ args: ['--memory', '--socket', socketPath, ...flags()] });
    t.after(() => server.stop());
    assert.equal(await send({ socketPath }), 401);
    await untilFound({ socketPath });
    assert.equal(await send({ socketPath }, await bearer('nobody')), 403);
    assert.equal(await send({ socketPath }, await bearer('viewer')), 200);
  });

  it(
    'with single sign-on enabled, a read-only PostgreSQL node answers 401 to a request without a token',
    { skip: missingPostgres() },
    async (t) => {
      const postgres = await Postgres.start();
      t.after(() => postgres.stop());
      const network = ['--network', '10.1.0.0/24'];
      const writer = await startServer({ args: ['--postgres', postgres.url, '--node-id', 'a', ...network] });
      t.after(() => writer.kill('SIGKILL'));
      const args = ['--postgres-read', postgres.url, '--node-id', 'r', ...network, ...flags()];
      const reader = await startServer({ args });
      t.after(() => reader.kill('SIGKILL'));
      const { port, hostname: host } = new URL(reader.url);
      assert.equal(await send({ host, port }), 401);
      await untilFound({ host, port });
      assert.equal(await send({ host, port }, await bearer('viewer')), 200);
    },
  );

  it("behind a TLS proxy, the server rejects a signed-in user's write request if its Origin or Host header names another site", async (t) => {
    const args = ['--memory', '--public-url', `https://${NAME}`, '--oidc-client-id', provider.clientId, ...flags()];
    const server = await startServer({ args, env: { IPPOOL_OIDC_CLIENT_SECRET: provider.clientSecret } });
    t.after(() => server.stop());
    const { port, hostname: host } = new URL(server.url);
    await untilFound({ host, port });
    const session = await provider.sign({ aud: provider.clientId, roles: 'operator' });
    const allocate = (Origin: string, Host = NAME) => {
      const own = sessionHeaders(session);
      const headers = { Host, Origin, 'X-Forwarded-Proto': 'https', 'Content-Type': 'application/json', ...own };
      return send({ host, port, method: 'POST', path: '/api/v1/ip/allocate' }, headers, '{"vm_id":"vm1"}');
    };
    assert.equal(await allocate(`https://${NAME}`), 201);
    assert.equal(await allocate('https://evil.example.com'), 403);
    assert.equal(await allocate(`https://${NAME}`, 'evil.example.com'), 403);
  });
});
