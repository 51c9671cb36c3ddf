import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/chromium.ts';
import { submit, tablePage } from './pages.ts';
import { push } from './sample-discovery.ts';
import { discoverySite, MARKUP, sampleSite } from './site.ts';

describe('the pages of discovery', () => {
  it('add, test, sync, edit, and remove a provider, and list its jobs', async () => {
    const { client, open } = await discoverySite();
    const { page, problems } = await open('#/discovery');
    const { row, press } = tablePage(page);
    await page.getByRole('button', { name: 'Add a provider' }).click();
    await page.getByRole('dialog').getByLabel('Type').selectOption('fake');
    await assertAccessible(page);
    await submit(page, 'Add', { Name: 'tried', 'subnets in each region': '2' });
    await row('tried').getByText('succeeded').waitFor();
    await row('tried').getByRole('link', { name: '3', exact: true }).waitFor();
    await press('tried', 'Test');
    await page.getByText(/It works.*networks, subnets/).waitFor();
    await submit(page, 'Done');
    await press('tried', 'Sync');
    await submit(page, 'Sync');
    await row('tried').getByRole('link', { name: 'tried' }).click();
    await row('3 new').waitFor();
    await row('no changes').getByText('succeeded').waitFor();
    await page.getByRole('link', { name: 'Providers' }).click();
    await press('tried', 'Edit');
    await submit(page, 'Save', { 'regions of each account': '2' });
    assert.deepEqual((await client.providers.get('tried')).settings, { subnets: '2', regions: '2' });
    await press('tried', 'Remove');
    await submit(page, 'Remove');
    await row('tried').waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('show the progress of a sync, and cancel it', async (t) => {
    const { client, open } = await discoverySite();
    // 50,000 requests, each of which waits for a back-off: it does not end by itself.
    const settings = { accounts: '50', regions: '20', subnets: '50', page_size: '1', throttle_every: '2' };
    await client.providers.set({ name: 'endless', type: 'fake', settings });
    t.after(() => client.providers.remove('endless'));
    const { page, problems } = await open('#/discovery?text=endless');
    const { row, press } = tablePage(page);
    await row('endless').getByText('of 2,000 listings').waitFor();
    assert.equal(await page.getByRole('progressbar').getAttribute('max'), '2000');
    await assertAccessible(page);
    await press('endless', 'Cancel sync');
    await submit(page, 'End the sync');
    await row('endless').getByText('cancelled').waitFor();
    assert.deepEqual(problems, []);
  });

  it('say why a provider fails, and replace none by a new one of its name', async () => {
    const { client, open } = await sampleSite();
    const { page } = await open('#/discovery');
    const { row, press } = tablePage(page);
    assert.match(await row('proxmox').innerText(), /failed.*secret/s);
    await press('proxmox', 'Test');
    assert.match(await page.getByRole('alert').innerText(), /secret.*denied/s);
    await submit(page, 'Done');
    await page.getByRole('button', { name: 'Add a provider' }).click();
    await page.getByRole('dialog').getByLabel('Type').selectOption('fake');
    await page.getByLabel('Name', { exact: true }).fill('lab');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByText('There is a provider lab already').waitFor();
    assert.equal((await client.providers.get('lab')).settings.regions, '2');
  });

  it('add, edit, and forget an account', async () => {
    const { client, open } = await discoverySite();
    const { page, problems } = await open('#/discovery/accounts?text=gcp:typed');
    const { row, press } = tablePage(page);
    await page.getByRole('button', { name: 'Add an account' }).click();
    await submit(page, 'Save', { Key: 'gcp:typed', Regions: 'eu, us' });
    await press('gcp:typed', 'Edit');
    await assertAccessible(page);
    await submit(page, 'Save', { Name: MARKUP });
    await row(MARKUP).waitFor();
    assert.deepEqual((await client.accounts.get('gcp:typed')).regions, ['eu', 'us']);
    await press('gcp:typed', 'Forget');
    await submit(page, 'Forget');
    await row('gcp:typed').waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it('filter and export resources, and show one that becomes stale', async () => {
    const { client, open } = await discoverySite();
    const subnet = (n: number) => ({
      kind: 'subnet' as const,
      id: `rack-${n}`,
      network: 'br0',
      cidrs: [`192.168.${n}.0/24`],
    });
    await push(client, 'listed', [{ kind: 'network', id: 'br0', cidrs: [] }, subnet(11), subnet(12)]);
    const { page, problems } = await open('#/discovery/resources?provider=listed&kind=subnet');
    const { row, csv } = tablePage(page);
    await row('rack-12').waitFor();
    assert.equal(await row('').count(), 2);
    await push(client, 'listed', [subnet(11)]);
    await row('rack-12').getByText('stale').waitFor();
    await page.getByRole('searchbox').fill('rack-11');
    await row('rack-12').waitFor({ state: 'detached' });
    assert.match(await csv(), /^id,.*\r\nrack-11,,subnet,192\.168\.11\.0\/24,listed,onprem:listed,.*\r\n$/);
    assert.deepEqual(problems, []);
  });

  it('show markup in every field that a provider can set as text, as the page of drift does', async () => {
    const { client, server, open } = await discoverySite();
    await client.networks.add({ cidr: '192.168.21.0/24' });
    const named = { id: MARKUP, name: MARKUP, tags: { [MARKUP]: MARKUP } };
    const inside = { ...named, network: MARKUP };
    await push(client, 'marked', [
      { ...named, kind: 'network', cidrs: ['192.168.20.0/22'] },
      { ...inside, kind: 'subnet', cidrs: ['192.168.20.0/24'], zone: MARKUP },
      { ...inside, kind: 'address', ip: '192.168.21.9', source: 'lease', subnet: MARKUP, vm: MARKUP, hostname: MARKUP },
    ]);
    const { page, problems } = await open('#/api');
    // Fake responses: a push cannot set the errors of a cloud, or who ippool is there.
    const real = await client.providers.get('marked');
    const problem = { failure: MARKUP, message: MARKUP, account: MARKUP, region: MARKUP };
    const sync_state = { ...real.sync_state, last: { ...real.sync_state.last, problems: [problem] } };
    await page.route('**/providers', (route) => route.fulfill({ json: [{ ...real, type: 'fake', sync_state }] }));
    await page.route('**/marked/test', (route) =>
      route.fulfill({ json: { ok: true, identity: MARKUP, capabilities: [], problem } }),
    );
    for (const [hash, selector, count, button] of [
      ['#/discovery/resources?provider=marked', 'details', 3],
      ['#/discovery/jobs', '.sync', 1],
      ['#/drift?provider=marked', '.drift', 3, 'Remedy all'],
      ['#/discovery', '.sync', 1, 'Test'],
    ] as const) {
      await page.goto(`${server.url}/${hash}`);
      await page
        .locator(selector, { hasText: MARKUP })
        .nth(count - 1)
        .waitFor();
      if (button !== undefined) {
        await page.getByRole('button', { name: button }).click();
        await page.locator('dialog .outcome').waitFor();
      }
      assert.equal(await page.locator('img').count(), 0, hash);
    }
    assert.deepEqual(problems, []);
  });
});
