import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/chromium.ts';
import { startServer } from '../support/server.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the page for access', () => {
  it('creates the first token, and then tokens, tenants, and webhooks', async () => {
    const { browser } = await consoleSite();
    const server = await startServer({ args: ['--memory'] }); // with a token, the others could not use it
    try {
      // The first token ends the event stream of this page, which the browser reports as an error.
      const { page } = await openPage(browser, `${server.url}/#/access`);
      const dialog = page.getByRole('dialog');
      const create = async (name: string) => {
        await page.getByRole('button', { name: 'Create a token' }).click();
        await dialog.getByLabel('Name').fill(name);
        const secret = (await dialog.locator('.secret code').textContent()) ?? '';
        await assertAccessible(page);
        await dialog.getByRole('button', { name: 'Create' }).click();
        await page.getByRole('cell', { name, exact: true }).first().waitFor();
        return secret;
      };
      await create('root');
      await page.getByTitle('role admin').getByText('root').waitFor();
      const guest = new Client({ server: server.url, token: await create('hv-7') });
      assert.equal((await guest.networks.list()).length, 1);

      const row = page.getByRole('row', { name: 'hv-7' });
      await row.getByRole('button', { name: 'Replace' }).click();
      await dialog.getByRole('button', { name: 'Replace' }).click();
      const next = (await dialog.locator('.secret code').textContent()) ?? '';
      await dialog.getByRole('button', { name: 'Done' }).click();
      await assert.rejects(guest.networks.list());
      assert.equal((await new Client({ server: server.url, token: next }).networks.list()).length, 1);
      await row.getByRole('button', { name: 'Revoke' }).click();
      await dialog.getByRole('button', { name: 'Revoke' }).click();
      await row.waitFor({ state: 'detached' });

      await page.getByRole('link', { name: 'Tenants and quotas' }).click();
      await page.getByRole('button', { name: 'Add a tenant' }).click();
      await dialog.getByLabel('Name').fill('acme');
      await dialog.getByLabel('VRFs', { exact: true }).fill('blue, green');
      await dialog.getByLabel('Addresses at most').fill('500');
      await dialog.getByRole('button', { name: 'Save' }).click();
      await page.getByRole('row', { name: 'acme blue, green 0 500' }).waitFor();

      await page.getByRole('link', { name: 'Webhooks' }).click();
      await page.getByRole('button', { name: 'Add a webhook' }).click();
      await dialog.getByLabel('URL').fill('http://192.0.2.1/hook');
      await dialog.getByRole('button', { name: 'Add' }).click();
      await page.getByRole('button', { name: 'Test' }).click();
      await dialog.getByRole('button', { name: 'Send' }).click();
      await dialog.getByRole('alert').waitFor();
      await assertAccessible(page);
    } finally {
      await server.stop();
    }
  });

  it('lists the dead letters of a webhook as text, and sends them again', async () => {
    const { page, problems } = await (await consoleSite()).open('#/api');
    // Fake responses: the service gives up on an event only after a day.
    const webhook = { id: 'hook-1', url: MARKUP, types: null, problem: MARKUP, failed: 7 };
    const failed = { id: '1-0', failed_at: '2026-01-02T03:04:05.678Z', reason: MARKUP };
    await page.route('**/webhooks', (route) => route.fulfill({ json: [webhook] }));
    await page.route('**/hook-1/failed', (route) => route.fulfill({ json: [failed] }));
    await page.route('**/hook-1/resend', (route) => route.fulfill({ json: { left: 1, problem: 'still down' } }));
    await page.goto(new URL('#/access/webhooks', page.url()).href);
    await page.getByRole('button', { name: '7' }).click();
    await page.getByRole('dialog').getByText(MARKUP).waitFor();
    await page.getByRole('button', { name: 'Send them again' }).click();
    await page.getByText('1 event could not be sent: still down').waitFor();
    assert.equal(await page.locator('img').count(), 0);
    assert.deepEqual(problems, []);
  });

  it('says what each role may do', async () => {
    const { page, problems } = await (await consoleSite()).open('#/access/roles');
    const cellsOf = (name: string) => page.getByRole('row', { name }).getByRole('cell').allTextContents();
    await page.getByRole('heading', { name: 'Roles' }).waitFor();
    assert.deepEqual(await cellsOf('Read the audit log'), ['no', 'yes', 'no', 'yes', 'yes']);
    assert.deepEqual(await cellsOf('Allocate'), ['no', 'no', 'yes', 'yes', 'yes']);
    assert.deepEqual(problems, []);
  });
});
