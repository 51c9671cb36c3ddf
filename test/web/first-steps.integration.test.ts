import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { LIMIT_MS } from '../support/limit.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { openNewSite } from './new-site.ts';
import { loginPage } from './pages/login.ts';
import { vmPage } from './pages/vm.ts';
import { consoleSite } from './site.ts';

const callOn = (page: Page) => page.locator('.copyable code', { hasText: 'curl' });

/** Pastes the welcome's call into a shell, and returns the response once the page shows its address. */
async function paste(page: Page, env: Readonly<Record<string, string>> = {}) {
  const command = await callOn(page).innerText();
  const { stdout } = await promisify(execFile)('sh', ['-c', command], { env: { PATH: process.env.PATH, ...env } });
  const response = JSON.parse(stdout);
  await page.getByRole('status').getByText(`${response.ip} is allocated to vm-1`).waitFor();
  return response;
}

describe('a new installation', () => {
  it("a new installation's console shows a sample curl command, and then shows the address that running the command has allocated", async (t) => {
    const { page, problems } = await openNewSite(t, '#/');
    const { heading, link, shows } = vmPage(page);
    await shows('Waiting for the first address');
    const { origin } = new URL(page.url());
    await shows(`ippool setup libvirt --server ${origin} --dry-run`);
    await shows(`ippool setup proxmox --all-guests --bridge vmbr0 --range FIRST-LAST --server ${origin} --dry-run`);
    assert.doesNotMatch(await page.locator('main').innerText(), /first network|cloud|Fullest|IPPOOL_/);
    await assertAccessible(page);
    assert.equal((await paste(page)).ip, '172.16.0.2');
    await shows('Allocated 172.16.0.2 to vm-1');
    await link('vm-1').click();
    await heading('Diagnosis').waitFor();
    await link('Overview').click();
    await shows('All is well');
    assert.equal(await page.locator('.first-steps').count(), 0);
    assert.deepEqual(problems, []);
  });

  it("the console's getting-started panel shows a sample curl command once a network exists, and the command works if two VRFs share a CIDR", async (t) => {
    const { client, page } = await openNewSite(t, '#/');
    await client.networks.remove('default');
    await vmPage(page).shows('There is no network yet');
    assert.equal(await callOn(page).count(), 0);
    await client.networks.add({ cidr: '10.6.0.0/24' });
    await callOn(page).getByText('"network":"10.6.0.0/24"').waitFor();
    await client.networks.add({ cidr: '10.6.0.0/24', vrf: 'blue' });
    await callOn(page).getByText('10.6.0.0/24').waitFor({ state: 'detached' });
    assert.equal((await paste(page)).network, '10.6.0.0/24');
  });

  it("the console's sample curl command quotes a network ID, which keeps the shell from interpreting special characters in the ID", async (t) => {
    const { client, page } = await openNewSite(t, '#/api');
    const { id } = await client.networks.add({ cidr: '10.6.0.0/24', vrf: 'blue' });
    const odd = `it's "$HOME" \`echo x\` \\`;
    const json = JSON.parse(
      JSON.stringify(await client.summary({ vms: true })).replaceAll(`"${id}"`, () => JSON.stringify(odd)),
    );
    await page.route(/\/api\/v1\/summary\?/, (route) => route.fulfill({ json }));
    await vmPage(page).visit('#/');
    const script = `curl() { printf %s "$4"; }; ${await callOn(page).innerText()}`;
    const { stdout } = await promisify(execFile)('sh', ['-c', script]);
    assert.deepEqual(JSON.parse(stdout), { vm_id: 'vm-1', network: odd });
  });

  it("the console's sample curl command reads the token and the CA file from environment variables, and does not reveal the token", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-welcome-'));
    const secret = 'a-secret-of-the-first-admin-0123456789';
    writeFileSync(join(folder, 'token'), secret, { mode: 0o600 });
    const server = await startServer({
      args: ['--memory', '--tls-auto', '--tls-dir', join(folder, 'tls'), '--admin-token-file', join(folder, 'token')],
    });
    t.after(async () => {
      await server.stop();
      rmSync(folder, { recursive: true });
    });
    const page = await (await consoleSite()).browser.newPage({ ignoreHTTPSErrors: true });
    page.setDefaultTimeout(LIMIT_MS);
    await page.goto(server.url);
    await loginPage(page).signIn(secret);
    await loginPage(page).shows('First export IPPOOL_TOKEN');
    assert.ok(!(await page.content()).includes(secret));
    await paste(page, { IPPOOL_TOKEN: secret, IPPOOL_CACERT: join(folder, 'tls', 'ca.pem') });

    // Behind a proxy, the service's own certificate says nothing about the one that curl will see.
    await page.setExtraHTTPHeaders({ 'X-Forwarded-For': '192.0.2.1' });
    await loginPage(page).visit('#/api');
    await page.reload();
    assert.doesNotMatch((await page.locator('main > .command code').textContent())!, /cacert/);
  });

  it("the console's getting-started panel leads through adding a network, a hypervisor, and a VM with a working gateway", async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/');
    const { act, form, link, nic, shows } = vmPage(page);
    await act('Add a network', 'Add', { CIDR: '10.5.0.0/24' });
    await shows(`ippool setup libvirt --bridge br0 --server ${new URL(page.url()).origin}`);
    await client.hosts.report('hv-1', { bindings: [{ networks: ['10.5.0.0/24'] }] });
    await shows('The agent on hv-1 has registered');
    await link('Add a VM').click();
    await form.dialog.getByLabel(/^Network/).selectOption({ label: '10.5.0.0/24' });
    assert.deepEqual(problems, []);
    await form.submit('Add', { ID: 'web1', Hypervisor: 'hv-1' });
    assert.match(await nic('eth0').innerText(), /10\.5\.0\.2.*Gateway\s+10\.5\.0\.1/s);
    assert.equal((await client.vms.get('web1')).hostname, 'web1');
  });
});
