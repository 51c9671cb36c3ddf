import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Route } from 'playwright-core';
import { MAX_LABELS } from '../../src/core/own-labels.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { networkPage } from './pages/network.ts';
import { networksPage } from './pages/networks.ts';
import { tablePage } from './pages/table.ts';
import { consoleSite } from './site.ts';

describe('the forms for networks', () => {
  it("saving the console's network form keeps a field that another user changed while the form was open", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.172.0.0/24', name: 'edited' });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press, shows } = networkPage(page);
    await press('Edit');
    await form.fill({ Description: 'mine' });
    await client.networks.update(id, { tags: ['theirs'] });
    await shows('theirs');
    await form.submit('Save');
    const { description, tags } = await client.networks.get(id);
    assert.deepEqual({ description, tags }, { description: 'mine', tags: ['theirs'] });
  });

  it("the console's network forms set and clear the VLAN, labels, and DNS servers", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.141.0.0/24', labels: { note: 'a, b', old: '1' } });
    const { page } = await open(`#/networks/${id}?tab=settings`);
    const { form, press, act, shows } = networkPage(page);
    const edit = async (fields: Readonly<Record<string, string>>) => {
      await act('Edit', 'Save', fields);
      const { vlan, labels, dns_servers } = await client.networks.get(id);
      return [vlan, labels, dns_servers];
    };
    assert.deepEqual(
      await edit({ VLAN: '100', Labels: 'note=a, b\nquery = x=1', 'DNS servers': '10.0.0.53, 10.0.1.53' }),
      [100, { note: 'a, b', query: 'x=1' }, ['10.0.0.53', '10.0.1.53']],
    );
    await shows('query=x=1');
    await press('Edit');
    assert.match(await form.problemBeside('VLAN', 'ten'), /whole number/);
    assert.match(await form.refusal('Save', { VLAN: '5000' }), /vlan .*1 to 4094/);
    await press('Cancel');
    assert.deepEqual(await edit({ VLAN: '', Labels: '', 'DNS servers': '' }), [undefined, undefined, undefined]);
  });

  it("the console's network forms change, add, and remove pools, and keep the pools' other settings", async () => {
    const { client, open } = await consoleSite();
    const pools = [
      { name: 'dhcp', range: '10.141.1.10-10.141.1.19', ttl: 600 },
      { name: 'old', range: '10.141.1.50-10.141.1.59' },
    ];
    const { id } = await client.networks.add({ cidr: '10.141.1.0/24', pools });
    const { page } = await open(`#/networks/${id}`);
    const { form, press } = networkPage(page);
    const pool = (number: number) => form.dialog.getByRole('group', { name: `Pool ${number}` });
    await press('Edit');
    await form.dialog.getByText('dhcp, old').click();
    await pool(1).getByLabel('Pool range').fill('10.141.1.10-10.141.1.29');
    await pool(2).getByRole('button', { name: 'Remove this pool' }).click();
    await press('Add a pool');
    await pool(2).getByLabel('Pool name').fill('vip');
    await pool(2).getByLabel('Pool range').fill('10.141.1.200-10.141.1.209');
    await form.submit('Save');
    assert.deepEqual((await client.networks.get(id)).pools, [
      { name: 'dhcp', range: '10.141.1.10-10.141.1.29', ttl: 600 },
      { name: 'vip', range: '10.141.1.200-10.141.1.209' },
    ]);
  });

  it('the console explains that a network with the status "blocked" allocates no new addresses, and lets the user make it active', async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.172.1.0/24', status: 'blocked' });
    const { page } = await open(`#/networks/${id}`);
    const { press, shows } = networkPage(page);
    await shows('blocked: it gives no new addresses');
    await press('Make active');
    await page.getByRole('button', { name: 'Drain', includeHidden: true }).waitFor({ state: 'attached' });
  });

  it("a network's durations are saved as typed, and an invalid one is refused beside its field, even in a closed section", async () => {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({ cidr: '10.141.2.0/24' });
    const { page, problems } = await open(`#/networks/${id}`);
    const { form, press } = networkPage(page);
    await press('Edit');
    await form.fill({ 'Sticky period': '1.5d', 'Cool-down': 'soon' });
    await form.dialog.getByText('Allocation rules').click();
    await form.enter({ Description: 'lab' });
    await form.dialog.locator('.field:has(:focus)', { hasText: /^Cool-down.*Enter a duration/ }).waitFor();

    await form.enter({ 'Cool-down': '90' });
    await form.dialog.waitFor({ state: 'detached' });
    const { sticky_seconds, cooldown_seconds } = await client.networks.get(id);
    assert.deepEqual([sticky_seconds, cooldown_seconds], [129_600, 90]);
    assert.deepEqual(problems, []);
  });

  it('the parts of a split get a gateway only if the network has one of its own, or the user chooses one', async () => {
    const { client, open } = await consoleSite();
    const { page } = await open('#/networks?within=10.142.0.0/16');
    const { form, press, select } = networksPage(page);
    const cases = [
      [{ gateway: 'none' }, undefined, [null, null]],
      [{ gateway: 'none' }, 'Last address', ['10.142.1.126', '10.142.1.254']],
      [{ gateway: 'first' }, undefined, ['10.142.2.1', '10.142.2.129']],
      [{ gateway: '192.0.2.1', gateway_on_link: true }, undefined, ['192.0.2.1', '192.0.2.1']],
    ] as const;

    for (const [index, [settings, choice, gateways]] of cases.entries()) {
      const { cidr } = await client.networks.add({ cidr: `10.142.${index}.0/24`, ...settings });
      await select(cidr);
      await press('Split');
      if (choice) await form.field('Gateway').selectOption({ label: choice });
      await form.submit('Split');
      const { rows } = await client.networks.page({ within: cidr });
      assert.deepEqual(
        rows.map(({ gateway }) => gateway),
        gateways,
      );
    }
  });

  it('the dialogs for selected networks name each of them, also one that a search has hidden', async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.143.0.0/24', name: 'hidden' });
    await client.networks.add({ cidr: '10.143.1.0/24', name: 'tagged', vlan: 3071 });
    const { page } = await open('#/networks?text=hidden');
    const { form, press, select, row } = networksPage(page);
    await select('10.143.0.0/24');
    await page.getByRole('searchbox').fill('3071');
    await select('10.143.1.0/24');
    assert.equal(await row('hidden').count(), 0);

    for (const action of ['Drain', 'Edit', 'Delete']) {
      await press(action);
      await form.says('hidden');
      await form.says('tagged (VLAN 3071)');
      await form.submit('Cancel');
    }
  });

  it('if one of several selected networks cannot be deleted, the console names that network, and lets the user retry', async () => {
    const { client, open } = await consoleSite();
    for (const cidr of ['10.173.0.0/24', '10.173.1.0/24']) await client.networks.add({ cidr });
    const { id } = await client.allocations.create({ network: '10.173.1.0/24', vm_id: 'stays' });
    const { page } = await open('#/networks?within=10.173.0.0/16');
    const { form, press, shows, select } = networksPage(page);
    for (const cidr of ['10.173.0.0/24', '10.173.1.0/24']) await select(cidr);
    await press('Delete');
    assert.match(await form.refusal('Delete'), /^10\.173\.1\.0\/24: .*Done so far: 1 of 2.*request \w+/s);
    await client.allocations.release(id);
    await form.submit('Delete');
    await shows('No network matches');
  });
});

describe('the warnings of a change to a network', () => {
  /** Adds the network `used-N`, which is 10.144.N.0/24 and has a VM, and opens a page. */
  async function openUsed(octet: number, hashOf: (id: string) => string) {
    const { client, open } = await consoleSite();
    const { id } = await client.networks.add({
      cidr: `10.144.${octet}.0/24`,
      name: `used-${octet}`,
      excluded: [`10.144.${octet}.2-10.144.${octet}.20`],
    });
    await client.allocations.create({ network: id, vm_id: `user-${octet}`, ip: `10.144.${octet}.200` });
    const { page, problems } = await open(hashOf(id));
    return { ...networksPage(page), client, page, problems, read: () => client.networks.get(id) };
  }

  it('a rename and a lost exclusion are made only after their warnings, which end when the input changes', async () => {
    const { page, problems, form, press, read } = await openUsed(0, (id) => `#/networks/${id}`);
    const before = await read();
    await press('Edit');
    await form.enter({ Name: 'renamed' });
    await form.says('refer to the network as used-0 must use renamed');
    await assertAccessible(page);

    await form.fill({ Name: 'used-0', Excluded: '10.144.0.250' });
    await form.button('Save').waitFor();
    await form.enter();
    await form.says('no longer excludes 10.144.0.2-10.144.0.20');
    assert.deepEqual(await read(), before);

    await form.confirm('no longer excludes');
    assert.deepEqual((await read()).excluded, ['10.144.0.250']);
    assert.deepEqual(problems, []);
  });

  it('a split waits for a second press after its warning, and neither a double click nor a repeated Enter confirms it', async () => {
    const { form, press, select, read } = await openUsed(1, () => '#/networks?text=used-1');
    await select('10.144.1.0/24');
    await press('Split');
    await form.button('Split').press('Enter');
    await form.says('must use used-1');
    await form.button('Split anyway').dispatchEvent('click', { detail: 2 });
    await form.enter();
    assert.equal(await form.dialog.locator(':focus').getAttribute('role'), 'alert');
    assert.ok(await form.button('Split anyway').isEnabled());
    assert.equal((await read()).cidr, '10.144.1.0/24');

    await form.confirm('must use used-1');
    assert.equal((await read()).cidr, '10.144.1.0/25');
  });

  it('a value that the user corrects during its dry run is not saved', async () => {
    const { page, form, press, read } = await openUsed(5, (id) => `#/networks/${id}`);
    const correct = async (route: Route) => {
      await form.fill({ Description: 'corrected' });
      await route.continue();
    };
    await press('Edit');
    await page.route('**/networks/net*', correct, { times: 1 });
    const answered = page.waitForResponse((response) => response.request().method() === 'PATCH');
    await form.enter({ Description: 'mistyped' });
    await answered;
    await form.submit('Save');
    assert.equal((await read()).description, 'corrected');
  });

  it('"Drain" does not repeat a warning that the network already had', async () => {
    const { client, act, read } = await openUsed(6, (id) => `#/networks/${id}`);
    await client.networks.update('used-6', { boot_file: 'pxelinux.0', unique_mac: false });
    await act('Drain');
    assert.equal((await read()).status, 'deprecated');
  });

  it('an exclusion first names the VMs in its range', async () => {
    const { page, form, read } = await openUsed(2, (id) => `#/networks/${id}?tab=map`);
    const { drag, choose } = networkPage(page);
    await drag(200, 201);
    await choose('Exclude this');
    await form.enter({ Addresses: '10.144.2.200-201' });
    await form.says('user-2 at 10.144.2.200');
    assert.equal((await read()).excluded.length, 1);

    await form.confirm('user-2');
    assert.equal((await read()).excluded.length, 2);
  });

  it('editing several networks changes none if the change is refused for one', async () => {
    const { client, form, press, select, read } = await openUsed(3, () => '#/networks?within=10.144.0.0/16');
    const labels = Object.fromEntries(Array.from({ length: MAX_LABELS }, (_, nth) => [`key${nth}`, 'a']));
    await client.networks.add({ cidr: '10.144.4.0/24', labels });
    for (const cidr of ['10.144.3.0/24', '10.144.4.0/24']) await select(cidr);
    await press('Edit');
    assert.match(await form.refusal('Save', { Site: 'ams1', Labels: 'team=web' }), /^10\.144\.4\.0\/24: /);
    assert.equal((await read()).site, undefined);
  });
});

describe('the lists of networks', () => {
  it("the console's network tree and the utilization report export only the networks that match a metadata filter", async () => {
    const { client, open } = await consoleSite();
    await client.networks.add({ cidr: '10.174.0.0/24', platform: 'exported' });
    await client.networks.add({ cidr: '10.174.1.0/24' });
    for (const hash of ['#/networks', '#/reports/utilization']) {
      const { page } = await open(`${hash}?platform=exported`);
      const [, ...lines] = (await tablePage(page).csv()).trim().split('\r\n');
      const cidrs = lines.map((line) => line.split(',')[0]);
      assert.deepEqual(cidrs, ['10.174.0.0/24'], hash);
    }
  });
});
