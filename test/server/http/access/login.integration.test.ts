import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { PROFILES } from '../../../../src/server/http/limits/profiles.ts';
import { Browser, signInAt } from '../../../support/browser.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { type OidcSite, startProvider } from '../../../support/oidc.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { untilLoginWorks } from './until-login.ts';

describe('people who sign in with a browser', () => {
  let provider: OidcSite;
  let server: Server;
  let began: number;
  before(async () => {
    const [port = 0] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    provider = await startProvider(`${url}/login/callback`, (account) => ({
      preferred_username: account,
      groups: [account],
    }));
    const { issuer, audience, clientId, clientSecret } = provider;
    server = await startServer({
      port,
      args: [
        '--memory',
        '--limits',
        'shared',
        '--public-url',
        url,
        '--oidc-issuer',
        issuer,
        '--oidc-audience',
        audience,
      ].concat(
        '--oidc-client-id',
        clientId,
        '--oidc-role-claim',
        'groups',
        '--oidc-roles',
        'alice=operator,bob=viewer',
      ),
      env: { IPPOOL_OIDC_CLIENT_SECRET: clientSecret },
    });
    began = performance.now();
    await untilLoginWorks(url);
  });
  after(async () => {
    await server.stop();
    provider.stop();
  });

  const signIn = (account: string, next?: string, browser?: Browser) => signInAt(server.url, account, next, browser);

  it('signed-in users may do what their role permits, until they sign out', async () => {
    const { browser, response } = await signIn('alice');
    const session = (await response.json()) as { actor: string; role: string };
    assert.deepEqual([session.actor, session.role], ['oidc:alice', 'operator']);
    assert.equal((await browser.open(`${server.url}/api/v1/networks`)).status, 200);

    const allocate = (headers: Record<string, string>) =>
      browser.open(`${server.url}/api/v1/ip/allocate`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json', ...headers },
        body: '{"vm_id":"vm1"}',
      });
    for (const key of ['', 'wrong', 'A'.repeat(43)]) {
      const headers = { 'X-Session-Key': key };
      assert.equal((await allocate(headers)).status, 401);
      assert.equal((await browser.open(`${server.url}/api/v1/networks`, { headers })).status, 401);
    }
    assert.equal((await allocate({})).status, 201);

    const out = await browser.open(`${server.url}/logout`, { method: 'POST' });
    assert.match(((await out.json()) as { location: string }).location, /\/session\/end\?/);
    assert.equal((await browser.open(`${server.url}/api/v1/networks`)).status, 401);
  });

  it("a signed-in user is refused with 403 for an action beyond the user's role, and a user with no role cannot sign in", async () => {
    const bob = await signIn('bob');
    const headers = { 'Content-Type': 'application/json' };
    const options = { method: 'POST', headers, body: '{"vm_id":"vm2"}' };
    assert.equal((await bob.browser.open(`${server.url}/api/v1/ip/allocate`, options)).status, 403);
    const eve = await signIn('eve');
    assert.equal(eve.response.status, 403);
    assert.match(await eve.response.text(), /no role/);
  });

  it('a refused sign-in is a page with a way back for a browser, and JSON for a program', async () => {
    const callback = (Accept: string) => fetch(`${server.url}/login/callback?state=old`, { headers: { Accept } });
    const page = await callback('text/html');
    assert.equal(page.status, 401);
    assert.match(await page.text(), /<h1>You are not signed in<.*<a [^>]*href="..\/">Back to the sign-in page/s);
    assert.equal((await (await callback('*/*')).json()).code, 'unauthorized');
  });

  it("after sign-in, the browser is redirected to the home page if the sign-in link's return URL points to another site", async () => {
    for (const next of ['https://evil.test/', '//evil.test', '/\\evil.test', '/\tx']) {
      const browser = new Browser();
      browser.avoids = '//evil.test'; // a defect must not make the test leave this machine
      await signInAt(server.url, 'alice', next, browser);
      assert.equal(browser.url, `${server.url}/`, next);
    }
  });

  it('a sign-in callback link that was made in one browser gets 401 in another, so it cannot sign a victim in as someone else', async () => {
    const attacker = new Browser();
    attacker.avoids = '/login/callback?';
    await signIn('eve', '/', attacker);
    assert.match(attacker.url, /code=/);
    assert.equal((await new Browser().open(attacker.url)).status, 401);
  });

  for (const member of ['state', 'nonce', 'verifier']) {
    it(`the OIDC callback gets 401 if the "${member}" value in the browser's sign-in cookie has been altered`, async () => {
      const browser = new Browser();
      browser.avoids = '/login/callback?';
      await signIn('alice', undefined, browser);
      const cookies = browser.cookiesOf(server.url);
      for (const [name, value] of cookies) {
        const attempt = JSON.parse(Buffer.from(value, 'base64url').toString()) as object;
        cookies.set(name, Buffer.from(JSON.stringify({ ...attempt, [member]: 'x'.repeat(43) })).toString('base64url'));
      }
      assert.equal((await browser.open(browser.url)).status, 401);
    });
  }

  it('scripts cannot read the session cookie, and other sites cannot set it', async () => {
    const browser = new Browser();
    browser.avoids = '/login/session';
    const [cookie = ''] = (await signIn('alice', undefined, browser)).response.headers.getSetCookie();
    assert.match(cookie, /^__Host-ippool-\d+=[^;]+; Path=\/; Secure; HttpOnly; SameSite=Lax; Max-Age=\d+$/);
  });

  it('a call with an OIDC access token needs no browser session', async () => {
    const token = await provider.accessToken({ groups: ['alice'] });
    const options = { headers: { Authorization: `Bearer ${token}` } };
    assert.equal((await fetch(`${server.url}/api/v1/networks`, options)).status, 200);
    assert.equal((await fetch(`${server.url}/api/v1/networks`)).status, 401);
  });

  it('the sign-in pages are rate-limited, so that nobody can flood the identity provider', async () => {
    const page = `${server.url}/login/session`;
    assert.equal(((await (await fetch(page)).json()) as { actor: null }).actor, null);
    const { requests, seconds } = PROFILES.shared.login;
    const flood = () => Promise.all(Array.from({ length: requests }, async () => (await fetch(page)).status));
    const statuses = await flood();
    // The limit's window began with the first request to this server. If it has ended meanwhile, the count has begun anew.
    if (!statuses.includes(429) && performance.now() - began >= seconds * 1000) statuses.push(...(await flood()));
    assert.ok(statuses.includes(429));
  });
});

describe('a provider that sends the groups only for the scope groups, as Dex does', () => {
  /** Signs in at a new server with these flags. @returns the last response, and the scopes that the server has requested */
  async function signInWith(t: TestContext, ...flags: string[]) {
    const [port = 0] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    const claimsOfScopes = { openid: ['sub'], groups: ['groups'] };
    const provider = await startProvider(`${url}/login/callback`, () => ({ groups: ['viewer'] }), claimsOfScopes);
    t.after(provider.stop);
    const env = {
      IPPOOL_PUBLIC_URL: url,
      IPPOOL_OIDC_ISSUER: provider.issuer,
      IPPOOL_OIDC_AUDIENCE: provider.audience,
      IPPOOL_OIDC_CLIENT_ID: provider.clientId,
      IPPOOL_OIDC_CLIENT_SECRET: provider.clientSecret,
      IPPOOL_OIDC_ROLE_CLAIM: 'groups',
    };
    const server = await startServer({ port, args: ['--memory', ...flags], env });
    t.after(() => server.stop());
    await untilLoginWorks(url);

    const { response } = await signInAt(url, 'alice');
    const request = provider.requests.find((path) => path.startsWith('/auth?'));
    return { response, scope: new URL(request!, url).searchParams.get('scope') };
  }

  it('the server does not request the scope groups by itself, and its 403 names --oidc-scopes', async (t) => {
    const { response, scope } = await signInWith(t);
    assert.equal(scope, 'openid profile email');
    assert.equal(response.status, 403);
    assert.match(await response.text(), /--oidc-scopes/);
  });

  it('--oidc-scopes adds to the usual scopes, so that the user gets a role', async (t) => {
    const { response, scope } = await signInWith(t, '--oidc-scopes', 'groups,email');
    assert.equal(scope, 'openid profile email groups');
    assert.equal((await response.json()).role, 'viewer');
  });
});
