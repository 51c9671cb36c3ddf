import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { joinSpans } from '../../../src/base/collections/span.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

const fixture = (name: string) =>
  readFileSync(new URL(`../../importer/formats/fixtures/plans/${name}`, import.meta.url), 'utf8');
const table = (header: string, ...rows: string[]) =>
  `|${header}|\n|${header.replaceAll(/[^|]+/g, '---')}|\n${rows.map((row) => `|${row}|\n`).join('')}\n`;

const LAB = '10.7.0.0/24';
const LAB6 = 'fd07::/120';
/** A page with one machine, at .10. */
const page = (text: string) => `# Lab ${LAB}\n\nGateway: 10.7.0.1\n\n${text}\n\n${table('IP|Host', '10.7.0.10|anvil')}`;
const sheet = (above: string, below = '') =>
  `Lab ${LAB}\nGateway,10.7.0.1\n${above}\nIP,Name,Notes\n10.7.0.10,anvil,\n${below}`;
const subnet = (headings: string, cells: string) => table(`Subnet|Gateway|${headings}`, `${LAB}|10.7.0.1|${cells}`);
const subnet6 = (headings: string, cells: string) => table(`Subnet|Gateway|${headings}`, `${LAB6}|fd07::1|${cells}`);
const dhcpd = (...ranges: string[]) =>
  `subnet 10.7.0.0 netmask 255.255.255.0 {\n option routers 10.7.0.1;\n${ranges.map((range) => ` range ${range};\n`).join('')}}`;

type Plans = Record<string, readonly [file: string | Buffer, given: string, network?: string]>;

async function start(t: TestContext) {
  const site = await startSite(t);

  /** Allocates until a network is full, and returns the last bytes of the new addresses, as in `2-9 11-254`. */
  async function fill(network = LAB): Promise<string> {
    const { available_ips } = await site.client.networks.stats(network);
    const requests = Array.from({ length: Number(available_ips) }, (_, vm) => ({ network, vm_id: `new${vm}` }));
    if (requests.length > 0) await site.client.import({ allocations: requests });
    await assert.rejects(site.client.allocations.create({ network, vm_id: 'last' }), { code: 'pool_exhausted' });

    const given = [];
    for await (const { ip, vm_id } of site.client.allocations.list({ network })) {
      const byte = BigInt(ip.replace(/.*\./, '').replace(/.*:/, '0x'));
      if (vm_id?.startsWith('new')) given.push({ first: byte, last: byte });
    }
    return joinSpans(given)
      .map(({ first, last }) => (first === last ? first : `${first}-${last}`))
      .join(' ');
  }
  return { ...site, fill };
}

function checkEach(title: (name: string) => string, plans: Plans): void {
  for (const [name, [file, given, network]] of Object.entries(plans)) {
    it(title(name), async (t) => {
      const site = await start(t);
      const output = await site.import(file);
      assert.equal(await site.fill(network), given, output);
    });
  }
}

describe('a DHCP range in an imported file', () => {
  const inCell = (cell: string) => [subnet('DHCP range', cell), '2-99 200-254'] as const;
  const AROUND = '2-9 11-99 200-254';
  checkEach((name) => `no VM gets an address of a DHCP range ${name}`, {
    'in backticks': [fixture('03-range-in-backticks.md'), '100-254', '10.0.3.0/24'],
    'in bold': inCell('**10.7.0.100** - **10.7.0.199**'),
    'in italics': inCell('_10.7.0.100_ to _10.7.0.199_'),
    'in HTML': inCell('<code>10.7.0.100</code>&nbsp;&ndash; <code>10.7.0.199</code>'),
    'in brackets': inCell('10.7.0.[100-199]'),
    'in braces': inCell('`10.7.0.{100..199}`'),
    'on two lines of a cell': inCell('10.7.0.100<br>10.7.0.199'),
    'with a comma under its heading': inCell('10.7.0.100, 10.7.0.199'),
    'of IPv6 in backticks': [subnet6('DHCP', '`fd07::64`–`fd07::c7`'), '2-99 200-255', LAB6],
    'of IPv6 in brackets': [subnet6('DHCP', 'fd07::[a0-af]'), '2-159 176-255', LAB6],
    'of links': [page('DHCP: [10.7.0.100](http://10.7.0.100) - [10.7.0.199](http://10.7.0.199)'), AROUND],
    'in quotes': [page('The router leases "10.7.0.100" to "10.7.0.199".'), AROUND],
    'with a comma in a sentence': [page('- DHCP range: `10.7.0.100`, `10.7.0.199`'), AROUND],
    'in the note of a machine': [sheet('', '10.7.0.10,anvil,leases `10.7.0.100`-`10.7.0.199`'), AROUND],
    'in two cells above the header': [sheet('DHCP,10.7.0.100,10.7.0.199'), AROUND],
    'in two cells below the rows': [sheet('', 'DHCP,10.7.0.100,10.7.0.199'), AROUND],
    'in two cells before their label': [sheet('10.7.0.100,10.7.0.199,DHCP'), AROUND],
    'in two cells before their label, below the rows': [sheet('', '10.7.0.100,10.7.0.199,DHCP range'), AROUND],
    'in two quoted cells': [sheet('', '"DHCP pool","10.7.0.100","10.7.0.199"').replaceAll(',', ';'), AROUND],
    'in two cells below a merged heading': [
      `Subnet,Gateway,DHCP,\n${LAB},10.7.0.1,10.7.0.100,10.7.0.199`,
      '2-99 200-254',
    ],
    'in two cells beside its users': [page(table('Use|A|B', 'DHCP for laptops|10.7.0.100|10.7.0.199')), AROUND],
    'in two cells of a workbook': [
      workbookOf({
        Lab: sheet('', 'DHCP,10.7.0.100,10.7.0.199')
          .split('\n')
          .map((line) => line.split(',')),
      }),
      AROUND,
    ],
  });

  const ENDS = '2-9 11-99 101-198 200-254';
  checkEach((name) => `VMs get the addresses between ${name}`, {
    'two DHCP servers': [sheet('DHCP servers,10.7.0.100,10.7.0.199'), ENDS],
    'two name servers': [sheet('DNS,10.7.0.100,10.7.0.199'), ENDS],
    'two servers for DNS and DHCP': [sheet('DNS/DHCP,10.7.0.100,10.7.0.199'), ENDS],
    'two time servers': [page('NTP pool: `10.7.0.100`, `10.7.0.199`'), ENDS],
    'the members of a pool': [page('Pool members: 10.7.0.100, 10.7.0.199'), ENDS],
    'two relays in a cell': [subnet('DHCP relay', '10.7.0.100, 10.7.0.199'), '2-99 101-198 200-254'],
    'two addresses of a host named dhcp': [
      `Lab ${LAB}\nName,IP,iLO\ndhcp,10.7.0.100,10.7.0.199`,
      '1-99 101-198 200-254',
    ],
    "a DHCP client's address and its name server": [
      `Lab ${LAB}\nName,Type,IP,DNS\nfir,DHCP,10.7.0.100,10.7.0.199`,
      '1-99 101-198 200-254',
    ],
  });
});

describe('reservations that leave almost nothing', () => {
  const files: Plans = {
    'one range of dhcpd': [fixture('04-wide-dynamic-range.conf'), '2', '10.0.4.0/24'],
    'two ranges together': [dhcpd('10.7.0.5 10.7.0.99', '10.7.0.100 10.7.0.250'), '2-4 251-254'],
    'an IPv6 range of dnsmasq': ['dhcp-range=fd07::3,fd07::ff,120', '1-2', LAB6],
    'a column of DHCP ranges': [subnet('DHCP', '10.7.0.2 - 10.7.0.254'), ''],
    'a range below the heading DHCP': [page(`## DHCP\n\n${table('Range|Lease', '10.7.0.2-254|12h')}`), ''],
    'a row with a DHCP range': [`Lab ${LAB}\nGateway,10.7.0.1\nIP,Notes\n10.7.0.3-254,DHCP`, '2'],
  };
  for (const [name, [file, left, network = LAB]] of Object.entries(files)) {
    it(`the import asks before ${name} can take nearly all of a network`, async (t) => {
      const site = await start(t);
      const { code, stderr } = await site.tryImport(file);
      assert.match(stderr, /--reserve addresses.*--reserve all/);
      assert.deepEqual([code, await site.added()], [1, []]);

      await site.import(file, '--reserve', 'all');
      assert.equal(await site.fill(network), left);

      const other = await start(t);
      await other.import(file, '--reserve', 'addresses');
      assert.match(await other.fill(network), /^[12]-(?:9 11-)?25[45]$/);
    });
  }

  checkEach((name) => `the import does not ask if ${name}`, {
    'a dozen addresses are left': [dhcpd('10.7.0.14 10.7.0.254'), '2-13'],
    'a small network keeps a few addresses': ['dhcp-range=10.7.0.4,10.7.0.14,255.255.255.240', '1-3', '10.7.0.0/28'],
  });

  it('a program that omits may_fill can reserve all but one address', async (t) => {
    const site = await start(t);
    await site.client.import({ in_use: [{ range: '10.6.0.3-10.6.0.254' }] });
    assert.equal(await site.fill('10.6.0.0/24'), '2');
  });
});

describe('a plan that divides a network into bands', () => {
  const BAND = '50-199 251-254';
  const bands = (header: string, use: string, dash = '-') =>
    table(
      header,
      `10.7.0.2${dash}10.7.0.49|Switches`,
      `10.7.0.50${dash}10.7.0.199|${use}`,
      `10.7.0.200${dash}10.7.0.250|DHCP`,
    );
  checkEach((name) => `VMs get only their own band of ${name}`, {
    'a table of ranges': [fixture('05-bands.md'), '51-199 251-254', '10.0.5.0/24'],
    'a table that reserves it for them': [page(bands('Block|Purpose', 'Reserved for virtual machines')), BAND],
    'a table that adds containers': [page(bands('Range|Use', 'Production VMs and LXC (no DHCP)')), BAND],
    'a table that adds CTs': [page(bands('Range|Use', 'VMs and CTs')), BAND],
    'a table that names their host': [page(bands('Range|Use', 'VMs (hosted on pve1)')), BAND],
    'a table with a column for each end': [page(bands('From|To|Use', 'VMs', '|')), BAND],
    'a table of IP ranges': [page(bands('IP Range|Description', 'VMs')), BAND],
    'a table of first and last IPs': [page(bands('Start IP|End IP|Name', 'KVM guests', '|')), BAND],
    'a table of hosts': [page(bands('IP|Host', 'VMs').replace(/.*Switches.*\n/, '')), '2-9 11-199 251-254'],
    'a table above the header of a sheet': [
      sheet('Use,Start,End\nSwitches,10.7.0.2,10.7.0.49\nVMs,10.7.0.50,10.7.0.199\nPhones,10.7.0.200,10.7.0.250'),
      BAND,
    ],
    'a list': [page('- `.2`-`.49`: switches\n- `.50`-`.199`: VMs\n- `.200`-`.250`: DHCP'), BAND],
    'one sentence': [page('Switches use 10.7.0.2-49, VMs 10.7.0.50-199, and DHCP 10.7.0.200-250.'), BAND],
    'the rows above a header': [sheet('Switches,10.7.0.2-49\nVM pool,10.7.0.50-199\nDHCP,10.7.0.200-250'), BAND],
    'a subnet with a column for each band': [
      subnet('Host range|VM range|DHCP range', '10.7.0.2-49|10.7.0.50-199|.200-.250'),
      BAND,
    ],
    'an IPv6 subnet': [subnet6('Router|VMs', 'fd07::2-fd07::f|fd07::80/121'), '16-255', LAB6],
  });

  checkEach((name) => `VMs get a subnet's ${name}`, {
    'host range': [subnet('Host Range', '10.7.0.10 - 10.7.0.200'), '2-254'],
    'host range, apart from its DHCP range': [
      subnet('Host Range|DHCP', '10.7.0.10-250|10.7.0.100-199'),
      '2-99 200-254',
    ],
    'addresses from the first host to the last': [subnet('First host|Last host', '10.7.0.10|10.7.0.200'), '2-254'],
  });

  const OTHERS = '2-9 11-49 200-254';
  const band = (use: string) => [page(table('Range|Use', `10.7.0.50-10.7.0.199|${use}`)), OTHERS] as const;
  checkEach((name) => `no VM gets a band ${name}`, {
    'of VM hosts': band('VM hosts'),
    'of appliances for VMs': band('VM backup appliances'),
    'of VMs on another platform': band('VMs on Hyper-V'),
    'of servers without VMs': band('Physical servers (no VMs)'),
    'that is never for VMs': band('Wi-Fi clients, never VMs'),
    'of storage for VMs': [page(table('Range|Use|Notes', '10.7.0.50-199|Storage|for VMs')), OTHERS],
    'in a sentence that mentions VMs': [
      page('The router hands out 10.7.0.50-199 to laptops, so keep VMs below that.'),
      OTHERS,
    ],
    'from which the router serves VMs': [
      page('VMs get their addresses from the router, which leases 10.7.0.50-199.'),
      OTHERS,
    ],
    'below a subheading of DHCP': [page(`## DHCP\n\n### Pools\n\n${table('Range|Use', '10.7.0.50-199|VMs')}`), OTHERS],
    'in a row of existing VMs': [`Lab ${LAB}\nType,IP,Description\nVM,10.7.0.1-10.7.0.23,Kubernetes workers`, '24-254'],
    'of a few hosts': [page('Host range: 10.7.0.20-29'), '2-9 11-19 30-254'],
    'of Wi-Fi guests': band('Guests'),
    'of existing VMs': band('Existing VMs'),
    'that VMs share with other devices': band('Cameras and VMs'),
    'that lists VMs among other devices': band('VMs, printers, NAS'),
    'that is not for VMs': band('Not for VMs'),
    'that DHCP leases to VMs': band('VMs (DHCP)'),
    'in a column of DHCP ranges': [page(table('DHCP range|Use', '10.7.0.50-199|VMs')), OTHERS],
    'below a heading about DHCP': [page(`## DHCP pools\n\n${table('Range|Use', '10.7.0.50-199|VMs')}`), OTHERS],
    'in a list about DHCP': [page('DHCP pools:\n- VMs: 10.7.0.50-199'), OTHERS],
    'in a sentence about DHCP': [page('DHCP pools: laptops 10.7.0.50-99, VMs 10.7.0.100-199'), OTHERS],
    'that another line gives to DHCP': [page('VMs: 10.7.0.50-199\n\nDHCP: 10.7.0.50-199'), OTHERS],
    'in the note of a hypervisor': [sheet('', '10.7.0.10,anvil,its VMs have 10.7.0.50-199'), OTHERS],
    'of a few named VMs': [page('Database VMs: 10.7.0.50-52'), '2-9 11-49 53-254'],
    'of a subnet that is only named after VMs': [subnet('Name|Pool', 'VMs|10.7.0.50-199'), '2-49 200-254'],
    'of hosts that use DHCP': [subnet('Host Range|Assignment', '10.7.0.50-199|DHCP'), '2-49 200-254'],
  });
});

describe('a column of CIDRs under the heading Network', () => {
  it('lists networks beside a table of machines, and a second import adds nothing', async (t) => {
    const site = await start(t);
    await site.import(fixture('06-list-of-networks.md'));
    await site.import(fixture('06-list-of-networks.md'));
    assert.deepEqual(await site.added('purpose'), ['10.0.6.0/24 Servers', '10.0.7.0/24 Storage']);
    assert.deepEqual(await site.held('hostname'), ['10.0.6.10 kiln']);
    assert.deepEqual([await site.fill('10.0.6.0/24'), await site.fill('10.0.7.0/24')], ['1-9 11-254', '1-254']);
  });

  checkEach((name) => `lists networks in ${name}`, {
    'a CSV file': [`network,description\n${LAB},Servers`, '1-254'],
    'a file with no other column': [`Network\n${LAB6}`, '1-255', LAB6],
    'a workbook': [
      workbookOf({
        Plan: [
          ['System', 'Network', 'Pool'],
          ['Ceph', LAB, '.100-.199'],
        ],
      }),
      '1-99 200-254',
    ],
  });

  it('gives each row an address if the network repeats', async (t) => {
    const site = await start(t);
    await site.import('network,description\n10.6.0.0/24,printer\n10.6.0.0/24,scanner');
    assert.deepEqual(await site.held(), ['10.6.0.2', '10.6.0.3']);
  });

  for (const heading of ['hostname', 'Host', 'VM']) {
    it(`gives a row an address if it has a name under ${heading}`, async (t) => {
      const site = await start(t);
      await site.import(`network,${heading}\n10.6.0.0/24,fir`);
      assert.deepEqual(await site.held(), ['10.6.0.2']);
    });
  }
});
