import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { ippool, type Service, startService } from '../in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-foreign-'));
let server: Service;
let client: Client;

before(async () => {
  server = await startService({ memory: true, network: '10.60.0.0/24' });
  client = new Client({ server: server.url });
});
after(async () => {
  rmSync(dir, { recursive: true });
  await server.stop();
});

async function run(name: string, text: string | Buffer, ...args: string[]) {
  writeFileSync(join(dir, name), text);
  return ippool(['import', name, ...args, '--server', server.url], { cwd: dir });
}

async function held(cidr: string) {
  const all = [];
  for await (const { ip, vm_id, nic, mac, hostname, tags, vrf } of client.allocations.list({ cidr })) {
    all.push({ ip, vm_id, nic, mac, hostname, tags, vrf });
  }
  return all;
}

describe("ippool import of NetBox's files", () => {
  it('import turns NetBox prefixes into networks and containers', async () => {
    const prefixes = [
      'prefix,status,vrf,tenant,site,vlan,role,description,tags',
      '10.61.0.0/16,Container,,,,,,all sites,',
      '10.61.1.0/24,Active,,R&D,Berlin,12,Servers,first,"a,b"',
      '10.61.1.0/24,Active,Lab (blue),—,Berlin,,,twin,',
      '10.61.2.0/24,Deprecated,,,,,,old,',
    ];
    const { code, stdout, stderr } = await run('prefixes.csv', prefixes.join('\n'));
    assert.equal(code, 0, stderr);
    assert.match(stdout, /Changed line 3: tenant:R&D becomes the tag tenant:R-D/);
    assert.match(stdout, /^Imported 3 networks and 0 allocations \(1 left out\)$/m);
    const networks = (await client.networks.list()).filter(({ cidr }) => cidr === '10.61.1.0/24');
    assert.deepEqual(networks.map(({ vrf, description, tags }) => [vrf, description, tags]).sort(), [
      ['Lab-blue', 'twin', []],
      ['default', 'first', ['a', 'b', 'role:Servers', 'tenant:R-D']],
    ]);
  });

  const addresses = [
    'IP Address;VRF;Status;Role;Tenant;DNS Name;MAC Address;virtual_machine;Interface;Description',
    '10.60.0.10/24;;Active;;;web_1.example.net;;;;underscore',
    '10.60.0.11/24;Global;ACTIVE;;—;db.example.net.;52-54-00-00-00-11;vm-11;eth1;',
    '10.60.0.1/24;;Active;;;gw.example.net;;;;the gateway',
    '10.60.0.12/24;;Active;VIP;;;;;;one',
    '10.60.0.12/24;;Active;Anycast;;;;;;the same again',
    '10.61.1.9/24;Lab (blue);Active;;;;;;;in a VRF',
    '192.0.2.1/24;;Active;;;;;;;nowhere',
    ';;;;;;;;;',
  ];

  it('a NetBox import takes the valid rows, and names the rest with line and reason', async () => {
    const dry = await run('ips.csv', addresses.join('\r\n'), '--dry-run');
    assert.equal(dry.code, 0, dry.stderr);
    assert.match(dry.stdout, /^Rows +Take +Change +Leave out +Refuse\nallocations +[34] +[01] +3 +0$/m);
    assert.deepEqual(await held('10.60.0.0/24'), []);
    const { code, stdout, stderr } = await run('ips.csv', addresses.join('\r\n'));
    assert.equal(code, 0, stderr);
    for (const line of [4, 6, 8]) assert.match(stdout, new RegExp(`^Left out line ${line}: \\S`, 'm'));
    const found = await held('10.60.0.0/24');
    assert.deepEqual(
      found.map(({ ip, vm_id, nic, mac }) => [ip, vm_id, nic, mac]),
      [
        ['10.60.0.10', null, '', null],
        ['10.60.0.11', 'vm-11', 'eth1', '52:54:00:00:00:11'],
        ['10.60.0.12', null, '', null],
      ],
    );
    assert.deepEqual(
      (await held('10.61.1.0/24')).map(({ ip, vrf }) => [ip, vrf]),
      [['10.61.1.9', 'Lab-blue']],
    );
  });

  it('if a row of a NetBox export has an invalid MAC, import drops the MAC and takes the rest of the row', async () => {
    const { code, stdout } = await run('mac.csv', 'address,mac_address\n10.60.0.30/24,01:00:5e:00:00:01\n');
    assert.equal(code, 0);
    assert.match(stdout, /^Changed line 2: without mac: [^]*\nImported 0 networks and 1 allocation\n$/);
    assert.deepEqual(
      (await held('10.60.0.30/32')).map(({ ip, mac }) => [ip, mac]),
      [['10.60.0.30', null]],
    );
  });

  it('a NetBox import reports the adjustments that it makes, such as turning a VRF into a tag, only for rows that it does not skip', async () => {
    const rows = ['address,vrf,tenant', '10.60.0.31/24,elsewhere,', '10.60.0.1/24,,R&D'];
    const { stdout } = await run('vrf.csv', rows.join('\n'), '--dry-run');
    assert.match(stdout, /^allocations +0 +1 +1 +0\nChanged line 2: .*vrf:elsewhere.*\nLeft out line 3: .*\nWould/m);
  });

  it('import --strict refuses a whole NetBox file that has a bad row', async () => {
    const { code, stderr } = await run(
      'strict.csv',
      addresses.join('\n').replaceAll('10.60.0.1', '10.60.0.2'),
      '--strict',
    );
    assert.equal(code, 1);
    assert.match(stderr, /strict\.csv: line 8: /);
    assert.match(stderr, /Nothing was imported/);
  });
});

describe('ippool import of a spreadsheet', () => {
  const rows = [
    ['IP', 'VM_ID', 'NIC', 'MAC', 'Status', ''],
    ['10.60.0.40', 'vm-40', 'eth0', '52:54:00:00:00:40', 'Allocated', ''],
    ['10.60.0.41', 'vm-41', '', '', 'ALLOCATED', ''],
    ['', '', '', '', '', ''],
  ];
  const text = (delimiter: string) => rows.map((row) => row.join(delimiter)).join('\r\n');
  const files: readonly (readonly [what: string, content: string | Buffer])[] = [
    ['semicolons as separators', text(';')],
    ['the Excel separator hint "sep=;" in its first line', `sep=;\r\n${text(';')}`],
    ['tabs as separators and UTF-16 encoding', Buffer.from(`\uFEFF${text('\t')}`, 'utf16le')],
    ['a BOM', `\uFEFF${text(',')}`],
    ['a title above the header row', `Addresses of Berlin,,,,,\r\n\r\n${text(',')}`],
  ];
  for (const [index, [what, content]] of files.entries()) {
    it(`import reads a spreadsheet with ${what}`, async () => {
      const { code, stdout, stderr } = await run('sheet.csv', content);
      assert.equal(code, 0, stderr);
      assert.equal(
        stdout,
        `Imported 0 networks and ${index === 0 ? '2 allocations' : '0 allocations (2 already there)'}\n`,
      );
      assert.deepEqual(
        (await held('10.60.0.40/31')).map(({ vm_id, nic, mac }) => [vm_id, nic, mac]),
        [
          ['vm-40', 'eth0', '52:54:00:00:00:40'],
          ['vm-41', '', null],
        ],
      );
    });
  }

  it('import finds columns however their headings are spelled, and names unused columns', async () => {
    const sheet =
      'IP Address;VMID;MAC Address;Host Name;Status;Rack\n10.60.0.44;vm-44;52:54:00:00:00:44;web;Active;r7\n';
    const { code, stderr } = await run('people.csv', sheet);
    assert.deepEqual([code, stderr], [0, 'Warning: Ignored unknown columns: rack\n']);
    const found = (await held('10.60.0.44/32')).map(({ vm_id, mac, hostname }) => [vm_id, mac, hostname]);
    assert.deepEqual(found, [['vm-44', '52:54:00:00:00:44', 'web']]);
    const json = '{"allocations":[{"ip":"10.60.0.45","vm_id":"vm-45","rack":"r7"}]}';
    assert.match((await run('people.json', json)).stderr, /^Warning: .*rack\n$/);
  });

  it('import skips addresses whose status is free or released', async () => {
    const { stdout } = await run('free.csv', 'ip,status\n10.60.0.46,Free\n10.60.0.47,released\n10.60.0.48,in use\n');
    assert.match(stdout, /^Imported 0 networks and 1 allocation \(2 left out\)$/m);
  });

  it("import assigns an already allocated address without an owner to the row's VM, and leaves the lease's expiry unchanged", async () => {
    const { ip, id } = await client.allocations.create({ network: 'default', ttl: 3600 });
    const { code, stdout } = await run('owners.csv', `ip,vm_id,expires_at\n${ip},vm-late,2036-01-01T00:00:00Z\n`);
    assert.equal(code, 0);
    assert.match(stdout, /still ends at .*\nImported 0 networks and 1 allocation\n$/);
    const found = await client.allocations.get(id);
    assert.equal(found.vm_id, 'vm-late');
    assert.ok(Date.parse(found.expires_at ?? '') < Date.UTC(2036, 0));
  });

  it('ippool allocate requires --claim to give a VM an address that was imported without an owner', async () => {
    assert.equal((await run('printer.csv', 'ip,description\n10.60.0.77,printer\n')).code, 0);
    const args = ['allocate', '--ip', '10.60.0.77', '--vm', 'vm-77', '-q', '--server', server.url];
    assert.equal((await ippool(args)).code, 1);
    assert.deepEqual(await ippool([...args, '--claim']), { code: 0, stdout: '10.60.0.77\n', stderr: '' });
  });

  const refusals: readonly (readonly [name: string, content: string | Buffer, message: RegExp])[] = [
    ['empty.csv', '', /empty\.csv is empty/],
    ['other.csv', 'name,color\nweb,red\n', /needs a column ip, address, .*found: name, color/],
    ['owner.csv', 'network,instance\ndefault,vm-50\n', /unknown column instance \(did you mean vm_id\?\)/],
    ['typo.csv', 'ip,vm_id,hostnmae\n10.60.0.50,vm-50,web\n', /column hostnmae .*hostname/],
    ['other.json', '{"alocations":[]}', /neither a list "networks" nor/],
    ['more.json', '{"networks":[],"vms":[]}', /unknown field "vms"/],
    ['time.csv', 'ip,expires_at\n10.60.0.50,01/02/2027\n', /line 2 .*--date-order/],
    ['local.csv', 'ip,expires_at\n10.60.0.50,2027-02-01T12:00:00\n', /line 2 .*--utc-offset/],
  ];
  for (const [name, content, message] of refusals) {
    it(`import refuses the invalid file ${name} with exit code 1, and names the cause`, async () => {
      const { code, stderr } = await run(name, content);
      assert.equal(code, 1, stderr);
      assert.match(stderr, message);
    });
  }
});
