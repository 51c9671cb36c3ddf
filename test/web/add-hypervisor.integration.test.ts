import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parseJoinSecret } from '../../src/api/joining/join-secret.ts';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from '../cli/in-process.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { accessPage } from './pages/access.ts';
import { consoleSite } from './site.ts';

describe('Add hypervisor', () => {
  it('a service that listens only on loopback says what to do first, instead of naming URLs that cannot work', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-add-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const { ca, cert, key } = makeCertificates(folder, { names: 'IP:127.0.0.1,DNS:ippool.test' });
    const { url, stop } = await startService({ memory: true, 'tls-cert': cert, 'tls-key': key });
    t.after(stop);
    const env = { IPPOOL_SERVER: url, IPPOOL_CACERT: ca };
    const IPPOOL_TOKEN = (await ippool(['token', 'create', 'root', '--role', 'admin', '-q'], { env })).stdout.trim();

    const { stdout, stderr } = await ippool(['host', 'add', 'hv2', '-n', 'default'], { env: { ...env, IPPOOL_TOKEN } });
    assert.deepEqual(parseJoinSecret(/ippjoin_\S+/.exec(stdout)?.[0] ?? '')?.nodes, [[url]]);
    assert.match(stderr, /only on the service's own machine\. For another one, first run ippool setup server/);
  });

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
