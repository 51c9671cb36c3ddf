import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { Client } from '../../src/client/client.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { type Server, startServer } from '../support/server.ts';
import { loginPage } from './pages/login.ts';
import { startWithPeople } from './people.ts';
import { push } from './sample-discovery.ts';
import { consoleSite } from './site.ts';

const SECRET = 'a-secret-of-thirty-two-characters-';

/** Opens a page in a browser profile that can have more tabs. */
async function newTab(t: TestContext, url: string): Promise<Page> {
  const context = await (await consoleSite()).browser.newContext();
  t.after(() => context.close());
  context.setDefaultTimeout(LIMIT_MS);
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

/** Leaves the console for another program on the same host, and tries everything that this program receives as a credential. */
async function assertOtherPortGetsNothing(t: TestContext, page: Page, url: string): Promise<void> {
  const other = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end('<p>other</p>'));
  await once(other.listen(0, '127.0.0.1'), 'listening');
  t.after(() => other.close().closeAllConnections());
  const received = once(other, 'request');
  await page.evaluate(`location.href = 'http://127.0.0.1:${(other.address() as AddressInfo).port}/'`);
  const [{ headers }] = (await received) as [IncomingMessage];
  await page.getByText('other', { exact: true }).waitFor();
  assert.equal(await page.evaluate('localStorage.length + sessionStorage.length'), 0);

  const Cookie = headers.cookie ?? '';
  const [, value = ''] = /__Host-ippool-\d+=([^;]+)/.exec(Cookie) ?? assert.fail('browsers send cookies to every port');
  assert.doesNotMatch(
    `${JSON.stringify(headers)} ${Buffer.from(value, 'base64url').toString()}`,
    /secret-of|eyJ.*\.eyJ|session_key/,
  );
  for (const attempt of [{ Cookie }, { Cookie, 'X-Session-Key': value }, { Authorization: `Bearer ${value}` }]) {
    assert.equal((await fetch(`${url}/api/v1/networks`, { headers: attempt })).status, 401);
    assert.equal((await (await fetch(`${url}/login/session`, { headers: attempt })).json()).actor, null);
  }
  await page.goBack();
}

/** Asserts that the session outlasts a reload, and that a second tab has it too. @returns that tab */
async function assertStaysSignedIn(page: Page, url: string, role: string): Promise<Page> {
  await page.reload();
  const second = await page.context().newPage();
  await second.goto(url);
  for (const tab of [page, second]) {
    await tab.getByTitle(`role ${role}`).waitFor();
    await tab.locator('.state', { hasText: /^live$/ }).waitFor();
  }
  return second;
}

describe('a session with a token', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-console-'));
  let server: Server;
  let local: string;
  before(async () => {
    const file = join(folder, 'token');
    writeFileSync(file, SECRET, { mode: 0o600 });
    server = await startServer({ args: ['--memory', '--host', '0.0.0.0', '--admin-token-file', file] });
    local = `http://127.0.0.1:${new URL(server.url).port}`;
  });
  after(async () => {
    await server.stop();
    rmSync(folder, { recursive: true });
  });

  it('a console session keeps the API token hidden from scripts, and ends at sign-out', async () => {
    const { page } = await openPage((await consoleSite()).browser, local);
    const { press, shows, token, signIn } = loginPage(page);
    await signIn(`${SECRET}wrong`);
    await page.getByRole('alert').waitFor();
    await assertAccessible(page);
    await signIn(SECRET);
    await shows('Welcome to ippool');
    const readable = 'document.cookie + JSON.stringify([localStorage, sessionStorage]) + document.body.innerHTML';
    assert.ok(!String(await page.evaluate(readable)).includes(SECRET));

    const headers = await page.evaluate(`JSON.stringify({ 'X-Session-Key': Object.values(localStorage)[0] })`);
    const read = `fetch('/api/v1/networks', { headers: ${String(headers)} }).then(({ status }) => status)`;
    assert.equal(await page.evaluate(read), 200);
    await press('Sign out');
    await token.waitFor();
    assert.equal(await page.evaluate(read), 401);
  });

  it('after a sign-in with a token, another port of the host receives nothing that opens the service, and other tabs share the session', async (t) => {
    const page = await newTab(t, local);
    await loginPage(page).signIn(SECRET);
    await page.getByTitle('role admin').waitFor();
    await assertOtherPortGetsNothing(t, page, local);

    const second = await assertStaysSignedIn(page, local, 'admin');
    await loginPage(second).press('Sign out');
    await loginPage(page).token.waitFor();
    await loginPage(second).signIn(SECRET);
    await page.getByTitle('role admin').waitFor();
  });

  it("signing in to the console with an auditor's token opens the audit page, and revoking the token signs the user out", async () => {
    const admin = new Client({ server: local, token: SECRET });
    const { secret } = await admin.tokens.create({ name: 'guest', role: 'auditor' });
    const { page } = await openPage((await consoleSite()).browser, local);
    const { heading, token, signIn } = loginPage(page);
    await signIn(secret);
    await heading('Audit').waitFor();
    await admin.tokens.revoke('guest');
    await token.waitFor();
  });

  it('the console offers a viewer no action that the role does not permit', async () => {
    const admin = new Client({ server: local, token: SECRET });
    const { secret } = await admin.tokens.create({ name: 'reader', role: 'viewer' });
    await admin.networks.add({ cidr: '10.0.0.0/8', kind: 'container' });
    await push(admin, 'hv-7', [{ kind: 'network', id: 'br0', cidrs: ['192.168.0.0/16'] }]);
    const { id } = await admin.allocations.create({ network: 'default', vm_id: 'seen' });
    const { page } = await openPage((await consoleSite()).browser, local);
    const { shows, visit, signIn } = loginPage(page);
    await signIn(secret);
    await shows('Fullest networks');
    for (const [hash, selector] of [
      ['#/networks', '.tree'],
      ['#/networks/default', '.addresses tr.free'],
      ['#/networks/default?tab=map', '.legend'],
      ['#/vms/seen', '.nic'],
      ['#/drift', '.drift'],
      ['#/allocations', '.list .address'],
      ['#/discovery', '.links'],
      [`#/allocations/${id}`, '.facts'],
    ] as const) {
      await visit(hash);
      await page.locator(selector).first().waitFor();
      const actions = page.getByRole('button', {
        name: /^(?:Add|Allocate|Carve|Delete|Edit|Ignore|Release|Remedy|Reserve)\b/,
      });
      assert.deepEqual(await actions.allInnerTexts(), [], hash);
      assert.equal(await page.getByRole('checkbox').count(), 0, hash);
    }
    await visit('#/networks/default?by=change');
    await page.locator('.legend').waitFor();
    assert.equal(await page.getByLabel('Color by').inputValue(), 'use');
  });

  it("a tenant's sidebar lists only pages that the service answers", async () => {
    const admin = new Client({ server: local, token: SECRET });
    await admin.tokens.setTenant({ name: 'acme', vrfs: ['acme'] });
    const { secret } = await admin.tokens.create({ name: 'acme-ops', role: 'operator', tenant: 'acme' });
    const { page } = await openPage((await consoleSite()).browser, local);
    const refused: string[] = [];
    page.on('response', (response) => response.status() === 403 && refused.push(response.url()));
    await loginPage(page).signIn(secret);
    await page.getByTitle('role operator').waitFor();

    const links = page.getByRole('navigation').first().getByRole('link');
    assert.ok(!(await links.allInnerTexts()).includes('Hypervisors'));
    for (const link of await links.all()) {
      await link.click();
      await page.getByRole('heading', { level: 1 }).waitFor();
    }
    assert.deepEqual(refused, []);
  });

  it('the console shows a viewer the changes that other users make', async () => {
    const admin = new Client({ server: local, token: SECRET });
    const { secret } = await admin.tokens.create({ name: 'watcher', role: 'viewer' });
    const { id } = await admin.networks.add({ cidr: '192.0.2.0/28' });
    const { page, problems } = await openPage((await consoleSite()).browser, `${local}/#/networks/${id}`);
    await page.getByLabel('Token').fill(secret);
    await page.getByRole('button', { name: 'Sign in with the token' }).click();
    await page.getByText('14 free', { exact: true }).waitFor();
    await admin.allocations.create({ network: id, vm_id: 'watched' });
    await page.getByText('1 in use').waitFor();
    assert.deepEqual(problems, []);
  });

  it('the console does not sign in on a page loaded over plain HTTP from another machine', async () => {
    const addresses = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
    const address = addresses.find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
    assert.ok(address !== undefined);
    const { page } = await openPage((await consoleSite()).browser, `http://${address}:${new URL(server.url).port}`);
    const { shows, token } = loginPage(page);
    await shows('plain HTTP');
    assert.equal(await token.count(), 0);
  });
});

it('a server without tokens tells a browser on another machine why it refuses, and asks for no token', async (t) => {
  const server = await startServer({ args: ['--memory'] });
  t.after(() => server.stop());
  const page = await newTab(t, 'about:blank');
  await page.setExtraHTTPHeaders({ 'X-Forwarded-For': '198.51.100.9' });
  await page.goto(server.url);

  const { shows, token } = loginPage(page);
  await shows('serves only its own machine');
  await page.getByText('ippool token create admin --role admin').waitFor();
  assert.equal(await token.count(), 0);
  await assertAccessible(page);
});

describe('a session with the provider of the site', () => {
  it("with single sign-on, the console takes the user's role from the identity provider, and also signs the user out there", async (t) => {
    const { url, issuer } = await startWithPeople(t, { alice: ['operator'] });
    const { page } = await openPage((await consoleSite()).browser, url);
    const { press, token, signInAs } = loginPage(page);
    await signInAs('alice');
    await page.getByTitle('role operator').waitFor();
    await press('Sign out');
    await page.waitForURL((at) => at.href.startsWith(issuer));
    await press('Yes, sign me out');
    await token.waitFor();
  });

  it('after single sign-on, the requested page opens, another port receives nothing that opens the service, and other tabs share the session', async (t) => {
    const { url } = await startWithPeople(t, { alice: ['operator'] });
    const wanted = `${url}/#/networks?text=a&vrf=default`;
    const page = await newTab(t, wanted);
    await loginPage(page).signInAs('alice');
    assert.equal(page.url(), wanted);
    await assertOtherPortGetsNothing(t, page, url);
    await assertStaysSignedIn(page, url, 'operator');

    const fromHistory = await page.context().newPage();
    await fromHistory.goto(`${url}/#session_key=${'A'.repeat(43)}&`);
    await fromHistory.getByTitle('role operator').waitFor();
  });

  it('signing in or out on one port of a host leaves the session on another port alone', async (t) => {
    const { url: first } = await startWithPeople(t, { alice: ['operator'] });
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const second = server.url;
    const { secret } = await new Client({ server: second }).tokens.create({ name: 'root', role: 'admin' });
    const page = await newTab(t, first);
    const { signIn, signInAs, press, token } = loginPage(page);
    await signInAs('alice');

    await page.goto(second);
    await signIn(secret);
    await page.getByTitle('role admin').waitFor();
    await page.goto(first);
    await page.getByTitle('role operator').waitFor();

    await page.goto(second);
    await press('Sign out');
    await token.waitFor();
    const cookies = await page.context().cookies();
    const names = cookies.map(({ name }) => name).filter((name) => name.startsWith('__Host-ippool'));
    assert.deepEqual(names, [`__Host-ippool-${new URL(first).port}`]);
    await page.goto(first);
    await page.getByTitle('role operator').waitFor();
  });
});
