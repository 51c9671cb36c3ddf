import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { ApiError } from '../../../src/client/client.ts';
import { startSite } from './site.ts';

const table = (header: string, ...rows: string[]) =>
  `|${header}|\n|${header.replaceAll(/[^|]+/g, '---')}|\n${rows.map((row) => `|${row}|\n`).join('')}\n`;
const libvirt = (start: number, end: number) =>
  `<network><ip address='10.7.0.1' prefix='28'><dhcp><range start='10.7.0.${start}' end='10.7.0.${end}'/>
  <host mac='52:54:00:00:07:02' name='fir' ip='10.7.0.2'/></dhcp></ip></network>`;

/** A site with two small networks, in which VMs can get the last numbers 2 to 14. */
async function start(t: TestContext) {
  const site = await startSite(t);
  await site.client.networks.add({ cidr: '10.7.0.0/28', gateway: 'first' });
  await site.client.networks.add({ cidr: 'fd07::/124', gateway: 'first', excluded: ['fd07::f'] });

  /** Gives VMs all that is left, and returns the last numbers that none of them has got. */
  async function keptFromVms(network = '10.7.0.0/28'): Promise<number[]> {
    const kept = new Set(Array.from({ length: 13 }, (_, index) => index + 2));
    for (let vm = 0; ; vm++) {
      const given = await site.client.allocations.create({ network, vm_id: `new${vm}` }).catch((error: unknown) => {
        assert.equal(error instanceof ApiError && error.code, 'pool_exhausted');
      });
      if (!given) return [...kept];
      kept.delete(parseInt(given.ip.replace(/.*[.:]/, ''), network.includes(':') ? 16 : 10));
    }
  }
  const reserved = async () => (await site.client.networks.reservations('10.7.0.0/28')).map(({ range }) => range);
  return { ...site, keptFromVms, reserved };
}

describe('the addresses that an imported file shows as used', () => {
  const cells = (...ips: string[]) => table('Name|IP Address', ...ips.map((ip, index) => `host${index}|${ip}`));
  const files: Record<string, readonly [file: string, kept: number[], network?: string]> = {
    'a sheet with a DHCP range': ['DHCP pool,10.7.0.8-11\n\nIP,Name\n10.7.0.9,fir', [8, 9, 10, 11]],
    'a sheet with an iLO column': ['Name,IP,iLO\nfir,10.7.0.5,10.7.0.2\noak,10.7.0.6,10.7.0.3', [2, 3, 5, 6]],
    'cells with ports': [cells('10.7.0.2:8006', 'https://10.7.0.3:8000/', '10.7.0.9'), [2, 3, 9]],
    'cells with ranges': [
      cells('10.7.0.2 <-> 10.7.0.4', '10.7.0.[6:8]', '10.7.0.{10..11}'),
      [2, 3, 4, 6, 7, 8, 10, 11],
    ],
    'cells with lists': [cells('10.7.0.2, 4 & .6', '10.7.0.8/9/10', '10.7.0.12/13 old'), [2, 4, 6, 8, 9, 10, 12]],
    'IPv6 cells': [cells('[fd07::2]:443', 'fd07::4 <-> fd07::6', 'fd07::a'), [2, 4, 5, 6, 10], 'fd07::/124'],
    'a range that overlaps a row': ['Start IP,End IP,Notes\n10.7.0.4,10.7.0.4,a\n10.7.0.3,10.7.0.6,b', [3, 4, 5, 6]],
    'free rows and ranges': [
      'Free: 10.7.0.8-11\nIP Address,Status\n10.7.0.2:80,free\n10.7.0.3,free\n10.7.0.4,used',
      [4],
    ],
    "another gateway than the network's": ['Subnet,Gateway\n10.7.0.0/28,10.7.0.14', [14]],
    'a dhcpd.conf': ['subnet 10.7.0.0 netmask 255.255.255.240 {\n range 10.7.0.5 10.7.0.2;\n}', [2, 3, 4, 5]],
    'a range of dnsmasq': ['dhcp-range=fd07::2,fd07::4,124\ndhcp-host=fir,[fd07::3]', [2, 3, 4], 'fd07::/124'],
    'a pool of Kea': [
      '{"Dhcp4":{"subnet4":[{"subnet":"10.7.0.0/28","pools":[{"pool":"10.7.0.4/30"}]}]}}',
      [4, 5, 6, 7],
    ],
    'a range of libvirt': [libvirt(8, 10), [2, 8, 9, 10]],
    "Ansible's patterns": ['[switches]\n10.7.0.[2:4]\n10.7.[0:0].[08:12:2]:22\n', [2, 3, 4, 8, 10, 12]],
    "Ansible's IPv6 patterns": ['[switches]\nfd07::[2:3]\n[fd07::[a:b]]:22\n', [2, 3, 10, 11], 'fd07::/124'],
    "Ansible's variables": ['[web]\nfir ansible_host=10.7.0.2:22 ipmi=10.7.0.3\n', [2, 3]],
  };
  for (const [name, [file, kept, network]] of Object.entries(files)) {
    it(`no VM gets the used addresses of ${name}, and it gets all others`, async (t) => {
      const site = await start(t);
      const output = await site.import(file);
      assert.deepEqual(await site.keptFromVms(network), kept, output);
    });
  }

  it('a dry run reserves nothing, and a second import changes nothing', async (t) => {
    const site = await start(t);
    assert.match(
      await site.import(libvirt(8, 10), '--dry-run'),
      /Reserved line 1: \S+ is a dynamic range\nWould import/,
    );
    assert.deepEqual(await site.reserved(), []);

    assert.match(await site.import(libvirt(8, 10)), /Imported 0 networks, 1 reservation and 1 allocation\n/);
    assert.match(await site.import(libvirt(8, 10)), /Imported 0 networks and 0 allocations \(2 already there\)/);
    assert.deepEqual(await site.reserved(), ['10.7.0.8-10.7.0.10']);
  });

  it("a range is reserved around a user's reservation, and in a network that the same file adds", async (t) => {
    const site = await start(t);
    await site.client.networks.reserve('10.7.0.0/28', { range: '10.7.0.9', reason: 'printer' });
    await site.import(libvirt(8, 10));
    assert.deepEqual((await site.reserved()).sort(), ['10.7.0.10', '10.7.0.8', '10.7.0.9']);

    await site.import(libvirt(8, 10).replaceAll('10.7.', '10.8.'));
    assert.deepEqual(await site.keptFromVms('10.8.0.0/28'), [2, 8, 9, 10]);
  });

  it('an address is reserved in the VRF of the network that the rows name', async (t) => {
    const site = await start(t);
    const { id } = await site.client.networks.add({ cidr: '10.7.0.0/28', gateway: 'first', vrf: 'blue', name: 'lab' });
    await site.import('IP,network,Notes\n10.7.0.9,lab,its card has 10.7.0.2');
    assert.deepEqual(await site.keptFromVms(id), [2, 9]);
  });

  it('a row without an address gets none that the same file reserves', async (t) => {
    const site = await start(t);
    await site.import('DHCP 10.7.0.2-5\nvm_id,network,ip\nfir,10.7.0.0/28,\noak,10.7.0.0/28,10.7.0.6');
    assert.deepEqual(await site.held('vm_id'), ['10.7.0.6 oak', '10.7.0.7 fir']);
  });

  it("a corrected file replaces an import's reservation, but not a user's", async (t) => {
    const site = await start(t);
    await site.import(cells('10.7.0.2:8006'));
    await site.client.networks.reserve('10.7.0.0/28', { range: '10.7.0.3', reason: 'printer' });

    assert.match(await site.import(cells('10.7.0.2', '10.7.0.3')), /Left out line 4: .*--set-aside/);
    assert.deepEqual([await site.held('hostname'), await site.reserved()], [['10.7.0.2 host0'], ['10.7.0.3']]);
  });

  it('a range that would fill its network stops the import, until --reserve decides', async (t) => {
    const site = await start(t);
    const { code, stderr } = await site.tryImport(libvirt(2, 14), '--no-strict');
    assert.match(stderr, /--reserve addresses.*--reserve all.*\n.*Nothing was imported: 1 row refused\n/);
    assert.deepEqual([code, await site.held(), await site.reserved()], [1, [], []]);

    await site.import(libvirt(2, 14), '--reserve', 'addresses');
    assert.deepEqual([await site.held(), await site.reserved()], [['10.7.0.2'], []]);
    await site.import(libvirt(2, 14), '--reserve', 'all');
    assert.deepEqual(await site.reserved(), ['10.7.0.2-10.7.0.14']);
  });

  it('--reserve none only lists the addresses, with a command that reserves them', async (t) => {
    const site = await start(t);
    const output = await site.import('IP,Notes\n10.7.0.9,its card has 10.7.0.2', '--reserve', 'none');
    assert.deepEqual(await site.reserved(), []);

    await site.run(...(/run ippool (reservation .*)/.exec(output)?.[1] ?? assert.fail(output)).split(' '));
    assert.deepEqual(await site.reserved(), ['10.7.0.2']);
  });

  it('a request with an invalid range imports nothing', async (t) => {
    const site = await start(t);
    const in_use = [{ range: '10.7.0.3' }, { range: 'printers' }, { range: '10.9.0.1', network: '10.7.0.0/28' }];
    await assert.rejects(site.client.import({ allocations: [{ ip: '10.7.0.2' }], in_use }), /2 rows are refused/);
    assert.deepEqual([await site.held(), await site.reserved()], [[], []]);
  });
});

describe('a host that is called router', () => {
  const RANGE = 'dhcp-range=10.8.0.100,10.8.0.150,255.255.255.0\n';
  const files = {
    dnsmasq: `${RANGE}dhcp-host=52:54:00:00:05:20,router,10.8.0.20`,
    'a DNS record': `${RANGE}dhcp-host=52:54:00:00:05:20,router,10.8.0.20\naddress=/gateway/10.8.0.21`,
    dhcpd:
      'subnet 10.8.0.0 netmask 255.255.255.0 {}\nhost router { hardware ethernet 52:54:00:00:05:20; fixed-address 10.8.0.20; }',
    'a table': `# Lab 10.8.0.0/24\n\n${table('Name|IP Address|MAC', 'router|10.8.0.20|52:54:00:00:05:20')}`,
  };
  for (const [name, file] of Object.entries(files)) {
    it(`the name of a host in ${name} sets no gateway`, async (t) => {
      const site = await startSite(t);
      await site.import(file);
      assert.deepEqual(await site.added('gateway'), ['10.8.0.0/24']);
      assert.deepEqual(await site.held('hostname', 'mac'), ['10.8.0.20 router 52:54:00:00:05:20']);
    });
  }
});

describe('a row that repeats an earlier row', () => {
  const HOSTS = table('Hostname|IP', 'files|10.6.0.10', 'login|10.6.0.11');

  it('a table of DNS records repeats a table of hosts without a conflict, and adds what that lacks', async (t) => {
    const site = await startSite(t);
    const file = HOSTS + table('Hostname|IP|MAC', 'FILES.lab.example|10.6.0.10|', 'login|10.6.0.11|52:54:00:00:06:11');
    for (const flags of [[], ['--strict']]) {
      assert.match(await site.import(file, ...flags), /Left out line 8: it repeats line 3/);
      assert.deepEqual(await site.held('hostname', 'mac'), ['10.6.0.10 files', '10.6.0.11 login 52:54:00:00:06:11']);
    }
  });

  it('a VM may be listed twice', async (t) => {
    const site = await startSite(t);
    await site.import('[{"vm_id":"fir","ip":"10.6.0.10"},\n{"vm_id":"fir","ip":"10.6.0.10"}]');
    assert.deepEqual(await site.held('vm_id'), ['10.6.0.10 fir']);
  });

  it('two names, two VMs, two MACs, or a lease and a longer use at one address are a conflict', async (t) => {
    const site = await startSite(t);
    for (const file of [
      HOSTS + table('Hostname|IP', 'mail|10.6.0.10'),
      'vm_id,hostname,ip\na,web,10.6.0.10\nb,web,10.6.0.10',
      'hostname,ip,mac\nweb,10.6.0.10,52:54:00:00:06:10\nweb,10.6.0.10,52:54:00:00:06:11',
      'hostname,ip,expires_at\nweb,10.6.0.10,2090-01-31\nweb,10.6.0.10,',
      'vm_id,ip,ttl\nweb,10.6.0.10,60\nweb,10.6.0.10,86400',
    ]) {
      assert.deepEqual([(await site.tryImport(file)).code, await site.held()], [1, []], file);
    }
  });
});
