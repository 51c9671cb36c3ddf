import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { paletteEntriesFor } from '../../src/web/navigation/pages.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { consolePage } from './pages/console.ts';
import { palette } from './pages/palette.ts';
import { push } from './sample-discovery.ts';
import { consoleSite } from './site.ts';

describe('the sidebar', () => {
  it("the console's sidebar lists everyday pages first, and cloud pages only while a provider exists", async (t) => {
    const { client, page, problems } = await openNewSite(t, '#/networks');
    const pages = page.getByRole('navigation', { name: 'Pages' });
    const linksIn = (name: string) => pages.getByRole('group', { name }).getByRole('link');
    await pages.waitFor();
    const first = (await pages.getByRole('link').allInnerTexts()).slice(0, 5);
    assert.deepEqual(first, ['Overview', 'Networks', 'VMs', 'Allocations', 'Hypervisors']);
    assert.equal(await linksIn('Clouds').count(), 0);

    await consolePage(page).press('Add a provider');
    await page.getByRole('dialog', { name: /provider/ }).waitFor();
    await consolePage(page).visit('#/drift');
    await pages.locator('[aria-current]', { hasText: 'Drift' }).waitFor();

    await consolePage(page).visit('#/networks');
    await push(client, 'hv-1', []);
    await linksIn('Clouds').nth(2).waitFor();
    assert.deepEqual(await linksIn('Clouds').allInnerTexts(), ['Discovery', 'Drift', 'Proposals']);
    await client.providers.remove('hv-1');
    await linksIn('Clouds').first().waitFor({ state: 'detached' });
    assert.deepEqual(problems, []);
  });

  it("a router's lease file adds neither the pages nor the actions for clouds", async (t) => {
    const { client, page } = await openNewSite(t, '#/networks/default');
    const resources = [{ kind: 'address', id: 'camera', ip: '172.16.0.9', source: 'lease' }];
    await client.discovery.push({ provider: 'router', listings: [{ kind: 'address', complete: true, resources }] });
    await page.reload();
    await consolePage(page).shows('Allocate an address');
    assert.equal(await page.getByText(/Clouds|Create at a provider/).count(), 0);
    const session = await page.request.get(new URL('/login/session', page.url()).href);
    assert.equal((await session.json()).has_cloud_fields, undefined);
    await client.providers.set({ name: 'lab', type: 'fake', interval_seconds: 0 });
    await page.getByText('Create at a provider').waitFor({ state: 'attached' });
  });

  it("the console's sidebar can be skipped with the keyboard, and becomes a menu in a narrow window", async () => {
    const { page } = await (await consoleSite()).open('#/access/roles');
    const { link, press, heading } = consolePage(page);
    await page.locator('.roles').waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.locator('main:focus').waitFor();
    await page.setViewportSize({ width: 360, height: 740 });
    await link('Audit').waitFor({ state: 'hidden' });
    await press('Menu');
    await assertAccessible(page);
    await link('Audit').press('Enter');
    await heading('Audit').waitFor();
    await page.locator('.menu[aria-expanded=false]:focus').waitFor();
  });
});

describe('Ctrl-K', () => {
  it('every page and action of Ctrl-K opens without an error in a script', async (t) => {
    const { page, problems } = await openNewSite(t, '#/access/roles');
    const { form, link } = consolePage(page);
    const { type, selected } = palette(page);
    await page.locator('.roles').waitFor();

    for (const { title, href } of paletteEntriesFor(() => true, {})) {
      await type(title);
      await selected(title).waitFor();
      await page.keyboard.press('Enter');
      await page.waitForURL((url) => url.hash === href);
      await page.locator('.roles').waitFor({ state: 'detached' });
      if (/[?&](?:add|restore|reserve)=/.test(href)) await form.submit('Cancel');
      await page.locator('main h1').first().waitFor();
      assert.deepEqual(problems, [], title);

      // The next entry starts from another page, which also proves that links still work.
      await link('Access').click();
      await link('Roles').click();
      await page.locator('.roles').waitFor();
    }
  });
});

describe('a malformed link', () => {
  it('the console shows "This link is malformed" for a URL with invalid percent-encoding, on first load and on navigation', async () => {
    const { page, problems } = await (await consoleSite()).open('#/networks/100%');
    const { heading, link, shows, visit } = consolePage(page);
    await heading('This link is malformed').waitFor();
    await link('Go to Networks').click();
    await shows('Add a network');
    await visit('#/vms/%E0%A4%A');
    await shows('#/vms/%E0%A4%A');
    await assertAccessible(page);
    assert.deepEqual(problems, []);
  });
});
