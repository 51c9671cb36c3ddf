import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { palette } from './pages/palette.ts';
import { tablePage } from './pages/table.ts';
import { vmPage } from './pages/vm.ts';
import { MAIL } from './sample-vms.ts';
import { consoleSite, MARKUP, sampleSite } from './site.ts';

describe('the pages of VMs', () => {
  it("on a phone, a VM's long state does not overlap its addresses", async (t) => {
    const { client, page } = await openNewSite(t, '#/vms');
    await page.setViewportSize({ width: 390, height: 800 });
    await client.networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
    await client.networks.add({ name: 'lan6', cidr: 'fd12:3456:789a:1::/64' });
    await client.hosts.report('hv1', { bindings: [{ networks: ['lan'] }] });
    await client.vms.set('web', { host: 'hvl', nics: [{ name: 'eth0', networks: ['lan', 'lan6'], mac: 'auto' }] });

    await page.reload();
    const state = await page.getByText('Unknown hypervisor').boundingBox();
    const address = await page.getByRole('link', { name: /^fd12/ }).boundingBox();
    assert.ok(state.x + state.width <= address.x);
  });

  it("the console's VM list shows VMs by name, with their hypervisor and their addresses", async () => {
    const { page, problems } = await (await sampleSite()).open('#/vms?network=servers');
    const { row, rows, link, heading } = tablePage(page);
    assert.match(await row(MAIL.name).innerText(), /^mail\s+hv-1\s+10\.70\.0\.\d+\s+10\.70\.1\.\d+/);
    const names = ['ci-runner-1', 'ci-runner-2', 'git', 'mail', 'monitoring', 'wiki'];
    assert.deepEqual(await rows.locator('.lead').allTextContents(), names);
    await page.getByRole('searchbox').fill('WIK');
    await row(MAIL.name).waitFor({ state: 'detached' });
    await link('wiki').click();
    await heading('wiki').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's VM list shows each VM's age, and keeps its address visible on a narrow screen", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: 'fd12:3456:789a:bcde:1234:5678:9abc:0/112' });
    const { allocated_at } = await client.allocations.create({ network, vm_id: 'aged-vm' });
    const age = `time[datetime="${allocated_at}"]`;
    await tablePage((await open('#/allocations?text=aged-vm')).page)
      .row('aged-vm')
      .locator(age)
      .waitFor();
    const { page } = await open('#/vms?text=aged-vm');
    const row = tablePage(page).row('aged-vm');
    await row.locator(age).waitFor();
    await page.setViewportSize({ width: 360, height: 740 });
    await row.locator(age).waitFor({ state: 'hidden' });
    assert.match(await row.innerText(), /^aged-vm\s+fd12:3456:/);
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360);
    await assertAccessible(page);
  });

  it("the console's command palette finds a VM by name, and the VM's page shows its details", async () => {
    const { client, open } = await sampleSite();
    const { page, problems } = await open('#/vms?network=servers');
    const { heading, nic, dnsNames, history, config, chooseFormat, press, shows } = vmPage(page);
    await heading('VMs').waitFor();
    await palette(page).type(MAIL.name);
    await palette(page).selected('on hv-1').waitFor();
    assert.equal(await palette(page).option('on hv-1').count(), 1);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { level: 1, name: MAIL.name }).waitFor();
    assert.match(await nic('eth0').innerText(), /52:54:00:7a:00:10.*10\.70\.0\.3\/24.*Gateway\s+10\.70\.0\.1/s);
    assert.deepEqual(await dnsNames.allTextContents(), ['mail.ams1.example.net 10.70.0.3', 'mail 10.70.1.2']);
    await history.nth(1).waitFor();
    assert.equal(await config.textContent(), await client.vms.config(MAIL.id, 'cloud-init'));
    await chooseFormat('Shell variables');
    await config.getByText('VM_NIC1_MTU').waitFor();
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await press('Copy');
    await shows('Copied');
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), await client.vms.config(MAIL.id, 'env'));
    assert.deepEqual(problems, []);
  });

  it("the console's VM page shows HTML in a host name as plain text, and keeps showing the history after the VM's addresses are released", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.181.0.0/28' });
    await client.allocations.create({ network, vm_id: 'marked-vm', nic: 'eth0', hostname: MARKUP });
    const { page } = await open('#/vms?text=marked-vm');
    const { link, heading, shows, countImages, chooseFormat, act, history } = vmPage(page);
    await link(MARKUP).click();
    await heading(MARKUP).waitFor();
    await chooseFormat('cloud-init meta-data');
    await shows('The host name is left out');
    assert.equal(await countImages(), 0);
    await act('Delete');
    await shows('No VM with this ID has an address');
    await history.and(page.locator(':not(.now)')).first().waitFor();
    await page.locator('button:focus', { hasText: 'Restore' }).waitFor();
    assert.equal(await page.locator('.why').count(), 0, 'a release is not a fault to diagnose');

    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.locator('button:focus', { hasText: 'Restore' }).waitFor();
    await assertAccessible(page);
  });

  it("the console's VM pages distinguish VMs that have the same ID in several VRFs", async () => {
    const { client, open } = await consoleSite();
    for (const [index, vrf] of ['twin-a', 'twin-b'].entries()) {
      const { id: network } = await client.networks.add({ cidr: '10.181.2.0/28', vrf });
      await client.allocations.create({ network, vm_id: 'twin', nic: 'eth0', ip: `10.181.2.${index + 5}` });
    }
    const { page } = await open('#/vms/twin');
    const { link, shows, config, act } = vmPage(page);
    await link('twin-b').click();
    await config.getByText('10.181.2.6').waitFor();
    await act('Delete');
    await shows('No VM with this ID has an address');
    const { nics } = await client.vms.get('twin');
    assert.deepEqual(
      nics.flatMap(({ addresses }) => addresses.map(({ vrf }) => vrf)),
      ['twin-a'],
    );
  });
});

describe('the page of hypervisors', () => {
  it("the console's hypervisors page shows whether each agent is in sync, and can declare a silent host dead", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.181.1.0/28', unique_mac: true });
    const bindings = [{ networks: [id] }];
    await client.vms.set('hosted', { host: 'hv-well', nics: [{ name: 'eth0', networks: [id] }] });
    const { page, problems } = await open('#/hypervisors');
    const { form, row, link, heading, actOn, pressIn, countImages } = tablePage(page);
    await heading('Hypervisors').waitFor();
    await client.hosts.report('hv-well', { bindings });
    await client.hosts.report('hv-ill', { bindings, problems: [MARKUP] });
    assert.match(await row('hv-ill').innerText(), /Online.*Out of step.*<img/s);
    assert.match(
      await row('hv-well').innerText(),
      /Online\s+Unknown\s+(just now|1 minute ago)\s+In step\s+1 network\s+10\.181\.1\.0\/28/,
    );
    assert.equal(await countImages(), 0);
    await assertAccessible(page);
    assert.deepEqual(problems, []);

    // An agent is offline after 90 seconds of silence.
    const silent = (await client.hosts.listAll()).map((host) => ({ ...host, status: 'offline' }));
    await page.route('**/hypervisors', (route) => route.fulfill({ json: silent }));
    await page.reload();
    await pressIn('hv-ill', 'Declare dead');
    await page.unroute('**/hypervisors');
    await page.route('**/declare-dead', (route) => route.continue({ url: `${route.request().url()}?force=true` }));
    await form.dialog.getByRole('checkbox').check();
    await form.submit('Declare dead');
    assert.equal((await client.hosts.get('hv-ill')).status, 'dead');
    await actOn('hv-ill', 'Remove');
    await row('hv-ill').waitFor({ state: 'detached' });
    await link('hv-well').click();
    await row('hosted').waitFor();
  });

  it("the console's hypervisors page lists a host that has VMs but no agent, although the API's list of hosts omits it", async () => {
    const { client, open } = await consoleSite();
    const { id: network } = await client.networks.add({ cidr: '10.181.3.0/28' });
    for (const vm_id of ['hooked-1', 'hooked-2']) await client.allocations.create({ network, vm_id, host: 'hv-hook' });
    const { page, problems } = await open('#/hypervisors?sort=last_seen');
    const { row, link } = tablePage(page);
    assert.match(await row('hv-hook').innerText(), /^hv-hook\s+2\s+No agent\s+Declare dead\s*$/);
    assert.ok((await client.hosts.list()).every(({ name }) => name !== 'hv-hook'));
    await assertAccessible(page);
    await link('hv-hook').click();
    await row('hooked-2').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's hypervisors page shows a host's agent version, its missing VMs, and the reason for each held address", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.181.2.0/28', unique_mac: true, strategy: 'lowest' });
    const agent = client.hosts.as({ version: '2.3.4', machine: [] });
    const bindings = [{ networks: [id] }];
    await agent.report('hv-keeping', { bindings });
    const nics = [{ mac: '52:54:00:18:12:01', networks: [id] }];
    const { epoch } = await agent.declareVm('hv-keeping', 'archive', { reason: 'start', nics });
    const { held } = await agent.releaseVm('hv-keeping', 'archive', undefined, { epoch });
    const kept = held.map((hold) => ({ id: hold.id, by: 'snapshot' as const, name: 'monday' }));
    await agent.report('hv-keeping', {
      bindings,
      kept,
      missing: [{ vm_id: 'lost', remedy: 'Run ippool vm delete lost' }],
    });
    const { page, problems } = await open('#/hypervisors');
    const row = tablePage(page).row('hv-keeping');
    await row.getByText('1 address is held').click();
    await row.getByText('1 VM was not found').click();
    assert.match(
      await row.innerText(),
      /2\.3\.4.*10\.181\.2\.\d for archive: kept by the snapshot monday.*lost: Run ippool vm delete/s,
    );
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
