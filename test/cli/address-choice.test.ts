import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import type { DualAllocation } from '../../src/api/schema.ts';
import { ippool, startService } from './in-process.ts';

const MAC = '52:54:00:00:01:50';
const NEW_MAC = '52:54:00:00:01:51';

/** A new site, after some commands that must print no warning. */
async function start(t: TestContext, lines: readonly string[] = [], network = '10.0.1.0/24') {
  const service = await startService({ memory: true, network });
  t.after(() => service.stop());
  const api = request(service.url);
  const attempt = (line: string) => ippool(line.split(' '), { env: { IPPOOL_SERVER: service.url } });
  const run = async (line: string) => {
    const result = await attempt(line);
    assert.equal(result.code, 0, `${line}: ${result.stderr}`);
    return result;
  };
  for (const line of lines) assert.doesNotMatch((await run(line)).stderr, /reserved|keeps/, line);
  return {
    attempt,
    run,
    release: (vm: string) => api.delete(`/api/v1/ip/release/${vm}`).expect(200),
    allocate: async (body: object) => {
      const response = await api.post('/api/v1/ip/allocate').send(body);
      assert.ok(response.ok, response.text);
      const { warnings = [], ...rest } = response.body as DualAllocation;
      return { ...rest, warning: warnings.join('\n') };
    },
    /** Runs the commands that a message advises. */
    follow: async (message: string) => {
      const commands = [...message.matchAll(/(?:run:|&&) ippool ([^&\n]+)/g)];
      assert.ok(commands.length > 0, message);
      for (const [, line = ''] of commands) await run(line.trim().replaceAll("'", ''));
    },
    /** The values of a field in all allocations of a VM, by NIC name. */
    listed: async (vm: string, field = 'ip') => {
      const rows = (await api.get(`/api/v1/allocations?vm_id=${vm}`).expect(200)).body as Record<string, string>[];
      return rows.map((row) => `${row.nic} ${row[field] ?? 'none'}`.trim()).sort();
    },
  };
}

it('a VM can get back the address that it released while that address is in cool-down, even if the network is otherwise full', async (t) => {
  const { allocate, run } = await start(t, ['network add 10.0.2.0/30 --name tiny --gateway none --cooldown 1h']);
  const wish = { network: 'tiny', vm_id: 'alder' };
  await allocate({ ...wish, ip: '10.0.2.1' });
  await run('release 10.0.2.1');
  await allocate({ ...wish, ip: '10.0.2.2' });
  await run('allocation claim 10.0.2.2 --vm birch --force');
  assert.equal((await allocate({ ...wish, ip: '10.0.2.1' })).ip, '10.0.2.1');
});

describe('a sticky address', () => {
  it('an address that is kept for its previous VM (sticky) is given to a new VM only when no other address has been free for longer', async (t) => {
    const { allocate, release } = await start(t, [], '10.0.1.0/29');
    const given = [];
    for (let n = 0; n < 10; n++) {
      given.push((await allocate({ vm_id: `vm${n}` })).ip.at(-1));
      await release(`vm${n}`);
    }
    assert.equal(given.join(''), '2345623456');
  });

  it('an address that is kept for its previous VM is refused to another VM, with advice on how to get it anyway', async (t) => {
    const { allocate, release, run, follow, listed } = await start(t);
    await allocate({ vm_id: 'old', ip: '10.0.1.50' });
    await release('old');
    const { ip, warning } = await allocate({ vm_id: 'new', ip: '10.0.1.50' });
    assert.equal(ip, '10.0.1.2');
    assert.match((await run('address 10.0.1.50')).stdout, /is free.*Sticky: +for old until /s);
    await follow(warning);
    assert.deepEqual(await listed('new'), ['10.0.1.50']);
  });
});

describe('a reservation without a NIC', () => {
  const RESERVE = 'reservation add 10.0.1.50 --vm alder';
  const TWO_NICS = 'vm set alder --nic b,network=default --nic a,network=default';
  for (const [title, lines, expected] of [
    ['is assigned to the NIC that vm set creates', [RESERVE, 'vm set alder -n default'], ['eth0 10.0.1.50']],
    [
      'can be requested explicitly with vm set --ip',
      [RESERVE, 'vm set alder -n default --ip 10.0.1.50'],
      ['eth0 10.0.1.50'],
    ],
    ['is assigned to the first NIC listed in vm set', [RESERVE, TWO_NICS], ['a 10.0.1.2', 'b 10.0.1.50']],
    [
      'is assigned to the second NIC if that NIC requests it explicitly',
      [RESERVE, `${TWO_NICS},ip=10.0.1.50`],
      ['a 10.0.1.50', 'b 10.0.1.2'],
    ],
    [
      'is not assigned to a NIC that has its own reservation',
      [RESERVE, 'reservation add 10.0.1.60 --vm alder --nic b', TWO_NICS],
      ['a 10.0.1.50', 'b 10.0.1.60'],
    ],
    [
      'can be requested as a floating address',
      [RESERVE, 'allocate --vm alder --nic vip --floating --ip 10.0.1.50'],
      ['vip 10.0.1.50'],
    ],
    [
      'stays with the NIC that already uses it',
      ['vm set alder -n default --ip 10.0.1.50', RESERVE],
      ['eth0 10.0.1.50'],
    ],
    [
      'can be reused by another NIC of that VM without a cool-down',
      [
        'network update default --cooldown 1h',
        RESERVE,
        'allocate --vm alder',
        'release 10.0.1.50',
        'vm set alder -n default',
      ],
      ['eth0 10.0.1.50'],
    ],
  ] as const) {
    it(`an address that is reserved for a VM without naming a NIC ${title}`, async (t) => {
      assert.deepEqual(await (await start(t, lines)).listed('alder'), expected);
    });
  }
});

describe('a reservation that does not take effect by itself', () => {
  const RANGE = 'network update default --range 10.0.1.100-10.0.1.199';
  for (const [title, lines, flags, cause, expected] of [
    [
      'the address is outside the allocatable ranges',
      [RANGE],
      '',
      /outside the ranges.*not be chosen/,
      ['eth0 10.0.1.50'],
    ],
    [
      'the address is reserved for one NIC and is outside the allocatable ranges',
      [RANGE],
      ' --nic lan',
      /outside the ranges/,
      ['lan 10.0.1.50'],
    ],
    ['the VM has another address', ['allocate --vm alder'], '', /keeps 10.0.1.2\b.*--replace/, ['10.0.1.50']],
    [
      'the VM has two NICs',
      [RANGE, 'vm set alder --nic a,network=default --nic b,network=default'],
      ' --nic b',
      /keeps 10.0.1.101/,
      ['a 10.0.1.100', 'b 10.0.1.50'],
    ],
  ] as const) {
    it(`reservation add prints a command that gives the VM its reserved address if ${title}`, async (t) => {
      const { run, follow, listed } = await start(t, lines);
      const { stderr } = await run(`reservation add 10.0.1.50 --vm alder${flags}`);
      assert.match(stderr, cause);
      await follow(stderr);
      assert.deepEqual(await listed('alder'), expected);
    });
  }

  it('if a VM already has an address in network A, reserving one for it in network B suggests no command that would release the address in A', async (t) => {
    const { run } = await start(t, [RANGE, 'network add 10.0.2.0/24 --name wan', 'vm set alder -n wan']);
    assert.match((await run('reservation add 10.0.1.50 --vm alder')).stderr, /add the network to a NIC/);
  });

  it("reservation add warns that a VM cannot get the gateway's address", async (t) => {
    const { run } = await start(t);
    assert.match((await run('reservation add 10.0.1.1 --vm alder')).stderr, /cannot get 10.0.1.1 .*it is the gateway/);
  });

  it('allocating warns, and names the reservation, if a VM gets an address other than the one reserved for it', async (t) => {
    const { run, allocate } = await start(t, [RANGE]);
    await run('reservation add 10.0.1.50 --vm alder');
    const expected = /10.0.1.50 is reserved for alder, but was not chosen: it is outside the ranges/;
    assert.match((await allocate({ vm_id: 'alder' })).warning, expected);
    await run('release 10.0.1.100');
    assert.match((await run('vm set alder -n default')).stderr, expected);
    assert.match((await run('allocate --vm alder --nic eth1')).stderr, expected);
  });
});

describe('an address that is entered for a MAC without a VM', () => {
  const ENTER = `allocate --ip 10.0.1.50 --mac ${MAC} --hostname alder`;

  it('if a VM is allocated a new address although an ownerless allocation has its MAC, a warning shows how to use that allocation instead', async (t) => {
    const { allocate, follow, listed } = await start(t, [ENTER]);
    await follow((await allocate({ vm_id: 'alder', mac: MAC })).warning);
    assert.deepEqual(await listed('alder'), ['10.0.1.50']);
  });

  it('if an address is allocated to a MAC but to no VM, "ippool vm set" with that MAC prints the command that gives the VM this address', async (t) => {
    const { run, follow, listed } = await start(t, [ENTER]);
    await follow((await run(`vm set alder -n default --mac ${MAC}`)).stderr);
    assert.deepEqual(await listed('alder'), ['eth0 10.0.1.50']);
  });
});

describe('the wish for a MAC', () => {
  for (const networks of [
    ['default', 'six'],
    ['six', 'default'],
  ]) {
    it(`a request for addresses in two networks (${networks.join(' and ')}) ignores the requested MAC, with a warning, if another VM uses that MAC`, async (t) => {
      const { allocate, listed } = await start(t, [
        `allocate --vm alder --mac ${MAC}`,
        'network add fd00::/64 --name six',
      ]);
      const { warning } = await allocate({ vm_id: 'clone', networks, mac: MAC });
      assert.equal(warning, `mac was ignored: ${MAC} is already used by alder`);
      assert.deepEqual(await listed('clone', 'mac'), ['none', 'none']);
    });

    it(`a request for addresses in two networks (${networks.join(' and ')}) does not change an existing NIC's MAC, and a warning explains how to change it`, async (t) => {
      const { allocate, follow, listed } = await start(t, [
        `allocate --vm alder --mac ${MAC}`,
        'network add fd00::/64 --name six',
      ]);
      const { warning } = await allocate({ vm_id: 'alder', networks, mac: NEW_MAC });
      assert.deepEqual(await listed('alder', 'mac'), [MAC, MAC]);
      await follow(warning);
      assert.deepEqual(await listed('alder', 'mac'), [NEW_MAC, NEW_MAC]);
    });
  }
});

describe('an address with a prefix length', () => {
  it('the CLI and the API advise omitting the prefix length if an address is given as 10.0.1.50/24', async (t) => {
    const { attempt, allocate } = await start(t, ['allocate --vm birch']);
    const expected = /prefix length: omit it, and write 10.0.1.50\b/;
    for (const line of [
      'allocate --vm alder --ip',
      'allocate --vm birch --ip',
      'vm set alder -n default --ip',
      'vm set birch --replace --ip',
      'address',
    ]) {
      assert.match((await attempt(`${line} 10.0.1.50/24`)).stderr, expected, line);
    }
    assert.match((await allocate({ vm_id: 'alder', ip: '10.0.1.50/24' })).warning, expected);
  });
});

describe('--set-aside', () => {
  const SITE = [
    'network update default --range 10.0.1.2-10.0.1.199',
    'reservation add 10.0.1.2-10.0.1.9 --reason Switches',
  ];

  it('allocate refuses an address in a reservation or outside the ranges, and records it with the flag that it advises', async (t) => {
    const { attempt, run } = await start(t);
    for (const line of [...SITE, 'reservation add 10.0.1.210 --reason Printers']) await run(line);
    const causes = { 3: 'reserved: Switches', 200: 'outside the ranges of its network', 210: 'reserved: Printers' };
    for (const [number, cause] of Object.entries(causes)) {
      const line = `allocate --ip 10.0.1.${number} --hostname device${number} --quiet`;
      const { code, stderr } = await attempt(line);
      assert.equal(code, 1);
      assert.ok(stderr.includes(`10.0.1.${number} is ${cause}. To record it anyway, add --set-aside`), stderr);
      assert.equal((await run(`${line} --set-aside`)).stdout, `10.0.1.${number}\n`);
    }
    assert.match(
      (await attempt('vm set nas --network default --ip 10.0.1.4')).stderr,
      /use ippool allocate with --ip and --set-aside, and with --vm/,
    );
    await run('allocate --ip 10.0.1.4 --set-aside --vm nas');
    await run('vm set nas --network default --ip 10.0.1.4');
    assert.match((await attempt('allocate nas --set-aside')).stderr, /--set-aside needs --ip/);
    const gateway = await attempt('allocate --ip 10.0.1.0 --set-aside');
    assert.match(gateway.stderr, /not assignable: network address/);
  });

  it('import refuses a row in a reservation, records it with the flag that it advises, and a backup brings it back', async (t) => {
    const { attempt, run } = await start(t);
    for (const line of SITE) await run(line);
    const folder = mkdtempSync(join(tmpdir(), 'ippool-aside-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const [file, backup, db] = ['devices.csv', 'backup.gz', 'db'].map((name) => join(folder, name));
    writeFileSync(file, 'IP,Hostname\n10.0.1.3,switch1\n10.0.1.200,printer\n');
    const { code, stdout, stderr } = await attempt(`import ${file}`);
    assert.equal(code, 1);
    assert.match(stdout + stderr, /line 2.*10\.0\.1\.3 is reserved: Switches; ippool import --set-aside records it/);
    await run(`import ${file} --set-aside`);
    await run(`backup ${backup}`);
    assert.equal((await ippool(['restore', backup, '--db', db])).code, 0);
    assert.match((await ippool(['list', '--db', db])).stdout, /10\.0\.1\.3 .*switch1/);
  });
});

describe('a network without a gateway', () => {
  const cases = [
    ['10.9.0.0/30', ['10.9.0.2', '10.9.0.1']],
    ['fd09::/126', ['fd09::2', 'fd09::3', 'fd09::1']],
    ['10.9.0.0/31', ['10.9.0.0', '10.9.0.1']],
  ] as const;
  for (const [cidr, expected] of cases) {
    it(`VMs in ${cidr} get ${expected.join(', ')}, so that a router's usual address goes last`, async (t) => {
      const site = await start(t, [`network add ${cidr} --name lab`]);
      const given: string[] = [];
      for (const vm_id of expected.keys()) {
        given.push((await site.allocate({ vm_id: `vm${vm_id}`, network: 'lab' })).ip);
      }
      assert.deepEqual(given, expected);
    });
  }

  it("a VM gets another VM's former address before the router's usual one", async (t) => {
    const site = await start(t, ['network add 10.9.0.0/30 --name lab', 'allocate --vm a -n lab', 'release 10.9.0.2']);
    assert.equal((await site.allocate({ vm_id: 'b', network: 'lab' })).ip, '10.9.0.2');
  });

  it('an allocation without a VM gets the first address', async (t) => {
    const site = await start(t, ['network add 10.9.0.0/24 --name lab']);
    assert.match((await site.run('allocate -n lab --hostname router')).stdout, /10\.9\.0\.1\b/);
  });
});
