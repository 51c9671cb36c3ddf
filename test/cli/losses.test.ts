import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { machineOf, macOf, nicOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
const UNDO = /^Warning: To get back what was lost, and keep what was added, run: (.*)\n$/m;

/** Returns the arguments of each command in a line, as a shell reads them. */
function commandsIn(line: string): string[][] {
  const printed = execFileSync('sh', ['-c', `ippool() { printf '%s\\t' "$@"; echo; }; ${line}`], { encoding: 'utf8' });
  return printed.match(/.+/g)!.map((each) => each.split('\t').slice(0, -1));
}

/** A site with the networks `lan` (10.9.0.0/29), `office` (10.1.0.0/24), `storage` (10.2.0.0/24), and `v6`. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { admin } = site;
  const shape = { gateway: 'first', strategy: 'lowest', unique_mac: true } as const;
  await admin.networks.add({ ...shape, name: 'office', cidr: '10.1.0.0/24' });
  await admin.networks.add({ ...shape, name: 'storage', cidr: '10.2.0.0/24' });
  await admin.networks.add({ ...shape, name: 'v6', cidr: 'fd00:1::/64' });
  const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });

  const env = { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret };
  const attempt = (line: string | string[]) => ippool(Array.isArray(line) ? line : line.split(' '), { env });
  /** Runs a command that must succeed, and returns its warnings. */
  const run = async (line: string | string[]) => {
    const { code, stderr } = await attempt(line);
    assert.equal(code, 0, `${String(line)}: ${stderr}`);
    return stderr;
  };
  const undo = async (stderr: string) => {
    const [, line] = UNDO.exec(stderr) ?? assert.fail(stderr);
    let warnings = '';
    for (const command of commandsIn(line)) warnings += await run(command);
    assert.doesNotMatch(warnings, UNDO);
    return warnings;
  };
  /** Each NIC of a VM, as its name followed by its addresses. */
  const nicsOf = async (id: string, vrf?: string) => {
    const { nics } = await admin.vms.get(id, { vrf });
    return nics.map(({ name, addresses }) => [name, ...addresses.map(({ ip }) => ip)].join(' '));
  };
  const nextIp = async (network = 'office') => (await admin.allocations.create({ network })).ip;
  return { ...site, secret, attempt, run, undo, nicsOf, nextIp };
}

describe('a declaration that omits an address', () => {
  for (const [flags, nics] of [
    ['--nic eth1,network=storage', ['eth0 10.1.0.2', 'eth1 10.2.0.2']],
    ['--nic data,network=storage', ['eth0 10.1.0.2', 'data 10.2.0.2']],
    ['--network v6', ['eth0 10.1.0.2 fd00:1::2']],
  ] as const) {
    it(`"vm set ${flags}" warns, and the advised line brings the address back as the VM's first, with its details`, async (t) => {
      const { admin, attempt, run, undo, nicsOf } = await start(t);
      await run('vm set web1 --network office --mac auto --hostname shop --aliases www');
      await run('allocation edit 10.1.0.2 --labels team=web --description Shop');
      const details = async () => {
        const [{ mac, hostname, aliases, labels, description }] = (
          await admin.allocations.page({ vm_id: 'web1' }, { limit: 1 })
        ).rows;
        return { mac, hostname, aliases, labels, description };
      };
      const before = await details();

      const { code, stdout, stderr } = await attempt(`vm set web1 ${flags}`);
      assert.equal(code, 0);
      assert.match(stdout, /Released: +10\.1\.0\.2\n/);
      assert.match(stderr, /^Warning: This declaration takes 10\.1\.0\.2 \(eth0\) away from VM web1, because/);

      await undo(stderr);
      assert.deepEqual(await nicsOf('web1'), nics);
      assert.deepEqual(await details(), before);
      await undo(stderr);
      assert.deepEqual(await nicsOf('web1'), nics);
    });
  }

  it('the warning names three addresses and counts the rest, and the advised line restores all NICs in their order', async (t) => {
    const { run, undo, nicsOf } = await start(t);
    await run(`vm set web1 ${['e', 'd', 'c', 'b', 'a'].map((name) => `--nic ${name},network=office`).join(' ')}`);
    const before = await nicsOf('web1');

    const stderr = await run('vm set web1 --nic c,network=office');
    assert.match(stderr, /takes 10\.1\.0\.2 \(e\), 10\.1\.0\.3 \(d\), 10\.1\.0\.5 \(b\), and 1 more away/);
    await undo(stderr);
    assert.deepEqual(await nicsOf('web1'), before);
  });

  it('a dry run warns, but advises no line', async (t) => {
    const { run, nicsOf } = await start(t);
    await run('vm set web1 --network office');
    assert.match(
      await run('vm set web1 --network storage --dry-run'),
      /^Warning: This declaration takes 10\.1\.0\.2 .*\n$/,
    );
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2']);
  });

  it('a repeated or wider declaration, a replacement, and an empty list of NICs stay silent', async (t) => {
    const { url, secret, run } = await start(t);
    await run('vm set web1 --network office');
    for (const flags of [
      '--network office',
      '--ip 10.1.0.50 --replace',
      '--network storage --ip 10.2.0.50 --replace',
      '--network storage,v6',
    ]) {
      assert.equal(await run(`vm set web1 ${flags}`), '', flags);
    }

    const headers = { Authorization: `Bearer ${secret}`, 'Content-Type': 'application/json' };
    const response = await fetch(`${url}/api/v1/vms/web1`, { method: 'PUT', headers, body: '{"nics":[]}' });
    assert.equal((await response.json()).released.length, 2);
    assert.equal(response.headers.get('Warning'), null);
  });

  it("the advised line reaches the service that --server named, and only the VM's own VRF", async (t) => {
    const { admin, url, secret, run, nicsOf } = await start(t);
    await admin.networks.add({ name: 'twin', cidr: '10.1.0.0/24', gateway: 'first', strategy: 'lowest', vrf: 'red' });
    await run('vm set web1 --vrf red --network twin');
    await run('allocate web1 --network office');

    const env = { IPPOOL_SERVER: 'unix:/nonexistent', IPPOOL_TOKEN: secret };
    const { stderr } = await ippool(`vm set web1 --vrf red --nic eth1,network=twin --server ${url}`.split(' '), {
      env,
    });
    await run('release 10.1.0.2 --vrf default');
    const [command] = commandsIn(UNDO.exec(stderr)![1]);
    assert.equal((await ippool(command, { env })).code, 0);

    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2', 'eth1 10.1.0.3']);
    assert.deepEqual(await nicsOf('web1', 'red'), await nicsOf('web1'));
  });

  it('the advised line for the default VRF does not restore the same address of a namesake in another VRF', async (t) => {
    const { admin, run, undo, nicsOf } = await start(t);
    await admin.networks.add({ name: 'twin', cidr: '10.1.0.0/24', gateway: 'first', strategy: 'lowest', vrf: 'red' });
    await run('vm set web1 --vrf default --network office');
    await run('allocate web1 --network twin');
    const stderr = await run('vm set web1 --vrf default --nic eth1,network=storage');
    await run('release 10.1.0.2 --vrf red');

    await undo(stderr);
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2', 'eth1 10.2.0.2']);
    await assert.rejects(nicsOf('web1', 'red'), { code: 'allocation_not_found' });
  });

  it('a running guest is served its address again after the advised line', async (t) => {
    const site = await start(t);
    const { run, undo } = site;
    const hv1 = await site.register(1);
    await run(`vm set web1 --network lan --mac ${macOf(1)}`);
    await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', nics: [nicOf(1)] });
    const served = async () => (await hv1.client.hosts.getVm('hv1', UUID)).dhcp;
    const before = await served();
    assert.equal(before.length, 1);

    const stderr = await run('vm set web1 --nic eth1,network=storage');
    assert.deepEqual(await served(), []);
    await undo(stderr);
    assert.deepEqual(await served(), before);
  });

  it('the address follows its VM to another host, and leaves the new primary NIC its default route', async (t) => {
    const { admin, run, undo } = await start(t);
    await run('vm set web1 --nic eth0,network=office,primary=yes --host a');
    const stderr = await run('vm set web1 --nic eth1,network=storage,primary=yes --host b --force');
    await undo(stderr);

    const { rows } = await admin.allocations.page({ vm_id: 'web1' }, { limit: 2 });
    assert.deepEqual(
      rows.map(({ host }) => host),
      ['b', 'b'],
    );
    assert.deepEqual(
      (await admin.vms.get('web1')).nics.map(({ primary }) => primary),
      [undefined, true],
    );
  });

  for (const flags of ['--network office,v6', '--network v6']) {
    it(`a hook's address stays first if its VM loses eth1 to "vm set ${flags}", and all advice is followed`, async (t) => {
      const { app, admin, run, undo, nicsOf } = await start(t);
      await admin.ip.allocate({ vm_id: 'web1' }, { network: 'office' });
      app.pass(1000);
      await run('vm set web1 --nic eth1,network=storage');
      app.pass(1000);

      const stderr = await run(`vm set web1 ${flags}`);
      assert.doesNotMatch(stderr, /To keep all/);
      const [, declaration] = /To keep all addresses, run: (.*)/.exec(await undo(stderr)) ?? [];
      if (flags === '--network v6') await run(commandsIn(declaration)[0]);
      assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2 fd00:1::2', 'eth1 10.2.0.2']);
    });
  }

  it('the advised line keeps the names and the lease that the declaration has set', async (t) => {
    const { admin, run, undo } = await start(t);
    await run('vm set web1 --network office --hostname old --aliases www --ttl 60');
    await undo(await run('vm set web1 --nic eth1,network=storage --hostname new --aliases none --ttl 30d'));

    const { rows } = await admin.allocations.page({ vm_id: 'web1' }, { limit: 2 });
    const [restored, added] = rows.map(({ hostname, aliases, expires_at }) => ({ hostname, aliases, expires_at }));
    assert.deepEqual([restored, added.hostname, added.aliases], [added, 'new', undefined]);
  });

  for (const [flags, nic, mac] of [
    [`--nic ens3,network=v6,mac=${macOf(1)}`, 'ens3', macOf(1)],
    [`--network v6 --mac ${macOf(2)}`, 'eth0', macOf(2)],
  ]) {
    it(`after "vm set ${flags}", the address comes back to the NIC as it is now`, async (t) => {
      const { admin, run, undo, nicsOf } = await start(t);
      await run(`vm set web1 --network office --mac ${macOf(1)}`);
      await undo(await run(`vm set web1 ${flags}`));
      assert.deepEqual(await nicsOf('web1'), [`${nic} 10.1.0.2 fd00:1::2`]);
      assert.equal((await admin.vms.get('web1')).nics[0].mac, mac);
    });
  }

  it("a host's token is told that only an admin can run the advised line", async (t) => {
    const { url, run, undo, tokenOf, nicsOf } = await start(t);
    await run('vm set web1 --network office --host hv1');
    const env = { IPPOOL_SERVER: url, IPPOOL_TOKEN: await tokenOf('hv1') };
    const { stderr } = await ippool('vm set web1 --nic eth1,network=storage'.split(' '), { env });
    assert.match(stderr, /so ask an admin\n/);
    await undo(stderr);
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2', 'eth1 10.2.0.2']);
  });

  it('a declaration warns if a new address displaces the first, but not on a later NIC', async (t) => {
    const { run, nicsOf } = await start(t);
    await run('vm set web1 --network storage');
    const warning = await run('vm set web1 --network storage,office --dry-run');
    assert.match(warning, /puts 10\.1\.0\.2 before 10\.2\.0\.2, the first address of VM web1, .* a later NIC\n/);
    assert.equal(await run('vm set web1 --nic eth0,network=storage --nic eth1,network=office'), '');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.2.0.2', 'eth1 10.1.0.2']);
  });

  for (const [flags, added] of [
    ['--network storage,office,v6', 'eth1 10.1.0.2'],
    ['--network storage,office,lan,v6 --mac auto', 'eth1 10.1.0.2 10.9.0.2'],
  ]) {
    it(`after "vm set ${flags}" has displaced the first address, the advised line makes it the first again`, async (t) => {
      const { admin, run, undo, nicsOf } = await start(t);
      await admin.ip.allocate({ vm_id: 'web1' }, { network: 'storage' });
      await undo(await run(`vm set web1 ${flags}`));

      assert.deepEqual(await nicsOf('web1'), ['eth0 10.2.0.2 fd00:1::2', added]);
      assert.match(await admin.vms.config('web1', 'env'), /^VM_NIC0_GATEWAY='10\.2\.0\.1'/m);
    });
  }

  it('vm restore --ip restores nothing if one address is taken, was never released, or has a successor in its network', async (t) => {
    const { attempt, run, nicsOf } = await start(t);
    await run('vm set web1 --network office,storage,v6');
    await run('vm set web1 --network lan');
    await run('allocate db --ip 10.2.0.2 --network storage');
    await run('vm set web1 --network lan,v6 --ip fd00:1::9');
    const before = await nicsOf('web1');

    for (const [ip, message] of [
      ['10.2.0.2', /10\.2\.0\.2 now belongs to db/],
      ['10.1.0.77', /no release of 10\.1\.0\.77 by VM web1/],
      ['FD00:1:0::2', /a NIC cannot have both fd00:1::9 and fd00:1::2/],
      ['10.1.0', /ips is invalid/],
    ] as const) {
      const { code, stderr } = await attempt(`vm restore web1 --ip 10.1.0.2,${ip}`);
      assert.notEqual(code, 0);
      assert.match(stderr, message);
      assert.deepEqual(await nicsOf('web1'), before);
    }
    assert.match((await attempt('vm restore web1')).stderr, /is not deleted.*--ip/);
  });
});

describe('a new list of aliases', () => {
  for (const command of [
    'vm set web1',
    'vm set web1 --network office',
    'allocation edit 10.1.0.2',
    'allocate web1 --network office --nic eth0',
  ]) {
    it(`"${command} --aliases" warns of a name that it lacks, and the advised line keeps both`, async (t) => {
      const { admin, run, undo } = await start(t);
      await run('vm set web1 --network office --aliases www');
      await undo(await run(`${command} --aliases shop`));
      assert.deepEqual((await admin.vms.get('web1')).aliases?.toSorted(), ['shop', 'www']);

      for (const list of ['www,shop,mail', 'none']) {
        assert.doesNotMatch(await run(`${command} --aliases ${list}`), /loses/);
      }
    });
  }

  it('a request that takes a name from 200 addresses gets a response that a client can read', async (t) => {
    const { url, secret } = await start(t);
    const warnings: string[] = [];
    const { allocations } = new Client({ server: url, token: secret, onWarning: (text) => warnings.push(text) });
    const request = { vm_id: 'web1', network: 'office', count: 200, contiguous: false } as const;
    await allocations.create({ ...request, aliases: ['www'] });
    warnings.length = 0;

    await allocations.create({ ...request, aliases: ['shop'] });
    assert.equal(warnings.filter((text) => text.includes('loses the DNS name www')).length, 5);
    assert.ok(warnings.includes('Further warnings about what this change takes away: 195'), warnings.join('\n'));
  });

  it('one line brings back both an address and a name', async (t) => {
    const { admin, run, undo, nicsOf } = await start(t);
    await run('vm set web1 --network office --aliases www');
    const stderr = await run('vm set web1 --nic eth1,network=storage --aliases shop');
    assert.match(stderr, /VM web1 loses the DNS name www,/);
    await undo(stderr);
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2', 'eth1 10.2.0.2']);
    assert.deepEqual((await admin.vms.get('web1')).aliases?.toSorted(), ['shop', 'www']);
  });
});

describe("a change of a network's lists", () => {
  it('a second --exclude warns, and after the advised line no VM gets an address of either range', async (t) => {
    const { admin, run, undo, nextIp } = await start(t);
    assert.equal(await run('network update office --exclude 10.1.0.2-10.1.0.20'), '');
    const stderr = await run('network update office --exclude 10.1.0.10,10.1.0.21');
    assert.match(
      stderr,
      /10\.1\.0\.0\/24 no longer excludes 10\.1\.0\.2-10\.1\.0\.9, 10\.1\.0\.11-10\.1\.0\.20, because/,
    );

    await undo(stderr);
    assert.deepEqual((await admin.networks.get('office')).excluded, ['10.1.0.2-10.1.0.21']);
    assert.equal(await nextIp(), '10.1.0.22');
  });

  it('a repeated or wider exclusion, "none", and a range that a smaller CIDR leaves behind stay silent', async (t) => {
    const { run } = await start(t);
    for (const flags of [
      '--exclude 10.1.0.5,10.1.0.200',
      '--exclude 10.1.0.5,10.1.0.200',
      '--exclude 10.1.0.4-10.1.0.6,10.1.0.200',
      '--exclude 10.1.0.4-10.1.0.6 --cidr 10.1.0.0/25',
      '--exclude none',
    ]) {
      assert.equal(await run(`network update office ${flags}`), '', flags);
    }
  });

  it('--exclude names a VM that has an address in a newly excluded range', async (t) => {
    const { run, nicsOf } = await start(t);
    await run('vm set web1 --network office');
    const exclude = 'network update office --exclude 10.1.0.2-10.1.0.20';
    assert.equal(await run(exclude), 'Warning: VMs in this range keep their addresses: web1 at 10.1.0.2\n');
    assert.equal(await run(`${exclude},10.1.0.30`), '');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2']);
  });

  it('a line that is too long for a header goes to the log', async (t) => {
    const { app, admin, run } = await start(t);
    const excluded = Array.from({ length: 200 }, (_, index) => `fd00:1::${index + 1}:1`);
    await admin.networks.update('v6', { excluded });

    assert.match(await run('network update v6 --exclude fd00:1::5'), /and 197 more, .*\n.*the service's log\n$/);
    await run(commandsIn(String(app.log.at(-1)!.facts.command))[0]);
    assert.deepEqual((await admin.networks.get('v6')).excluded, ['fd00:1::5', ...excluded]);
  });

  for (const [flag, first, second] of [
    ['dns-servers', '10.1.0.2', '10.1.0.3'],
    ['ntp-servers', '10.1.0.2', '10.1.0.3'],
    ['routes', '10.7.0.0/16=10.1.0.2', '10.8.0.0/16=10.1.0.3'],
    ['fixed-macs', `10.1.0.2=${macOf(1)}`, `10.1.0.3=${macOf(2)}`],
  ]) {
    it(`a second --${flag} warns that any VM can get the first address, and the advised line prevents that`, async (t) => {
      const { admin, run, undo } = await start(t);
      await run(`network update office --${flag} ${first}`);
      const stderr = await run(`network update office --${flag} ${second}`);
      assert.match(stderr, /Any VM can get 10\.1\.0\.2, because/);
      await undo(stderr);
      assert.equal((await admin.allocations.create({ network: 'office', mac: macOf(9) })).ip, '10.1.0.4');
    });
  }

  it('with --db, which has no log, the command prints a long line itself', async (t) => {
    const db = mkdtempSync(join(tmpdir(), 'ippool-losses-'));
    t.after(() => rmSync(db, { recursive: true }));
    const run = (line: string) => ippool([...line.split(' '), '--db', db]);
    const excluded = Array.from({ length: 200 }, (_, index) => `fd00:1::${index + 1}:1`);
    await run(`network add fd00:1::/64 --name v6 --exclude ${excluded.join()}`);

    const { stderr } = await run('network update v6 --exclude fd00:1::5');
    const { stdout } = await ippool([...commandsIn(UNDO.exec(stderr)![1])[0], '--json']);
    assert.deepEqual(JSON.parse(stdout).excluded, ['fd00:1::5', ...excluded]);
  });

  it('a new DNS server causes no warning if the old one is allocated, excluded, or in another network', async (t) => {
    const { run } = await start(t);
    await run('vm set dns --network office');
    await run('network update office --exclude 10.1.0.3 --dns-servers 10.1.0.2,10.1.0.3,10.2.0.9');
    assert.equal(await run('network update office --dns-servers 10.1.0.53'), '');
  });
});

describe('a change of who has access', () => {
  it('tenant set warns of the VRFs and networks that it drops, and the advised line keeps them and the new quota', async (t) => {
    const { admin, run, undo } = await start(t);
    assert.equal(await run('tenant set acme --vrf blue --network office,storage'), '');
    const [before] = await admin.tokens.tenants();

    const stderr = await run('tenant set acme --quota 5 --prefixes 0');
    assert.match(stderr, /The tenant acme loses the VRF blue, 10\.1\.0\.0\/24, 10\.2\.0\.0\/24, because/);
    await undo(stderr);
    assert.deepEqual(await admin.tokens.tenants(), [{ ...before, addresses: 5, prefixes: 0 }]);
  });

  it('tenant set is silent about a deleted network, and about one whose whole VRF the tenant gets', async (t) => {
    const { admin, run } = await start(t);
    await admin.networks.add({ name: 'lab', cidr: '10.3.0.0/24', vrf: 'blue' });
    await run('tenant set acme --network office,lab');
    await run('network delete office');
    assert.equal(await run('tenant set acme --vrf blue'), '');
  });

  it('fenced-group set warns of the hosts and VMs that it drops, and the advised line keeps all members', async (t) => {
    const site = await start(t);
    const { admin, run, undo } = site;
    for (const number of [1, 2, 3]) await site.register(number, { identity: machineOf(number) });
    for (const id of ['web1', 'db', 'gone']) await run(`vm set ${id} --network office`);
    await run('fenced-group set ha --hosts hv1,hv2 --vms web1,gone');
    await run('vm delete gone');

    const stderr = await run('fenced-group set ha --hosts hv2,hv3 --vms db');
    assert.match(stderr, /The fenced group ha loses hv1, web1, because/);
    await undo(stderr);
    assert.deepEqual(await admin.fencedGroups.get('ha'), {
      name: 'ha',
      hosts: ['hv1', 'hv2', 'hv3'],
      vms: ['db', 'web1'],
    });
  });

  it('an empty list of VMs ends the takeovers of a fenced group on purpose, so it causes no warning', async (t) => {
    const site = await start(t);
    for (const number of [1, 2, 3]) await site.register(number, { identity: machineOf(number) });
    await site.run('vm set web1 --network office');
    await site.run('fenced-group set ha --hosts hv1,hv2 --vms web1');

    const client = new Client({ server: site.url, token: site.secret, onWarning: assert.fail });
    await client.fencedGroups.set('ha', { hosts: ['hv2', 'hv3'], vms: [] });
  });

  it('host add warns if its list lacks a network that the host serves', async (t) => {
    const site = await start(t);
    await site.register(1);
    const add = (networks: string) => site.run(`host add hv1 --quiet --url https://ippool.test --network ${networks}`);
    assert.match(
      await add('office'),
      /^Warning: If hv1 joins with this secret, it loses its access to 10\.9\.0\.0\/29,.*\n$/,
    );
    assert.equal(await add('lan,office'), '');
  });
});
