import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { discoveryPage } from './pages/discovery.ts';
import { push } from './sample-discovery.ts';
import { discoverySite, MARKUP, sampleSite } from './site.ts';

describe('the pages of discovery', () => {
  it("the console's discovery pages add, test, sync, edit, and remove a provider, and list its jobs", async () => {
    const { client, open } = await discoverySite();
    const { page, problems } = await open('#/discovery');
    const { form, link, shows, row, pressIn, actOn, newProvider } = discoveryPage(page);
    await newProvider('fake');
    await assertAccessible(page);
    await form.submit('Add', { Name: 'tried', Subnets: '2' });
    await row('tried').getByText('succeeded').waitFor();
    await row('tried').getByRole('link', { name: '3', exact: true }).waitFor();
    await pressIn('tried', 'Test');
    await shows(/It works.*networks, subnets/);
    await form.submit('Done');
    await actOn('tried', 'Sync');
    await row('tried').getByRole('link', { name: 'tried' }).click();
    await row('3 new').waitFor();
    await row('no changes').getByText('succeeded').waitFor();
    await link('Providers').click();
    await actOn('tried', 'Edit', 'Save', { Regions: '2' });
    assert.deepEqual((await client.providers.get('tried')).settings, { subnets: '2', regions: '2' });
    await actOn('tried', 'Remove');
    await row('tried').waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it("the console's discovery pages show the progress of a sync, and can cancel it", async (t) => {
    const { client, open } = await discoverySite();
    // 50,000 requests, each of which waits for a back-off: it does not end by itself.
    const settings = { accounts: '50', regions: '20', subnets: '50', page_size: '1', throttle_every: '2' };
    await client.providers.set({ name: 'endless', type: 'fake', settings });
    t.after(() => client.providers.remove('endless'));
    const { page, problems } = await open('#/discovery?text=endless');
    const { row, actOn, progress } = discoveryPage(page);
    await row('endless').getByText('of 2,000 listings').waitFor();
    assert.equal(await progress.getAttribute('max'), '2000');
    await assertAccessible(page);
    await actOn('endless', 'Cancel sync', 'End the sync');
    await row('endless').getByText('cancelled').waitFor();
    assert.deepEqual(problems, []);
  });

  it("the console's discovery pages say why a provider fails, and reject a new provider with the same name", async () => {
    const { client, open } = await sampleSite();
    const { page } = await open('#/discovery');
    const { form, row, pressIn, newProvider } = discoveryPage(page);
    assert.match(await row('proxmox').innerText(), /failed.*secret/s);
    await pressIn('proxmox', 'Test');
    assert.match(await page.getByRole('alert').innerText(), /secret.*denied/s);
    await form.submit('Done');
    await newProvider('fake');
    assert.match(await form.refusal('Add', { Name: 'lab' }), /The provider lab already exists/);
    assert.equal((await client.providers.get('lab')).settings.regions, '2');
  });

  it("the console's discovery pages add, edit, and remove an account", async () => {
    const { client, open } = await discoverySite();
    const { page, problems } = await open('#/discovery/accounts?text=gcp:typed');
    const { form, act, row, pressIn, actOn } = discoveryPage(page);
    await act('Add an account', 'Save', { Key: 'gcp:typed', Regions: 'eu, us' });
    await pressIn('gcp:typed', 'Edit');
    await assertAccessible(page);
    await form.submit('Save', { Name: MARKUP });
    await row(MARKUP).waitFor();
    assert.deepEqual((await client.accounts.get('gcp:typed')).regions, ['eu', 'us']);
    await actOn('gcp:typed', 'Forget');
    await row('gcp:typed').waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it("the console's discovery pages filter and export resources, and show when a resource becomes stale", async () => {
    const { client, open } = await discoverySite();
    const subnet = (n: number) => ({
      kind: 'subnet' as const,
      id: `rack-${n}`,
      network: 'br0',
      cidrs: [`192.168.${n}.0/24`],
    });
    await push(client, 'listed', [{ kind: 'network', id: 'br0', cidrs: [] }, subnet(11), subnet(12)]);
    const { page, problems } = await open('#/discovery/resources?provider=listed&kind=subnet');
    const { rows, row, csv } = discoveryPage(page);
    await row('rack-12').waitFor();
    assert.equal(await rows.count(), 2);
    await push(client, 'listed', [subnet(11)]);
    await row('rack-12').getByText('stale').waitFor();
    await page.getByRole('searchbox').fill('rack-11');
    await row('rack-12').waitFor({ state: 'detached' });
    assert.match(await csv(), /^id,.*\r\nrack-11,,subnet,192\.168\.11\.0\/24,listed,onprem:listed,.*\r\n$/);
    assert.deepEqual(problems, []);
  });

  it("the console's discovery and drift pages show markup from a provider as plain text", async () => {
    const { client, open } = await discoverySite();
    await client.networks.add({ cidr: '192.168.21.0/24' });
    const named = { id: MARKUP, name: MARKUP, tags: { [MARKUP]: MARKUP } };
    const inside = { ...named, network: MARKUP };
    await push(client, 'marked', [
      { ...named, kind: 'network', cidrs: ['192.168.20.0/22'] },
      { ...inside, kind: 'subnet', cidrs: ['192.168.20.0/24'], zone: MARKUP },
      { ...inside, kind: 'address', ip: '192.168.21.9', source: 'lease', subnet: MARKUP, vm: MARKUP, hostname: MARKUP },
    ]);
    const { page, problems } = await open('#/api');
    const { press, visit, countImages } = discoveryPage(page);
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
      ['#/drift?provider=marked', '.drift', 3, 'Apply to all…'],
      ['#/discovery', '.sync', 1, 'Test'],
    ] as const) {
      await visit(hash);
      await page
        .locator(selector, { hasText: MARKUP })
        .nth(count - 1)
        .waitFor();
      if (button !== undefined) {
        await press(button);
        await page.locator('dialog .outcome').waitFor();
      }
      assert.equal(await countImages(), 0, hash);
    }
    assert.deepEqual(problems, []);
  });
});
