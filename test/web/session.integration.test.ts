import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { type Server, startServer } from '../support/server.ts';
import { loginPage } from './pages/login.ts';
import { startWithPeople } from './people.ts';
import { push } from './sample-discovery.ts';
import { consoleSite } from './site.ts';

const SECRET = 'a-secret-of-thirty-two-characters-';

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

  it('a console session keeps the API token hidden from scripts, rejects changes without the CSRF token, and ends at sign-out', async () => {
    const { page } = await openPage((await consoleSite()).browser, local);
    const { press, shows, token, signIn } = loginPage(page);
    await signIn(`${SECRET}wrong`);
    await page.getByRole('alert').waitFor();
    await assertAccessible(page);
    await signIn(SECRET);
    await shows('Welcome to ippool');
    const readable = 'document.cookie + JSON.stringify([localStorage, sessionStorage]) + document.body.innerHTML';
    assert.ok(!String(await page.evaluate(readable)).includes(SECRET));
    const change = `fetch('/api/v1/networks', { method: 'POST', body: '{"cidr":"10.8.0.0/24"}', headers: { 'Content-Type': 'application/json' } }).then(({ status }) => status)`;
    assert.equal(await page.evaluate(change), 403);
    await press('Sign out');
    await token.waitFor();
    assert.equal(await page.evaluate(change), 401);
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
});
