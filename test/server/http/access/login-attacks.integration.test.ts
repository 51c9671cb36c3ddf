import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { Browser, signInAt } from '../../../support/browser.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { type OidcSite, startProvider } from '../../../support/oidc.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { sessionHeaders } from '../../../support/session.ts';
import { untilLoginWorks } from './until-login.ts';

describe('attacks on people who sign in', () => {
  let provider: OidcSite;
  let server: Server;
  let start: (...more: string[]) => Promise<Server>;
  before(async () => {
    const [port = 0] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    provider = await startProvider(`${url}/login/callback`, (name) => ({ preferred_username: name, roles: 'admin' }));
    const { issuer, audience, clientId, clientSecret } = provider;
    start = (...more) => {
      const oidc = ['--oidc-issuer', issuer, '--oidc-audience', audience, '--oidc-client-id', clientId];
      const args = ['--memory', '--public-url', url, ...oidc, ...more];
      return startServer({ port, args, env: { IPPOOL_OIDC_CLIENT_SECRET: clientSecret } });
    };
    server = await start('--debug');
    await untilLoginWorks(url);
  });
  after(async () => {
    await server.stop();
    provider.stop();
  });

  const statusWith = async (headers: Record<string, string>) =>
    (await fetch(`${server.url}/api/v1/networks`, { headers })).status;

  it('sign-in leaks no secret into the log or the sign-out URL', async () => {
    const { browser } = await signInAt(server.url, 'alice');
    const name = `__Host-ippool-${new URL(server.url).port}`;
    const copy = {
      Cookie: `${name}=${browser.cookiesOf(server.url).get(name)}`,
      'X-Session-Key': browser.sessionKey,
    };
    assert.equal(await statusWith(copy), 200);
    const options = { method: 'POST' };
    const { location } = (await (await browser.open(`${server.url}/logout`, options)).json()) as { location: string };
    assert.doesNotMatch(location, /eyJ/, 'whoever reads the log of the provider would have the session');
    assert.equal((await fetch(location)).status, 200);
    assert.equal(await statusWith(copy), 401, 'a copy of the cookie ends too');
    assert.equal((await fetch(`${server.url}/api/v1/networks?token=ipp_secret`)).status, 401);
    assert.equal(await statusWith({ Authorization: 'Bearer ipp_secret' }), 401);
    assert.match(server.stdout(), /login\/callback/);
    assert.doesNotMatch(server.stdout(), /eyJ|code=|state=|__Host|ipp_/);
    assert.ok(!server.stdout().includes(browser.sessionKey));
  });

  it('a server that starts with single sign-on but without any API token logs advice to use --admin-token-file', () => {
    assert.match(server.stdout(), /no token.*--admin-token-file/);
  });

  it('the server rejects an OIDC ID token sent as a bearer token, and an access token sent as a session cookie', async () => {
    const idToken = await provider.sign({ aud: provider.clientId, roles: 'admin' });
    assert.equal(await statusWith(sessionHeaders(idToken)), 200);
    const accessToken = await provider.accessToken({ roles: 'admin' });
    assert.equal(await statusWith({ Authorization: `Bearer ${accessToken}` }), 200);
    assert.equal(await statusWith({ Authorization: `Bearer ${idToken}` }), 401);
    assert.equal(await statusWith(sessionHeaders(accessToken)), 401);
    assert.equal(await statusWith({ ...sessionHeaders(idToken), Authorization: 'Bearer wrong' }), 401);
  });

  it('a browser can still sign in after it has started and abandoned 40 sign-ins', async () => {
    const browser = new Browser();
    browser.avoids = provider.issuer;
    for (let n = 0; n < 40; n++) await browser.open(`${server.url}/login?next=/${'x'.repeat(n * 20)}`);
    browser.avoids = undefined;
    assert.equal((await signInAt(server.url, 'alice', '/login/session', browser)).response.status, 200);
  });

  it('a wrong OIDC client secret makes sign-in fail with 503, and the log names the cause', async () => {
    await server.stop();
    server = await start('--oidc-client-secret', 'wrong');
    await untilLoginWorks(server.url);
    const { response } = await signInAt(server.url, 'alice');
    assert.deepEqual([response.status, response.headers.get('Retry-After')], [503, '10']);
    const reason = /is unavailable: .*WWW-Authenticate.*--oidc-client-secret/;
    const signal = AbortSignal.timeout(LIMIT_MS);
    while (!reason.test(server.stdout())) {
      await once(server.child.stdout, 'data', { signal }).catch(() => assert.match(server.stdout(), reason));
    }
  });
});
