import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, macOf, nicOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';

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
  /** Each NIC of a VM, as its name followed by its addresses. */
  const nicsOf = async (id: string, vrf?: string) => {
    const { nics } = await admin.vms.get(id, { vrf });
    return nics.map(({ name, addresses }) => [name, ...addresses.map(({ ip }) => ip)].join(' '));
  };
  const nextIp = async (network = 'office') => (await admin.allocations.create({ network })).ip;
  return { ...site, secret, attempt, run, nicsOf, nextIp };
}

describe('vm set', () => {
  for (const [flags, nics] of [
    ['--nic eth1,network=storage', ['eth0 10.1.0.2', 'eth1 10.2.0.2']],
    ['--nic eth1,network=office', ['eth0 10.1.0.2', 'eth1 10.1.0.3']],
    ['--nic data,network=storage', ['eth0 10.1.0.2', 'data 10.2.0.2']],
    ['--network v6', ['eth0 10.1.0.2 fd00:1::2']],
  ] as const) {
    it(`"${flags}" adds, names what it keeps, and can be repeated`, async (t) => {
      const { attempt, run, nicsOf } = await start(t);
      await run('vm set web1 --network office');

      for (let round = 0; round < 2; round++) {
        const { code, stdout, stderr } = await attempt(`vm set web1 ${flags}`);
        assert.equal(code, 0, stderr);
        assert.match(stdout, /Kept: +10\.1\.0\.2\n/);
        assert.deepEqual(await nicsOf('web1'), nics);
      }
    });
  }

  for (const [flags, nics] of [
    ['--nic data-', ['ens3 10.1.0.2 fd00:1::2']],
    ['--nic ens3-', ['data 10.2.0.2']],
    ['--network v6-', ['ens3 10.1.0.2', 'data 10.2.0.2']],
    ['--network storage-,lan', ['ens3 10.1.0.2 fd00:1::2', 'data 10.9.0.2']],
    ['--nic ens3,network=office-', ['ens3 fd00:1::2', 'data 10.2.0.2']],
    ['--network storage', ['ens3 10.1.0.2 fd00:1::2', 'data 10.2.0.2']],
    [`--nic lan0,mac=${macOf(1)}`, ['lan0 10.1.0.2 fd00:1::2', 'data 10.2.0.2']],
    [`--nic ens3,mac=${macOf(2)}`, ['ens3 10.1.0.2 fd00:1::2', 'data 10.2.0.2']],
    ['--network office --ip 10.1.0.50 --replace', ['ens3 10.1.0.50 fd00:1::2', 'data 10.2.0.2']],
    ['--network lan --ip 10.9.0.5 --replace', ['ens3 10.9.0.5 fd00:1::2', 'data 10.2.0.2']],
    ['--nic data,network=storage --only', ['data 10.2.0.2']],
  ] as const) {
    it(`"${flags}" changes only what it names of a VM with two NICs`, async (t) => {
      const { run, nicsOf } = await start(t);
      await run(`vm set web1 --nic ens3,network=office,network=v6,mac=${macOf(1)} --nic data,network=storage`);
      await run(`vm set web1 ${flags}`);
      assert.deepEqual(await nicsOf('web1'), nics);
    });
  }

  it('refuses an unclear or mistyped change, and changes nothing', async (t) => {
    const { attempt, run, nicsOf } = await start(t);
    await run(`vm set web1 --nic eth0,network=office,mac=${macOf(1)} --nic eth1,network=office`);
    const before = await nicsOf('web1');

    for (const [line, message] of [
      ['web1 --nic eth1- --nic eth7-', /no NIC eth7 to remove; it has eth0, eth1/],
      ['web1 --network office-', /eth0 and eth1 are both in that network/],
      ['web1 --network v6,storage-', /no address in 10\.2\.0\.0\/24 to remove/],
      ['web1 --nic eth2,mac=auto', /a new NIC needs a network/],
      [`web1 --nic eth1,mac=${macOf(1)}`, /belongs to eth0/],
      ['web1 --nic eth1-,network=v6', /cannot both remove eth1/],
      ['web1 --nic eth1- --only', /cannot remove eth1 with --only/],
      ['web1 --hostname shop --only', /--only needs a list/],
      ['web2 --nic eth1-', /not found/],
    ] as const) {
      const { code, stderr } = await attempt(`vm set ${line}`);
      assert.notEqual(code, 0, line);
      assert.match(stderr, message);
    }
    assert.deepEqual(await nicsOf('web1'), before);

    await run('vm set web1 --nic none');
    await assert.rejects(nicsOf('web1'), { code: 'allocation_not_found' });
  });

  it('keeps every addition of concurrent commands', async (t) => {
    const { run, nicsOf } = await start(t);
    await Promise.all(['a', 'b', 'c', 'd'].map((name) => run(`vm set web1 --nic ${name},network=office`)));
    assert.equal((await nicsOf('web1')).length, 4);
  });

  for (const first of [
    'vm set web1 --network storage',
    'allocate web1 -n storage',
    'allocate web1 -n storage --nic ens18',
  ]) {
    for (const flags of ['--network office', '--nic data,network=office']) {
      it(`"${flags}" leaves the default route where "${first}" has put it`, async (t) => {
        const { admin, run } = await start(t);
        await run(`${first} --mac auto`);
        await run(`vm set web1 ${flags}${flags.includes('=') ? ',mac=auto' : ''}`);

        assert.match(await admin.vms.config('web1', 'env'), /^VM_NIC0_GATEWAY='10\.2\.0\.1'/m);
        assert.equal((await admin.allocations.page({ vm_id: 'web1' }, { limit: 9 })).rows.length, 2);
      });
    }
  }

  for (const [name, nics] of [
    ['backup', [' 10.1.0.2', 'backup 10.1.0.3']],
    ['eth1', [' 10.1.0.2', 'eth1 10.1.0.3']],
    ['ens33', ['ens33 10.1.0.2']],
  ] as const) {
    it(`takes "--nic ${name}" for ${nics.length > 1 ? 'another NIC than' : 'the name of'} a hook's NIC`, async (t) => {
      const { admin, run, nicsOf } = await start(t);
      await admin.ip.allocate({ vm_id: 'web1' }, { network: 'office' });
      await run(`vm set web1 --nic ${name},network=office`);
      assert.deepEqual(await nicsOf('web1'), nics);
    });
  }

  it("adds IPv6 to a hook's NIC, and removes an undeclared NIC by its name", async (t) => {
    const { admin, run, nicsOf } = await start(t);
    await admin.ip.allocate({ vm_id: 'web1' }, { network: 'office' });
    await run('allocate web1 -n storage --nic ens19');
    await run('vm set web1 --network v6');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2 fd00:1::2', 'ens19 10.2.0.2']);
    assert.equal((await admin.ip.allocate({ vm_id: 'web1' }, { network: 'office' })).ip, '10.1.0.2');

    await run('vm set web1 --nic ens19-');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2 fd00:1::2']);
  });

  it('never joins or changes a namesake in another VRF', async (t) => {
    const { admin, attempt, run, nicsOf } = await start(t);
    await admin.networks.add({ name: 'twin', cidr: '10.7.0.0/24', gateway: 'first', strategy: 'lowest', vrf: 'red' });
    await run('vm set web1 --network office');
    assert.match((await attempt('vm set web1 --nic eth1,network=twin')).stderr, /may be a different VM/);

    await run('vm set web1 --network twin --vrf red');
    assert.match((await attempt('vm set web1 --nic eth0-')).stderr, /may be a different VM/);
    await run('vm set web1 --network v6 --vrf default');
    assert.deepEqual(await nicsOf('web1', 'red'), ['eth0 10.7.0.2']);
  });

  it("adds under a host's token, and a running guest is still served", async (t) => {
    const site = await start(t);
    const hv1 = await site.register(1);
    await site.run(`vm set web1 --network lan --mac ${macOf(1)}`);
    await hv1.client.hosts.declareVm('hv1', UUID, { reason: 'start', nics: [nicOf(1)] });
    const before = (await hv1.client.hosts.getVm('hv1', UUID)).dhcp;

    await hv1.client.vms.set('web1', { nic_changes: { set: [{ name: 'eth1', networks: ['lan'] }] } });
    assert.equal(before.length, 1);
    assert.deepEqual((await hv1.client.hosts.getVm('hv1', UUID)).dhcp, before);
    assert.equal((await site.nicsOf('web1')).length, 2);
  });
});

describe('vm restore --ip', () => {
  for (const flags of ['--nic eth1,network=storage --only', '--nic eth0-']) {
    it(`makes a NIC the first again after "${flags}", although its address is the newest`, async (t) => {
      const { app, admin, run, nicsOf } = await start(t);
      await run('vm set web1 --nic eth0,network=office --nic eth1,network=storage');
      app.pass(1000);
      await run('vm set web1 --ip 10.1.0.50 --replace');
      await run(`vm set web1 ${flags}`);

      await run('vm restore web1 --ip 10.1.0.50');
      assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.50', 'eth1 10.2.0.2']);
      assert.match(await admin.vms.config('web1', 'env'), /^VM_NIC0_GATEWAY='10\.1\.0\.1'/m);
    });
  }

  it("leaves a hook's address first", async (t) => {
    const { app, admin, run, nicsOf } = await start(t);
    await admin.ip.allocate({ vm_id: 'web1' }, { network: 'office' });
    app.pass(1000);
    await run('vm set web1 --nic eth1,network=storage --only');
    await run('vm set web1 --network office,v6 --only');

    await run('vm restore web1 --ip 10.2.0.2');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2 fd00:1::2', 'eth1 10.2.0.2']);
  });

  it('gives the address to the NIC as it is now, on the present host, and leaves the primary NIC its route', async (t) => {
    const { admin, run, nicsOf } = await start(t);
    await run(`vm set web1 --nic eth0,network=office,mac=${macOf(1)},primary=yes --host a`);
    await run(
      `vm set web1 --nic ens3,network=v6,mac=${macOf(1)} --nic eth1,network=storage,primary=yes --host b --force --only`,
    );

    await run('vm restore web1 --ip 10.1.0.2');
    assert.deepEqual(await nicsOf('web1'), ['ens3 10.1.0.2 fd00:1::2', 'eth1 10.2.0.2']);
    assert.equal((await admin.allocations.page({ ip: '10.1.0.2' }, { limit: 1 })).rows[0].host, 'b');
    assert.deepEqual(
      (await admin.vms.get('web1')).nics.map(({ primary }) => primary),
      [undefined, true],
    );
  });

  it('restores nothing if one address is taken, was never released, or has a successor in its network', async (t) => {
    const { attempt, run, nicsOf } = await start(t);
    await run('vm set web1 --network office,storage,v6');
    await run('vm set web1 --network lan --only');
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

describe('a flag for a list', () => {
  const ofAddress = ['allocation edit 10.1.0.2', 'allocate web1 --network office --nic eth0'];
  for (const [flag, commands] of [
    ['aliases', ['vm set web1', 'vm set web1 --network office', ...ofAddress]],
    ['tags', ['network update office', 'network update site', ...ofAddress]],
  ] as const) {
    for (const command of commands) {
      it(`"${command} --${flag}" adds, removes one item, and replaces with --only`, async (t) => {
        const { attempt, run } = await start(t);
        await run('vm set web1 --network office');
        await run('network add 10.0.0.0/8 --container --name site');
        const after = async (items: string) => {
          const { code, stdout, stderr } = await attempt(`${command} --${flag} ${items} --json`);
          assert.equal(code, 0, stderr);
          return JSON.parse(stdout)[flag] ?? [];
        };

        assert.deepEqual(await after('www'), ['www']);
        assert.deepEqual(await after('shop,www,mail'), ['www', 'shop', 'mail']);
        assert.deepEqual(await after('shop-,absent-,ftp'), ['www', 'mail', 'ftp']);
        assert.deepEqual(await after('new --only'), ['new']);
        assert.deepEqual(await after('new-'), []);
      });
    }
  }

  it('an addition that exceeds the limit of a list is refused', async (t) => {
    const { attempt, run } = await start(t);
    const names = (count: number) => Array.from({ length: count }, (_, index) => `n${index}`).join();
    await run(`allocate web1 -n office --aliases ${names(16)} --tags ${names(32)}`);

    for (const flag of ['aliases', 'tags']) {
      assert.match(
        (await attempt(`allocation edit web1 --${flag} more`)).stderr,
        new RegExp(`limit of \\d+ entries in ${flag}`),
      );
      await run(`allocation edit web1 --${flag} more,n0-`);
    }
  });

  it('--exclude adds, and removes or replaces only when asked to', async (t) => {
    const { admin, attempt, run, nextIp } = await start(t);
    const after = async (flags: string) => {
      await run(`network update office --exclude ${flags}`);
      return (await admin.networks.get('office')).excluded;
    };
    await after('10.1.0.2-10.1.0.20');
    assert.deepEqual(await after('10.1.0.10,10.1.0.21'), ['10.1.0.2-10.1.0.21']);
    assert.equal(await nextIp(), '10.1.0.22');

    assert.deepEqual(await after('10.1.0.10-10.1.0.19-'), ['10.1.0.2-10.1.0.9', '10.1.0.20-10.1.0.21']);
    assert.deepEqual(await after('10.1.0.5,10.1.0.0/24-'), ['10.1.0.5']);
    assert.deepEqual(await after('10.1.0.65-,10.1.0.64/30'), ['10.1.0.5', '10.1.0.64', '10.1.0.66-10.1.0.67']);

    assert.match((await attempt('network update office --exclude 10.1.0.200-')).stderr, /is not excluded.*FIRST-LAST/);
    assert.match((await attempt('network update office --exclude 10.2.0.9')).stderr, /is not inside 10\.1\.0\.0\/24/);
    assert.match(await run('network update office --exclude 10.1.0.64/30 --only'), /no longer excludes 10\.1\.0\.5,/);
    assert.deepEqual(await after('none'), []);
  });

  it('keeps every exclusion of concurrent commands', async (t) => {
    const { admin, run } = await start(t);
    const ips = [10, 20, 30, 40, 50, 60].map((last) => `10.1.0.${last}`);
    await Promise.all(ips.map((ip) => run(`network update office --exclude ${ip}`)));
    assert.deepEqual((await admin.networks.get('office')).excluded, ips);
  });

  it('--exclude names a VM that has an address in a newly excluded range', async (t) => {
    const { run, nicsOf } = await start(t);
    await run('vm set web1 --network office');
    const exclude = 'network update office --exclude 10.1.0.2-10.1.0.20';
    assert.equal(await run(exclude), 'Warning: VMs in this range keep their addresses: web1 at 10.1.0.2\n');
    assert.equal(await run(`${exclude},10.1.0.30`), '');
    assert.deepEqual(await nicsOf('web1'), ['eth0 10.1.0.2']);
  });

  for (const [field, first, second, left] of [
    ['routes', '10.7.0.0/16=10.1.0.2', '10.8.0.0/16=10.1.0.3', [{ to: '10.8.0.0/16', via: '10.1.0.3' }]],
    ['fixed_macs', `10.1.0.2=${macOf(1)}`, `10.1.0.3=${macOf(2)}`, { '10.1.0.3': macOf(2) }],
    ['labels', 'team=web', 'env=prod', { env: 'prod' }],
  ] as const) {
    it(`a second change of ${field} keeps the first entry until its key is removed`, async (t) => {
      const { admin, run } = await start(t);
      const after = async (entries: string) => {
        assert.equal(await run(`network update office --${field.replace('_', '-')} ${entries}`), '');
        return (await admin.networks.get('office'))[field];
      };
      await after(first);
      assert.equal(Object.keys((await after(second))!).length, 2);
      assert.deepEqual(await after(`${first.split('=')[0]}-`), left);
      assert.equal(await after('none'), undefined);
    });
  }

  for (const flag of ['dns-servers', 'ntp-servers']) {
    it(`--${flag} replaces its list, whose order matters, and names the address that is free now`, async (t) => {
      const { run } = await start(t);
      await run(`network update office --${flag} 10.1.0.2`);
      assert.match(await run(`network update office --${flag} 10.1.0.3`), /Any VM can get 10\.1\.0\.2, because/);
    });
  }

  it('a new DNS server causes no warning if the old one is allocated, excluded, or in another network', async (t) => {
    const { run } = await start(t);
    await run('vm set dns --network office');
    await run('network update office --exclude 10.1.0.3 --dns-servers 10.1.0.2,10.1.0.3,10.2.0.9');
    assert.equal(await run('network update office --dns-servers 10.1.0.53'), '');
  });
});

describe('an omitted flag', () => {
  it('tenant set keeps the other fields, replaces a list, and clears only with none or --only', async (t) => {
    const { admin, run } = await start(t);
    const { id } = await admin.networks.get('office');
    const after = async (flags: string) => {
      await run(`tenant set acme ${flags}`);
      const [{ vrfs, networks, addresses }] = await admin.tokens.tenants();
      return [vrfs, networks, addresses];
    };
    await after('--vrf red --network office');
    assert.deepEqual(await after('--quota 5'), [['red'], [id], 5]);
    assert.deepEqual(await after('--vrf blue,green'), [['blue', 'green'], [id], 5]);
    assert.deepEqual(await after('--vrf none --quota none'), [[], [id], null]);
    assert.deepEqual(await after('--quota 7 --only'), [[], [], 7]);
  });

  for (const [command, first, second, kept] of [
    [
      'account set aws:1',
      '--name shop --regions eu --labels a=b',
      '--regions us',
      { name: 'shop', regions: ['eu', 'us'], labels: { a: 'b' } },
    ],
    ['policy set lab', '--kind create_subnet --approvals two', '--approvals none', { kind: 'create_subnet' }],
    ['rule set labs', '--tag env=lab --severity info', '--severity critical', { tag: 'env=lab' }],
  ] as const) {
    it(`${command} keeps the other fields, except with --only`, async (t) => {
      const { attempt, run } = await start(t);
      const after = async (flags: string) => {
        const record = JSON.parse((await attempt(`${command} ${flags} --json`)).stdout);
        return Object.fromEntries(Object.keys(kept).map((field) => [field, record[field]]));
      };
      await run(`${command} ${first}`);
      assert.deepEqual(await after(second), kept);
      assert.notDeepEqual(await after(`${second} --only`), kept);
    });
  }

  it('provider limits keeps the time zone of the quiet hours', async (t) => {
    const { admin, run } = await start(t);
    await run('provider add lab --type fake --every 0');
    await run('provider limits lab --quiet-hours 22:00-06:00 --time-zone Europe/Berlin');
    await run('provider limits lab --quiet-hours 23:00-05:00');
    const { quiet_hours } = await admin.providers.limits('lab');
    assert.deepEqual(quiet_hours, { from: '23:00', to: '05:00', time_zone: 'Europe/Berlin' });
  });

  it('fenced-group set replaces the list that it names, and keeps the other', async (t) => {
    const site = await start(t);
    for (const number of [1, 2, 3]) await site.register(number, { identity: machineOf(number) });
    await site.run('vm set web1 --network office');
    await site.run('fenced-group set ha --hosts hv1,hv2 --vms web1');

    await site.run('fenced-group set ha --hosts hv2,hv3');
    assert.deepEqual(await site.admin.fencedGroups.get('ha'), { name: 'ha', hosts: ['hv2', 'hv3'], vms: ['web1'] });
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
