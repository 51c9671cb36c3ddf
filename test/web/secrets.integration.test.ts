import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { accessPage } from './pages/access.ts';
import { loginPage } from './pages/login.ts';

/** Opens the list of tokens on a new installation, and creates the first token with Enter. */
async function createFirstToken(t: TestContext) {
  const { server, page } = await openNewSite(t, '#/access');
  const access = accessPage(page);
  await access.press('Create a token');
  await access.form.enter({ Name: 'root' });
  const secret = await access.newSecret();
  await page.getByTitle('role admin').getByText('root').waitFor();
  return { ...access, page, secret, clientWith: (token: string) => new Client({ server: server.url, token }) };
}

describe('a secret that the console shows once', () => {
  it('a new secret outlasts Enter, Escape, a reload, and the end of the session', async (t) => {
    const { page, form, secret, newSecret, clientWith } = await createFirstToken(t);
    await assertAccessible(page);
    for (const key of ['Enter', 'Escape', 'Escape', 'Escape']) await page.keyboard.press(key);
    await Promise.all([page.waitForEvent('dialog'), page.evaluate('setTimeout(() => location.reload())')]);
    assert.equal(await newSecret(), secret);

    await clientWith(secret).tokens.rotate('root');
    await loginPage(page).token.waitFor();
    assert.equal(await newSecret(), secret);

    await form.submit('Done');
    assert.ok(!(await page.content()).includes(secret));
  });

  it('the only admin replaces their own secret, reads the new one, and stays signed in', async (t) => {
    const { page, form, press, link, pressIn, secret, newSecret, clientWith } = await createFirstToken(t);
    await form.submit('Done');
    await pressIn('root', 'Replace');
    await form.enter();
    const admin = clientWith(await newSecret());
    await assert.rejects(clientWith(secret).tokens.list(), { code: 'unauthorized' });
    await form.submit('Done');

    await link('Webhooks').click();
    await press('Add a webhook');
    const sent = page.waitForRequest((request) => request.method() === 'POST');
    await form.enter({ URL: 'http://127.0.0.1:1/hook', Events: 'ip_released' });
    assert.equal(await newSecret(), (await sent).postDataJSON().secret);
    assert.deepEqual(
      (await admin.webhooks.list()).map(({ url }) => url),
      ['http://127.0.0.1:1/hook'],
    );
  });

  it('a second tab still saves after the first has replaced the secret of their session with a grace period', async (t) => {
    const { page, form, secret, clientWith } = await createFirstToken(t);
    await form.submit('Done');
    const context = await page.context().browser().newContext();
    const first = await context.newPage();
    const second = await context.newPage();
    await first.goto(page.url());
    await loginPage(first).signIn(secret);
    await accessPage(first).pressIn('root', 'Replace');
    await second.goto(`${page.url()}/tenants`);
    await accessPage(second).press('Add a tenant');

    await accessPage(first).form.enter({ Hours: '1' });
    const admin = clientWith(await accessPage(first).newSecret());
    await accessPage(first).form.submit('Done');
    await accessPage(second).form.submit('Save', { Name: 'acme' });
    assert.equal((await admin.tokens.tenants()).length, 1);
  });

  it('a token is valid until the end of the day on which it expires, and is then marked', async (t) => {
    const { page, form, press, row, visit, secret, clientWith } = await createFirstToken(t);
    await form.submit('Done');
    await press('Create a token');
    await form.enter({ Name: 'guest', 'Expires on': '2099-01-31' });
    await form.submit('Done');
    const { expires_at } = (await clientWith(secret).tokens.list()).find(({ name }) => name === 'guest');
    assert.equal(Date.parse(expires_at), new Date(2099, 1, 1).getTime() - 1);
    assert.doesNotMatch(await row('guest').innerText(), /Expired/);

    await page.clock.setFixedTime(new Date(2099, 1, 1));
    await visit('#/access?sort=name');
    await row('guest').getByText('Expired').waitFor();
  });

  it("replacing another token's secret keeps the old one for the typed time, and leaves the admin's session alone", async (t) => {
    const { page, form, pressIn, secret, newSecret, clientWith } = await createFirstToken(t);
    await form.submit('Done');
    const old = await clientWith(secret).tokens.create({ name: 'hv-7', role: 'allocator' });
    await pressIn('hv-7', 'Replace');
    assert.match(await form.problemBeside('Hours', 'a while'), /such as/);

    const sent = page.waitForRequest(/rotate$/);
    await form.enter({ Hours: '90m' });
    assert.deepEqual((await sent).postDataJSON(), { grace_seconds: 5400, secret: await newSecret() });
    for (const token of [old.secret, await newSecret()]) {
      assert.equal((await clientWith(token).networks.list()).length, 1);
    }
    await form.submit('Done');
    await page.getByTitle('role admin').getByText('root').waitFor();
  });

  it('the secret of the first token is shown even if the response to its creation is lost', async (t) => {
    const { server, page } = await openNewSite(t, '#/access?add=1');
    const { form, newSecret } = accessPage(page);
    await page.route('**/tokens', async (route) => {
      if (route.request().method() !== 'POST') return route.continue();
      await route.fetch();
      return route.abort();
    });
    await form.enter({ Name: 'root' });
    const admin = new Client({ server: server.url, token: await newSecret() });
    assert.equal((await admin.tokens.list()).length, 1);
  });
});
