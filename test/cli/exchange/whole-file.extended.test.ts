import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Random, SEED } from '../../faults/random.ts';
import { CONFIGURATIONS } from '../../importer/formats/samples.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { sized } from '../../support/size.ts';
import { startSite } from './site.ts';

const table = (header: string, ...rows: string[]) =>
  `|${header}|\n|-|-|\n${rows.map((row) => `|${row}|\n`).join('')}\n`;
const mentionedIn = (output: string) =>
  Array.from(output.match(/\S+(?= is only mentioned| is in a line that is left out)/g) ?? []).sort();
const MACHINES = table('Name|IP Address', 'fir|10.6.0.10', 'oak|10.6.0.11');

describe('ippool import accounts for the whole file', () => {
  it('import names the addresses in notes, and changes no row, even with --strict', async (t) => {
    const site = await startSite(t);
    const file =
      'Name,IP Address,Notes\nfir,10.6.0.10,"its card has 10.6.0.2\nsince May"\noak,10.6.0.11,leases 10.6.0.100-199';
    const output = await site.import(file, '--strict');
    assert.deepEqual(mentionedIn(output), ['10.6.0.100-10.6.0.199', '10.6.0.2']);
    assert.match(output, /Changed line 2: the lines .* are joined\n.* \(the row itself is kept\)/);
    assert.deepEqual(await site.held('hostname'), ['10.6.0.10 fir', '10.6.0.11 oak']);
  });

  it("import advises a gateway from a row's note, but does not set it", async (t) => {
    const site = await startSite(t);
    const output = await site.import('IP,Netmask,Notes\n10.7.0.10,/24,the gateway is 10.7.0.1');
    assert.match(output, /network update 10.7.0.0\/24 --gateway 10.7.0.1/);
    assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24']);
  });

  it('import names an address that is also the end of a usable range, or follows a label', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: 'fd00:6::/64' });
    const file = 'Usable 10.6.0.2-10.6.0.254\nIP,Notes\n10.6.0.10,DNS 10.6.0.2 card:fd00:6::5';
    assert.deepEqual(mentionedIn(await site.import(file)), ['10.6.0.2', 'fd00:6::5']);
  });

  it("import names nothing in comments, free or expired rows, unselected sheets, a plan's ranges, or exports", async (t) => {
    const site = await startSite(t);
    await site.import('ip,description\n10.6.0.30,see 10.6.0.2');
    await site.client.networks.update('default', { description: 'see 10.6.0.2' });
    for (const [file, ...flags] of [
      ['10.6.0.10 fir # 10.6.0.2\n10.6.0.11 oak'],
      [CONFIGURATIONS.dnsmasq],
      [CONFIGURATIONS.libvirt],
      ['IP,Status,Expires\n10.6.0.2,free,\n10.6.0.3,used,2001-01-01T00:00:00Z'],
      ['IP,Name\n10.6.0.2,', '--skip-unnamed'],
      ['IP\tMAC\tVLAN\n10.6.0.5\t-\t20'],
      ['Subnet,Gateway,Start IP,End IP\n10.7.0.0/24,10.7.0.1,10.7.0.10,10.7.0.250'],
      [workbookOf({ New: [['IP'], ['10.6.0.10']], Old: [['IP'], ['10.6.0.2']] }), '--sheet', 'New'],
      [(await site.run('export', '--format', 'csv')).stdout],
      [(await site.run('export', '--networks')).stdout],
      [readFileSync(new URL('earlier/export.json', import.meta.url))],
    ] as [string | Buffer, ...string[]][]) {
      assert.doesNotMatch(await site.import(file, '--dry-run', ...flags), /only mentioned|no gateway/, String(file));
    }
  });

  it('import reserves an address in one VRF although a row imports it into another', async (t) => {
    const site = await startSite(t);
    const red = await site.client.networks.add({ cidr: '10.7.0.0/24', vrf: 'red' });
    const blue = await site.client.networks.add({ cidr: '10.7.0.0/24', vrf: 'blue' });
    const rows = [
      ['10.7.0.10', 'red', ''],
      ['10.7.0.11', 'red', 'backup of 10.7.0.10'],
      ['10.7.0.12', 'blue', 'its card has 10.7.0.11'],
    ];
    const json = JSON.stringify(
      rows.map(([ip, vrf]) => ({ ip, vrf })),
      null,
      2,
    );
    assert.deepEqual(mentionedIn(await site.import(json, '--dry-run')), []);

    await site.import(['IP,VRF,Notes', ...rows, '10.7.0.10:8006,blue,'].join('\n'), '--no-strict');
    const reservedIn = async (id: string) =>
      (await site.client.networks.reservations(id)).map(({ range }) => range).sort();
    assert.deepEqual([await reservedIn(red.id), await reservedIn(blue.id)], [[], ['10.7.0.10', '10.7.0.11']]);
  });

  it('import warns of each new network without a gateway, unless the file says none', async (t) => {
    const site = await startSite(t);
    for (const file of [
      table('Name|Subnet', 'old|10.6.0.0/24', 'office|10.7.0.0/24', 'shop|10.8.0.0/24'),
      'Subnet,Gateway\n10.0.0.0/8,\n10.7.0.0/24,\n10.8.0.0/24,ask Ann\n10.9.0.0/24,none\n10.10.0.0/24,10.10.0.1',
      '{"networks":[{"cidr":"10.7.0.0/24"},{"cidr":"10.8.0.0/24","vrf":"blue"}]}',
    ]) {
      const output = await site.import(file, '--dry-run');
      assert.deepEqual(
        output.match(/(?<=no gateway for the new network )[^:]+/g),
        ['10.7.0.0/24', '10.8.0.0/24'],
        file,
      );
    }
  });

  it('import prints no note on a total, a repeated header, or a row without data', async (t) => {
    const site = await startSite(t);
    const { stdout } = await site.tryImport('Name,IP,Rack\nfir,10.6.0.10,1\nName,IP,Rack\n,,2\nTotal,1,');
    assert.equal(stdout, 'Imported 0 networks and 1 allocation\n');
  });

  it('import --json lists a total, a repeated header, and a row without data as left out', async (t) => {
    const site = await startSite(t);
    const { stdout } = await site.tryImport('Name,IP,Rack\nfir,10.6.0.10,1\nName,IP,Rack\n,,2\nTotal,1,', '--json');
    const { left_out } = JSON.parse(stdout) as { left_out: { line: number }[] };
    assert.deepEqual(
      left_out.map(({ line }) => line),
      [3, 4, 5],
    );
  });

  it('import reads through the escapes of JSON and Markdown', async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: 'fd00:6::/64' });
    const notes = String.raw`peers:\nfd00:6::5 10.6.0.64\/28 10.6.0.100\u2013110 \u201910.6.0.7`;
    const json = await site.import(`[{"ip":"10.6.0.10","notes":"${notes}"}]`);
    assert.deepEqual(mentionedIn(json), ['10.6.0.100-10.6.0.110', '10.6.0.64/28', '10.6.0.7', 'fd00:6::5']);

    const page = await site.import(table('IP|Notes', String.raw`10.6.0.11|10\.6.0.21, 10.6.0.30 \- 40`));
    assert.deepEqual(mentionedIn(page), ['10.6.0.21', '10.6.0.30-10.6.0.40']);
  });

  it('import names the owner of a mentioned address, which cannot be reserved', async (t) => {
    const site = await startSite(t);
    await site.run('allocate', '--ip', '10.6.0.53', '--vm', 'dns');
    const output = await site.import('IP,Notes\n10.6.0.10,asks 10.6.0.53 and 10.6.0.54');
    assert.match(output, /10.6.0.53 is only mentioned.*already allocated to dns/);
    assert.deepEqual(output.match(/(?<=Reserved line 2: )\S+/g), ['10.6.0.54']);
  });

  it('import accepts a list of networks with the container ::/0', async (t) => {
    const site = await startSite(t);
    await site.import('cidr,name\n::/0,all\nfd00:7::/64,lab');
    assert.deepEqual(await site.added(), ['::/0', 'fd00:7::/64']);
  });

  it('import says that a sheet moves a VM to another hypervisor', async (t) => {
    const site = await startSite(t);
    await site.client.ip.allocate({ vm_id: 'fir', host: 'hv1' });
    const file = 'VM,IP Address,Hypervisor\nfir,10.6.0.2,HV2';
    assert.match(await site.import(file), /it moves fir from the hypervisor hv1 to HV2/);
    assert.doesNotMatch(await site.import(file), /it moves/);
    assert.match(await site.import('[{"vm_id":"fir","ip":"10.6.0.2","host":"hv3"}]'), /it moves fir .* to hv3/);
    assert.deepEqual(await site.held('host'), ['10.6.0.2 hv3']);
  });

  it('import says that a lease stays as it is, and its advice changes the lease', async (t) => {
    const site = await startSite(t);
    await site.run('allocate', '--ip', '10.6.0.40', '--hostname', 'loan', '--ttl', '1h');
    await site.run('allocate', '--ip', '10.6.0.41', '--hostname', 'own');
    const before = await site.held('expires_at');
    const rows = ['loan,10.6.0.40', 'own,10.6.0.41', 'new,10.6.0.42'].map((row) => `${row},2035-01-01T00:00:00Z`);
    const file = ['Name,IP Address,Expires', ...rows].join('\n');

    const output = await site.import(file);
    assert.match(output, /the lease of 10.6.0.40 still ends at .*\n.*10.6.0.41 stays permanent/);
    assert.deepEqual((await site.held('expires_at')).slice(0, 2), before);
    assert.doesNotMatch(await site.import(file), /10.6.0.42/);

    const [advice = ''] = /renew .* --ttl/.exec(output) ?? [];
    await site.run(...advice.split(' '), '30d');
    assert.notEqual((await site.held('expires_at'))[0], before[0]);
  });
});

describe('ippool import --no-strict', () => {
  const OWN = 'ip,vm_id\n10.6.0.10,fir\n10.6.0.11,oak\n';
  for (const [what, file, listed] of [
    [
      'a remark for a MAC',
      table('Name|IP|MAC', 'fir|10.6.0.10|', 'oak|10.6.0.11|see the sticker'),
      /line 4: without mac/,
    ],
    [
      'networks that have only names',
      MACHINES + table('Network|Gateway', 'office|10.6.0.9'),
      /"office" is not a network.*\n.*10.6.0.9/,
    ],
    ['an invalid address', `${OWN}10.6.0.999,ash`, /line 4: "10.6.0.999"/],
    ['a row with too many cells', `${OWN}10.6.0.12,ash,old`, /line 4: it has more cells.*\n.*10.6.0.12/],
    ['a VM whose address is taken', 'VM,IPv4\nfir,10.6.0.10\noak,10.6.0.11\nash,10.6.0.11', /Left out line 4/],
    [
      'a second VM of the same name',
      'VM,IP,Hypervisor\nfir,10.6.0.10,a\noak,10.6.0.11,a\noak,10.6.0.12,b',
      /two VMs.*\n.*10.6.0.12/,
    ],
    [
      'a table with a heading twice',
      MACHINES + table('IP|Notes|Notes', '10.6.0.12|a|b'),
      /table at line 6[^]*10.6.0.12/,
    ],
    [
      'invalid items in JSON',
      '[{"ip":"10.6.0.10"},{"ip":"10.6.0.11"},\n7,\n{"network":"default","vm_id":"a b"}]',
      /line 2.*\n.*line 3/,
    ],
  ] as const) {
    it(`the refusal of ${what} names --no-strict, which imports the rest`, async (t) => {
      const site = await startSite(t);
      const { code, stderr } = await site.tryImport(file);
      assert.match(stderr, /ippool import FILE --no-strict/);
      assert.deepEqual([code, await site.held()], [1, []]);

      assert.match(await site.import(file, '--no-strict'), listed);
      assert.deepEqual(await site.held(), ['10.6.0.10', '10.6.0.11']);
    });
  }

  it('--no-strict gives a stored VM no address of another VM with the same name', async (t) => {
    const site = await startSite(t);
    await site.client.ip.allocate({ vm_id: 'fir', host: 'hv1' });
    const output = await site.import(
      'VM,NIC,IP,Hypervisor\nfir,eth1,10.6.0.10,hv2\nfir,eth2,10.6.0.11,hv2',
      '--no-strict',
    );
    assert.deepEqual([mentionedIn(output), await site.held('host')], [['10.6.0.10', '10.6.0.11'], ['10.6.0.2 hv1']]);
  });
});

describe('an address that is planted anywhere in a file', () => {
  const SHEET =
    'Our lab\nName,IP Address,MAC,Notes,Rack\nfir,10.6.0.10,,a note,1\nPrinters,,,,\noak,10.9.0.11,,,2\nTotal,2,,,\n';
  const JSON_ROWS = {
    networks: [{ cidr: '10.7.0.0/24', description: 'a lab' }],
    allocations: [{ ip: '10.6.0.10', description: 'in the rack', other: ['a b c'] }],
  };
  const uncommented = (text: string) => text.replaceAll(/(?<!\w)(?:#|\/\/).*|\/\*.*\*\/|<!--.*-->/g, '');
  /** In the workbooks, `@` separates the sheets. */
  const FILES = {
    CSV: SHEET,
    'a text with tabs': SHEET.replaceAll(',', '\t'),
    'a list of networks': 'Subnet,Name,Gateway,DNS,Notes\n10.7.0.0/24,lab,10.7.0.1,,a note\n',
    Markdown: `# Lab\n${table('Name|IP Address', '[fir](a link)|10.6.0.10')}Some text\n\n${table('Job|Day', 'full|1')}The end`,
    'a table with borders': '+--+--+\n| Name | IP |\n+--+--+\n| fir | 10.6.0.10 |\n+--+--+\n',
    'the list of Incus': 'fir,RUNNING,10.6.0.10 (eth0),,CONTAINER,0\noak,STOPPED,,,CONTAINER,0\n',
    'a workbook': `Contact,Ann\n@${SHEET}`,
    'a workbook of RVTools':
      'VM,Powerstate,Primary IP Address,VI SDK Server,Annotation\nfir,poweredOn,10.6.0.10,vc,a note\n',
    JSON: JSON.stringify(JSON_ROWS),
    hosts: '10.6.0.10 fir www\n10.6.0.10 again\n127.0.0.1 localhost\n',
    ethers: '52:54:00:00:07:0a 10.6.0.10\n52:54:00:00:07:0b oak in the rack\n',
    hostsfile: '52:54:00:00:07:0a,fir,10.6.0.10\noak,10.6.0.11,45m\n',
    Ansible: '[web]\nfir ansible_host=10.6.0.10 rack=1\noak\n[web:vars]\nntp=pool\n',
    ...Object.fromEntries(Object.entries(CONFIGURATIONS).map(([name, text]) => [name, uncommented(text)])),
  };
  const cellsOf = (sheet: string) => sheet.split('\n').map((row) => row.split(','));
  const asWorkbook = (text: string) =>
    workbookOf(Object.fromEntries(text.split('@').map((sheet, at) => [`Sheet${at}`, cellsOf(sheet)])));

  for (const [format, text] of Object.entries(FILES)) {
    it(`import allocates, reserves, or names an address anywhere in ${format}`, async (t) => {
      const site = await startSite(t);
      const random = new Random(SEED);
      const places = Array.from(text.matchAll(/(?<=^|[\s,|"'=;(])|(?=[\s,|"';)]|$)/g), ({ index }) => index);

      let accepted = 0;
      for (let round = 0; accepted < sized(10, 100); round++) {
        assert.ok(round < 3000, 'nearly every file is refused');
        const ip = random.pick(['10.6.0.77', 'fd00:6::77']);
        const planted = random.pick([` ${ip} `, ` see ${ip}. `, ` (${ip}) `, `,${ip},`, `\n${ip}\n`]);
        const at = random.pick(places);
        const file = text.slice(0, at) + planted + text.slice(at);

        await site.client.networks.add({ cidr: 'fd00:6::/64' });
        const flags = random.pick([[], ['--no-strict']]);
        const { code, stdout, stderr } = await site.tryImport(
          format.includes('workbook') ? asWorkbook(file) : file,
          ...flags,
        );
        const held = await site.held();
        await site.clear();

        if (code === 0) accepted++;
        const isAccounted = code === 0 ? held.includes(ip) || (stdout + stderr).includes(ip) : held.length === 0;
        assert.ok(isAccounted, `${file}\n${flags.join()}\n${stderr}${stdout}`);
      }
    });
  }
});
