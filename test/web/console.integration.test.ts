import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startServer } from '../support/server.ts';
import { assertAccessible, openPage } from '../support/programs/chromium.ts';
import { networkPage } from './pages/network.ts';
import { networksPage } from './pages/networks.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the console', () => {
  it('the console adds and edits a network and reserves a range, and shows HTML in those fields as plain text', async () => {
    const { open } = await consoleSite();
    const { page, problems } = await open('#/networks?add=1');
    const { form, act, link, shows, visit, countImages, reservation } = networkPage(page);
    await form.submit('Add', { CIDR: '10.9.0.0/24' });
    await link('10.9.0.0/24').click();
    await act('Edit', 'Save', { Description: MARKUP });
    await shows(MARKUP);
    await act('Reserve a range', 'Reserve', { Addresses: '10.9.0.8/29', Reason: MARKUP });
    await reservation(MARKUP).waitFor();
    await assertAccessible(page);
    for (const [hash, text] of [
      ['#/', 'Fullest networks'],
      ['#/networks', 'Add a network'],
    ] as const) {
      await visit(hash);
      await shows(text);
      await link('10.9.0.0/24').first().waitFor();
      await assertAccessible(page);
    }
    assert.equal(await countImages(), 0);
    assert.deepEqual(problems, []);
  });

  it("the console shows a network that another user has just added, and the API's error when a new network overlaps it", async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks');
    const { form, press, shows } = networksPage(page);
    await client.networks.add({ cidr: '10.10.0.0/24', name: 'elsewhere' });
    await shows('elsewhere');
    await press('Add a network');
    assert.match(await form.refusal('Add', { CIDR: '10.10.0.0/25' }), /overlaps.*request \w+/s);
  });

  it("the console's start page does not download the script for the remaining pages until the user opens one of them", async () => {
    const { browser, server } = await consoleSite();
    const { page } = await openPage(browser, 'about:blank');
    const urls: string[] = [];
    page.on('request', (request) => urls.push(request.url()));
    const countLoads = () => urls.filter((url) => url.includes('/console.other-pages.')).length;
    const { shows, visit } = networksPage(page);
    await page.goto(server.url);
    await page.getByRole('heading', { level: 1 }).first().waitFor({ state: 'attached' });
    assert.equal(countLoads(), 0);
    await visit('#/networks');
    await shows('Add a network');
    assert.equal(countLoads(), 1);
  });

  it("the console offers a reload if a page's script no longer exists", async () => {
    const { open } = await consoleSite();
    const { page } = await open('#/');
    const { press, shows, visit } = networksPage(page);
    await page.route('**/console.other-pages.*', (route) => route.fulfill({ status: 404 }));
    await visit('#/networks');
    await shows('This page has not arrived');
    await page.unrouteAll();
    await press('Load again');
    await shows('Add a network');
  });

  it('the root URL serves the console to browsers, and JSON to other clients or with --no-console', async () => {
    const { server } = await consoleSite();
    assert.equal((await (await fetch(server.url)).json()).name, 'ippool');
    const html = { headers: { Accept: 'text/html' } };
    const policy = (await fetch(server.url, html)).headers.get('Content-Security-Policy') ?? '';
    assert.match(policy, /^default-src 'none'; script-src 'self'; style-src 'self';/);
    assert.doesNotMatch(policy, /unsafe|https?:|\*/);
    const off = await startServer({ args: ['--memory', '--no-console'] });
    const answer = await (await fetch(off.url, html)).json();
    await off.stop();
    assert.equal(answer.name, 'ippool');
  });
});
