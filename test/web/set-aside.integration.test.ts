import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { allocationsPage } from './pages/allocations.ts';
import { unfold } from './pages/form.ts';
import { importPage } from './pages/import.ts';
import { loginPage } from './pages/login.ts';
import { MARKUP } from './site.ts';

const REASON = `Switches ${MARKUP}`;

async function start(t: TestContext, hash: string) {
  const site = await openNewSite(t, hash);
  const { client, page } = site;
  await client.networks.add({ name: 'lan', cidr: '10.6.0.0/24', ranges: ['10.6.0.2-10.6.0.199'] });
  await client.networks.reserve('lan', { range: '10.6.0.2-10.6.0.9', reason: REASON });
  const listed = async () => (await client.allocations.page({})).rows.map(({ ip, hostname }) => `${ip} ${hostname}`);
  return { ...site, listed, offer: page.getByLabel('Record it anyway') };
}

describe('an address that is set aside, in the console', () => {
  it('the allocate dialog says once why it refuses an address, and records it when the user agrees', async (t) => {
    const { page, client, offer, listed } = await start(t, '#/allocations');
    const { form, press } = allocationsPage(page);
    const causes = { '10.6.0.3': `reserved: ${REASON}`, '10.6.0.200': 'outside the ranges of its network' };
    for (const [ip, cause] of Object.entries(causes)) {
      await press('Allocate');
      await form.fill({ Network: 'lan', Addresses: '10.6.0.4', Name: 'switch' });
      await offer.check();
      await form.fill({ Addresses: ip });
      await form.says(`${ip} is ${cause}`);
      assert.deepEqual([await offer.isChecked(), await form.button('Allocate').isDisabled()], [false, true]);
      assert.equal(await form.dialog.getByText(cause).count(), 1);
      await assertAccessible(page);
      await offer.check();
      await form.says('1 new address');
      await form.submit('Allocate');
    }
    assert.deepEqual(await listed(), ['10.6.0.3 switch', '10.6.0.200 switch']);

    await client.networks.reserve('lan', { range: '10.6.0.10', reason: 'Database', vm_id: 'db' });
    await press('Allocate');
    await form.fill({ Network: 'lan', Addresses: '10.6.0.10' });
    await form.says('is reserved: Database');
    assert.match(await form.refusal('Allocate'), /is reserved: Database/);
    assert.deepEqual([await form.dialog.getByText('is reserved: Database').count(), await offer.count()], [1, 0]);
  });

  it('the allocate dialog offers an allocator, who gets no preview, only the addresses outside the ranges', async (t) => {
    const { page, client, offer } = await start(t, '#/allocations');
    const { secret } = await client.tokens.create({ name: 'root', role: 'admin' });
    const admin = new Client({ server: new URL(page.url()).origin, token: secret });
    await page.reload();
    await loginPage(page).signIn((await admin.tokens.create({ name: 'helper', role: 'allocator' })).secret);
    const { form, press } = allocationsPage(page);
    await press('Allocate');
    assert.match(await form.refusal('Allocate', { Network: 'lan', Addresses: '10.6.0.3' }), /Ask an operator/);
    assert.equal(await offer.count(), 0);
    await form.send('Allocate', { Addresses: '10.6.0.200' });
    await offer.check();
    await form.submit('Allocate');
    assert.equal((await admin.networks.stats('lan')).allocated_outside_ranges, 1);
  });

  it('the import page names the option that records a row in a reservation', async (t) => {
    const { page, listed } = await start(t, '#/import');
    const { choose, shows, importButton } = importPage(page);
    await choose('devices.csv', 'IP,Hostname\n10.6.0.3,switch1');
    await shows('the option "Record addresses in reservations" imports it');
    const option = page.getByLabel('Record addresses in reservations');
    await unfold(option);
    await option.check();
    await importButton.click();
    await shows('Imported 0 networks and 1 allocation');
    assert.deepEqual(await listed(), ['10.6.0.3 switch1']);
  });
});
