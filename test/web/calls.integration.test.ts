import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { callsOf } from './calls.ts';
import { consolePage } from './pages/console.ts';
import { consoleSite } from './site.ts';

// tour.integration.test.ts counts the calls of every page, and cluster.integration.test.ts those on a cluster.
describe('the calls of a page', () => {
  it("the console's network tree shows the utilization of four containers with one API query, even if a filter hides their networks", async () => {
    const { client, open } = await consoleSite();
    for (const octet of [76, 77, 78, 79]) {
      await client.networks.add({ cidr: `198.19.${octet}.0/24`, kind: 'container', name: `barred-${octet}` });
      await client.networks.add({ cidr: `198.19.${octet}.64/26` });
    }
    const { page } = await open('#/access/roles');
    await page.locator('.roles').waitFor();
    const calls = callsOf(page);
    await consolePage(page).visit('#/networks?text=barred');
    const bars = page.getByRole('img', { name: '25.0 % of the container' });
    await bars.nth(3).waitFor();
    assert.equal(await bars.first().locator('span').getAttribute('style'), 'left: 25%; width: 25%;');
    assert.equal(new Set(calls).size, 1);
  });

  it("the console needs only two API calls to show a network's address map, colored by the time of each address's last change", async (t) => {
    const server = await startServer({ args: ['--memory'] }); // on which nothing changes
    t.after(() => server.stop());
    await new Client({ server: server.url }).ip.allocate({ vm_id: 'shared' });
    const { page } = await openPage((await consoleSite()).browser, `${server.url}/#/access/roles`); // it makes no call
    await page.locator('.roles').waitFor();
    const calls = callsOf(page);
    await consolePage(page).visit('#/networks/default?by=change');
    await page.locator('.legend', { hasText: /last (?:minute|hour)/ }).waitFor();
    const paths = calls.map((call) => call.replace(/\?.*/, '')).sort();
    assert.deepEqual(paths, ['/audit', '/networks/default/summary']);
  });

  it('a console page updates its list of changes from the event stream, and calls the API only if the stream has skipped events', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const client = new Client({ server: server.url });
    await client.networks.add({ cidr: '198.19.80.0/24', name: 'busy' });
    await client.ip.allocate({ vm_id: 'loaded' });
    const { page } = await openPage((await consoleSite()).browser, `${server.url}/#/networks/default?tab=changes`);
    const entries = page.locator('.changes li');
    await entries.filter({ hasText: 'loaded' }).waitFor();
    const calls = callsOf(page);
    const audits = () => calls.filter((call) => call.startsWith('/audit')).length;
    const owners = async () => (await entries.locator('.text').allTextContents()).map((text) => text.split(' ').at(-1));

    for (const vm_id of ['live-1', 'live-2']) await client.ip.allocate({ vm_id });
    await entries.filter({ hasText: 'live-2' }).waitFor();
    assert.deepEqual((await owners()).slice(0, 3), ['live-2', 'live-1', 'loaded']);
    assert.equal(audits(), 0);

    const others = Array.from({ length: 20 }, (_, index) => ({ network: 'busy', vm_id: `other-${index}` }));
    await client.allocations.bulk({ requests: [{ network: 'default', vm_id: 'hidden' }, ...others] });
    await entries.filter({ hasText: 'hidden' }).waitFor();
    assert.deepEqual((await owners()).slice(0, 4), ['hidden', 'live-2', 'live-1', 'loaded']);
    assert.equal(audits(), 1);
  });
});
