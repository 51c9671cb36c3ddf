import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { NetworkChange, NetworkRequest } from '../../src/api/schemas/networks.ts';
import { PoolRequests } from '../../src/api/schemas/pools.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { startWithCloud } from './cloud.ts';
import { openNewSite } from './new-site.ts';
import { unfold } from './pages/form.ts';
import { networksPage } from './pages/networks.ts';
import { consoleSite } from './site.ts';

/** Other ways to set the status or a tag. The remaining aliases say so in their descriptions. */
const SHORTHANDS = ['drain', 'is_active', 'network_type', 'source', 'dhcp_enabled', 'tenant_id'];

function settingsIn({ properties }: { properties: object }, ...except: string[]): string[] {
  return Object.entries(properties)
    .filter(([, { description = '' }]) => !description.startsWith('an alias of'))
    .map(([name]) => name)
    .filter((name) => ![...SHORTHANDS, ...except].includes(name))
    .sort();
}

async function namesIn(page: Page): Promise<string[]> {
  const names = await page.evaluate<string[]>(
    `[...document.querySelectorAll('dialog [name]')].map(({ name }) => name)`,
  );
  return names.sort();
}

describe('the form of a network', () => {
  it("the console's forms for adding and editing a network have a field for every network setting in the API", async (t) => {
    const { client, page } = await startWithCloud(t, 'one');
    const { form, press, visit, askForSubnet } = networksPage(page);
    const preview = async (fields = {}) => {
      await askForSubnet('cloud');
      await form.send('Preview', fields); // that is dry_run
      await form.says('Nobody can approve this');
    };
    await visit('#/networks?add=1');
    await preview({ CIDR: '10.1.1.0/24' });
    assert.deepEqual(await namesIn(page), settingsIn(NetworkRequest, 'dry_run'));
    await form.dialog.getByText('named ranges').click();
    await press('Add a pool');
    const ofPool = (await namesIn(page)).flatMap((name) => /^pools\[0\]\.(.*)/.exec(name)?.[1] ?? []);
    assert.deepEqual(ofPool, settingsIn(PoolRequests.items));
    await page.evaluate(`document.querySelectorAll('dialog details').forEach((each) => (each.open = true))`);
    await assertAccessible(page);

    const { id } = await client.networks.add({ cidr: '10.1.2.0/24' });
    await visit(`#/networks/${id}`);
    await press('Edit');
    await preview();
    // A change accepts only the current kind and VRF. The others are options of the request, not settings.
    const itemChanges = ['label_changes', 'tag_changes', 'excluded_changes', 'route_changes', 'fixed_mac_changes'];
    const options = ['dry_run', 'keep_allocations', 'router', ...itemChanges];
    assert.deepEqual(await namesIn(page), settingsIn(NetworkChange, 'kind', 'vrf', ...options));
  });

  it("by default, the console's form for a new network makes the first address the gateway, and keeps released addresses sticky for a day", async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks?add=1');
    const { form, act } = networksPage(page);
    const added = async (cidr: string) => {
      const { gateway, sticky_seconds } = await client.networks.get(cidr);
      return [gateway, sticky_seconds];
    };
    await form.fill({ CIDR: '10.150.0.0/24' });
    assert.equal(await page.getByLabel('Gateway address').inputValue(), '10.150.0.1');
    assert.equal(await page.getByLabel('MTU').isVisible(), false);
    await form.submit('Add');
    assert.deepEqual(await added('10.150.0.0/24'), ['10.150.0.1', 86_400]);
    await act('Add a network', 'Add', { CIDR: '10.150.1.7/32' });
    assert.deepEqual(await added('10.150.1.7/32'), [null, 86_400]);
  });

  it("the console's network form adds a network with a subnet for each VM, and without a gateway", async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks?add=1');
    const { form, visit } = networksPage(page);
    await form.submit('Add', { CIDR: '10.159.0.0/24', 'Prefix length of each subnet': '30' });
    const { id, gateway, subnet_length } = await client.networks.get('10.159.0.0/24');
    assert.deepEqual([gateway, subnet_length], [null, 30]);
    await visit(`#/networks/${id}`);
    await page.getByText('a /30 for each VM').waitFor();
    const allocation = await client.allocations.create({ network: id, vm_id: 'micro' });
    await visit(`#/allocations/${allocation.id}`);
    await page.getByText('10.159.0.0/30').waitFor();
  });

  it("the console's network form saves each kind of setting, and expands and focuses a field that the API has refused", async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks?add=1');
    const { form, press, visit } = networksPage(page);
    const field = (name: string) => page.locator(`dialog [name=${name}]`);
    const has = async (expected: object) => {
      const network = await client.networks.get('complete');
      assert.deepEqual(network, { ...network, ...expected });
      return network;
    };
    await form.fill({ CIDR: '10.151.0.0/24', Name: 'complete', 'Gateway address': '10.151.0.254', MTU: '99999' });
    await form.dialog.getByText('Guest configuration').click();
    assert.match(await form.refusal('Add'), /mtu .*68 to 65535/);
    await page.locator('details[open] [name=mtu]:focus').waitFor();
    await form.fill({
      MTU: '9000',
      Routes: '10.0.0.0/8 via 10.151.0.253',
      'Cool-down': '90m',
      'Exclude the first': '9',
    });
    await field('strategy').selectOption('lowest');
    await field('unique_mac').check();
    await page.getByLabel('Sticky addresses').uncheck();
    await field('status').selectOption('reserved');
    await form.submit('Add', { 'Maximum addresses': '0', 'Reserved until': '2099-01-31' });
    const { id } = await has({
      expires_at: new Date('2099-01-31T23:59:59.999').toISOString(),
      gateway: '10.151.0.254',
      mtu: 9000,
      routes: [{ to: '10.0.0.0/8', via: '10.151.0.253' }],
      cooldown_seconds: 5400,
      sticky_seconds: 0,
      strategy: 'lowest',
      unique_mac: true,
      max_addresses: 0,
      excluded: ['10.151.0.1-10.151.0.9'],
    });

    await visit(`#/networks/${id}`);
    await press('Edit');
    assert.equal(await field('cooldown_seconds').inputValue(), '90 minutes');
    await form.dialog.getByRole('combobox', { name: 'Gateway' }).selectOption('none');
    await unfold(field('unique_mac'));
    await field('unique_mac').uncheck();
    await form.fill({ 'Reserved until': '' });
    await form.submit('Save', { CIDR: '10.151.0.0/23', 'Cool-down': '', 'Maximum addresses': '', Excluded: '' });
    const changed = await has({
      cidr: '10.151.0.0/23',
      gateway: null,
      cooldown_seconds: 0,
      unique_mac: false,
      max_addresses: null,
      excluded: [],
      mtu: 9000,
    });
    assert.equal(changed.expires_at, undefined);
  });

  it('the console\'s network form keeps the duration if "Sticky addresses" is switched off and on, and warns of a concurrent edit', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.152.0.0/24', sticky_seconds: 604_800 });
    const { page } = await open(`#/networks/${id}`);
    const { form, press } = networksPage(page);
    await press('Edit');
    await page.getByLabel('Sticky addresses').uncheck();
    await page.getByLabel('Sticky addresses').check();
    assert.equal(await page.locator('[name=sticky_seconds]').inputValue(), '7 days');
    await form.fill({ Excluded: '10.152.0.5' });
    await client.networks.update(id, { excluded: ['10.152.0.9'], mtu: 9000 });
    assert.match(await form.refusal('Save'), /Somebody else has changed "Excluded addresses" to 10\.152\.0\.9\./);
    await form.submit('Save', { Excluded: '10.152.0.5, 10.152.0.9' });
    const { excluded, mtu, sticky_seconds } = await client.networks.get(id);
    assert.deepEqual([excluded, mtu, sticky_seconds], [['10.152.0.5', '10.152.0.9'], 9000, 604_800]);
  });

  it("the console's network form keeps the labels that others set while it is open", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.158.0.0/24', labels: { old: 'x', team: 'web' } });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press } = networksPage(page);
    await press('Edit');
    await form.fill({ Labels: 'team=web\nfloor=2' });
    await client.networks.update(id, { label_changes: { team: 'shop', backup: 'daily' } });
    await page.getByText('backup=daily').first().waitFor();
    await form.submit('Save');
    assert.deepEqual((await client.networks.get(id)).labels, { backup: 'daily', floor: '2', team: 'shop' });
  });

  it("the console's network form applies a template over its defaults, adds a container, and shows each API warning once", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-templates-'));
    t.after(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'templates.json'), '{"edge":{"gateway":"last","sticky_seconds":60}}');
    const { client, page } = await openNewSite(t, '#/networks', ['--templates', join(folder, 'templates.json')]);
    const { act, form, press } = networksPage(page);
    await act('Add a network', 'Add', { CIDR: '10.1.0.0/24', Template: 'edge' });
    const { gateway, sticky_seconds } = await client.networks.get('10.1.0.0/24');
    assert.deepEqual([gateway, sticky_seconds], ['10.1.0.254', 60]);
    await press('Add a network');
    await form.dialog.getByLabel('Container').check();
    await form.submit('Add', { CIDR: '10.0.0.0/8' });
    assert.equal((await client.networks.get('10.0.0.0/8')).kind, 'container');
    await press('Add a network');
    await form.enter({ CIDR: '169.254.1.0/24' });
    await form.says('link-local');
    await assert.rejects(client.networks.get('169.254.1.0/24'), { code: 'network_not_found' });

    // The change has one more warning than its dry run, as after another user's change.
    await page.route('**/api/v1/networks', async (route) => {
      const request = route.request();
      if (request.method() !== 'POST' || request.postDataJSON().dry_run) return route.fallback();
      const response = await route.fetch();
      const headers = response.headers();
      return route.fulfill({ response, headers: { ...headers, warning: `${headers.warning}, 299 - "Unforeseen"` } });
    });
    await form.confirm('link-local');
    const warning = page.getByRole('alert').filter({ hasText: 'Unforeseen' });
    await warning.waitFor();
    assert.equal(await page.getByRole('alert').filter({ hasText: 'link-local' }).count(), 0);
    await warning.getByRole('button', { name: 'Dismiss' }).click();
    await warning.waitFor({ state: 'detached' });
  });
});
