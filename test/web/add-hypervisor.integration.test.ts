import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseJoinSecret } from '../../src/api/joining/join-secret.ts';
import { Client } from '../../src/client/client.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { accessPage } from './pages/access.ts';
import { consoleSite } from './site.ts';

describe('Add hypervisor', () => {
  it("the console's Add hypervisor dialog refuses to create a setup command until it is given an https URL for the service", async (t) => {
    const { browser } = await consoleSite();
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const { page } = await openPage(browser, `${server.url}/#/access`);
    const { form, press, newSecret, visit } = accessPage(page);
    await press('Create a token');
    await form.enter({ Name: 'root' });
    await press('Done');
    await page.getByTitle('role admin').getByText('root').waitFor();
    await visit('#/hypervisors');

    await press('Add hypervisor');
    await form.fill({ Name: 'pve2', Networks: 'default' });
    await page.getByRole('dialog').getByRole('combobox').selectOption('proxmox');
    assert.match(await form.refusal('Create command'), /no https URL/);
    await assertAccessible(page);
    await form.enter({ 'Service URLs': 'https://ippool.test' });
    await newSecret();
    for (const key of ['Enter', 'Escape']) await page.keyboard.press(key);
    const [command, secret] = (await newSecret()).split(' --join ');
    await assertAccessible(page);
    assert.equal(command, 'ippool setup proxmox --bridge vmbr0');
    const { host, token } = parseJoinSecret(secret);
    assert.equal(host, 'pve2');
    assert.equal((await new Client({ server: server.url, token }).networks.list()).length, 1);
    await form.send('Done');
  });
});
