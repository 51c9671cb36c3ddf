import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Client } from '../../src/client/client.ts';
import { take } from '../../src/web/lists.ts';
import { startSite } from '../cli/exchange/site.ts';
import { fixture } from '../importer/formats/samples.ts';
import { workbookOf } from '../importer/formats/workbook.ts';
import { assertAccessible } from '../support/programs/chromium.ts';
import { openNewSite } from './new-site.ts';
import { importPage } from './pages/import.ts';
import { MARKUP } from './site.ts';

/** A console on the same kind of site as that of the command line. */
async function start(t: TestContext) {
  const site = await openNewSite(t, '#/import', ['--network', '10.6.0.0/24']);
  return { ...site, ...importPage(site.page) };
}

async function contentsOf(client: Client) {
  const networks = (await client.networks.list()).map(({ cidr, gateway, name, vlan }) => [cidr, gateway, name, vlan]);
  const allocations = (await take(client.allocations.list({}))).map(
    ({ ip, vm_id, hostname, mac, description, expires_at }) => [ip, vm_id, hostname, mac, description, expires_at],
  );
  return { networks: networks.sort(), allocations: allocations.sort() };
}

describe('the import page', () => {
  it("the console's import page explains an unsupported file, an ignored column of addresses, and a file with no usable row", async (t) => {
    const { page, choose, shows, importButton } = await start(t);
    await choose('zone.txt', fixture('11-zone.txt'));
    await shows('zone.txt is a DNS zone');
    await choose('hosts.json', '[1,]');
    await shows('hosts.json is not valid JSON: remove the comma before ]');
    await choose('hosts.csv', 'IP,iLO\n10.6.0.5,10.6.0.105');
    await shows('If they are in use, set "iLO" to "Second address"');
    await choose('lab.csv', 'DNS,10.6.0.2\nIP,Name\n10.6.0.5,fir');
    await shows('10.6.0.2 is only mentioned');
    await shows('Would import 0 networks, 1 reservation and 1 allocation');
    await choose('dnsmasq.conf', 'dhcp-range=10.6.0.2,10.6.0.254,255.255.255.0');
    await shows('set "Reserve other used addresses" in the options to "Only single addresses"');
    await choose('far.csv', 'IP Address\n192.0.2.9');
    await page.getByRole('alert').getByText('no row was understood').waitFor();
    assert.equal(await importButton.isDisabled(), true);
    await choose('networks.xlsx', fixture('02-merged-cells.xlsx'));
    await shows('Would import 2 networks');
  });

  it('the import page says so if it does not list every column of a file', async (t) => {
    const { choose, shows } = await start(t);
    const notes = Array.from({ length: 200 }, (_, index) => `note${index}`).join();
    await choose('wide.csv', `IP,${notes}\n10.6.0.5,${notes}`);
    await shows('The first 200 of 201 columns are shown.');
  });

  it('beside the refused rows, the import page counts the records of the other rows, of which a row may have several', async (t) => {
    const { page, choose } = await start(t);
    await choose('lab.csv', 'Name,IP\nfir,10.6.0.11 10.6.0.111\noak,10.6.0.12 10.6.0.112\nelm,10.6.0.999');
    const verdict = await page.getByRole('alert').filter({ hasText: 'refused' }).innerText();
    assert.match(verdict, /1 row refused\. The other rows would add or change 4 records\./);
  });

  it("the console's refusal names the option that leaves out what is invalid", async (t) => {
    const { page, choose, shows } = await start(t);
    await choose('lab.csv', 'Name,IP,MAC,Notes\nfir,10.6.0.10,see the sticker,its card has 10.6.0.2');
    await shows('turn on "Skip what is invalid" in the options');
    await page.getByText('reservations, strictness').click();
    await page.getByLabel('Skip what is invalid').check();
    await shows('Would import 0 networks, 1 reservation and 1 allocation');
    await shows('10.6.0.2 is only mentioned');
  });

  it("after importing a spreadsheet that lists a firewall, the console offers to make the firewall's IP the gateway", async (t) => {
    const { page, client, choose, shows, importButton, act } = await start(t);
    await choose('lan.csv', 'IP Address,Netmask,Name,VLAN\n10.7.0.1,/24,firewall,7\n10.7.0.5,/24,printer,7');
    await shows('you can make it the gateway here after the import');
    await importButton.click();
    await shows('Imported 1 network');
    await assertAccessible(page);
    await act('Make 10.7.0.1 the gateway', 'Make it the gateway');
    await shows('10.7.0.1 is now the gateway of 10.7.0.0/24');
    const { id, gateway, vlan } = await client.networks.get('10.7.0.0/24');
    const reservations = (await client.networks.reservations(id)).map(({ range, reason }) => [range, reason]);
    assert.deepEqual([gateway, vlan, reservations], ['10.7.0.1', 7, [['10.7.0.1', 'firewall']]]);
    assert.deepEqual(
      (await take(client.allocations.list({}))).map(({ ip }) => ip),
      ['10.7.0.5'],
    );
  });

  it('a free address of an import becomes the gateway without a warning that the network already had', async (t) => {
    const { client, choose, shows, importButton, press, form } = await start(t);
    await choose('lan.csv', 'IP Address,Netmask,Name\n10.7.0.1,/24,firewall');
    await shows('you can make it the gateway here after the import');
    await importButton.click();
    await shows('Imported 1 network');
    const [firewall] = await take(client.allocations.list({}));
    await client.allocations.release(firewall?.id ?? '');
    await client.networks.update('10.7.0.0/24', { boot_file: 'pxelinux.0', unique_mac: false });

    await press('Make 10.7.0.1 the gateway');
    await form.submit('Make it the gateway');
    await shows('10.7.0.1 is now the gateway');
  });

  it("the console refuses to make an imported firewall's address the gateway if a VM has since taken that address", async (t) => {
    const { client, choose, shows, importButton, press, form } = await start(t);
    await choose('lan.csv', 'IP Address,Netmask,Name\n10.7.0.1,/24,firewall');
    await shows('you can make it the gateway here after the import');
    await importButton.click();
    await shows('Imported 1 network');
    const [firewall] = await take(client.allocations.list({}));
    await client.allocations.release(firewall?.id ?? '');
    const { id } = await client.allocations.create({ network: '10.7.0.0/24', ip: '10.7.0.1', vm_id: 'db1' });
    await press('Make 10.7.0.1 the gateway');
    assert.match(await form.refusal('Make it the gateway', {}), /the VM db1/);
    assert.equal((await client.allocations.get(id)).status, 'allocated');
  });

  it("the console's import page asks which of two columns has the address, and skips the irrelevant sheets of an RVTools export", async (t) => {
    const { page, choose, meaningOf, shows } = await start(t);
    await choose('vms.csv', 'VM,Front,Back\nweb1,10.6.0.10,10.6.0.11');
    await shows('Set "Back" to "Address"');
    await meaningOf('Back').selectOption('ip');
    await shows('Would import 0 networks, 1 reservation and 1 allocation');
    await choose('rvtools.xlsx', fixture('site/06-rvtools.xlsx'));
    await shows('birch has no address');
    assert.deepEqual([await meaningOf('IPv4 Address').inputValue(), await meaningOf('CPUs').count()], ['ip', 0]);
    await page.getByText('dates, VRF names').click();
    const cpus = page.getByLabel('Read the sheet "vCPU"');
    assert.equal(await cpus.isChecked(), false);
    await cpus.check();
    await shows('it has no column of addresses or networks');
    await cpus.uncheck();
    await shows('is an export of RVTools');
  });

  it("the console's import page offers to add a missing network, and turns a column into a label", async (t) => {
    const { client, page, choose, meaningOf, press, shows, importButton } = await start(t);
    await choose('vms.csv', 'VM,IP,Hypervisor,Cost center\nweb1,10.8.0.10,hv1,7\nweb2,10.8.0.11,hv2,8');
    await shows('ippool has no network for 2 addresses');
    assert.equal(await page.getByText('is not in any network').count(), 1);
    await meaningOf('Cost center').selectOption({ label: 'Label "cost-center"' });
    await press('Add 10.8.0.0/24');
    await page.getByLabel('Networks to add').fill('10.8.0.0/23');
    await page.getByText('--add-network=10.8.0.0/23').waitFor({ state: 'attached' });
    await shows('Would import 1 network and 2 allocations');
    await assertAccessible(page);
    await importButton.click();
    await shows('Imported 1 network');
    const [{ network, hostname, host, labels }] = await take(client.allocations.list({}));
    assert.deepEqual([network, hostname, host, labels], ['10.8.0.0/23', 'web1', 'hv1', { 'cost-center': '7' }]);
  });

  it("the console's import page previews a CSV file without changes, and then imports it as the CLI does", async (t) => {
    const { client, page, problems, choose, meaningOf, press, shows, countImages } = await start(t);
    const csv = Buffer.from(
      [
        'Servers of the Zürich office',
        `IP Address;Subnet Mask;Default Gateway;Server;MAC Address;Notes;${MARKUP}`,
        '10.7.0.1;255.255.255.0;10.7.0.1;;;router;',
        `10.7.0.10;255.255.255.0;10.7.0.1;web1;52-54-00-12-34-56;café;${MARKUP}`,
        '10.007.000.011;255.255.255.0;10.7.0.1;web2;;;',
      ].join('\r\n'),
    );
    const before = await contentsOf(client);
    const loaded = () =>
      page.evaluate(`performance.getEntriesByType('resource').some(({ name }) => name.includes('console.review.'))`);
    await shows('Choose a file');
    assert.equal(await loaded(), false);
    await choose('servers.csv', csv);
    await shows('Would import 1 network and 2 allocations (1 left out)');
    assert.equal(await loaded(), true);
    await shows('line 3: 10.7.0.1 is the gateway');
    await shows('set "Server" to "VM"');
    const meanings = await Promise.all(['IP Address', 'Notes', 'Server'].map((each) => meaningOf(each).inputValue()));
    assert.deepEqual(meanings, ['ip', 'description', 'hostname']);
    await assertAccessible(page);
    await meaningOf('Server').selectOption('vm_id');
    await page.getByRole('group', { name: 'Addresses in the file' }).getByText('web1').first().waitFor();
    assert.deepEqual(await contentsOf(client), before);

    await press('Import');
    await shows('Imported 1 network and 2 allocations');
    const command = await startSite(t);
    await command.import(csv, '--map=Server=vm_id');
    assert.deepEqual(await contentsOf(client), await contentsOf(command.client));
    assert.equal((await client.vms.get('web2')).vm_id, 'web2');
    assert.equal(await countImages(), 0);
    assert.deepEqual(problems, []);
  });

  it("the console's import page imports a large workbook with several sheets as the CLI does", async (t) => {
    const { client, problems, choose, press, shows } = await start(t);
    // The library would unpack a sheet above 512 KiB in a worker.
    const hosts = Array.from({ length: 1000 }, (_, n) => [
      `10.8.${1 + (n >> 8)}.${n & 255}`,
      `vm-${n}`,
      'spare '.repeat(80).trim(),
      new Date('2099-01-31'),
    ]);
    const workbook = workbookOf({
      Subnets: [
        ['Subnet', 'Name', 'Gateway', 'VLAN'],
        ['10.8.0.0/21', 'lab', '10.8.0.1', 108],
      ],
      Hosts: [['IP address', 'VM', 'Comment', 'Expires'], ...hosts],
    });
    await choose('site.xlsx', workbook);
    await shows('Sheet "Subnets": the header is line 1, and each row is a network');
    await press('Import');
    await shows('Imported 1 network and 1000 allocations');
    const command = await startSite(t);
    await command.import(workbook);
    assert.deepEqual(await contentsOf(client), await contentsOf(command.client));
    assert.deepEqual(problems, []);
  });

  it("the console's import page keeps column mappings when a workbook's sheet is deselected, and never lets all sheets be deselected", async (t) => {
    const { client, page, choose, meaningOf, press, shows } = await start(t);
    const sheets = {
      Live: [
        ['IP address', 'Wer'],
        ['10.6.0.5', 'web1'],
      ],
      Old: [
        ['IP address', 'Was'],
        ['10.6.0.6', 'gone'],
      ],
    };
    await choose('site.xlsx', workbookOf(sheets));
    await meaningOf('Wer').selectOption('vm_id');
    await meaningOf('Was').selectOption('description');
    await page.getByText('dates, VRF names').click();
    await page.getByLabel('Read the sheet "Old"').uncheck();
    await shows('Would import 0 networks and 1 allocation');
    assert.equal(await meaningOf('Wer').inputValue(), 'vm_id');
    await page.getByLabel('Read the sheet "Live"').click();
    await press('Import');
    await shows('Imported 0 networks and 1 allocation');
    assert.equal((await client.vms.get('web1')).vm_id, 'web1');
  });

  it("the console's import page explains an old .xls file or an unrecognized column, and says how to fix it", async (t) => {
    const { client, page, choose, meaningOf, importButton, shows } = await start(t);
    await choose('old.xls', Buffer.from([0xd0, 0xcf, 0x11, 0xe0, 0]));
    await shows('save a workbook as .xlsx');
    assert.equal(await importButton.isDisabled(), true);

    await choose('list.csv', 'Wo,Wer,Bis\n10.6.0.5,a,03/04/2099\n');
    await shows('set the column of addresses to "Address"');
    await meaningOf('Wo').selectOption('ip');
    await meaningOf('Bis').selectOption('expires_at');
    await shows('choose the "Order of dates" in the options');
    assert.equal(await importButton.isDisabled(), true);
    await page.getByText('dates, VRF names').click();
    await page.getByLabel('Order of dates').selectOption('dmy');
    await shows('Would import 0 networks and 1 allocation');

    await client.allocations.create({ network: 'default', ip: '10.6.0.5', vm_id: 'faster' });
    await importButton.click();
    await shows('Nothing is imported: 1 row refused');
  });

  it("the console's import page imports a DHCP server's static hosts, and an ippool export", async (t) => {
    const { client, page, choose, press, shows } = await start(t);
    await choose('dnsmasq.conf', 'dhcp-host=52:54:00:00:00:01,10.6.0.9,db1\n');
    await page.getByLabel('Host names are VM names').check();
    await press('Import');
    await shows('Imported 0 networks and 1 allocation');
    assert.equal((await client.vms.get('db1')).vm_id, 'db1');

    const other = await startSite(t);
    await other.client.networks.add({ cidr: '10.9.0.0/24', name: 'exported' });
    await choose('ippool.json', (await other.run('export')).stdout);
    await shows('It is JSON');
    await press('Import');
    await shows(/^Imported/);
    assert.equal((await client.networks.get('exported')).cidr, '10.9.0.0/24');
  });
});
