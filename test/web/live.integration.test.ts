import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { describe, it } from 'node:test';
import type { Route } from 'playwright-core';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { openNewSite } from './new-site.ts';
import { loginPage } from './pages/login.ts';
import { overviewPage } from './pages/overview.ts';
import { consoleSite } from './site.ts';

describe('an open page', () => {
  it('a console page says when its connection to the server is lost, and shows the missed changes after it reconnects', async (t) => {
    const { browser, server, client } = await consoleSite();
    const sockets: Socket[] = [];
    let isCut = false;
    const relay = createServer((socket) => {
      sockets.push(socket);
      if (isCut) socket.destroy();
      else pipeline(socket, connect(Number(new URL(server.url).port), '127.0.0.1'), socket, () => undefined);
    });
    t.after(() => relay.close());
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const { port } = relay.address() as AddressInfo;
    const { page } = await openPage(browser, `http://127.0.0.1:${port}/#/networks?text=missed`);
    await page.getByText('No network matches').waitFor();
    isCut = true;
    for (const socket of sockets) socket.destroy();
    await page.locator('.state.lost').waitFor();
    await client.networks.add({ cidr: '10.74.0.0/24', name: 'missed' });
    isCut = false;
    await page.getByRole('row', { name: '10.74.0.0/24' }).waitFor();
    assert.equal(await page.locator('.state').innerText(), 'live');
  });

  it('a console page retries after the server has refused its event stream with 503, and then shows the changes that it missed', async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks?text=refused');
    await page.route('**/activity', (route) => route.fulfill({ status: 503 }));
    await page.reload();
    await page.getByText('No network matches').waitFor();
    await page.locator('.state.lost').waitFor();
    await client.networks.add({ cidr: '10.74.1.0/24', name: 'refused' });
    await page.unroute('**/activity');
    await page.getByRole('row', { name: '10.74.1.0/24' }).waitFor();
  });

  it('after 700 allocations at once, an open overview lists the latest, and says that there were others', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const client = new Client({ server: server.url });
    const { id: network } = await client.networks.add({ cidr: '10.74.4.0/22' });
    const { page } = await openPage((await consoleSite()).browser, server.url);
    await page.locator('.latest li').first().waitFor();
    const requests = Array.from({ length: 700 }, (_, index) => ({ network, vm_id: `counted-${index}` }));
    await client.allocations.bulk({ requests, atomic: true });
    await page.locator('.latest li:first-child', { hasText: 'counted-699, among other changes' }).waitFor();
  });

  it('the overview stops saying "All is well" when its server hangs or is killed', async (t) => {
    const { server, client, page } = await openNewSite(t, '');
    const { heading, link } = overviewPage(page);
    await client.ip.allocate({ vm_id: 'first' });
    await page.clock.install();
    await page.reload();
    await heading('All is well').waitFor();

    server.child.kill('SIGSTOP');
    try {
      await page.clock.runFor(45_000);
      await page.locator('.attention').getByRole('alert').getByText('has not answered').waitFor();
      assert.equal(await heading('All is well').count(), 0);
    } finally {
      server.child.kill('SIGCONT');
    }
    await heading('All is well').waitFor();

    await server.kill('SIGKILL');
    await page.locator('.attention').getByRole('alert').getByText(`Cannot reach ${server.url}`).waitFor();
    assert.equal(await heading('All is well').count(), 0);
    await link('More in Reports').waitFor();
  });

  it('a list says that its server hangs, and goes on when the server does', async (t) => {
    const { server, page } = await openNewSite(t, '#/networks');
    const live = page.locator('.state', { hasText: /^live$/ });
    await page.clock.install();
    await page.reload();
    await page.getByText('172.16.0.0/24').first().waitFor();

    server.child.kill('SIGSTOP');
    try {
      await page.clock.runFor(25_000);
      await live.waitFor({ state: 'detached' });
      await page.clock.runFor(15_000);
      await page.getByRole('alert').getByText('has not answered').waitFor();
      assert.match(await page.getByRole('main').innerText(), /tries again by itself.*ippool doctor/);
    } finally {
      server.child.kill('SIGCONT');
    }
    await page.getByRole('alert').waitFor({ state: 'detached' });
    await live.waitFor();
  });

  it('an overview whose timers were suspended, as in a hidden tab, does not report an outage', async (t) => {
    const { client, page } = await openNewSite(t, '');
    const { heading } = overviewPage(page);
    await client.ip.allocate({ vm_id: 'first' });
    await page.clock.install();
    await page.reload();
    await heading('All is well').waitFor();
    await page.clock.runFor(1000);

    await page.route(/\/summary\?/, () => undefined);
    await Promise.all([page.waitForRequest(/\/summary\?/), page.clock.fastForward(60_000)]);
    assert.equal(await heading('All is well').count(), 1);
  });

  it('a page that is opened during an outage reports it once', async (t) => {
    const { server, page } = await openNewSite(t, '#/vms');
    await page.getByRole('heading', { level: 1 }).waitFor();
    await server.kill('SIGKILL');
    await page.getByRole('link', { name: 'Networks', exact: true }).click();
    await page.getByText('Cannot reach').nth(1).waitFor({ state: 'attached' });
    assert.equal(await page.getByRole('alert').count(), 1);
  });

  it('a sign-out that does not reach the service says so, and can be repeated', async (t) => {
    const { client, page } = await openNewSite(t, '');
    const { form, press, token, signIn, shows } = loginPage(page);
    const { secret } = await client.tokens.create({ name: 'root', role: 'admin' });
    await page.reload();
    await signIn(secret);
    await page.getByTitle('role admin').waitFor();

    await page.context().setOffline(true);
    await press('Sign out');
    await shows('You are still signed in');
    await page.context().setOffline(false);
    await form.send('Try again');
    await token.waitFor();
  });

  it('a request for the session that fails after a later one has succeeded is not reported as an outage', async () => {
    const { page } = await (await consoleSite()).open('#/vms');
    await page.route('**/activity', (route) => route.fulfill({ status: 503 }));
    await page.reload();
    await page.locator('.state.lost').waitFor();
    // Each refusal of the stream makes the page ask for its session.
    const stalled = await new Promise<Route>((resolve) => void page.route('**/login/session', resolve, { times: 1 }));
    await (await page.waitForResponse('**/login/session')).finished();

    await Promise.all([page.waitForEvent('requestfailed', (each) => each === stalled.request()), stalled.abort()]);
    await page.evaluate('new Promise(requestAnimationFrame)');
    assert.equal(await page.getByRole('alert').count(), 0);
  });

  it('a console page retries loading its data after an API request that got no response', async () => {
    const { page } = await (await consoleSite()).open('#/api');
    await page.route(/\/api\/v1\/networks\?/, (route) => route.abort(), { times: 1 });
    await page.getByRole('link', { name: 'Networks', exact: true }).click();
    await page.locator('.tree').waitFor();
  });
});
