import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { parse } from 'csv-parse/sync';
import { METADATA_FIELDS } from '../../src/api/metadata/metadata-fields.ts';
import { parseMetadata } from '../../src/api/metadata/metadata-text.ts';
import { Client } from '../../src/client/client.ts';
import { MAX_LABELS } from '../../src/core/own-labels.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { allocationPage } from './pages/allocation.ts';
import { allocationsPage } from './pages/allocations.ts';
import { loginPage } from './pages/login.ts';
import { palette } from './pages/palette.ts';
import { consoleSite, MARKUP } from './site.ts';

describe('the allocations in the console', () => {
  let site: Awaited<ReturnType<typeof consoleSite>>;
  before(async () => {
    site = await consoleSite();
    await site.client.networks.add({ cidr: '10.7.0.0/24', name: 'hosts', cooldown_seconds: 3600 });
  });

  it("a click on a column's title sorts the allocations", async () => {
    await site.client.networks.add({ cidr: '10.187.0.0/24', name: 'sorted' });
    for (const vm_id of ['s-9', 's-10', 's-1']) await site.client.allocations.create({ network: 'sorted', vm_id });
    const { page, problems } = await site.open('#/allocations?within=10.187.0.0%2F24');
    const { rows } = allocationsPage(page);
    for (const [title, first] of [
      ['Name', /s-1(?!0)/],
      ['Name', /s-10/],
      ['Address', /s-9/],
    ] as const) {
      await page.locator('thead').getByRole('button', { name: title, exact: true }).click();
      await rows.first().filter({ hasText: first }).waitFor();
    }
    assert.deepEqual(problems, []);
  });

  it('the console allocates addresses to several VMs after a dry run, and a second open page shows the result without a reload', async () => {
    const other = await site.open('#/allocations?within=10.7.0.0%2F24');
    await other.page.getByText('Nothing matches these filters').waitFor();
    const { page, problems } = await site.open('#/allocations?within=10.7.0.0%2F24');
    const { form, press, shows } = allocationsPage(page);
    await press('Allocate');
    await form.fill({ Network: 'hosts', VM: 'vm-1\nvm-2' });
    await shows('2 new addresses');
    assert.deepEqual((await site.client.search('10.7.0.2')).allocations, []);
    await assertAccessible(page);
    await form.submit('Allocate', { 'Lease in hours': '2' });
    for (const each of [page, other.page]) await each.getByRole('link', { name: '10.7.0.3' }).waitFor();
    assert.deepEqual(problems, []);
  });

  it('Allocate leaves a VM that has an address in the network as it is, and its preview counts only the others', async () => {
    const { client } = site;
    const { id: network } = await client.networks.add({ cidr: '10.74.8.0/24' });
    await client.allocations.create({ network, vm_id: 'db-prod', labels: { tier: '1' } });
    await client.vms.set('declared', { nics: [{ name: 'eth0', networks: [network] }] });
    const stored = async () => (await client.allocations.page({ network }, {})).rows;
    const before = await stored();

    const { form, press } = allocationsPage((await site.open('#/allocations')).page);
    for (const [VM, preview] of [
      ['db-prod', '0 new addresses; 1 VM has one already'],
      ['new-1 db-prod declared new-2 new-1', '2 new addresses; 2 VMs have one already'],
    ]) {
      await press('Allocate');
      await form.fill({ Network: network, VM, Labels: 'team=web', Lease: '2' });
      await form.dialog.getByRole('status').waitFor();
      assert.equal(await form.dialog.getByRole('status').innerText(), preview);
      await form.submit('Allocate');
    }

    const after = await stored();
    assert.deepEqual(after.slice(0, 2), before);
    assert.deepEqual(
      after.slice(2).map(({ vm_id, labels }) => `${vm_id} ${labels.team}`),
      ['new-1 web', 'new-2 web'],
    );
  });

  it('a lease lasts as long as typed, in hours unless it has a unit, or is refused beside its field', async () => {
    const { id: network } = await site.client.networks.add({ cidr: '10.74.9.0/24' });
    const { page, problems } = await site.open('#/allocations?within=10.74.9.0%2F24');
    const { form, press, openAllocation } = allocationsPage(page);
    /** Submits the form, and asserts that the lease ends this many seconds after some moment of the request. */
    const assertLease = async (fields: Readonly<Record<string, string>>, seconds: number) => {
      const before = Date.now();
      await form.enter(fields);
      await form.dialog.waitFor({ state: 'detached' });
      const { rows } = await site.client.allocations.page({ network }, {});
      const start = Date.parse(rows[0].expires_at) - seconds * 1000;
      assert.ok(before - 1000 <= start && start <= Date.now() + 1000, rows[0].expires_at);
    };

    await press('Allocate');
    await form.fill({ Network: network, Addresses: '10.74.9.9' });
    assert.match(await form.problemBeside('Lease', 'tomorrow'), /such as/);
    await assertAccessible(page);
    await assertLease({ Lease: '24h' }, 86_400);

    await openAllocation('10.74.9.9');
    await press('Renew');
    assert.match(await form.problemBeside('Hours', '1,5'), /such as/);
    await assertLease({ Hours: '1.5' }, 5400);
    await press('Renew');
    await assertLease({ Hours: '7d' }, 604_800);
    assert.deepEqual(problems, []);
  });

  it("the console allocates an address to a device that is not a VM, such as a printer, and shows the device's name on a narrow screen", async () => {
    const { id: network } = await site.client.networks.add({ cidr: '10.74.0.0/24' });
    await site.client.allocations.create({ network, ip: '10.74.0.60', description: 'Door camera' });
    const { page, problems } = await site.open('#/allocations?within=10.74.0.0%2F24');
    await page.setViewportSize({ width: 390, height: 800 });
    const { form, press, row, visit } = allocationsPage(page);
    await press('Allocate');
    await form.fill({ Addresses: '10.74.0.60' });
    await form.says('This address is already allocated');
    await form.fill({ Addresses: '10.74.0.50', Name: 'printer', Description: 'Second floor', VM: 'a b' });
    await form.says('Several VMs cannot share');
    await form.fill({ VM: '', Labels: 'floor=2' });
    await form.says('1 new address');
    await form.submit('Allocate');
    for (const hash of ['#/allocations?within=10.74.0.0%2F24', `#/networks/${network}`]) {
      await visit(hash);
      for (const text of ['printer', 'Second floor']) {
        await row('10.74.0.50').getByText(text, { exact: true }).first().waitFor();
      }
      await row('10.74.0.60').getByText('Door camera').waitFor();
      assert.doesNotMatch(await page.locator('main').innerText(), /No VM/);
    }
    const [printer] = (await site.client.search('10.74.0.50')).allocations;
    assert.deepEqual(
      [printer?.vm_id, printer?.hostname, printer?.description, printer?.labels],
      [null, 'printer', 'Second floor', { floor: '2' }],
    );
    assert.deepEqual(problems, []);
  });

  it("the console changes a device's address in one step, and keeps its name and labels", async () => {
    const { client } = site;
    const { id: network } = await client.networks.add({ cidr: '10.177.0.0/24', ranges: ['10.177.0.10-10.177.0.99'] });
    await client.networks.add({ cidr: '10.177.1.0/24', name: 'annex', gateway: 'first' });
    await client.networks.reserve(network, { range: '10.177.0.20-10.177.0.29', reason: MARKUP });
    await client.allocations.create({ network, ip: '10.177.0.11' });
    const device = { hostname: 'plotter', labels: { floor: '2' } };
    const { id } = await client.allocations.create({ network, ip: '10.177.0.10', ...device });
    const stored = async () =>
      (await client.search('plotter')).allocations.map(({ ip, hostname, labels }) => ({ ip, hostname, labels }));
    const { page } = await site.open(`#/allocations/${id}`);
    const { form, enterAddress, heading, countImages } = allocationPage(page);
    await enterAddress('10.177.0.11');
    assert.match(await form.refusal('Change'), /10\.177\.0\.11/);
    assert.deepEqual(await stored(), [{ ip: '10.177.0.10', ...device }]);
    for (const [text, answer] of [
      ['10.177.0.10', 'The device already has this address'],
      ['10.177.0.12/24', 'omit it, and write 10.177.0.12'],
      ['10.177.1.0/24', 'It gets 10.177.1.2'],
    ] as const) {
      await form.fill({ 'New address': text });
      await form.says(answer);
    }
    await form.submit('Change', { 'New address': '10.177.0.12' });
    await heading('10.177.0.12 plotter').waitFor();

    for (const [ip, reason] of [
      ['10.177.0.20', `is reserved: ${MARKUP}`],
      ['10.177.0.200', 'is outside the ranges'],
    ] as const) {
      await enterAddress(ip);
      await form.says(reason);
      assert.deepEqual([await form.button('Change').isDisabled(), await countImages()], [true, 0]);
      await form.dialog.getByLabel('Record it anyway').check();
      await form.submit('Change');
      await heading(`${ip} plotter`).waitFor();
    }

    await enterAddress('annex');
    await form.says('It gets 10.177.1.2 in 10.177.1.0/24');
    await assertAccessible(page);
    await form.submit('Change');
    assert.deepEqual(await stored(), [{ ip: '10.177.1.2', ...device }]);
  });

  it("changing a device's address shows the warnings about its new network first", async () => {
    const { client } = site;
    const { id: network } = await client.networks.add({ cidr: '10.177.2.0/24' });
    await client.networks.add({ cidr: '10.177.3.0/24', domain: 'named.example' });
    const { id } = await client.allocations.create({ network, hostname: 'door camera' });
    const { form, enterAddress, heading } = allocationPage((await site.open(`#/allocations/${id}`)).page);
    await enterAddress('10.177.3.9');
    await form.enter();
    await form.says('DNS');
    assert.equal((await client.allocations.get(id)).status, 'allocated');

    await form.confirm('DNS');
    await heading('10.177.3.9 door camera').waitFor();
  });

  it('the console shows labels as a column, and sets and removes labels of the selected rows', async () => {
    const { client } = site;
    const { id: network } = await client.networks.add({ cidr: '10.178.0.0/24' });
    const before = [{ floor: '1', old: 'x', 'ippool/nic': '0' }, { team: 'web' }, { old: 'y' }];
    const ids: string[] = [];
    for (const labels of before) ids.push((await client.allocations.create({ network, labels })).id);
    const { page, problems } = await site.open(`#/networks/${network}`);
    const { form, row, select, selection, visit, countImages } = allocationsPage(page);
    await row('floor=1').waitFor();
    assert.doesNotMatch(await row('floor=1').innerText(), /ippool\/nic/);
    for (const ip of ['10.178.0.1', '10.178.0.2']) await select(ip);
    await selection('Labels').click();
    await form.fill({ Labels: `floor=2\nnote=${MARKUP}` });
    await form.dialog.getByLabel('Remove the label old').check();
    await form.says(`floor=2, note=${MARKUP}, team=web`);
    await assertAccessible(page);
    await client.allocations.update(ids[1] ?? '', { labels: { team: 'shop' } });
    await form.submit('Save');
    const set = { floor: '2', note: MARKUP };
    assert.deepEqual(await Promise.all(ids.map(async (id) => (await client.allocations.get(id)).labels)), [
      { ...set, 'ippool/nic': '0' },
      { ...set, team: 'shop' },
      { old: 'y' },
    ]);
    await visit('#/allocations?within=10.178.0.0/24');
    await page.getByRole('columnheader', { name: 'Network' }).waitFor();
    await row('10.178.0.2').getByText(`note=${MARKUP}`).waitFor();
    assert.deepEqual([await countImages(), problems], [0, []]);
  });

  it('the console labels none of the selected rows if the service would refuse one of them', async () => {
    const { client } = site;
    const { id: network } = await client.networks.add({ cidr: '10.178.1.0/24' });
    const { id } = await client.allocations.create({ network, labels: { floor: '1' } });
    const labels = Object.fromEntries(Array.from({ length: MAX_LABELS }, (_, index) => [`key${index}`, 'x']));
    await client.allocations.create({ network, labels });
    const { form, select, selection } = allocationsPage((await site.open(`#/networks/${network}`)).page);
    for (const ip of ['10.178.1.1', '10.178.1.2']) await select(ip);
    await selection('Labels').click();
    assert.match(await form.refusal('Save', { Labels: 'floor=2' }), /labels/);
    assert.deepEqual((await client.allocations.get(id)).labels, { floor: '1' });
  });

  it("a network's list shows each device that the user has just added", async () => {
    const { id } = await site.client.networks.add({ cidr: '10.178.2.0/24' });
    const { form, act, row } = allocationsPage((await site.open(`#/networks/${id}`)).page);
    await act('Allocate an address', 'Allocate', { Name: 'scanner' });
    await row('free addresses').waitFor({ state: 'detached' });
    await form.dialog.waitFor({ state: 'detached' });
    await act('Allocate an address', 'Allocate', { Addresses: '10.178.2.50', Name: 'switch' });
    await row('switch').waitFor();
  });

  it('a search for "printer" offers the printer first', async (t) => {
    const { client, page } = await openNewSite(t, '#/allocations');
    await client.allocations.create({ network: 'default', hostname: 'printer1' });
    await palette(page).search('printer');
    await palette(page).selected('printer1').waitFor();
  });

  it('Escape closes the export menu', async () => {
    const { page } = await site.open('#/allocations');
    await page.getByText('Export', { exact: true }).click();
    await page.keyboard.press('Escape');
    assert.equal(await page.getByRole('button', { name: 'CSV' }).isVisible(), false);
  });

  it('a viewer gets no control that changes allocations, even from a link to the allocate dialog', async (t) => {
    const { client, page } = await openNewSite(t, '#/allocations');
    const { ip } = await client.allocations.create({ network: 'default', hostname: 'scanner' });
    const { secret } = await client.tokens.create({ name: 'root', role: 'admin' });
    const admin = new Client({ server: new URL(page.url()).origin, token: secret });
    await page.reload();
    await loginPage(page).signIn((await admin.tokens.create({ name: 'guest', role: 'viewer' })).secret);
    const { form, row, visit, openAllocation } = allocationsPage(page);
    await row('scanner').waitFor();
    await visit('#/allocations?add=1&tag=none');
    await row('scanner').waitFor({ state: 'detached' });
    assert.equal(await form.dialog.count(), 0);
    await visit('#/allocations');
    await openAllocation(ip);
    await page.getByRole('heading', { name: `${ip} scanner` }).waitFor();
    assert.equal(
      await page.getByRole('button', { name: /^(?:Edit|Change address|Release)$/, includeHidden: true }).count(),
      0,
    );
  });

  it('the console filters allocations by hypervisor, with and without a search', async () => {
    const { id: network } = await site.client.networks.add({ cidr: '10.179.0.0/24' });
    const place = (vm_id: string, host: string, migrating = false) =>
      site.client.allocations.create({ network, vm_id, host, migrating });
    await place('guest-here', 'hv-east');
    for (const vm of ['guest-arriving', 'guest-away']) await place(vm, 'hv-west');
    await place('guest-arriving', 'hv-east', true);
    for (const query of ['within=10.179.0.0/24', 'text=guest-']) {
      const { page } = await site.open(`#/allocations?${query}`);
      const { row, rows, toggleFilters } = allocationsPage(page);
      await row('guest-away').getByText('hv-west').waitFor();
      await toggleFilters();
      await page.getByLabel('Hypervisor').fill('hv-east');
      await page.keyboard.press('Enter');
      await row('guest-away').waitFor({ state: 'detached' });
      assert.deepEqual(await rows.locator('.vm-name').allInnerTexts(), ['guest-here', 'guest-arriving']);
    }
  });

  it("editing an allocation's labels in the console preserves the internal ippool/ labels, and the CSV export includes all labels", async () => {
    const { id: network } = await site.client.networks.add({ cidr: '10.73.0.0/24' });
    const labels = { 'ippool/nic': '0', old: 'x' };
    const { id } = await site.client.allocations.create({ network, vm_id: 'labelled', labels });
    const { page } = await site.open(`#/allocations/${id}`);
    const { form, press, act, visit, row, csv } = allocationsPage(page);
    const stored = async () => (await site.client.allocations.get(id)).labels;
    await press('Edit');
    assert.equal(await form.dialog.getByLabel(/^Labels/).inputValue(), 'old=x');
    assert.match(await form.refusal('Save', { Labels: 'no key=1' }), /labels/);
    await form.submit('Save', { Labels: 'team=web, shop\nurl=a=b' });
    const edited = { 'ippool/nic': '0', team: 'web, shop', url: 'a=b' };
    assert.deepEqual(await stored(), edited);
    for (const hash of ['#/allocations?within=10.73.0.0%2F24', `#/networks/${network}?state=allocated`]) {
      await visit(hash);
      await row('labelled').waitFor();
      const [exported] = parse<{ labels: string }>(await csv(), { columns: true });
      assert.deepEqual(parseMetadata(METADATA_FIELDS.labels, exported?.labels ?? ''), edited, hash);
    }
    await visit(`#/allocations/${id}`);
    await act('Edit', 'Save', { Labels: '' });
    assert.deepEqual(await stored(), { 'ippool/nic': '0' });
  });

  it('saving an allocation in the console keeps the changes that another user made while the dialog was open', async () => {
    const { id: network } = await site.client.networks.add({ cidr: '10.175.0.0/24' });
    const labels = { mine: '1', theirs: '1', dropped: '1', gone: '1' };
    const { id } = await site.client.allocations.create({ network, vm_id: 'shared', labels, tags: ['a', 'b'] });
    const { page } = await site.open(`#/allocations/${id}`);
    const { form, press } = allocationsPage(page);
    await press('Edit');
    await form.fill({ Labels: 'mine=2\ntheirs=1\ngone=1\nadded=1', Tags: 'a, c', Name: 'my-name' });
    // The page learns of the other change while the form's dry run is under way.
    const changeMeanwhile = async (route) => {
      await site.client.allocations.update(id, {
        labels: { mine: '1', theirs: '2', dropped: '1', backup: 'daily' },
        tags: ['a', 'b', 'd'],
        description: 'their text',
      });
      await page.getByText('their text').first().waitFor();
      await route.continue();
    };
    await page.route(/dry_run=true/, changeMeanwhile, { times: 1 });
    await form.submit('Save', {});
    const saved = await site.client.allocations.get(id);
    assert.deepEqual(saved.labels, { mine: '2', theirs: '2', backup: 'daily', added: '1' });
    assert.deepEqual(saved.tags.toSorted(), ['a', 'c', 'd']);
    assert.deepEqual([saved.hostname, saved.description], ['my-name', 'their text']);
    await press('Edit');
    await form.submit('Save', {});
    assert.deepEqual((await site.client.allocations.get(id)).labels, saved.labels);
  });

  it('the console edits, reassigns, renews, and releases an allocation, and shows its timeline', async () => {
    const { id } = await site.client.allocations.create({ network: 'hosts', ip: '10.7.0.9', vm_id: 'old', ttl: 600 });
    const { page, problems } = await site.open('#/allocations?text=10.7.0.9');
    await allocationsPage(page).openAllocation('10.7.0.9');
    const { form, press, act, give, period, heading, visit, countImages } = allocationPage(page);
    await act('Edit', 'Save', { Name: MARKUP, Description: MARKUP, Tags: 'a' });
    await heading('What old had').waitFor();
    await give('old', 'new');
    await heading('What new had').waitFor();
    await act('Renew', 'Renew', { 'Hours from now': '48' });
    await press('Release');
    await form.says('free for others in 60 min');
    await form.submit('Release');
    await heading('released').waitFor();
    await period('another VM got it').waitFor();
    const { expires_at: end, allocated_at: start } = await site.client.allocations.get(id);
    assert.ok(Date.parse(end ?? '') - Date.parse(start) > 47 * 3_600_000);
    await assertAccessible(page);
    // It has no address any more, but the question who had it still has an answer.
    await visit('#/allocations?text=10.7.0.9');
    await heading('Who had 10.7.0.9').waitFor();
    assert.equal(await countImages(), 0);
    assert.deepEqual(problems, []);
  });

  it('the console tags, renews, and releases several allocations together after a dry run', async () => {
    const pools = [{ name: 'short', range: '10.76.0.10-10.76.0.19', max_ttl: 600, cooldown_seconds: 90 }];
    const { id: network } = await site.client.networks.add({ cidr: '10.76.0.0/24', cooldown_seconds: 0, pools });
    await site.client.allocations.create({ network, vm_id: 'free', ip: '10.76.0.5', ttl: 3600 });
    const { id } = await site.client.allocations.create({ network, vm_id: 'limited', pool: 'short', tags: ['old'] });
    const { page } = await site.open('#/allocations?within=10.76.0.0/24');
    const { form, select, selection, effects, shows } = allocationsPage(page);
    await select('all rows on this page');
    await selection('Tag').click();
    await form.fill({ Tag: 'x'.repeat(300) });
    await form.says(/tags.* is invalid/);
    await form.fill({ Tag: 'new' });
    await form.says('old, new');
    assert.deepEqual((await site.client.allocations.get(id)).tags, ['old']);
    await form.submit('Add');
    assert.deepEqual((await site.client.allocations.get(id)).tags, ['old', 'new']);
    await selection('Renew').click();
    await form.fill({ Hours: '48' });
    await form.says('its pool permits 10 min');
    await form.submit('Renew');
    await selection('Release').click();
    await form.says('free for others');
    assert.deepEqual(await effects.locator('small').allInnerTexts(), [
      'free for others at once',
      'free for others in 90 s',
    ]);
    await form.submit('Release');
    await shows('Nothing matches these filters');
  });

  it("the console filters allocations by their network's region, with and without a search", async () => {
    for (const [index, region] of ['north', 'south'].entries()) {
      const { id: network } = await site.client.networks.add({ cidr: `10.75.${index}.0/24`, region });
      await site.client.allocations.create({ network, vm_id: `placed-${region}` });
    }
    for (const query of ['region=north', 'region=north&text=placed']) {
      const { row, rows } = allocationsPage((await site.open(`#/allocations?${query}`)).page);
      await row('placed-north').waitFor();
      assert.equal(await rows.count(), 1, query);
    }
  });

  it('a console user can search for allocations, select all matches, and open the Release dialog with the keyboard', async () => {
    const requests = ['find-1', 'find-2', 'other-1'].map((vm_id) => ({ network: 'hosts', vm_id }));
    await site.client.allocations.bulk({ requests });
    const { page, problems } = await site.open('#/allocations?within=10.7.0.0%2F24');
    const { form, link, shows, selection } = allocationsPage(page);
    await link('10.7.0').first().waitFor();
    await page.getByLabel('Search').focus();
    await page.keyboard.type('FIND-');
    await page.getByText('other-1').waitFor({ state: 'detached' });
    await page.getByLabel('Select all rows on this page').focus();
    await page.keyboard.press('Space');
    await shows('2 selected');
    await selection('Release').focus();
    await page.keyboard.press('Enter');
    await form.says('find-2');
    await assertAccessible(page);
    await form.submit('Release');
    await shows('Nothing matches these filters');
    assert.deepEqual((await site.client.search('other-1')).allocations.length, 1);
    assert.deepEqual(problems, []);
  });
});
