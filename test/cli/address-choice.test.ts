import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import type { DualAllocation } from '../../src/api/schema.ts';
import { ippool, startService } from './in-process.ts';

const [MAC, NEW_MAC] = ['52:54:00:00:01:50', '52:54:00:00:01:51'];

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

it('a VM can request its own address during the cool-down, even in a full network', async (t) => {
  const { allocate, run } = await start(t, ['network add 10.0.2.0/30 --name tiny --gateway none --cooldown 1h']);
  const wish = { network: 'tiny', vm_id: 'alder' };
  await allocate({ ...wish, ip: '10.0.2.1' });
  await run('release 10.0.2.1');
  await allocate({ ...wish, ip: '10.0.2.2' });
  await run('allocation claim 10.0.2.2 --vm birch --force');
  assert.equal((await allocate({ ...wish, ip: '10.0.2.1' })).ip, '10.0.2.1');
});

describe('a sticky address', () => {
  it('an address that is kept for its previous VM goes to a new VM only after addresses that have been free for longer', async (t) => {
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
    ['goes to a declared NIC', [RESERVE, 'vm set alder -n default'], ['eth0 10.0.1.50']],
    ['can be demanded by a declared NIC', [RESERVE, 'vm set alder -n default --ip 10.0.1.50'], ['eth0 10.0.1.50']],
    ['goes to the first declared NIC', [RESERVE, TWO_NICS], ['a 10.0.1.2', 'b 10.0.1.50']],
    ['is left for a later NIC that demands it', [RESERVE, `${TWO_NICS},ip=10.0.1.50`], ['a 10.0.1.50', 'b 10.0.1.2']],
    [
      'comes after a reservation for the very NIC',
      [RESERVE, 'reservation add 10.0.1.60 --vm alder --nic b', TWO_NICS],
      ['a 10.0.1.50', 'b 10.0.1.60'],
    ],
    [
      'can be demanded as a floating address',
      [RESERVE, 'allocate --vm alder --nic vip --floating --ip 10.0.1.50'],
      ['vip 10.0.1.50'],
    ],
    [
      'can be made for the address that a NIC has',
      ['vm set alder -n default --ip 10.0.1.50', RESERVE],
      ['eth0 10.0.1.50'],
    ],
    [
      'passes to another NIC without a cool-down',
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
    ['it is outside the ranges', [RANGE], '', /outside the ranges.*not be chosen/, ['eth0 10.0.1.50']],
    ['it is for one NIC, and outside the ranges', [RANGE], ' --nic lan', /outside the ranges/, ['lan 10.0.1.50']],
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

  it("reservation add advises no command that would release the VM's address in another network", async (t) => {
    const { run } = await start(t, [RANGE, 'network add 10.0.2.0/24 --name wan', 'vm set alder -n wan']);
    assert.match((await run('reservation add 10.0.1.50 --vm alder')).stderr, /declare all its NICs/);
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

  it('if a VM gets a new address although its MAC has a manually recorded one, a warning gives the command to switch to the recorded address', async (t) => {
    const { allocate, follow, listed } = await start(t, [ENTER]);
    await follow((await allocate({ vm_id: 'alder', mac: MAC })).warning);
    assert.deepEqual(await listed('alder'), ['10.0.1.50']);
  });

  it('if an address was manually recorded for a MAC, vm set with that MAC prints a command that gives the VM the recorded address', async (t) => {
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
    it(`allocating in the networks ${networks.join(' and ')} refuses a requested MAC with a warning if another VM already uses that MAC`, async (t) => {
      const { allocate, listed } = await start(t, [
        `allocate --vm alder --mac ${MAC}`,
        'network add fd00::/64 --name six',
      ]);
      const { warning } = await allocate({ vm_id: 'clone', networks, mac: MAC });
      assert.equal(warning, `mac was ignored: ${MAC} is already used by alder`);
      assert.deepEqual(await listed('clone', 'mac'), ['none', 'none']);
    });

    it(`a NIC in the networks ${networks.join(' and ')} keeps its MAC if another is requested, with advice on changing the MAC`, async (t) => {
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
    ])
      assert.match((await attempt(`${line} 10.0.1.50/24`)).stderr, expected, line);
    assert.match((await allocate({ vm_id: 'alder', ip: '10.0.1.50/24' })).warning, expected);
  });
});
