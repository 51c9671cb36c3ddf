import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { describe, it } from 'node:test';
import { openPage } from '../support/chromium.ts';
import { consoleSite } from './site.ts';

describe('an open page', () => {
  it('says when its connection is lost, and then shows what it has missed', async (t) => {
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
    await page.getByRole('link', { name: '10.74.0.0/24' }).waitFor();
    assert.equal(await page.locator('.state').innerText(), 'live');
  });

  it('loads again after a request that got no response', async () => {
    const { page } = await (await consoleSite()).open('#/api');
    await page.route(/\/api\/v1\/networks\?/, (route) => route.abort(), { times: 1 });
    await page.getByRole('link', { name: 'Networks', exact: true }).click();
    await page.locator('.tree').waitFor();
  });
});
