import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { accessPage } from './pages/access.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the page for access', () => {
  it("the console's access page creates the first token, replaces and revokes other tokens, and adds tenants and webhooks", async () => {
    const { browser } = await consoleSite();
    const server = await startServer({ args: ['--memory'] }); // with a token, the others could not use it
    try {
      // The first token ends the event stream of this page, which the browser reports as an error.
      const { page } = await openPage(browser, `${server.url}/#/access`);
      const { form, press, act, link, row, pressIn } = accessPage(page);
      const create = async (name: string) => {
        await press('Create a token');
        await form.fill({ Name: name });
        const secret = await accessPage(page).secret();
        await assertAccessible(page);
        await form.enter();
        assert.equal(await accessPage(page).newSecret(), secret);
        await form.submit('Done');
        await page.getByRole('cell', { name, exact: true }).first().waitFor();
        return secret;
      };
      await create('root');
      await page.getByTitle('role admin').getByText('root').waitFor();
      const guest = new Client({ server: server.url, token: await create('hv-7') });
      assert.equal((await guest.networks.list()).length, 1);

      await pressIn('hv-7', 'Replace');
      await form.send('Replace');
      const next = await accessPage(page).newSecret();
      await form.send('Done');
      await assert.rejects(guest.networks.list());
      assert.equal((await new Client({ server: server.url, token: next }).networks.list()).length, 1);
      await pressIn('hv-7', 'Revoke');
      await form.send('Revoke');
      await row('hv-7').waitFor({ state: 'detached' });

      await link('Tenants and quotas').click();
      await act('Add a tenant', 'Save', { Name: 'acme', VRFs: 'blue, green', 'Addresses at most': '500' });
      await page.getByRole('row', { name: 'acme blue, green 0 500' }).waitFor();

      await link('Webhooks').click();
      await press('Add a webhook');
      await form.send('Add', { URL: 'http://192.0.2.1/hook' });
      await press('Done');
      await press('Test');
      await form.refusal('Send');
      await assertAccessible(page);
    } finally {
      await server.stop();
    }
  });

  it('"Add a tenant" refuses a name that exists, and a quota that is not a number', async () => {
    const { client, open } = await consoleSite();
    const { form, press } = accessPage((await open('#/access/tenants')).page);
    await press('Add a tenant');
    const tenant = await client.tokens.setTenant({ name: 'acme', vrfs: ['blue'] });
    assert.match(await form.refusal('Save', { Name: 'acme' }), /acme already exists/);

    await form.fill({ Name: 'other' });
    assert.match(await form.problemBeside('Addresses at most', '1.000'), /whole number/);
    assert.deepEqual(await client.tokens.tenants(), [tenant]);
  });

  it("a tenant's form shows the names of its networks, and saves after one of them was deleted", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.181.0.0/24', name: 'kept' });
    await client.networks.add({ cidr: '10.181.1.0/24', name: 'gone' });
    const { id: added } = await client.networks.add({ cidr: '10.181.2.0/24' });
    await client.tokens.setTenant({ name: 'school', networks: ['kept', 'gone'] });
    await client.networks.remove('gone');

    const { form, pressIn } = accessPage((await open('#/access/tenants')).page);
    await pressIn('school', 'Edit');
    assert.equal(await form.field('Networks').inputValue(), 'kept');
    await form.submit('Save', { Networks: 'kept, 10.181.2.0/24' });
    assert.deepEqual((await client.tokens.tenants()).find(({ name }) => name === 'school')?.networks, [id, added]);
  });

  it("the console's access page lists a webhook's failed deliveries as text, and resends them", async () => {
    const { page, problems } = await (await consoleSite()).open('#/api');
    const { form, press, shows, visit, countImages, pressIn } = accessPage(page);
    // Fake responses: the service gives up on an event only after a day.
    const webhook = { id: 'hook-1', url: MARKUP, types: null, problem: MARKUP, failed: 7 };
    const failed = { id: '1-0', failed_at: '2026-01-02T03:04:05.678Z', reason: MARKUP };
    await page.route('**/webhooks', (route) => route.fulfill({ json: [webhook] }));
    await page.route('**/hook-1/failed', (route) => route.fulfill({ json: [failed] }));
    await page.route('**/hook-1/resend', (route) => route.fulfill({ json: { left: 1, problem: 'still down' } }));
    await visit('#/access/webhooks');
    await pressIn(MARKUP, '7');
    await form.says(MARKUP);
    await press('Send them again');
    await shows('1 event could not be sent: still down');
    assert.equal(await countImages(), 0);
    assert.deepEqual(problems, []);
  });

  it("the console's access page explains what each role may do", async () => {
    const { page, problems } = await (await consoleSite()).open('#/access/roles');
    const { heading, rights } = accessPage(page);
    await heading('Roles').waitFor();
    assert.deepEqual(await rights('Read the audit log'), ['no', 'no', 'yes', 'no', 'yes', 'yes', 'no']);
    assert.deepEqual(await rights('Allocate'), ['no', 'no', 'no', 'yes', 'yes', 'yes', 'no']);
    assert.deepEqual(problems, []);
  });
});
