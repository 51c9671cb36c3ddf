import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

type Site = Awaited<ReturnType<typeof startSite>>;

/** Runs the advised commands, after a real shell has split them into words. */
async function follow(site: Site, message: string): Promise<void> {
  const line = /make it the gateway: (.*--gateway [\da-f.:]+)/.exec(message)?.[1] ?? assert.fail(message);
  const script = String.raw`ippool() { printf '%s\t' "$@"; echo; }; ` + line;
  const commands = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\t\n');
  assert.equal(commands.length, 3);
  for (const command of commands) {
    const { code, stderr } = await site.run(...command.split('\t'));
    assert.equal(code, 0, `${command}: ${stderr}`);
  }
}

async function gatewayOf({ client }: Site, cidr: string, vrf = 'default') {
  const { id, gateway } = await client.networks.get(cidr, { vrf });
  const { rows } = await client.networks.addresses(id, {});
  const row = rows.find(({ exclusion }) => exclusion === 'gateway');
  return [gateway, row?.reservation?.reason];
}

describe('a sheet that lists the router', () => {
  const SHEET = 'IP Address,Netmask,Name,Notes\n10.7.0.1,/24,firewall,Rack 1\n10.7.0.5,/24,printer,';

  it("if a spreadsheet lists a router, import prints commands that make the router's address the gateway and keep its name", async (t) => {
    const site = await startSite(t);
    await follow(site, await site.import(SHEET));
    assert.deepEqual(await gatewayOf(site, '10.7.0.0/24'), ['10.7.0.1', 'firewall: Rack 1']);
    assert.match(await site.import(SHEET), /10.7.0.1 is the gateway/);
    assert.deepEqual(await site.held('hostname'), ['10.7.0.5 printer']);
  });

  it('network update refuses an allocated address as the gateway, and prints working shell commands that release it and make it the gateway', async (t) => {
    const site = await startSite(t);
    const name = `--it's $(echo x) && "fw"`;
    const { id: network } = await site.client.networks.add({ cidr: '10.7.0.0/24', cooldown_seconds: 600 });
    await site.client.allocations.create({ network, ip: '10.7.0.1', hostname: name, description: 'é'.repeat(250) });
    const { code, stderr } = await site.run('network', 'update', network, '--gateway', 'first');
    assert.equal(code, 1);
    await follow(site, stderr);
    assert.deepEqual(await gatewayOf(site, '10.7.0.0/24'), ['10.7.0.1', `${name}: ${'é'.repeat(250)}`.slice(0, 256)]);
  });

  it("if an imported router VM has a subnet's last address, import prints commands that make it the gateway in that VRF only", async (t) => {
    const site = await startSite(t);
    const { id: network } = await site.client.networks.add({ cidr: '10.7.0.0/24', vrf: 'blue' });
    await site.client.allocations.create({ network, ip: '10.7.0.254', vm_id: 'other' });
    await follow(site, await site.import('ip,netmask,vm_id,vrf\n10.7.0.1,/24,web1,red\n10.7.0.254,/24,fw1,red'));
    assert.deepEqual(await gatewayOf(site, '10.7.0.0/24', 'red'), ['10.7.0.254', 'fw1']);
    assert.deepEqual(await site.held('vm_id'), ['10.7.0.1 web1', '10.7.0.254 other']);
    const next = await site.client.allocations.create({ network: '10.7.0.0/24', vrf: 'red', vm_id: 'fw1' });
    assert.notEqual(next.ip, '10.7.0.254');
  });

  it("import prints commands to change an existing network's gateway if the file specifies a different gateway", async (t) => {
    const site = await startSite(t);
    await follow(site, await site.import('IP,Name,Gateway\n10.6.0.9,edge,10.6.0.9\n10.6.0.10,nas,10.6.0.9'));
    assert.deepEqual(await gatewayOf(site, '10.6.0.0/24'), ['10.6.0.9', 'edge']);
  });

  const ROWS = {
    'is refused': 'ip,vm_id,gateway\n10.7.0.1,fw,10.7.0.1',
    'names no VM': 'ip,gateway\n10.7.0.1,10.7.0.1',
    'has expired': 'ip,vm_id,gateway,expires_at\n10.7.0.1,fw,10.7.0.1,2001-01-01T00:00:00Z\n10.7.0.5,nas,10.7.0.1,',
    'is in another VRF': 'ip,vm_id,gateway,network\n10.7.0.1,fw,10.7.0.1,other',
  };
  for (const [problem, sheet] of Object.entries(ROWS)) {
    it(`import does not advise releasing an existing VM's address to make it the gateway if the file's row for that address ${problem}`, async (t) => {
      const site = await startSite(t);
      const { id: network } = await site.client.networks.add({ cidr: '10.7.0.0/24' });
      if (problem.includes('VRF')) await site.client.networks.add({ cidr: '10.7.0.0/24', vrf: 'red', name: 'other' });
      await site.client.allocations.create({ network, ip: '10.7.0.1', vm_id: 'db1' });
      const { stderr } = await site.tryImport(sheet);
      assert.doesNotMatch(stderr, /ippool release/);
      assert.match(stderr, /set it with ippool network update 10.7.0.0\/24 --gateway 10.7.0.1$/m);
      assert.match((await site.run('network', 'update', network, '--gateway', '10.7.0.1')).stderr, /the VM db1/);
    });
  }

  it("a dry run or a failed import does not advise releasing a router's address to make it the network's gateway", async (t) => {
    const site = await startSite(t);
    const sheet = 'ip,netmask,vm_id\n10.7.0.1,/24,fw';
    const refused = await site.tryImport(`${sheet}\n10.7.0.5,/24,a\n10.7.0.5,/24,b`, '--strict');
    assert.notEqual(refused.code, 0);
    for (const output of [await site.import(sheet, '--dry-run'), refused.stderr]) {
      assert.doesNotMatch(output, /ippool release/);
      assert.match(output, /ippool network update 10.7.0.0\/24 --gateway ADDRESS/);
    }
  });

  it("when import warns that a new network has no gateway, it does not suggest releasing an ordinary VM's address to make room for one", async (t) => {
    const site = await startSite(t);
    const output = await site.import('ip,netmask,vm_id\n10.7.0.1,/24,web1\n10.8.0.1-10.8.0.4,/24,');
    assert.match(output, /no gateway for the new network 10.7.0.0\/24/);
    assert.doesNotMatch(output, /ippool release/);
    const { stderr } = await site.run('network', 'update', '10.8.0.0/24', '--gateway', '10.8.0.2');
    assert.match(stderr, /release the range 10.8.0.1-10.8.0.4, or choose another gateway/);
    assert.equal((await site.held()).length, 2);
  });
});

describe('a column of VLANs', () => {
  const forms = [
    'VLAN\u00A011',
    'vlan12',
    '13 - Office',
    'Office (14)',
    'Office (VLAN 15)',
    'VLAN ID: 16',
    '17: Lab',
    '18.0',
  ];
  for (const [what, header, cells] of [
    ['a list of networks', 'VLAN,Subnet', '0/24'],
    ["ippool's own list of networks", 'vlan,cidr,kind', '0/24,network'],
    ['a sheet of addresses', 'VLAN,IP,Netmask', '5,/24'],
  ]) {
    it(`import reads every usual form of a VLAN in ${what}`, async (t) => {
      const site = await startSite(t);
      await site.import([header, ...forms.map((form, at) => `${form},10.7.${at}.${cells}`)].join('\n'), '--strict');
      assert.deepEqual(
        await site.added('vlan'),
        forms.map((_, at) => `10.7.${at}.0/24 ${11 + at}`),
      );
    });
  }

  it('import adds a listed network without a VLAN such as "untagged", and says so, unless --strict is set', async (t) => {
    const site = await startSite(t);
    const list = 'VLAN,Subnet\nuntagged,10.7.0.0/24';
    assert.equal((await site.tryImport(list, '--strict')).code, 1);
    assert.match(await site.import(list), /Changed line 2: without vlan/);
    assert.deepEqual(await site.added('vlan'), ['10.7.0.0/24']);
  });

  it("import sets a new network's VLAN if all of the network's rows that specify a VLAN agree", async (t) => {
    const site = await startSite(t);
    const cells = ['7', 'VLAN 7', '', '7.0', '7 - Office', 'Office (7)', '-', 'n/a'];
    const rows = cells.map((cell, at) => `10.7.0.${at + 10},/24,a${at},${cell},`);
    const output = await site.import(['IP,Netmask,Name,VLAN,Status', ...rows, '10.8.0.9,/24,,8,free'].join('\n'));
    assert.deepEqual(await site.added('vlan'), ['10.7.0.0/24 7', '10.8.0.0/24 8']);
    assert.doesNotMatch(output, /vlan/i);
  });

  it("import applies the VLAN column chosen with --map to networks created from a sheet's section headings or by --add-network", async (t) => {
    const site = await startSite(t);
    const sheet = 'IP,Name,Segment\n10.8.0.5,b,8\nOffice 10.7.0.0/24,,7\n10.7.0.5,a,7';
    await site.import(sheet, '--map', 'Segment=vlan', '--add-network', '10.8.0.0/24');
    assert.deepEqual(await site.added('vlan'), ['10.7.0.0/24 7', '10.8.0.0/24 8']);
  });

  it('import keeps a separate VLAN for each of two networks that have the same CIDR in different VRFs', async (t) => {
    const site = await startSite(t);
    await site.import('ip,netmask,vrf,VLAN ID\n10.7.0.5,/24,red,1\n10.7.0.5,/24,blue,2');
    assert.deepEqual(await site.added('vrf', 'vlan'), ['10.7.0.0/24 blue 2', '10.7.0.0/24 red 1']);
  });

  it('import adds the addresses but sets no VLAN on their network if the rows have conflicting or invalid VLANs', async (t) => {
    const site = await startSite(t);
    const rows = ['10.7.0.5,/24,7', '10.7.0.6,/24,70', '10.8.0.5,/24,4095', '10.9.0.5,/24,"10, 20"'];
    const output = await site.import(['ip,netmask,vlan', ...rows].join('\n'));
    assert.match(
      output,
      /VLAN of 10.7.0.0\/24 is not imported, because its rows name both "7" in line 2 and "70" in line 3/,
    );
    assert.match(output, /"4095" in line 4 is not a number from 1 to 4094/);
    assert.deepEqual(await site.added('vlan'), ['10.7.0.0/24', '10.8.0.0/24', '10.9.0.0/24']);
    assert.equal((await site.held()).length, 4);
  });

  it('import does not set the VLAN of an existing network, but prints the command to do so', async (t) => {
    const site = await startSite(t);
    const sheet = 'IP,Name,VLAN\n10.6.0.5,a,6';
    const [, line = ''] = /ippool (network update .*)/.exec(await site.import(sheet)) ?? [];
    assert.equal((await site.client.networks.get('default')).vlan, undefined);
    assert.equal((await site.run(...line.split(' '))).code, 0);
    assert.doesNotMatch(await site.import(sheet), /vlan/i);
  });

  it('import ignores both VLAN columns if a sheet has the heading VLAN twice', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import('IP,Netmask,VLAN,VLAN\n10.7.0.5,/24,7,8'), /Ignored unknown columns: vlan/);
    assert.deepEqual(await site.added('vlan'), ['10.7.0.0/24']);
  });
});
