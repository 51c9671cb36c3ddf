import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

describe('ippool import of columns that other programs use differently', () => {
  it('import reads a Prefix, CIDR, or Prefix Length column as the network of the address in the IP Address column', async (t) => {
    const site = await startSite(t);
    await site.import('IP Address,Prefix\n10.6.0.5,10.6.0.0/24\n10.7.0.5,10.7.0.0/24');
    await site.import('IP Address,CIDR\n10.6.0.6,10.6.0.6/24');
    await site.import('IP Address,Prefix Length\n10.6.0.16,28');
    assert.deepEqual(await site.held(), ['10.6.0.16', '10.6.0.5', '10.6.0.6', '10.7.0.5']);
  });

  it("import does not mistake a DNS record's TTL for a lease time", async (t) => {
    const site = await startSite(t);
    const text = 'Name,TTL,Address\nfir,300,10.6.0.5';
    assert.match(await site.import(text), /unknown columns: ttl\n/);
    assert.deepEqual(await site.held('expires_at'), ['10.6.0.5']);
    await site.import(text.replace('.5', '.6'), '--map', 'TTL=ttl');
    assert.match(String(await site.held('expires_at')), /,10.6.0.6 \d{4}-/);
  });

  it("if import has guessed a column's meaning from its heading, an invalid value in that column is dropped and the row is still imported", async (t) => {
    const site = await startSite(t);
    const text = 'ip,vm_id,Interface,Expires,Mask,Namespace\n10.6.0.5,fir,Gi0/1,soon,DHCP,shop';
    assert.equal((await site.tryImport(text, '--strict')).code, 1);
    assert.equal((await site.tryImport(text, '--map', 'Interface=nic')).code, 1);
    const output = await site.import(text);
    for (const field of ['nic', 'expires_at', 'the netmask']) assert.match(output, new RegExp(`2: without ${field}`));
    assert.deepEqual(await site.held('vm_id', 'nic', 'vrf'), ['10.6.0.5 fir default']);
  });

  it('import does not turn a network into a container because of a /32 address inside it', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import('Prefix,Status\n10.7.0.0/24,Active\n10.7.0.9/32,Active'), /Left out line 3/);
    assert.deepEqual(await site.added('kind'), ['10.7.0.0/24 network']);
  });

  it('import reads the abbreviated IPv6 range fd00::1a-20 as fd00::1a to fd00::20', async (t) => {
    const site = await startSite(t);
    await site.import('Lab fd00::/64\nip\nfd00::1a-20\nfd00::a0-af');
    assert.deepEqual(await site.held('end_ip'), ['fd00::1a fd00::20', 'fd00::a0 fd00::af']);
  });

  it('allocate --from treats a row with only a network, a description, and a VLAN as an address request, not as a network definition', async (t) => {
    const site = await startSite(t);
    const { code } = await site.run('allocate', '--from', site.write('network,description,vlan\ndefault,VIP,6'));
    assert.deepEqual([code, await site.held('description')], [0, ['10.6.0.2 VIP']]);
  });
});

describe('ippool import of several tables in a sheet', () => {
  it('import reads each of several tables in a sheet by its own header', async (t) => {
    const site = await startSite(t);
    await site.import(`Subnet,Gateway
10.7.0.0/24,10.7.0.1
10.8.0.0/24,n/a

IP,Hostname,Status
10.7.0.5,fir,Used

IP,Status,Hostname
10.7.0.6,Free,
10.7.0.7,Used,oak`);
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1', '10.8.0.0/24']);
    assert.deepEqual(await site.held('hostname'), ['10.7.0.5 fir', '10.7.0.7 oak']);
  });

  it('import creates a network from a section heading such as "Depot 10.8.0.0/24 (gateway 10.8.0.1)" in a spreadsheet of addresses', async (t) => {
    const site = await startSite(t);
    await site.import('Lab 10.7.0.0/24\nIP,Host\n10.7.0.5,fir\nDepot 10.8.0.0/24 (gateway 10.8.0.1.)\n10.8.0.5,oak');
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24', '10.8.0.0/24 10.8.0.1']);
  });
});

describe('ippool import of formulas in a workbook', () => {
  const bookOf = (cell: string) =>
    workbookOf({ Lab: `<row r="1"><c r="A1" t="inlineStr"><is><t>IP</t></is></c></row><row r="2">${cell}</row>` });

  it('import reports the row number of an Excel cell that contains the formula error #REF!', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import(bookOf('<c r="A2" t="e"><f>B9</f><v>#REF!</v></c>')), /line 2 .*"#REF!"/);
  });

  it('import refuses an Excel formula that was saved without its result, but accepts a formula whose result is an empty string', async (t) => {
    const site = await startSite(t);
    assert.match((await site.tryImport(bookOf('<c r="A2"><f>B9</f><v/></c>'))).stderr, /formula .* cell A2/);
    await site.import(bookOf('<c r="A2" t="str"><f>B9</f><v></v></c>'));
  });
});

describe('ippool import of a workbook', () => {
  it('import reads a number in a workbook as the sheet displays it', async (t) => {
    const site = await startSite(t);
    const text = (place: string, value: string) => `<c r="${place}" t="inlineStr"><is><t>${value}</t></is></c>`;
    const header = `<row r="1">${text('A1', 'IP')}${text('B1', 'VM')}</row>`;
    const row = `<row r="2">${text('A2', '10.6.0.5')}<c r="B2"><v>101.0</v></c></row>`;
    await site.import(workbookOf({ Lab: header + row }));
    assert.deepEqual(await site.held('vm_id'), ['10.6.0.5 101']);
  });

  it('import reads only the sheets that --sheet names', async (t) => {
    const site = await startSite(t);
    const book = workbookOf({ 'Lab, east': [['IP'], ['10.6.0.5']], Retired: [['IP'], ['10.6.0.6']] });
    assert.match((await site.tryImport(book, '--sheet', 'Lab')).stderr, /--sheet .*"Lab, east", "Retired"/);
    assert.equal((await site.tryImport('ip\n10.6.0.7', '--sheet', 'Lab')).code, 2);
    await site.import(book, '--sheet', 'lab, east');
    assert.deepEqual(await site.held(), ['10.6.0.5']);
  });
});

describe('ippool import recognizes', () => {
  for (const [what, text, held] of [
    ['a table with row numbers in a column named #', '#\tHostname\tIP\tNotes\n1\tfir\t10.6.0.5\tx', '10.6.0.5 fir'],
    ['a table whose header begins with #', '#ip\tnotes\thostname\n10.6.0.5\told\tfir', '10.6.0.5 fir'],
    ['a one-line dhcpd host declaration', 'allow booting;\nhost fir { fixed-address 10.6.0.5; }', '10.6.0.5 fir'],
    [
      'a dhcpd configuration that declares the subnet 0.0.0.0/0',
      'subnet 0.0.0.0 netmask 0.0.0.0 {}\nhost fir { fixed-address 10.6.0.5; }',
      '10.6.0.5 fir',
    ],
    [
      'a dnsmasq dhcp-host line whose host name resembles a MAC',
      'dhcp-host=52:54:00:00:07:0a,db-01-a,10.6.0.5',
      '10.6.0.5 db-01-a',
    ],
    ['a dnsmasq host-record line', 'port=53\nhost-record=fir,10.6.0.5,300', '10.6.0.5 fir'],
    [
      'dnsmasq host-record and dhcp-host lines for the same address',
      'host-record=fir.lan,10.6.0.5\ndhcp-host=fir,10.6.0.5',
      '10.6.0.5 fir',
    ],
  ] as const) {
    it(`import --strict reads the address and host name from ${what}`, async (t) => {
      const site = await startSite(t);
      await site.import(text, '--strict');
      assert.deepEqual(await site.held('hostname'), [held]);
    });
  }

  it('import recognizes a dnsmasq configuration that only includes other files', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import('port=0\nconf-dir=/etc/dnsmasq.d,*.conf'), /line 2: it refers to \/etc\/dnsmasq.d/);
  });

  it("import takes a subnet's gateway from the routers option of the enclosing dhcpd shared-network", async (t) => {
    const site = await startSite(t);
    await site.import('shared-network lab { option routers 10.7.0.1; subnet 10.7.0.0 netmask 255.255.255.0 {} }');
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1']);
  });
});
