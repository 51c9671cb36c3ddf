import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { Client } from '../../src/client/client.ts';
import { take } from '../../src/web/lists.ts';
import { type Certificates, makeCertificates } from '../support/programs/certificates.ts';
import { openPage } from '../support/programs/chromium.ts';
import { freePorts } from '../support/programs/etcd.ts';
import { missingNginx, startNginx } from '../support/programs/nginx.ts';
import { startServer } from '../support/server.ts';
import { importPage } from './pages/import.ts';
import { loginPage } from './pages/login.ts';
import { startWithPeople } from './people.ts';
import { consoleSite } from './site.ts';

const MANUAL = readFileSync(new URL('../../docs/operate/reverse-proxy.md', import.meta.url), 'utf8');
const SERVE = ['--memory', '--trusted-proxy', '127.0.0.1'];

/** Starts nginx as the manual configures it. Everything outside of /ippool/ is an error. */
async function startProxy(t: TestContext, port: number, upstream: string, tls?: Certificates): Promise<string> {
  const location = /```nginx\n(.*?)```/s.exec(MANUAL)![1]!.replace('http://127.0.0.1:8080', upstream);
  const origin = `http://127.0.0.1:${port}`;
  const ssl = tls ? `ssl; ssl_certificate ${tls.cert}; ssl_certificate_key ${tls.key}` : '';
  const nginx = await startNginx(
    `server { listen 127.0.0.1:${port} ${ssl}; location / { return 410; } ${location} }`,
    origin,
  );
  t.after(() => nginx.stop());
  return `${tls ? 'https' : 'http'}://127.0.0.1:${port}/ippool`;
}

async function start(t: TestContext) {
  const server = await startServer({ args: SERVE });
  t.after(() => server.stop());
  const [port = 0] = await freePorts(1);
  const url = await startProxy(t, port, server.url);
  return { url, client: new Client({ server: url }) };
}

describe('below a path of nginx', { skip: missingNginx() }, () => {
  it("the API's links work behind nginx with a path prefix", async (t) => {
    const { url, client } = await start(t);
    const follow = async (link: string | null | undefined, from: Response) => {
      const response = await fetch(new URL(link!, from.url));
      assert.equal(response.status, 200, response.url);
      return response.json();
    };
    const headers = { 'Content-Type': 'application/json' };
    const added = await fetch(`${url}/api/v1/networks`, { method: 'POST', headers, body: '{"cidr":"10.1.0.0/24"}' });
    assert.equal((await follow(added.headers.get('Location'), added)).cidr, '10.1.0.0/24');

    for (const vm_id of ['a', 'b', 'c']) await client.ip.allocate({ vm_id });
    const listed = await fetch(`${url}/api/v1/allocations?limit=2`);
    assert.equal((await follow(/<(.*)>/.exec(listed.headers.get('Link')!)?.[1], listed))[0].vm_id, 'c');
    assert.equal((await take(client.allocations.list({}, { pageSize: 1 }))).length, 3);

    const root = await fetch(url);
    const { servers } = await follow((await root.json()).links.openapi, root);
    assert.equal((await follow(`${servers[0].url}/api/v1/networks`, root)).length, 2);
  });

  it("behind an nginx path prefix with TLS, the NetBox API's links keep HTTPS", async (t) => {
    const server = await startServer({ args: [...SERVE, '--netbox'] });
    t.after(() => server.stop());
    const [port = 0] = await freePorts(1);
    using folder = mkdtempDisposableSync(join(tmpdir(), 'ippool-proxy-'));
    const tls = makeCertificates(folder.path);
    const url = await startProxy(t, port, server.url, tls);

    const { body } = await request(url).get('/netbox/api/ipam/prefixes/').ca(readFileSync(tls.ca)).expect(200);
    assert.ok(body.results[0].url.startsWith(`${url}/netbox/api/ipam/prefixes/`), body.results[0].url);
  });

  it('behind an nginx path prefix, a CIDR or a VM ID keeps its escaped characters in a path and in a query', async (t) => {
    const { client } = await start(t);
    const { id } = await client.networks.add({ cidr: '10.3.0.0/24' });
    assert.equal((await client.networks.get('10.3.0.0/24')).id, id);

    const vm_id = '{a+b}';
    const { ip } = await client.ip.allocate({ vm_id });
    assert.equal((await client.ip.get(vm_id)).ip, ip);
    assert.equal((await take(client.allocations.list({ vm_id })))[0].ip, ip);
  });

  it('behind an nginx path prefix, the console signs in, follows changes, loads pages, and signs out', async (t) => {
    const { url, client } = await start(t);
    const { secret } = await client.tokens.create({ name: 'admin', role: 'admin' });
    const { page, problems } = await openPage((await consoleSite()).browser, `${url}#/networks`);
    const { signIn, token, act, press, link, shows, visit } = loginPage(page);
    await signIn(secret);
    await act('Add a network', 'Add', { CIDR: '10.2.0.0/24' });
    await new Client({ server: url, token: secret }).networks.add({ cidr: '10.3.0.0/24', name: 'elsewhere' });
    await shows('elsewhere');
    await visit('#/import');
    await importPage(page).choose('hosts.csv', 'ip,vm_id\n10.2.0.9,web1\n');
    await shows('Would import 0 networks and 1 allocation');
    await visit('#/api');
    assert.equal(await link('OpenAPI document').getAttribute('href'), `${url}/api/v1/openapi.json`);
    assert.equal(
      await page.locator('main > .command code').textContent(),
      `curl -H "Authorization: Bearer $IPPOOL_TOKEN" '${url}/api/v1/openapi.json'`,
    );
    assert.deepEqual(problems, []);
    await press('Sign out');
    await token.waitFor();
    assert.equal(page.url(), `${url}/`);
  });

  it('while nginx answers 502 with its own page, the console says that the service cannot be reached, and keeps the open form', async (t) => {
    const [port = 0, upstream = 0] = await freePorts(2);
    let server = await startServer({ args: SERVE, port: upstream });
    t.after(() => server.stop());
    const url = await startProxy(t, port, server.url);
    const { page } = await openPage((await consoleSite()).browser, `${url}/#/networks?add=1`);
    const { form } = loginPage(page);
    const banner = page.locator('main > .problem', { hasText: `Cannot reach ${url}: a proxy answered 502` }).first();
    await form.fill({ CIDR: '10.2.0.0/24', Name: 'typed' });

    await server.kill('SIGKILL');
    await banner.waitFor();
    assert.equal(await form.refusal('Add'), `Cannot reach ${url}: a proxy answered 502`);

    server = await startServer({ args: SERVE, port: upstream });
    await banner.waitFor({ state: 'detached' });
    await form.submit('Add');
    assert.equal((await new Client({ server: url }).networks.get('typed')).cidr, '10.2.0.0/24');
  });

  it('behind nginx, a user signs in at the identity provider and returns to the same page', async (t) => {
    const [port = 0] = await freePorts(1);
    const site = await startWithPeople(t, { alice: ['operator'] }, `http://127.0.0.1:${port}/ippool`);
    const url = await startProxy(t, port, site.url);
    const { page } = await openPage((await consoleSite()).browser, `${url}/#/plans`);
    const { signInAs, press, link } = loginPage(page);
    await signInAs('alice');
    assert.equal(page.url(), `${url}/#/plans`);
    await press('Sign out');
    await press('Yes, sign me out');
    await link('Sign in').waitFor();
    assert.equal(page.url(), `${url}/`);
  });
});
