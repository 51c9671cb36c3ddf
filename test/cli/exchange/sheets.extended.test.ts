import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SAVED } from '../../importer/formats/samples.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

describe('ippool import of a sheet of addresses', () => {
  for (const [what, text, held, output] of [
    [
      'the heading "IP Address" instead of "ip"',
      'IP Address,Host Name,Expires At\n10.6.0.9,fir,2035-02-01',
      ['10.6.0.9 fir 2035-02-01T00:00:00.000Z'],
    ],
    [
      'a row marked as available, and skips that row',
      'IP Address,Status\n10.6.0.8,Used\n10.6.0.9,AVAILABLE',
      ['10.6.0.8'],
      /Left out line 3: it is available/,
    ],
    [
      'an unknown status, and treats that address as in use',
      'ip,status\n10.6.0.8,spare',
      ['10.6.0.8'],
      /line 2: the status "spare" is unknown/,
    ],
    ['end_ip', 'ip,end_ip\n10.6.0.30,10.6.0.33', ['10.6.0.30 10.6.0.33']],
    ['address ranges', 'ip\n10.6.0.30 - 10.6.0.33\n10.6.0.40-44', ['10.6.0.30 10.6.0.33', '10.6.0.40 10.6.0.44']],
    ['a title line above the header', 'Lab, east\nip;hostname\n10.6.0.9;fir', ['10.6.0.9 fir'], /line 1 for a title/],
    [
      'Network and Gateway lines above the header',
      'Network,10.6.0.0/24\nGateway,10.6.0.1\n,\nIP,Host\n10.6.0.9,fir',
      ['10.6.0.9 fir'],
    ],
    ['an unescaped double quote inside a cell', 'ip,notes\n10.6.0.9,27" screen', ['10.6.0.9 27" screen']],
    ['a line break inside a cell', 'ip,notes\n10.6.0.9,"a\nb"', ['10.6.0.9 a b'], /Changed line 2/],
    ['zero-padded octets, and treats them as decimal', 'ip\n010.006.000.010', ['10.6.0.10'], /leading zeros/],
    ['a prefix length after an address', 'ip\n10.6.0.9/24', ['10.6.0.9']],
    [
      'an "owner" column, and does not use it as the VM ID',
      'ip,owner\n10.6.0.9,Sales team',
      ['10.6.0.9'],
      /columns: owner\n.*--map 'owner=vm_id'/,
    ],
    ['cells without a heading', 'ip,,\n10.6.0.9,,old', ['10.6.0.9'], /columns: #3\n/],
    ['"-" and "n/a" in cells, and treats those cells as empty', 'ip,hostname,mac\n10.6.0.9,-,n/a', ['10.6.0.9']],
    [
      'the network, gateway, and broadcast addresses, and skips them',
      'ip\n10.6.0.0\n10.6.0.1\n10.6.0.9\n10.6.0.255',
      ['10.6.0.9'],
      /line 3: 10.6.0.1 is the gateway/,
    ],
    ['headings between rows', 'ip,mac\nPrinters,\n10.6.0.9,\nIP,MAC', ['10.6.0.9'], /line 2: "Printers".*\nImported/],
    [
      "another tool's column headings, and skips a row with an invalid IP",
      'IP Address\n10.6.0.256\n10.6.0.9',
      ['10.6.0.9'],
      /Left out line 2: .*not an IP/,
    ],
  ] as const) {
    it(`import reads an address sheet with ${what}`, async (t) => {
      const site = await startSite(t);
      assert.match(await site.import(text), output ?? /Imported/);
      assert.deepEqual(await site.held('end_ip', 'vm_id', 'hostname', 'description', 'expires_at'), held);
    });
  }

  for (const [text, message, flags, held] of [
    [
      'ip,hostname,Hostname\n10.6.0.9,fir,oak',
      /two columns for hostname.*--map '#3=ignore'/,
      ['--map', '#3=ignore'],
      'fir',
    ],
    ['Osoite,Kone\n10.6.0.9,fir', /--map 'HEADING=ip'/, ['--map', 'osoite=ip', '--map', 'Kone=vm_id'], 'fir fir'],
    ['ip,hostnam\n10.6.0.9,fir', /--map 'hostnam=hostname'/, ['--map', 'hostnam=hostname'], 'fir'],
    [
      'Address,Expires\n10.6.0.9,03/04/2035',
      /line 2 .*--date-order/,
      ['--date-order', 'dmy'],
      '2035-04-03T00:00:00.000Z',
    ],
    ['ip,Expires\n10.6.0.9,2035-04-03 12:00', /--utc-offset/, ['--utc-offset', '+01:00'], '2035-04-03T11:00:00.000Z'],
  ] as const) {
    it(`import refuses a sheet with an ambiguous column or date, and accepts the sheet with ${flags.join(' ')}`, async (t) => {
      const site = await startSite(t);
      const { code, stderr } = await site.tryImport(text);
      assert.deepEqual([code, await site.held()], [1, []]);
      assert.match(stderr, message);
      await site.import(text, ...flags);
      assert.deepEqual(await site.held('vm_id', 'hostname', 'expires_at'), [`10.6.0.9 ${held}`]);
    });
  }

  it('import refuses a sheet with a bad row, and imports none of the other rows', async (t) => {
    const site = await startSite(t);
    for (const [text, message, ...flags] of [
      ['ip\n10.6.0.9\n10.6.0.16/28', /line 3: .*is a network, not an address/],
      ['ip,vm_id\n10.6.0.9,fir\n10.6.0.1,oak', /line 3: /],
      ['IP Address\n10.6.0.9\n10.6.0', /line 3: .*not an IP address/, '--strict'],
    ] as const) {
      const { code, stderr } = await site.tryImport(text, ...flags);
      assert.deepEqual([code, await site.held()], [1, []], text);
      assert.match(stderr, message);
    }
  });

  it('import refuses a --map that is malformed, or names an unknown column or field', async (t) => {
    const site = await startSite(t);
    for (const choice of ['rack=hostname', 'ip=colour', 'ip']) {
      assert.equal((await site.tryImport('ip\n10.6.0.9', '--map', choice)).code, 2, choice);
    }
  });

  it('import --skip-unnamed leaves an address free if its row has no name', async (t) => {
    const site = await startSite(t);
    const text = 'ip,hostname\n10.6.0.7,fir\n10.6.0.8,\n10.6.0.9,free';
    assert.match(await site.import(text, '--dry-run'), /line 3 and 1 more: .*--skip-unnamed[^]*3 allocations/);
    await site.import(text, '--skip-unnamed');
    assert.deepEqual(await site.held(), ['10.6.0.7']);
  });

  it('import reads a CSV file the same way whatever its encoding, separator, and date format', async (t) => {
    const site = await startSite(t);
    const separators = [',', ';', '\t', '|', ' ; '];
    const dates = ['2035-06-30', '30.06.2035', '6/30/2035', '30-Jun-2035', '2035/06/30'];
    for (const [index, save] of Object.values(SAVED).entries()) {
      const header = index % 2 === 0 ? 'IP,Description,Expires at' : 'IP ADDRESS,DESCRIPTION,EXPIRES_AT';
      const rows = `${header}\n,,\n10.6.0.${10 + index},Küche,${dates[index]}\n\n`.replaceAll(',', separators[index]!);
      await site.import(save(`Räume\n\n${rows}`));
    }
    const expected = dates.map((_, index) => `10.6.0.${10 + index} Küche 2035-06-30T00:00:00.000Z`);
    assert.deepEqual(await site.held('description', 'expires_at'), expected);
  });
});

describe('ippool import of a sheet of networks', () => {
  it('importing a list of subnets allocates nothing', async (t) => {
    const site = await startSite(t);
    await site.import('cidr,name,gateway,vlan\n10.6.0.0/24,old,10.6.0.1,6\n10.7.0.0/24,Lab east,10.7.0.1,7');
    await site.import('Network,Subnet Mask,Description\n10.8.0.0,255.255.254.0,Guests');
    await site.import('Kind, CIDR, Name\nNetwork, 10.9.0.0/24, depot');
    const added = await site.added('name', 'gateway', 'vlan', 'description');
    assert.deepEqual(added, ['10.7.0.0/24 Lab-east 10.7.0.1 7', '10.8.0.0/23 Guests', '10.9.0.0/24 depot']);
    assert.deepEqual(await site.held(), []);
  });
});

describe('ippool import of a workbook', () => {
  const sheets = {
    'Read me': [['Ask before you take an address']],
    Lab: [
      ['Lab (10.7.0.0/24)'],
      ['Gateway:', '10.7.0.1'],
      [],
      ['IP', 'Hostname', 'MAC Address', 'Expires'],
      ['010.007.000.001', 'router'],
      ['010.007.000.010', 'fir', '5254-0000-070A', new Date('2035-06-30')],
    ],
    Depot: [
      ['IP', 'Netmask', 'VM ID'],
      ['10.8.0.10', '255.255.255.128', 101],
      ['10.6.0.10', 16, 102],
    ],
    '10.9.0.0_24': [['IP'], ['10.9.0.10']],
  };

  it('import reads each sheet of a workbook, and adds the missing networks', async (t) => {
    const site = await startSite(t);
    const output = await site.import(workbookOf(sheets));
    assert.match(output, /Ignored .*sheet "Read me"/);
    assert.match(output, /10.6.0.0\/16 is not added, because it overlaps 10.6.0.0\/24/);
    assert.match(output, /no gateway for the new network 10.8.0.0\/25/);
    assert.match(output, /Left out line 5 of sheet "Lab": 10.7.0.1 is the gateway/);
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.1', '10.8.0.0/25', '10.9.0.0/24']);
    assert.deepEqual(await site.held('vm_id', 'hostname', 'mac', 'expires_at'), [
      '10.6.0.10 102',
      '10.7.0.10 fir 52:54:00:00:07:0a 2035-06-30T00:00:00.000Z',
      '10.8.0.10 101',
      '10.9.0.10',
    ]);
    assert.match(await site.import(workbookOf(sheets)), /Imported 0 networks and 0 allocations \(4 already there/);
  });

  it('no sheet of a workbook is imported if any sheet has a refused row', async (t) => {
    const site = await startSite(t);
    const { code, stdout } = await site.tryImport(workbookOf({ ...sheets, Last: [['ip'], ['192.0.2.9']] }), '--json');
    const { refused } = JSON.parse(stdout) as { refused: { sheet: string; line: number }[] };
    assert.deepEqual([code, refused.map(({ sheet, line }) => [sheet, line])], [1, [['Last', 2]]]);
    assert.deepEqual([await site.added(), await site.held()], [[], []]);
  });

  it('import refuses a workbook that is damaged or too large to read', async (t) => {
    const site = await startSite(t);
    const far = workbookOf({ Lab: '<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>' });
    assert.match((await site.tryImport(far)).stderr, /^ippool: .* spans more than the limit/);
    const large = workbookOf(sheets);
    const entry = large.indexOf('PK\x01\x02');
    large.writeUInt16LE(0, entry + 10); // not compressed
    large.writeUInt32LE(2 ** 30, entry + 24); // its unpacked size
    assert.match((await site.tryImport(large)).stderr, /^ippool: .* limit of 100 MiB when unpacked/);
    assert.match((await site.tryImport(large.subarray(0, 200))).stderr, /^ippool: .* not a valid \.xlsx workbook/);
  });
});
