import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readFiles } from '../../../src/cli/observe/files.ts';

// The files in leases/ were written by dnsmasq, Kea, and ISC DHCP of Debian 12, shortly before this time, for an hour or two.
// One client got 10.1.0.151, one got 10.1.0.152 and released it, `web` got 10.1.0.150, and `six` asked for IPv6 and a prefix.
const NOW = Date.parse('2026-12-25T18:45:00Z');
const HOUR_MS = 3_600_000;
const real = (name: string) => fileURLToPath(new URL(`leases/${name}`, import.meta.url));
const lease = (ip: string, more = {}) => ({ kind: 'address', id: ip, ip, source: 'lease', ...more });
const WEB = lease('10.1.0.150', { mac: '52:54:00:00:00:0a', hostname: 'web' });
const NAMELESS = lease('10.1.0.151', { mac: '52:54:00:00:00:0b' });
const KEA = 'address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state,user_context\n';

describe('the files of ippool observe', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-observe-'));
  after(() => rmSync(folder, { recursive: true }));
  const write = (name: string, content: string | Buffer) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const idsIn = async (...files: string[]) => (await readFiles(files, NOW)).resources.map(({ id }) => id);

  for (const [name, resources] of [
    ['dnsmasq.leases', [WEB, NAMELESS, lease('fd00::131', { hostname: 'six' })]],
    ['kea-leases4.csv', [NAMELESS, WEB]],
    ['kea-leases6.csv', [lease('fd00::100', { mac: '52:54:00:00:00:0a', hostname: 'six' })]],
    ['dhcpd.leases', [NAMELESS, WEB]],
    ['dhcpd6.leases', [lease('fd00::200')]],
  ] as const) {
    it(`ippool observe reads the active DHCP leases from a real ${name} file, also with CRLF line endings or in UTF-16`, async () => {
      const windows = `\uFEFF${readFileSync(real(name), 'utf8').replaceAll('\n', '\r\n')}`;
      for (const file of [real(name), write('utf-8', windows), write('utf-16', Buffer.from(windows, 'utf16le'))]) {
        assert.deepEqual(await readFiles([file], NOW), { kinds: ['address'], resources });
      }
      assert.deepEqual(await readFiles([real(name)], NOW + 3 * HOUR_MS), { kinds: ['address'], resources: [] });
    });
  }

  for (const [what, text, expected] of [
    ['an empty file', '', []],
    [
      'a dnsmasq file with a lease that never expires',
      '0 52:54:00:00:00:01 10.0.0.1 * *\nvendorclass 10.0.0.1 61\n',
      ['10.0.0.1'],
    ],
    [
      'a Kea file with a declined and a reclaimed lease',
      `${KEA}10.0.0.1,,,9,9999999999,1,0,0,,1,{ "a": 1 }\n10.0.0.2,,,9,9999999999,1,0,0,,2,`,
      ['10.0.0.1'],
    ],
    [
      'a Kea file whose deleted lease a spreadsheet has reformatted',
      `${KEA}10.0.0.1,,,0.00E+00,9999999999,1,0,0,,0,`,
      [],
    ],
    [
      'a dhcpd file with infinite, abandoned, expired, and backup leases',
      `failover peer "a" state { my state normal; }
       lease 10.0.0.1 { ends never; uid "}#\\";"; on expiry { set a = "b"; } }
       lease 10.0.0.2 { ends epoch 9999999999; # a comment
         binding state abandoned; }
       lease 10.0.0.3 { ends epoch 1; } lease 10.0.0.4 { binding state backup; }`,
      ['10.0.0.1', '10.0.0.2'],
    ],
  ] as const) {
    it(`ippool observe reports only the addresses still in use from a DHCP lease file: ${what}`, async () => {
      assert.deepEqual(await idsIn(write('leases', text)), expected);
    });
  }

  it("given the Kea DHCP server's lease file kea.csv, ippool observe also reads the older leases in kea.csv.2", async () => {
    const older = write('kea.csv.2', readFileSync(real('kea-leases4.csv')));
    const current = write('kea.csv', `${KEA}10.1.0.151,,,0,1,1,0,0,,0,\n`);
    assert.deepEqual(await idsIn(current), ['10.1.0.150']);
    assert.deepEqual(await idsIn(current, older), ['10.1.0.150']);
  });

  it('ippool observe ignores the host name in a DHCP lease if ippool generated that name itself, such as ippool_10_0_0_1', async () => {
    const file = write('leases', '0 * 10.0.0.1 ippool_10_0_0_1 *\n0 * 10.0.0.2 ippool_server *\n');
    const { resources } = await readFiles([file], NOW);
    assert.deepEqual(resources, [lease('10.0.0.1'), lease('10.0.0.2', { hostname: 'ippool_server' })]);
  });

  it('observe drops hostnames that the API would refuse', async () => {
    const file = write('leases', `0 * 10.0.0.1 ${'a'.repeat(256)} *\n0 * 10.0.0.2 a\u001b[0m *`);
    assert.deepEqual((await readFiles([file], NOW)).resources, [lease('10.0.0.1'), lease('10.0.0.2')]);
  });

  it('given the lease files of two DHCP servers, ippool observe reports an address as in use if one file has it leased and the other as free', async () => {
    const released = write('other', 'lease 10.1.0.150 { binding state free; }');
    assert.deepEqual(await idsIn(real('dhcpd.leases'), released), ['10.1.0.151', '10.1.0.150']);
  });

  it('observe reads networks, subnets, and addresses from phpIPAM exports', async () => {
    const subnets = `Section;Subnet;Description;VLAN;VLAN Domain;VRF;Master Subnet
Office;Sites (folder);Sites;NA;;;/
Office;10.0.0.0/8;All;NA;;;Sites [folder]
Office;10.1.0.0/16;Site;NA;;;10.0.0.0/8
Office;10.1.0.0/24;"Desks; east";7;default;;10.1.0.0/16
Office;10.1.0.0/24;Guests;NA;;guest;/
`;
    const addresses = `Section,IP Address,Hostname,Description,VRF,Subnet,MAC,Owner,Device,Note,Tag,Gateway
Office,10.1.0.1,,,default,10.1.0.0/24,,,,,,Yes
Office,10.1.0.7,printer,By the stairs,default,10.1.0.0/24,52-54-00-AB-CD-01,,,,,No
`;
    const network = 'Office/default';
    const subnet = 'Office/default/10.1.0.0/24';
    const address = (ip: string) => ({
      kind: 'address',
      id: `${network}/${ip}`,
      ip,
      source: 'static',
      network,
      subnet,
    });
    assert.deepEqual(await readFiles([write('a.csv', addresses), write('s.csv', subnets)], NOW), {
      kinds: ['network', 'subnet', 'address'],
      resources: [
        { kind: 'network', id: network, name: 'Office', cidrs: ['10.0.0.0/8'] },
        { kind: 'subnet', id: subnet, name: 'Desks; east', network, cidrs: ['10.1.0.0/24'], gateway: '10.1.0.1' },
        address('10.1.0.1'),
        { ...address('10.1.0.7'), name: 'By the stairs', hostname: 'printer', mac: '52:54:00:ab:cd:01' },
        { kind: 'network', id: 'Office/guest', name: 'guest', cidrs: [] },
        {
          kind: 'subnet',
          id: 'Office/guest/10.1.0.0/24',
          name: 'Guests',
          network: 'Office/guest',
          cidrs: ['10.1.0.0/24'],
        },
      ],
    });
    assert.deepEqual((await readFiles([write('s.csv', subnets)], NOW)).kinds, ['network', 'subnet']);
  });

  for (const [text, message] of [
    ['0 * 10.0.0.1 a *\r\n\r\n0 * 10.0.0.256 a *', /bad: line 3 has "10.0.0.256"/],
    ['0 * 10.0.0.1 a *\n17982', /bad: line 2 is not a dnsmasq lease/],
    [`${KEA}\n10.0.0.1,52:54`, /bad: line 3 has "" in the column expire/],
    ['# x\nlease 10.0.0.1 {\n  ends never;', /bad: line 2 starts an entry that is never closed/],
    ['lease 10.0.0.1 {\n  ends 4 tomorrow;\n}', /bad: line 2 has an invalid time/],
    ['lease 10.0.0.1 {\n}\n}', /bad: line 3 has an unexpected \}/],
    ['Subnet\n10.0.0.0/33', /bad: line 2 has "10.0.0.0\/33"/],
    ['IP Address,Hostname\n,printer', /bad: line 2 has "" instead of an IP address/],
    ['name,age\nAda,36', /bad is not a lease file/],
    ['10.0.0.9,printer', /bad is not a lease file, and has no header/],
  ] as const) {
    it(`observe refuses an invalid file with the message ${message.source}`, async () => {
      await assert.rejects(idsIn(write('bad', text)), { code: 'import_refused', message });
    });
  }
});
