import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fixture } from '../../importer/formats/samples.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

describe('ippool import of a subnet plan', () => {
  it('importing a spreadsheet of subnets creates the networks, and allocates none of their addresses', async (t) => {
    const site = await startSite(t);
    const plan = fixture('01-subnet-plan-with-range.csv');
    assert.match(await site.import(plan), /list of networks.*--map 'IP Range=ip'/);
    assert.deepEqual([await site.added('gateway', 'vlan'), await site.held()], [['10.20.1.0/24 10.20.1.1 10'], []]);
    assert.match(await site.import(plan), /1 already there/);
    assert.equal((await site.run('allocate', '--vm', 'fir', '-c', '10.20.1.0/24', '-q')).stdout, '10.20.1.2\n');
  });

  it('import reads the usual notations of an address range', async (t) => {
    const site = await startSite(t);
    const ends = ['-250', ' - .250', ' – N.250', '—N.250', ' to N.250', '..N.250', ' ~ N.250'];
    const cells = [...ends.map((end) => `N.10${end}`), '.10 - .250', 'N.010-N.250'];
    const rows = cells.map((cell, at) => `N.0/24,${cell}`.replaceAll('N', `10.7.${at}`));
    await site.import(['Subnet,IP Range', ...rows, 'fd00:7::/64,fd00:7::10 - ::ff'].join('\n'));
    const expected = cells.map((_, at) => 'N.0/24 N.10-N.250'.replaceAll('N', `10.7.${at}`));
    assert.deepEqual(await site.added('ranges'), [...expected, 'fd00:7::/64 fd00:7::10-fd00:7::ff']);
  });

  for (const text of [
    'Network,Netmask,Start IP,End IP\n10.7.0.0,255.255.255.0,10.7.0.2,10.7.0.254',
    'Prefix,First IP,Last IP,Count\n10.7.0.0/24,10.7.0.2,10.7.0.254,253',
    'Interface,CIDR,Start Address,End Address\nVlan7,10.7.0.0/24,10.7.0.2,10.7.0.254',
    'Subnet,IP Range,\n10.7.0.0/24,10.7.0.2,10.7.0.254',
  ]) {
    it(`import creates a network and its allocatable range from a spreadsheet with the header "${text.split('\n')[0]}"`, async (t) => {
      const site = await startSite(t);
      await site.import(text);
      assert.deepEqual([await site.added('ranges'), await site.held()], [['10.7.0.0/24 10.7.0.2-10.7.0.254'], []]);
    });
  }

  it('import still adds a subnet as a network or container if the address range in its row is invalid', async (t) => {
    const site = await startSite(t);
    const rows = ['10.7.0.0/16,10.7.0.1-255.254', '10.7.1.0/24,tbd', '10.7.2.0/24,10.7.3.1-9'];
    assert.match(await site.import(['Subnet,IP Range', ...rows].join('\n')), /line 3: without "tbd"/);
    assert.deepEqual(await site.added('kind'), ['10.7.0.0/16 container', '10.7.1.0/24 network', '10.7.2.0/24 network']);
  });

  for (const [what, rows, held, ...flags] of [
    ['a small range', '10.7.0.0/24,10.7.0.10-19,Printers', ['10.7.0.10 10.7.0.19']],
    ['the upper part of a network', '10.7.0.0/24,10.7.0.50-250,VPN clients', ['10.7.0.50 10.7.0.250']],
    [
      'a range in a column that --map assigns to the field "ip"',
      '10.7.0.0/24,10.7.0.2-254,',
      ['10.7.0.2 10.7.0.254'],
      '--map',
      'IP Range=ip',
    ],
    [
      'several ranges of a network',
      '10.7.0.0/24,10.7.0.2-9,Switches\n10.7.0.0/24,10.7.0.20-220,Desks',
      ['10.7.0.2 10.7.0.9', '10.7.0.20 10.7.0.220'],
    ],
  ] as const) {
    it(`when importing a spreadsheet of subnets, ippool treats ${what} as addresses in use`, async (t) => {
      const site = await startSite(t);
      await site.import(`Subnet,IP Range,Notes\n${rows}`, ...flags);
      assert.deepEqual(await site.held('end_ip'), held);
    });
  }

  for (const text of [
    'Subnet,IP Range,Purpose\n10.6.0.0/24,10.6.0.2-254,DHCP pool',
    'Subnet,Start IP,End IP,Type\n10.6.0.0/24,10.6.0.2,10.6.0.254,Dynamic',
    'DHCP scopes\nSubnet,IP Range\n10.6.0.0/24,10.6.0.2-254',
    'IP Range,Type\n10.6.0.2-254,DHCP',
  ]) {
    it(`import asks before it reserves a whole network that the table gives to DHCP (first line: "${text.split('\n')[0]}")`, async (t) => {
      const site = await startSite(t);
      assert.match((await site.tryImport(text)).stderr, /--reserve addresses.*--reserve all/);
      await site.import(text, '--reserve', 'all');
      await assert.rejects(site.client.allocations.create({ network: 'default', vm_id: 'fir' }), {
        code: 'pool_exhausted',
      });
    });
  }

  for (const text of ['IP Range,Status\n10.6.0.2-254,in use', 'ip,hostname\n10.6.0.2-254,vpn']) {
    it(`import marks an address range as in use if the table labels it as taken (first line: "${text.split('\n')[0]}")`, async (t) => {
      const site = await startSite(t);
      await site.import(text);
      assert.deepEqual(await site.held('end_ip'), ['10.6.0.2 10.6.0.254']);
    });
  }

  it('ippool does not allocate from a range that an imported spreadsheet of subnets labels as DHCP', async (t) => {
    const site = await startSite(t);
    const text = 'Subnet,IP Range,Use\n10.7.0.0/24,10.7.0.1-200,DHCP\n10.7.1.0/24,10.7.1.10-250,"Servers, no DHCP"';
    assert.match(await site.import(text), /line 2 .*in use.*excluded/);
    assert.equal((await site.run('allocate', '--vm', 'fir', '-c', '10.7.0.0/24', '-q')).stdout, '10.7.0.201\n');
    assert.deepEqual(await site.added('ranges'), ['10.7.0.0/24', '10.7.1.0/24 10.7.1.10-10.7.1.250']);
  });

  it('import reads a column named "Host Range" as the network\'s allocatable range only if the user assigns the column with --map', async (t) => {
    const site = await startSite(t);
    const text = 'Subnet,Host Range\n10.7.0.0/24,10.7.0.10-200';
    assert.match(await site.import(text), /--map 'Host Range=ranges'/);
    await site.import('ip\n10.7.0.2');
    await site.import(text.replaceAll('.7.', '.8.'), '--map', 'Host Range=ranges');
    assert.deepEqual(await site.added('ranges'), ['10.7.0.0/24', '10.8.0.0/24 10.8.0.10-10.8.0.200']);
  });

  it('import treats a small IP range listed beside a subnet as addresses in use, and explains how to make it the allocatable range instead', async (t) => {
    const site = await startSite(t);
    const text = 'Network,IP Range\n10.6.0.0/24,10.6.0.10-19';
    assert.match(await site.import(text, '--dry-run'), /counts as in use.*--map 'IP Range=ranges'/);
    await site.import(text.replaceAll('.6.', '.7.'), '--map', 'IP Range=ranges');
    assert.deepEqual(await site.added('ranges'), ['10.7.0.0/24 10.7.0.10-10.7.0.19']);
  });

  it('import skips a row whose IP range covers an entire network, but accepts the row if its status is "reserved"', async (t) => {
    const site = await startSite(t);
    for (const text of ['Name,IP Range\nLab,10.6.0.2-254', 'Lab 10.7.0.0/24\nIP,Notes\n10.7.0.1-254,Lab']) {
      assert.match(await site.import(text), /Left out line \d: the range \S+ would take the whole network/);
    }
    assert.deepEqual(await site.held(), []);
    assert.match(await site.import('IP Range\n10.6.0.10-250', '--dry-run'), /line 2 .*takes most of the network/);
    assert.match(await site.import('IP Range,Status\n10.6.0.2-254,reserved'), /line 2 .*takes the whole network/);
    assert.deepEqual(await site.held('end_ip'), ['10.6.0.2 10.6.0.254']);
  });
});

describe('ippool import of several columns of addresses', () => {
  it('import gives a host its IPv4 and IPv6 addresses from two columns', async (t) => {
    const site = await startSite(t);
    for (const cidr of ['10.0.1.0/24', 'fd00:1::/64']) await site.client.networks.add({ cidr });
    await site.import(fixture('03-ipv4-and-ipv6.csv'));
    await site.import(
      'VM,IPv6 Address,IP Address,Netmask\nfir,fd00:1::6,10.0.1.6,24\noak,fd00:1::7,,\nash,-,10.0.1.8,24',
    );
    assert.deepEqual(await site.held('vm_id', 'hostname'), [
      '10.0.1.5 alder',
      '10.0.1.6 fir fir',
      '10.0.1.8 ash ash',
      'fd00:1::5 alder',
      'fd00:1::6 fir fir',
      'fd00:1::7 oak oak',
    ]);
  });

  it("if a row's second address is invalid or outside every network, import takes only the row's first address", async (t) => {
    const site = await startSite(t);
    const text = 'ip,ipv6\n10.6.0.5,fd00:9::5\n10.6.0.6,fd00::x';
    assert.equal((await site.tryImport(text, '--strict')).code, 1);
    assert.match(await site.import(text), /line 2: without its second address fd00:9::5.*\n.*line 3: without.*fd00::x/);
    assert.deepEqual(await site.held(), ['10.6.0.5', '10.6.0.6']);
  });

  it("if one row lists an address as secondary and a later row as primary, import assigns the address to the later row's VM", async (t) => {
    const site = await startSite(t);
    await site.import('ip,vm_id,Secondary IP\n10.6.0.5,fir,10.6.0.6\n10.6.0.6,oak,10.6.0.5\n10.6.0.7,ash,10.6.0.8');
    assert.deepEqual(await site.held('vm_id'), ['10.6.0.5 fir', '10.6.0.6 oak', '10.6.0.7 ash', '10.6.0.8']);
  });

  it('import warns about addresses in the fields that it ignores in a JSON file or an Ansible inventory', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import('[{"ip":"10.6.0.5","ipv6":"fd00::5"}]'), /"ipv6" contains addresses/);
    const inventory = '[web] # front\nfir ansible_host=10.6.0.6 ip=10.6.0.6 ilo="10.6.0.106"';
    assert.deepEqual((await site.import(inventory)).match(/Left out.*/g), [
      'Left out line 2: 10.6.0.106 in the variable ilo is not imported: only ansible_host is read',
    ]);
    assert.deepEqual(await site.held('hostname'), ['10.6.0.5', '10.6.0.6 fir']);
  });

  it('import warns if an unrecognized column contains IP addresses, and suggests the --map option that imports the column', async (t) => {
    const site = await startSite(t);
    const text = 'IP,iLO,Firmware,Wildcard\n10.6.0.5,10.6.0.105,2.81,255.0.0.0';
    assert.deepEqual((await site.import(text)).match(/".*" contains addresses.*/g), [
      `"iLO" contains addresses, which are not imported. If they are in use, add --map 'iLO=second_ip'`,
    ]);
    assert.doesNotMatch(await site.import(text, '--map', 'iLO=ignore'), /contains addresses/);
    await site.import(text, '--map', 'iLO=second_ip');
    assert.deepEqual(await site.held(), ['10.6.0.105', '10.6.0.5']);
  });

  it('importing a list of networks warns if an unrecognized column contains an address range', async (t) => {
    const site = await startSite(t);
    const text = 'Subnet,DHCP\n10.7.0.0/24,10.7.0.100 to 200';
    assert.match(await site.import(text, '--dry-run'), /contains addresses.*count as in use[^]*Reserved line 2/);
    await site.import(text, '--map', 'DHCP=excluded');
    assert.deepEqual(await site.added('excluded'), ['10.7.0.0/24 10.7.0.100-10.7.0.200']);
  });

  it('import warns if a worksheet has addresses but no header row, or lists a gateway that is not set on the network in ippool', async (t) => {
    const site = await startSite(t);
    const Lab = [
      ['IP', 'Gateway'],
      ['10.6.0.5', '10.6.0.254'],
    ];
    const output = await site.import(workbookOf({ Lab, Old: [['fir', '10.6.0.9']] }));
    assert.match(output, /"Old": it has no header: add a first row/);
    assert.match(output, /network update 10.6.0.0\/24 --gateway 10.6.0.254/);
  });
});

describe('ippool import of a file without a usable row', () => {
  it('importing a file without a usable row prints a warning, but keeps exit code 0 and the usual summary', async (t) => {
    const site = await startSite(t);
    for (const text of ['IP Address\n10.6.0.256', 'IP Address\n192.0.2.9', 'ip,hostname', '127.0.0.1 localhost']) {
      const { code, stdout, stderr } = await site.tryImport(text);
      assert.equal(code, 0);
      assert.match(stdout, /^Imported 0 networks and 0 allocations.*\n$/m);
      assert.match(stderr, /Warning: .*Nothing is imported: no row was understood.*\n$/);
    }
    assert.match((await site.tryImport('ip', '--json', '--dry-run')).stderr, /^\{"warning":".*no row was understood/);
  });

  it('repeating an import does not print the warning that no row was understood', async (t) => {
    const site = await startSite(t);
    for (const text of ['ip\n10.6.0.5', 'cidr\n10.7.0.0/24', 'subnet 10.8.0.0 netmask 255.255.255.0 {}']) {
      await site.import(text);
      assert.doesNotMatch(await site.import(text), /no row was understood/);
    }
  });
});
