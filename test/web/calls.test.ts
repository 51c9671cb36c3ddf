import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/chromium.ts';
import { startServer } from '../support/server.ts';
import { callsOf } from './calls.ts';
import { consoleSite } from './site.ts';

// tour.test.ts counts the calls of every page, and cluster.test.ts those on a cluster.
describe('the calls of a page', () => {
  it('are one for a tree, however many of its containers have children that it leaves out', async () => {
    const { client, server, open } = await consoleSite();
    for (const octet of [76, 77, 78, 79]) {
      await client.networks.add({ cidr: `198.19.${octet}.0/24`, kind: 'container', name: `barred-${octet}` });
      await client.networks.add({ cidr: `198.19.${octet}.64/26` });
    }
    const { page } = await open('#/access/roles');
    await page.locator('.roles').waitFor();
    const calls = callsOf(page);
    await page.goto(`${server.url}/#/networks?text=barred`);
    const bars = page.getByRole('img', { name: '25 % of the container' });
    await bars.nth(3).waitFor();
    assert.equal(await bars.first().locator('span').getAttribute('style'), 'left: 25%; width: 25%;');
    assert.equal(new Set(calls).size, 1);
  });

  it('are shared by two parts that load the same', async (t) => {
    const server = await startServer({ args: ['--memory'] }); // on which nothing changes
    t.after(() => server.stop());
    await new Client({ server: server.url }).ip.allocate({ vm_id: 'shared' });
    const { page } = await openPage((await consoleSite()).browser, `${server.url}/#/access/roles`); // it makes no call
    await page.locator('.roles').waitFor();
    const calls = callsOf(page);
    await page.goto(`${server.url}/#/networks/default?by=change`);
    await page.locator('.legend', { hasText: /last (?:minute|hour)/ }).waitFor();
    for (const part of ['.changes li', '.chart canvas']) await page.locator(part).first().waitFor();
    const paths = calls.map((call) => call.replace(/\?.*/, '')).sort();
    assert.deepEqual(paths, ['/audit', '/networks/default/summary', '/networks/default/usage']);
  });
});
