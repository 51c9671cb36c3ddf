import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { reworded } from '../../../src/web/import/wording.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { startSite } from './site.ts';

const table = (...rows: string[]) =>
  ['', `|${rows[0]}|`, '|-|-|', ...rows.slice(1).map((row) => `|${row}|`), '\n'].join('\n');
const FIR = table('Hostname|IP', 'fir|10.7.0.20');
const OAK = table('Hostname|IP', 'oak|10.8.0.20');
const namedIn = (output: string) =>
  Array.from(
    output.matchAll(/line (\d+)[^:\n]*: (\S+) is (?:only mentioned|in a line that is left out)/g),
    ([, line, range]) => `${line} ${range}`,
  );

describe('ippool import of the addresses around a table', () => {
  const rows = [
    ['Lab 10.7.0.0/24'],
    ['Gateway', '10.7.0.1'],
    ['DNS', '10.7.0.2'],
    ['DHCP pool', '10.7.0.100-10.7.0.199'],
    ['Hostname', 'IP'],
    ['fir', '10.7.0.20'],
  ];
  const titles = rows.slice(0, 4).map((cells) => cells.join(': '));
  for (const [format, file] of Object.entries({
    CSV: rows.map((cells) => cells.join(',')).join('\n'),
    'a text with tabs': rows.map((cells) => cells.join('\t')).join('\r\n'),
    'a workbook': workbookOf({ Lab: rows }),
    Markdown: titles.join('\n') + FIR,
    'a table with borders': `${titles.join('\n')}\n+--+--+\n| Hostname | IP |\n+--+--+\n| fir | 10.7.0.20 |\n+--+--+`,
  })) {
    it(`import names the unused address and range above the table in ${format}`, async (t) => {
      const site = await startSite(t);
      assert.deepEqual(namedIn(await site.import(file)), ['3 10.7.0.2', '4 10.7.0.100-10.7.0.199']);
      assert.deepEqual([await site.added('gateway'), await site.held()], [['10.7.0.0/24 10.7.0.1'], ['10.7.0.20']]);
    });
  }

  it('import names a range in any usual spelling, and no address that is imported or that no VM can get', async (t) => {
    const site = await startSite(t);
    for (const [text, ...named] of [
      ['Pool 10.6.0.100 – 199.', '10.6.0.100-10.6.0.199'],
      ['DHCP: .100 - .199, DNS .2', '10.6.0.100-10.6.0.199', '10.6.0.2'],
      ['Phones are between 10.6.0.100 and 10.6.0.199', '10.6.0.100-10.6.0.199'],
      ['DHCP range | 10.6.0.100 | 10.6.0.199', '10.6.0.100-10.6.0.199'],
      ['DHCP 10.6.0.2 to 10.6.0.254', '10.6.0.2-10.6.0.254'],
      ['VIPs 10.6.0.240/28', '10.6.0.240/28'],
      ['DNS 10.6.0.2 - 2nd is 10.6.0.3/24, or 10.6.0.2 again', '10.6.0.2', '10.6.0.3'],
      ['[NAS](http://10.6.0.9:5000/)', '10.6.0.9'],
      ['DHCPv6 fd00:6::100-1ff, DNS fd00:6::53 - backup', 'fd00:6::100-fd00:6::1ff', 'fd00:6::53'],
      ['Gateway 10.6.0.1, mask 255.255.255.0, broadcast 10.6.0.255, usable 10.6.0.1-10.6.0.254'],
      ['Part of 10.0.0.0/8. DNS is 10.6.0.20 or 9.9.9.9. Saved at 10:15:00 by 52:54:00:12:34:56'],
    ] as [string, ...string[]][]) {
      const page = `# 10.6.0.0/24 fd00:6::/64\n${text}${table('Hostname|IP', 'fir|10.6.0.20', 'oak|fd00:6::20')}`;
      assert.deepEqual(
        namedIn(await site.import(page, '--dry-run', '--reserve', 'all')),
        named.map((each) => `2 ${each}`),
        text,
      );
    }
  });

  it('import names the addresses in headings between rows, in notes below them, and in skipped sheets', async (t) => {
    const site = await startSite(t);
    const Lab = [['Hostname', 'IP'], ['Lab 10.7.0.0/24, DNS 10.7.0.2'], ['fir', '10.7.0.20'], ['Keep 10.7.0.40 free']];
    const output = await site.import(
      workbookOf({
        Info: [
          ['Contact', 'Ann'],
          ['NTP', '10.7.0.3'],
        ],
        Lab,
      }),
    );
    assert.deepEqual(namedIn(output), ['2 10.7.0.3', '2 10.7.0.2', '4 10.7.0.40']);
    assert.match(output, /line 4 of sheet "Lab": 10.7.0.40/);
  });

  it('import names a network of the text that has no rows, unless ippool has it', async (t) => {
    const site = await startSite(t);
    const output = await site.import(`Subnets: 10.6.0.0/24, 10.7.0.0/24, 10.9.0.0/24, all in 10.0.0.0/8${FIR}`);
    assert.deepEqual(namedIn(output), ['1 10.9.0.0/24']);
    assert.match(output, /run ippool network add 10.9.0.0\/24\n/);
  });

  it('import does not take a table for a title because its header has full-width letters', async (t) => {
    const site = await startSite(t);
    await site.import('ＩＰ,Hostname\n10.6.0.5,fir\n\nIP,Hostname\n10.6.0.6,oak');
    assert.deepEqual(await site.held(), ['10.6.0.5', '10.6.0.6']);
  });

  it('the advised commands keep mentioned addresses from VMs, and the console names its own controls', async (t) => {
    const site = await startSite(t);
    const output = await site.import('DNS,10.6.0.2\nDHCP,10.6.0.3-99\nHostname,IP\nfir,10.6.0.20', '--reserve', 'none');
    const notes = output.split('\n').filter((line) => line.includes('only mentioned'));
    for (const note of notes) {
      const command = note.replace(/.* ippool /, '');
      assert.equal((await site.run(...command.split(' '))).code, 0, command);
      assert.match(reworded(note), /"Reserve a range" on the page of the network 10.6.0.0\/24$/);
    }
    assert.equal((await site.run('allocate', '--vm', 'oak', '--quiet')).stdout, '10.6.0.100\n');
  });

  it('allocate --from warns of an address in the text of a page', async (t) => {
    const site = await startSite(t);
    const { stderr } = await site.run('allocate', '--from', site.write(`${table('vm_id|ip', 'a|10.6.0.5')}b 10.6.0.6`));
    assert.match(stderr, /Ignored line 6: it has an address/);
  });
});

describe('ippool import of the networks above tables', () => {
  const BOTH = ['10.7.0.0/24', '10.8.0.0/24'];
  const settings = table(
    'Setting|Value',
    'Network|lab',
    'Subnet|`10.7.0.0/24`',
    '**Gateway**|10.7.0.1',
    'Proxy|10.7.0.8',
  );
  for (const [what, file, added] of [
    [
      'the nearest heading, below an overview',
      `Subnets: ${BOTH.join(' and ')}\n## A (${BOTH[0]})${FIR}## B (${BOTH[1]})${OAK}`,
      BOTH,
    ],
    ['an overview, if the headings name none', `Subnets: ${BOTH.join(' and ')}\n## A${FIR}## B${OAK}`, BOTH],
    [
      'the nearest heading, not the site or a part',
      `# 10.0.0.0/8\n## A 10.7.0.0/16\nVIPs: 10.7.0.16/28${FIR}`,
      ['10.7.0.0/16'],
    ],
    ['the text, not a firewall rule', `## A\nIt has 10.7.0.0/24.\n### Firewall\nAllow 10.0.0.0/8${FIR}`, [BOTH[0]]],
    ['a heading above another table', `## A 10.7.0.0/24${table('Job|Day', 'full|1')}### Hosts${FIR}`, [BOTH[0]]],
    ['a table of settings', `# Lab${settings}## VMs${FIR}`, ['10.7.0.0/24 10.7.0.1']],
    [
      'a heading with IPv4 and IPv6',
      `# 10.7.0.0/24, fd00:7::/64${table('IPv4|IPv6', '10.7.0.5|fd00:7::5')}`,
      [BOTH[0], 'fd00:7::/64'],
    ],
    ['the title of a sheet that also has a pool', 'Lab 10.7.0.0/24\nDHCP,10.7.0.128/25\nip\n10.7.0.200', [BOTH[0]]],
    [
      'the rows above each table of a sheet',
      'A 10.7.0.0/24\nIP,Name\n10.7.0.20,fir\n\nB 10.8.0.0/24\nGateway,10.8.0.1\n\nIP,Name\n10.8.0.20,oak',
      [BOTH[0], '10.8.0.0/24 10.8.0.1'],
    ],
  ] as const) {
    it(`import takes the network from ${what}`, async (t) => {
      const site = await startSite(t);
      assert.doesNotMatch(await site.import(file), /overlaps|no known heading/);
      assert.deepEqual(await site.added('gateway'), added);
    });
  }

  it('import leaves the choice to the user if the networks of a text overlap, or are very large', async (t) => {
    const site = await startSite(t);
    for (const text of ['It was 10.7.0.0/24, and is 10.7.0.0/25', 'We use 10.7.0.0/16 and 192.168.0.0/16']) {
      assert.match((await site.tryImport(text + FIR)).stderr, /--add-network 10.7.0.0\/24/);
    }
  });

  it('--add-network takes precedence over one of several networks in a text', async (t) => {
    const site = await startSite(t);
    const output = await site.import(`We use 10.7.0.0/22 and 10.8.0.0/22${FIR}`, '--add-network', '10.7.0.0/24');
    assert.deepEqual([await site.added(), output.includes('overlaps')], [['10.7.0.0/24'], false]);
  });

  it('import reads hosts that are named like settings as data', async (t) => {
    const site = await startSite(t);
    await site.import(
      'Hostname,IP\nA 10.7.0.0/24\ndns,10.7.0.2\n\nIP,Name\n10.7.0.20,fir\nB 10.8.0.0/24\n10.8.0.2,dns',
    );
    await site.import(table('Device|IP', 'gateway|10.6.0.254') + FIR);
    assert.deepEqual(await site.held(), ['10.6.0.254', '10.7.0.2', '10.7.0.20', '10.8.0.2']);
  });

  it('import reads such hosts as data even directly above a header, among real settings', async (t) => {
    const site = await startSite(t);
    const block = 'B 10.8.0.0/24\ndns1,10.8.0.2/24\nNetmask,255.255.255.0\nDHCP,10.8.0.3-19\nVLAN,8';
    await site.import(`Name,IP\nfir,10.6.0.20\n${block}\nName,IP\noak,10.8.0.20`);
    assert.deepEqual(await site.held('hostname'), ['10.6.0.20 fir', '10.8.0.2 dns1', '10.8.0.20 oak', '10.8.0.3 DHCP']);
  });

  it('import warns of a table of devices under unknown headings, even if one is named like a setting', async (t) => {
    const site = await startSite(t);
    const devices = table('Gerät|Wo', 'Router|10.9.0.1', 'nas|10.9.0.9');
    assert.match(await site.import(`# 10.7.0.0/24${FIR}${devices}`), /table at line 7: it contains addresses/);
  });

  it("import sets the title's gateway of another program's file, and reports the VM that has it", async (t) => {
    const site = await startSite(t);
    const output = await site.import('A 10.7.0.0/24\nGateway,10.7.0.1\nIP Address,VM\n10.7.0.1,edge\n10.7.0.20,fir');
    assert.match(output, /Left out line 4: .*gateway/);
    assert.deepEqual([await site.added('gateway'), await site.held()], [['10.7.0.0/24 10.7.0.1'], ['10.7.0.20']]);
  });

  it('import keeps the row of a VM that has the gateway of the title, and says how to set the gateway', async (t) => {
    const site = await startSite(t);
    const output = await site.import(`# 10.7.0.0/24\n- **Gateway:** 10.7.0.1${table('VM|IP', 'edge|10.7.0.1')}`);
    assert.match(output, /gateway 10.7.0.1 is not set, because a VM or a range has[^]*If 10.7.0.1 is the router/);
    assert.deepEqual([await site.added('gateway'), await site.held('vm_id')], [['10.7.0.0/24'], ['10.7.0.1 edge']]);
  });
});
