import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { condenseNotes } from '../../../src/importer/requests/outcome.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { ippool } from '../in-process.ts';
import { startSite } from './site.ts';

type Site = Awaited<ReturnType<typeof startSite>>;

const markdown = (header: string, ...rows: string[]) =>
  [header, '-|-', ...rows].map((row) => `|${row}|\n`).join('') + '\n';

const reservedIn = (output: string) => Array.from(output.matchAll(/^Reserved [^:]*: (\S+)/gm), ([, range]) => range);

/** Returns the first --map that the output advises for a named column. */
function advisedFlag(output: string): string[] {
  const [, choice] = /--map '((?!HEADING)[^']+)'/.exec(output) ?? assert.fail(output);
  return ['--map', choice];
}

/** Allocates every address of 10.7.0.0/28 that a VM can get, and returns their last numbers. */
async function exhaust(site: Site): Promise<number[]> {
  const allocateAll = async () => {
    for (let vm = 0; vm < 16; vm++) await site.client.ip.allocate({ vm_id: `vm-${vm}` }, { network: '10.7.0.0/28' });
  };
  await assert.rejects(allocateAll, { code: 'pool_exhausted' });
  const allocated = (await site.held('vm_id')).filter((each) => each.includes(' vm-'));
  return allocated.map((each) => Number.parseInt(each.slice('10.7.0.'.length))).sort((a, b) => a - b);
}

/** Imports a file of 10.7.0.0/28, and checks that VMs get everything but .4 to .12 and the gateway .1. */
async function assertProtected(site: Site, file: string | Buffer): Promise<void> {
  const output = await site.import(file);
  assert.doesNotMatch(output, /=ranges/);
  assert.equal(reservedIn(output).length, 1, output);
  const held = (await site.held()).map((ip) => Number(ip.slice('10.7.0.'.length)));
  const expected = [2, 3, 13, 14].filter((last) => !held.includes(last));
  assert.deepEqual(await exhaust(site), expected);
}

const NETWORK = '10.7.0.0/28,10.7.0.1';
const TITLE = 'Subnet: 10.7.0.0/28\nGateway: 10.7.0.1\n\n';

describe('a range with its ends in two cells', () => {
  const files = {
    'a list of networks': `Subnet,Gateway,Pool Start,Pool End\n${NETWORK},10.7.0.4,10.7.0.12`,
    'columns in reverse order': `Subnet,Gateway,Pool End,Pool Start\n${NETWORK},10.7.0.12,10.7.0.4`,
    'abbreviated ends': `Subnet,Gateway,From,To\n${NETWORK},.4,.12`,
    'a workbook': workbookOf({
      Plan: [
        ['Subnet', 'Gateway', 'DHCP Start', 'DHCP End', 'Site'],
        [...NETWORK.split(','), '10.7.0.4', '10.7.0.12', 'lab'],
      ],
    }),
    'a list of machines': `Hostname,IP,Subnet,Gateway,Scope Start,Scope End\nfir,10.7.0.2,${NETWORK},10.7.0.4,10.7.0.12\noak,10.7.0.3,${NETWORK},10.7.0.4,10.7.0.12`,
    'a table that is skipped':
      TITLE + markdown('Hostname|IP', 'fir|10.7.0.2') + markdown('For|From|To', 'guests|10.7.0.4|10.7.0.12'),
    'a skipped table under other words': `${TITLE}${markdown('Hostname|IP', 'fir|10.7.0.2')}${markdown('Starting Address|Ending Address', '10.7.0.4|10.7.0.12')}`,
    'columns for the lowest and the highest address': `Subnet,Gateway,Lowest,Highest\n${NETWORK},10.7.0.4,10.7.0.12`,
    'columns with German headings': `Subnet;Gateway;Startadresse;Endadresse\n10.7.0.0/28;10.7.0.1;10.7.0.4;10.7.0.12`,
    'two sentences': `${TITLE}DHCP starts at 10.7.0.4\nand ends at 10.7.0.12\n\nHostname,IP\nfir,10.7.0.2`,
    'two lines of a title': `${TITLE}DHCP start,10.7.0.4\nDHCP end,10.7.0.12\n\nHostname,IP\nfir,10.7.0.2`,
  };
  for (const [name, file] of Object.entries(files)) {
    it(`reserves the range in ${name}`, async (t) => assertProtected(await startSite(t), file));
  }
});

describe('two addresses in a row', () => {
  it('lists two ranges, two servers, and an IPv6 range of one file each as what they are', async (t) => {
    const site = await startSite(t);
    const output = await site.import(
      [
        'Subnet,Gateway,DNS 1,DNS 2,Static From,Static To,DHCP From,DHCP To',
        '10.7.0.0/24,10.7.0.1,10.7.0.2,10.7.0.9,10.7.0.10,10.7.0.19,10.7.0.50,10.7.0.254',
        'fd07::/64,fd07::1,,,,,fd07::100,fd07::1ff',
      ].join('\n'),
    );
    const reserved = reservedIn(output);
    const expected = ['10.7.0.50-10.7.0.254', '10.7.0.10-10.7.0.19', '10.7.0.2', '10.7.0.9', 'fd07::100-fd07::1ff'];
    assert.deepEqual(reserved, expected);
  });

  it('lists addresses singly unless their headings call them a start and an end', async (t) => {
    const site = await startSite(t);
    const output = await site.import('Subnet,Gateway,Switch,Printer\n10.7.0.0/24,10.7.0.1,10.7.0.2,10.7.0.250');
    const reserved = reservedIn(output);
    assert.deepEqual(reserved, ['10.7.0.2', '10.7.0.250']);
  });

  it('says how to reserve a range whose ends have unknown headings', async (t) => {
    const site = await startSite(t);
    const output = await site.import(`Subnet,Gateway,Firewall,Début,Fin\n${NETWORK},10.7.0.2,10.7.0.4,10.7.0.12`);
    assert.match(output, /"Début".*if two columns are a range's ends, reserve FIRST-LAST/);
    assert.doesNotMatch(output, /\d-10\.7|=ranges/);
  });

  it('says how to reserve a range in a skipped table whose ends have unknown headings', async (t) => {
    const site = await startSite(t);
    const page = TITLE + markdown('Hostname|IP', 'fir|10.7.0.2');
    assert.match(await site.import(page + markdown('Début|Fin', '10.7.0.4|10.7.0.12')), /reserve FIRST-LAST/);
    assert.doesNotMatch(await site.import(page + markdown('Nom|Où', 'oak|10.7.0.4')), /FIRST-LAST/);
  });

  it('imports the whole range with the advised flag if only its start has a known heading', async (t) => {
    const site = await startSite(t);
    const file = `${TITLE}Start IP,Ending IP\n10.7.0.4,10.7.0.12`;
    await site.import(file, ...advisedFlag(await site.import(file, '--dry-run')));
    assert.deepEqual(await exhaust(site), [2, 3, 13, 14]);
  });

  it('does not advise reserving all that lies between the first and the last usable address', async (t) => {
    const site = await startSite(t);
    const output = await site.import(`Subnet,Gateway,First Usable,Last Usable\n${NETWORK},10.7.0.2,10.7.0.14`);
    assert.doesNotMatch(output, /10.7.0.2-/);
  });
});

describe('an abbreviated range in a row', () => {
  const files = {
    'with dots': markdown('Subnet|Gateway|Leases', '10.7.0.0/28|10.7.0.1|.4-.12'),
    'without dots': `Subnet,Gateway,DHCP\n${NETWORK},4 - 12`,
    'in a note': `Subnet,Gateway,Notes\n${NETWORK},the router leases .4 to .12`,
    'beside a netmask': 'Network,Netmask,Gateway,DHCP Pool\n10.7.0.0,255.255.255.240,10.7.0.1,.4-.12',
  };
  for (const [name, file] of Object.entries(files)) {
    it(`reserves a range ${name}`, async (t) => assertProtected(await startSite(t), file));
  }

  it('does not take a single number in a note for an address', async (t) => {
    const site = await startSite(t);
    const output = await site.import('Subnet,Gateway,Notes\n10.7.0.0/24,10.7.0.1,firmware .15 since May');
    assert.doesNotMatch(output, /10.7.0.15/);
  });

  it("completes each range from its own row's network, and leaves other numbers and free rows alone", async (t) => {
    const site = await startSite(t);
    const output = await site.import(
      [
        'Subnet,Gateway,Status,DHCP Range,Ports',
        '10.7.0.0/24,none,active,.10-.19,20-29',
        '10.8.0.0/22,none,active,1.10-2.19,',
        'fd07::/64,none,active,::10-::1f,',
        '10.6.0.0/24,none,free,.10-.19,',
      ].join('\n'),
    );
    const reserved = reservedIn(output);
    assert.deepEqual(reserved, ['10.7.0.10-10.7.0.19', '10.8.1.10-10.8.2.19', 'fd07::10-fd07::1f']);
  });
});

describe('a gateway under an unknown heading', () => {
  const files = {
    'a list of machines':
      'Hostname,IP Address,Netmask,Gateway-Adresse,DNS\nswitch,10.7.0.1,/24,10.7.0.2,10.7.0.3\nfir,10.7.0.9,/24,10.7.0.2,10.7.0.3',
    'a list with one machine': markdown('Name|IP|Mask|Gateway-Adresse', 'switch|10.7.0.1|/24|10.7.0.2'),
    'a list of networks': 'VLAN;Subnet;Puerta de enlace\n7;10.7.0.0/24;10.7.0.2',
  };
  for (const [name, file] of Object.entries(files)) {
    it(`sets the gateway of ${name} with the advised flag`, async (t) => {
      const site = await startSite(t);
      const output = await site.import(file);
      assert.doesNotMatch(output, /10.7.0.1 is the router/);
      assert.match(output, /--gateway ADDRESS/);

      await site.clear();
      await site.import(file, '--map', /--map '([^']+=gateway)'/.exec(output)?.[1] ?? '');
      assert.deepEqual(await site.added('gateway'), ['10.7.0.0/24 10.7.0.2']);
    });
  }

  for (const heading of ['Nameserver', 'Backup Target']) {
    it(`suggests the first address as the router, and not the machine in the column ${heading}`, async (t) => {
      const site = await startSite(t);
      const output = await site.import(
        `Hostname,IP,Mask,${heading}\nedge,10.7.0.1,/24,10.7.0.5\nad,10.7.0.5,/24,10.7.0.5`,
      );
      assert.match(output, /If 10.7.0.1 is the router/);
      assert.doesNotMatch(output, /(?:release|--gateway) 10.7.0.5/);
    });
  }

  it('suggests the first address as the router if the column of the gateway has that address', async (t) => {
    const site = await startSite(t);
    const output = await site.import('Name,IP,Mask,Gateway-Adresse\nedge,10.7.0.1,/24,10.7.0.1');
    assert.match(output, /If 10.7.0.1 is the router/);
  });

  it('names no column if several could have the gateway', async (t) => {
    const site = await startSite(t);
    const output = await site.import('Subnet,Début,Fin\n10.7.0.0/24,10.7.0.100,10.7.0.199');
    assert.deepEqual(output.match(/\S+=gateway'|--gateway \S+/g), ["'HEADING=gateway'", '--gateway ADDRESS']);
  });
});

describe('two columns of networks', () => {
  const files = {
    'a CSV file': 'VLAN,IPv4,IPv6,Name\n7,10.7.0.0/24,fd07::/64,office',
    'a page': markdown('IPv6 Address|IPv4 Address', 'fd07::/64|10.7.0.0/24'),
  };
  for (const [name, file] of Object.entries(files)) {
    it(`imports each column of ${name} with the advised flags`, async (t) => {
      const site = await startSite(t);
      for (const heading of file.match(/IPv[46](?: Address)?/g) ?? []) {
        const chosen = ['--map', `${heading}=cidr`];
        const { stdout, stderr } = await site.tryImport(file, ...chosen);
        await site.import(file, ...chosen, ...advisedFlag(stdout + stderr));
      }
      assert.deepEqual(await site.added(), ['10.7.0.0/24', 'fd07::/64']);
    });
  }
});

describe('an unread column in a list of networks', () => {
  const files = {
    'IPv6 networks': [`Subnet,Gateway,IPv6 Subnet,Name\n${NETWORK},fd07::/64,office`, 'fd07::/64'],
    'other IPv4 networks': [markdown('Subnet|VLAN|Storage', '10.7.0.0/28|7|10.8.0.0/24'), '10.8.0.0/24'],
  };
  for (const [name, [file, cidr]] of Object.entries(files)) {
    it(`imports a column of ${name} in a second run with the advised flag`, async (t) => {
      const site = await startSite(t);
      const output = await site.import(file);
      assert.doesNotMatch(output, /=ranges|reservation add/);

      await site.import(file, ...advisedFlag(output));
      assert.deepEqual(await site.added(), ['10.7.0.0/28', cidr]);
    });
  }

  it('names a column whose addresses are outside the networks, and advises nothing', async (t) => {
    const site = await startSite(t);
    for (const cell of ['fd07::1', 'fd07::10-fd07::1f', '8.8.8.8', '10.7.0.0/16']) {
      const output = await site.import(`Subnet,Gateway,Other\n${NETWORK},${cell}`, '--dry-run');
      assert.match(output, /"Other" contains addresses/);
      assert.doesNotMatch(output, /--map|reserv/);
    }
  });

  it('limits a network to a prefix inside it with the advised flag', async (t) => {
    const site = await startSite(t);
    const file = `Subnet,Gateway,For VMs\n${NETWORK},10.7.0.8/30`;
    await site.import(file, ...advisedFlag(await site.import(file, '--dry-run')));
    assert.deepEqual(await exhaust(site), [8, 9, 10, 11]);
  });
});

describe('a file without a known heading', () => {
  it('asks for a CSV file if a page has no table, and imports the file that it describes', async (t) => {
    const site = await startSite(t);
    for (const page of [
      '# Lab\n\nTwo machines, both old.\n\n- `10.6.0.10` is fir\n- DNS: 10.6.0.2, 10.6.0.3\n',
      'Our lab\n10.6.0.10 - fir\nand oak has fd06::11\n',
      '# Lab\n\nNothing is here yet.\n',
    ]) {
      const { code, stderr } = await site.tryImport(page);
      assert.equal(code, 1);
      assert.match(stderr, /has no table.*a CSV file with a header such as ip,hostname\n$/, page);
    }

    await site.import('ip,hostname\n10.6.0.10,fir');
    assert.deepEqual(await site.held('hostname'), ['10.6.0.10 fir']);
  });

  it('asks only for a header if the first row has an address or a network', async (t) => {
    const site = await startSite(t);
    for (const file of [
      '10.6.0.10,fir\n10.6.0.11,oak',
      'fir;fd06::10\nmodem;DHCP',
      'gateway;10.6.0.1\nfir;10.6.0.10',
      '10.7.0.0/24,lab',
      workbookOf({ Plan: [['10.7.0.0/24'], ['fd07::/64']] }),
    ]) {
      const { code, stderr } = await site.tryImport(file);
      assert.equal(code, 1);
      assert.match(stderr, /has no header: .* such as ip,hostname or cidr,name\n$/);
    }

    await site.import('ip,hostname\n10.6.0.10,fir');
    await site.import('cidr,name\n10.7.0.0/24,lab');
    assert.deepEqual(await site.held('hostname'), ['10.6.0.10 fir']);
    assert.deepEqual(await site.added('name'), ['10.7.0.0/24 lab']);
  });

  it('asks only for a header if a skipped sheet has none', async (t) => {
    const site = await startSite(t);
    const output = await site.import(workbookOf({ A: [['IP'], ['10.6.0.10']], B: [['10.6.0.11', 'oak']] }));
    assert.match(output, /sheet "B": it has no header/);
    assert.doesNotMatch(output, /HEADING=ip/);
  });

  it('offers --map if the address in the first row is a title above unknown headings', async (t) => {
    const site = await startSite(t);
    for (const title of ['10.6.0.0/24,', 'Subnet,10.6.0.0/24']) {
      const file = `${title}\nOsoite,Kone\n10.6.0.10,fir`;
      assert.match((await site.tryImport(file)).stderr, /--map 'HEADING=ip'/);
      await site.import(file, '--map', 'Osoite=ip');
    }
  });

  it('offers the flag that imports a column of networks in its first message', async (t) => {
    const site = await startSite(t);
    for (const file of [
      'Netze\n10.7.0.0/24\nfd07::/64',
      'Our site\nOrt;Netze\nlab;10.7.0.0 255.255.255.0\noffice;fd07::/64',
      markdown('Ort|Netze', 'lab|`10.7.0.0/24`', 'office|`fd07::/64`'),
      workbookOf({ Plan: [['Netze'], ['10.7.0.0/24'], ['fd07::/64']] }),
    ]) {
      const { code, stderr } = await site.tryImport(file);
      assert.equal(code, 1);
      assert.match(stderr, /--map 'HEADING=cidr'/);

      await site.import(file, '--map', 'Netze=cidr');
      assert.deepEqual(await site.added(), ['10.7.0.0/24', 'fd07::/64']);
      await site.clear();
    }
  });
});

describe('words in place of the address in the first row', () => {
  const WEB = 'web|10.6.0.10|52:54:00:12:34:01';
  const files = {
    'a page': markdown('Hostname|IP Address|MAC Address', 'modem|Public IP|', WEB),
    'a page with a machine named like a heading': markdown('Name|LAN IP|MAC', 'gateway|WAN IP|', WEB),
    'a CSV file with an empty line': `Hostname|IP Address|MAC\n\nmodem|Public IP|\n${WEB}`.replaceAll('|', ','),
    'a workbook whose words are a known heading': workbookOf({
      Lab: [['Hostname', 'IP Address', 'MAC'], ['modem', 'Static IP'], WEB.split('|')],
    }),
  };
  for (const [name, file] of Object.entries(files)) {
    it(`leaves out only that row of ${name}`, async (t) => {
      const site = await startSite(t);
      assert.match(await site.import(file), /Left out line \d.*"\w+ IP" is not an IP address/);
      assert.deepEqual(await site.held('hostname', 'mac'), ['10.6.0.10 web 52:54:00:12:34:01']);
    });
  }

  it('takes a row below an empty table for a header, although it begins like a setting', async (t) => {
    const site = await startSite(t);
    await site.import('Name,IP\n\nVLAN,IP,Hostname,MAC\n,10.6.0.10,web,52:54:00:12:34:01');
    assert.deepEqual(await site.held('hostname', 'mac'), ['10.6.0.10 web 52:54:00:12:34:01']);
  });

  it('takes the first row for a header if it has other known headings', async (t) => {
    const site = await startSite(t);
    await site.import(markdown('Machines|Address|Hardware', 'Hostname|Mgmt IP|MAC', WEB));
    assert.deepEqual(await site.held('hostname', 'mac'), ['10.6.0.10 web 52:54:00:12:34:01']);
  });
});

describe('similar notes', () => {
  it('prints many similar notes once on a terminal, and keeps them all in a pipe and in JSON', async (t) => {
    const site = await startSite(t);
    const rows = (first: number, count: number, status: string) =>
      Array.from({ length: count }, (_, at) => `host${first + at},10.6.0.${first + at},port${at},${status}`);
    const file = ['Hostname,IP Address,Interface,Status', ...rows(10, 9, 'used'), ...rows(20, 4, 'free')]
      .concat(rows(30, 2, 'expired'))
      .join('\n');

    const { changed, left_out } = JSON.parse((await site.tryImport(file, '--dry-run', '--json')).stdout);
    assert.deepEqual([changed.length, left_out.length], [9, 6]);
    assert.equal(changed[1].reason, 'without the NIC "port1": the row names no VM');

    const piped = await site.import(file, '--dry-run');
    assert.equal(piped.match(/^(?:Changed|Left out) line \d+: /gm)?.length, 15);

    const { stdout } = await ippool(['import', site.write(file), '--server', site.url], { columns: 120 });
    assert.deepEqual(stdout.trim().split('\n'), [
      'Changed line 2 and 8 more: without the NIC "port0": the row names no VM',
      'Left out line 11 and 3 more: it is free',
      'Left out line 15: it is expired',
      'Left out line 16: it is expired',
      'Imported 0 networks and 9 allocations (6 left out)',
    ]);
    assert.equal((await site.held()).length, 9);
  });

  it('prints each of many notes that lose different values', () => {
    const notes = [1, 2, 3, 4].map((line) => ({ list: 'networks', line, reason: `without "range ${line}"` }) as const);
    assert.deepEqual(condenseNotes(notes), notes);
  });
});

describe('a sheet of host names', () => {
  const SHEET = 'Hostname;IP Address;Hypervisor;Owner\ngitlab;10.6.0.110;hv1;alice';

  it('the import says that the addresses belong to no VM, and after its advice the hook gets the imported address', async (t) => {
    const site = await startSite(t);
    const output = await site.import(SHEET);
    assert.match(output, /belong to no VM/);
    assert.doesNotMatch(output, /Owner=vm_id/);

    assert.doesNotMatch(await site.import(SHEET, ...advisedFlag(output)), /vm_id/);
    await site.client.ip.allocate({ vm_id: 'gitlab', hostname: 'gitlab', host: 'hv1' });
    assert.deepEqual(await site.held('vm_id', 'hostname', 'host'), ['10.6.0.110 gitlab gitlab hv1']);
  });

  it('repeating the import with the advised flag stores the same as a first import with that flag', async (t) => {
    const repeated = await startSite(t);
    const flag = advisedFlag(await repeated.import(SHEET));
    await repeated.import(SHEET, ...flag);
    assert.deepEqual(await repeated.held('vm_id', 'host'), ['10.6.0.110 gitlab hv1']);

    const direct = await startSite(t);
    await direct.import(SHEET, ...flag);
    const recordsOf = async (site: Site) =>
      JSON.parse((await site.run('export')).stdout).allocations.map(({ id, allocated_at, ...rest }) => rest);
    assert.deepEqual(await recordsOf(repeated), await recordsOf(direct));
  });

  it('advises each column that may name the VMs, and none that is empty', async (t) => {
    const site = await startSite(t);
    const adviceFor = async (file: string, ...flags: string[]) =>
      (await site.import(file, '--dry-run', ...flags)).match(/--map .*=vm_id.*/g) ?? [];

    assert.deepEqual(await adviceFor('IP,Name,Server\n10.6.0.9,a,vm-1'), [
      "--map 'Name=vm_id'",
      "--map 'Server=vm_id'",
    ]);
    assert.deepEqual(await adviceFor('IP,Wer\n10.6.0.9,a', '--map', 'Wer=hostname'), ["--map 'Wer=vm_id' instead"]);
    assert.deepEqual(await adviceFor('IP,Hostname,Status\n10.6.0.9,,used'), []);
  });
});

describe('a row with a ttl', () => {
  it('renews a lease, but leaves a permanent address permanent, and says so', async (t) => {
    const site = await startSite(t);
    await site.import('ip,vm_id,ttl\n10.6.0.9,fixed,\n10.6.0.10,leased,600');
    const before = await site.held('expires_at');

    const output = await site.import('ip,vm_id,ttl\n10.6.0.9,fixed,900\n10.6.0.10,leased,900');
    const [leased, fixed] = await site.held('expires_at');
    assert.match(output, /10\.6\.0\.9 stays permanent/);
    assert.equal(fixed, '10.6.0.9');
    assert.ok(leased > before[0], leased);
  });
});

describe('an export that replaces an unused network', () => {
  async function exportWith(t: TestContext, ...flags: string[]): Promise<string> {
    const source = await startSite(t);
    await source.run('network', 'add', '10.7.0.0/28', '--gateway', 'first', ...flags);
    return (await source.run('export')).stdout;
  }

  it('warns of the addresses that become free, and its line keeps them and the imported exclusions from VMs', async (t) => {
    const file = await exportWith(t, '--exclude', '10.7.0.14');
    const site = await startSite(t);
    await site.run('network', 'add', '10.7.0.0/28', '--range', '10.7.0.4-10.7.0.15', '--exclude', '10.7.0.6-10.7.0.12');

    const dry = await site.import(file, '--dry-run');
    assert.match(dry, /any VM can get .*10\.7\.0\.6-10\.7\.0\.12/);

    const output = await site.import(file);
    const [, line] = /run: ippool (network update .*)/.exec(output) ?? assert.fail(output);
    assert.equal((await site.run(...line.replaceAll("'", '').split(' '))).code, 0);
    assert.deepEqual(await exhaust(site), [4, 5, 13]);
  });

  it('warns that a tenant loses the network, and is silent if nothing is lost', async (t) => {
    const file = await exportWith(t, '--exclude', '10.7.0.4-10.7.0.9');
    const site = await startSite(t);
    await site.run('network', 'add', '10.7.0.0/28', '--exclude', '10.7.0.5');
    assert.doesNotMatch(await site.import(file, '--dry-run'), /Warning/);

    await site.run('tenant', 'set', 'acme', '--network', '10.7.0.0/28');
    assert.match(await site.import(file), /tenants that are limited to it lose it/);
  });
});
