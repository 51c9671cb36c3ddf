import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startServer } from '../support/server.ts';
import { assertAccessible } from '../support/chromium.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the console', () => {
  it('adds, edits, and reserves, and shows markup in each field as text', async () => {
    const { server, open } = await consoleSite();
    const { page, problems } = await open('#/networks?add=1');
    await page.getByLabel('CIDR', { exact: true }).fill('10.9.0.0/24');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByRole('link', { name: '10.9.0.0/24' }).click();
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByLabel('Description').fill(MARKUP);
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText(MARKUP).waitFor();
    await page.getByRole('button', { name: 'Reserve', exact: true }).click();
    await page.getByLabel('Addresses', { exact: true }).fill('10.9.0.8/29');
    await page.getByLabel('Reason').fill(MARKUP);
    await page.getByRole('dialog').getByRole('button', { name: 'Reserve' }).click();
    await page.locator('li', { hasText: MARKUP }).first().waitFor();
    await assertAccessible(page);
    for (const [hash, text] of [
      ['#/', 'Fullest networks'],
      ['#/networks', 'Add a network'],
    ] as const) {
      await page.goto(`${server.url}/${hash}`);
      await page.getByText(text).waitFor();
      await page.getByRole('link', { name: '10.9.0.0/24' }).first().waitFor();
      await assertAccessible(page);
    }
    assert.equal(await page.locator('img').count(), 0);
    assert.deepEqual(problems, []);
  });

  it('shows what others change, and an error in the words of the API', async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks');
    await client.networks.add({ cidr: '10.10.0.0/24', name: 'elsewhere' });
    await page.getByText('elsewhere').waitFor();
    await page.getByRole('button', { name: 'Add a network' }).click();
    await page.getByLabel('CIDR', { exact: true }).fill('10.10.0.0/25');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    assert.match((await page.getByRole('alert').textContent()) ?? '', /overlaps.*request \w+/);
  });

  it('is a page for clients that ask for HTML, and nothing for others or with --no-console', async () => {
    const { server } = await consoleSite();
    assert.equal((await fetch(server.url)).status, 404);
    const html = { headers: { Accept: 'text/html' } };
    const policy = (await fetch(server.url, html)).headers.get('Content-Security-Policy') ?? '';
    assert.match(policy, /^default-src 'none'; script-src 'self'; style-src 'self';/);
    assert.doesNotMatch(policy, /unsafe|https?:|\*/);
    const script = await fetch(`${server.url}/console.js`);
    assert.ok(Number(script.headers.get('Content-Length')) < 150_000);
    const off = await startServer({ args: ['--memory', '--no-console'] });
    assert.equal((await fetch(off.url, html)).status, 404);
    await off.stop();
  });
});
