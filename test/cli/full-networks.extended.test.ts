// `ippool status` calls a network full exactly when a plain request fails there, and `list --free` lists only what a request would get.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { networkAttention } from '../../src/client/network-attention.ts';
import { roomIn } from '../../src/core/pool/decide/choice/room.ts';
import { NetworkObstacles } from '../../src/core/pool/network/obstacles.ts';
import { macOf, startSite } from '../features/hypervisors/hosts/site.ts';
import { ippool } from './in-process.ts';
import { finish } from '../../src/base/collections/steps.ts';

const ALL = Array.from({ length: 14 }, (_, index) => `10.1.0.${index + 1}`);

/** The network `vms` has the 14 addresses of 10.1.0.0/28, and no agent serves it. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { admin } = site;
  const { id } = await admin.networks.add({ name: 'vms', cidr: '10.1.0.0/28', unique_mac: true });
  const env = {
    IPPOOL_SERVER: site.url,
    IPPOOL_TOKEN: (await admin.tokens.create({ name: 'u', role: 'admin' })).secret,
  };
  const run = (line: string, columns?: number) => ippool(line.split(' '), { env, columns });
  const must = async (...lines: string[]) => {
    for (const line of lines) {
      const { code, stderr } = await run(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
    }
  };
  const problems = async (): Promise<Record<string, string>[]> =>
    JSON.parse((await run('status --json')).stdout).attention;
  const pin = async (ips: string[]) => {
    const agent = await site.agentOf('hv1', { networks: ['vms'] });
    await agent.report({ pins: [{ binding: 0, addresses: ips.map((ip) => ({ ip, mac: macOf(7) })) }] });
  };
  const lease = async (ips: string[]) => {
    const resources = ips.map((ip) => ({ kind: 'address', id: ip, ip, source: 'lease' }) as const);
    await admin.discovery.push({ provider: 'dhcp1', listings: [{ kind: 'address', complete: true, resources }] });
  };
  const free = async (network = 'vms') =>
    (await run(`list --free -n ${network} -o name`)).stdout.split('\n').filter(Boolean);
  return { ...site, id, run, must, problems, pin, lease, free };
}
type Site = Awaited<ReturnType<typeof start>>;

interface Cause {
  readonly fill: (site: Site) => Promise<unknown>;
  readonly says: RegExp;
  /** The advised command. */
  readonly advises: RegExp;
  /** Ends the problem. By default, that is the advised command with these values for its placeholders. */
  readonly cure?: ((site: Site) => Promise<unknown>) | Record<string, string>;
}

const CAUSES: Record<string, Cause> = {
  allocations: {
    fill: ({ must }) => must('allocate -n vms -k 14'),
    says: /14 of 14 addresses allocated$/,
    advises: /network resize \S+ --cidr 10\.1\.0\.0\/27 --dry-run/,
    cure: ({ must }) => must('network resize vms --cidr 10.1.0.0/27'),
  },
  'a narrow range': {
    fill: ({ must }) => must('network update vms --range 10.1.0.1-10.1.0.9', 'allocate -n vms -k 9'),
    says: /9 of 9/,
    advises: /--range RANGES/,
    cure: { RANGES: '10.1.0.1-10.1.0.14' },
  },
  'a pool that requests must name': {
    fill: ({ must }) => must('pool add static -n vms --range 10.1.0.3-10.1.0.14', 'allocate -n vms -k 2'),
    says: /2 of 2 addresses allocated outside its pools/,
    advises: /pool list/,
    cure: ({ must }) => must('pool update static -n vms --range 10.1.0.9-10.1.0.14'),
  },
  'a cool-down': {
    fill: ({ must }) => must('network update vms --cooldown 1h', 'allocate -n vms -k 14 --vm a', 'release --vm a'),
    says: /0 of 14 .* cooling down, the first until 20\S+Z$/,
    advises: /--cooldown-policy oldest/,
  },
  reservations: {
    fill: ({ must }) => must('reservation add 10.1.0.3-10.1.0.14 -n vms --reason later', 'allocate -n vms -k 2'),
    says: /reserved/,
    advises: /reservation list/,
    cure: async ({ must, run }) =>
      must(`reservation delete ${(await run('reservation list -n vms -o name')).stdout.trim()} -n vms`),
  },
  pins: {
    fill: ({ pin }) => pin(ALL),
    says: /is pinned to a client/,
    advises: /^virsh net-update NETWORK delete .*10\.1\.0\.1'/,
    cure: ({ pin }) => pin(ALL.slice(1)),
  },
  'unknown devices': {
    fill: ({ lease }) => lease(ALL),
    says: /is used by an unknown device/,
    advises: /drift list -n/,
    cure: ({ lease }) => lease([]),
  },
  'its quota': {
    fill: ({ must }) => must('network update vms --quota 2', 'allocate -n vms -k 2'),
    says: /quota of the network/,
    advises: /--quota COUNT/,
    cure: { COUNT: '9' },
  },
  "its default pool's quota": {
    fill: ({ must }) => must('pool add all -n vms --range 10.1.0.1-10.1.0.14 --quota 2', 'allocate -n vms -k 2'),
    says: /quota of the pool all/,
    advises: /pool update all/,
    cure: { COUNT: '9' },
  },
  "its tenant's quota": {
    fill: ({ must }) => must('tenant set acme --network vms --quota 2 --requests 600', 'allocate -n vms -k 2'),
    says: /quota of the tenant acme/,
    advises: /tenant set acme --quota COUNT$/,
    cure: { COUNT: '9' },
  },
};

describe('a full network', () => {
  for (const [title, { fill, says, advises, cure = {} }] of Object.entries(CAUSES)) {
    it(`status names a network that is full because of ${title}, until that is cured`, async (t) => {
      const site = await start(t);
      const { run, must, problems, admin } = site;
      const full = async () => (await problems()).filter(({ kind }) => kind === 'networks_full');
      await fill(site);
      assert.notEqual((await run('allocate -n vms --vm new')).code, 0);
      const [{ problem = '', command = '' } = {}, ...others] = await full();
      assert.match(problem, /^Network vms \(10\.1\.0\.0\/28\) is full: /);
      assert.match(problem, says);
      assert.match(command, advises);
      assert.deepEqual([others, (await run('status --check')).code], [[], 1]);
      assert.ok((await admin.check({})).findings.some((finding) => finding.problem === problem));
      const values = typeof cure === 'function' ? {} : cure;
      const line = command.replace('ippool ', '').replaceAll(/\b[A-Z]+\b/g, (word) => values[word]);
      const notes = command.includes('network resize')
        ? /^Warning: .* on the bridge and the router.*\n.* must use vms\n$/
        : /^$/;
      if (command.startsWith('ippool ')) assert.match((await run(line)).stderr, notes);
      if (typeof cure === 'function') await cure(site);
      assert.deepEqual(await full(), []);
      await must('allocate -n vms --vm new');
    });
  }

  for (const [title, ...lines] of [
    ['a /30 between two routers', 'network add 10.2.0.0/30 --name link --gateway first', 'allocate -n link'],
    ['a deprecated network', 'allocate -n vms -k 14', 'network update vms --status deprecated'],
    ['a network that is reserved as a whole', 'reservation add 10.1.0.0/28 -n vms --reason router'],
    [
      'a network that reuses cooling addresses',
      'network update vms --cooldown 1h --cooldown-policy oldest',
      'allocate -n vms -k 14 --vm a',
      'release --vm a',
    ],
  ]) {
    it(`status finds no problem in ${title}`, async (t) => {
      const { must, problems } = await start(t);
      await must(...lines);
      assert.deepEqual(await problems(), []);
    });
  }

  it('a tiny network is not meant to be full if it is the default, or an agent serves it', async (t) => {
    const { must, problems, register } = await start(t);
    const named = async () => (await problems()).map(({ problem }) => /([\d./]+)\)? is full/.exec(problem)?.[1]).sort();
    await must('allocate -k 5', 'network add 10.2.0.0/30 --name link --gateway first --unique-mac', 'allocate -n link');
    assert.deepEqual(await named(), ['10.9.0.0/29']);
    await register(1, { networks: ['link'] });
    assert.deepEqual(await named(), ['10.2.0.0/30', '10.9.0.0/29']);
  });

  it('a tiny network is named once it has refused a VM, and until it has room again', async (t) => {
    const { must, run, problems } = await start(t);
    const named = async () => (await problems()).map(({ problem }) => /([\d./]+)\)? is full/.exec(problem)?.[1]);
    await must(
      'network add 10.2.0.0/29 --name small --gateway first --cooldown 0',
      ...[...'abcde'].map((vm) => `allocate ${vm} -n small`),
    );
    assert.deepEqual(await named(), []);

    assert.notEqual((await run('allocate f -n small')).code, 0);
    assert.deepEqual(await named(), ['10.2.0.0/29']);
    await must('release --vm a', 'release --vm b');
    assert.deepEqual(await named(), []);
  });

  it('a full pool is a warning, which ends when the pool is widened as advised', async (t) => {
    const { must, problems } = await start(t);
    await must('pool add vip -n vms --range 10.1.0.14', 'allocate -n vms --pool vip');
    const [{ kind, severity, problem, command }, ...others] = await problems();
    assert.deepEqual([kind, severity, others], ['pools_full', 'warning', []]);
    assert.match(problem, /^The pool vip of vms \(10\.1\.0\.0\/28\) is full/);
    await must(command.replace('ippool ', '').replace('RANGE', '10.1.0.13-10.1.0.14'));
    assert.deepEqual(await problems(), []);
  });

  it('status warns when the addresses outside the pools are nearly used up', async (t) => {
    const { must, problems } = await start(t);
    await must('pool add static -n vms --range 10.1.0.6-10.1.0.14', 'allocate -n vms -k 4');
    const [{ kind, problem }] = await problems();
    assert.equal(kind, 'networks_nearly_full');
    assert.match(problem, /vms \(10\.1\.0\.0\/28\) outside its pools/);
  });

  it('status --check names a full network only once', async (t) => {
    const { must, run } = await start(t);
    await must('allocate -n vms -k 14');
    assert.match((await run('status --check')).stdout, /Network vms .* 14 of 14 addresses allocated$/m);
  });

  it('the search for room can pause after each address that it checks for a device', async (t) => {
    const { app, id, lease } = await start(t);
    await lease(ALL);
    const withholding = t.mock.method(NetworkObstacles.prototype, 'withholding');
    const { pool: space, obstacles } = app;
    const candidatesIn = finish(obstacles.candidates());
    const steps = roomIn(space.network(id), { space, obstacles, candidatesIn, isInDemand: () => false });
    for (let isDone = false; !isDone; withholding.mock.resetCalls()) {
      isDone = steps.next().done ?? false;
      assert.ok(withholding.mock.callCount() <= 1, `${withholding.mock.callCount()} addresses in one step`);
    }
  });

  it('status names ten full networks, and counts the others', async (t) => {
    const { admin } = await start(t);
    for (let number = 0; number < 12; number++) {
      const { id } = await admin.networks.add({ cidr: `10.3.${number}.0/28` });
      await admin.allocations.create({ network: id, count: 14 });
    }
    const summary = await admin.summary({});
    assert.deepEqual(
      networkAttention(summary).map(({ count }) => count),
      [...Array<number>(10).fill(1), 2],
    );
  });

  it('a token that is limited to a network learns of no other full network, and not which host has the pins', async (t) => {
    const { admin, must, pin, clientWith } = await start(t);
    await must('network add 10.2.0.0/28 --name other', 'allocate -n other -k 14');
    await pin(ALL);
    const { secret } = await admin.tokens.create({ name: 'one', role: 'viewer', networks: ['vms'] });
    const { shortages } = await clientWith(secret).summary({});
    assert.equal(shortages?.full_networks.count, 1);
    assert.doesNotMatch(JSON.stringify(shortages), /hv1|other/);
  });
});

describe('the refusal in a full network', () => {
  const advisedIn = (stderr: string) =>
    /ippool ((?:check|reservation list) -n \S+)/.exec(stderr)?.[1] ?? assert.fail(stderr);

  it('each command that allocates names the full network, and a command that has the remedy', async (t) => {
    const { must, run } = await start(t);
    await must('allocate -n vms -k 14');
    for (const line of ['allocate -n default,vms', 'vm set a --network default,vms', 'allocate -n vms -k 2']) {
      const { code, stderr } = await run(line);
      assert.equal(code, 1);
      assert.match(stderr, /^ippool: No available IPs in pool.*\. Network \S+ \(10\.1\.0\.0\/28\) has no room/);
      assert.match((await run(advisedIn(stderr))).stdout, /ippool network resize/);
    }
    assert.equal(JSON.parse((await run('allocate -n vms --json')).stderr).error, 'No available IPs in pool');
  });

  it('the refusal names a full pool, and keeps the cause that the service gives', async (t) => {
    const { must, run } = await start(t);
    await must('pool add vip -n vms --range 10.1.0.14', 'allocate -n vms -k 13');
    assert.match((await run('allocate -n vms')).stderr, /the free addresses are in pools/);

    await must('allocate -n vms --pool vip');
    assert.match((await run('allocate -n vms --pool vip')).stderr, /The pool vip of \S+ \(10\.1\.0\.0\/28\)/);
  });

  it('the refusal leads to the reservations if they take the whole network, which check accepts', async (t) => {
    const { must, run } = await start(t);
    await must('reservation add 10.1.0.0/28');
    const { stderr } = await run('allocate -n vms');
    assert.match((await run(advisedIn(stderr))).stdout, /10\.1\.0\.0-10\.1\.0\.15/);
  });
});

describe('a change that takes the last address', () => {
  const ALL_RESERVED = 'reservation add 10.1.0.1-10.1.0.14';
  for (const [isWarned, line, ...earlier] of [
    [true, ALL_RESERVED],
    [true, ALL_RESERVED, 'allocate -n vms --vm a'],
    [true, 'reservation add 10.1.0.5-10.1.0.14', 'allocate -n vms -k 4'],
    [true, 'reservation add 10.1.0.1-10.1.0.9', 'network update vms --range 10.1.0.1-10.1.0.9'],
    [true, 'reservation add 10.1.0.1-10.1.0.9', 'pool add vip -n vms --range 10.1.0.10-10.1.0.14'],
    [true, 'network update vms --exclude 10.1.0.0/28'],
    [false, 'network update vms --exclude 10.1.0.1-10.1.0.13'],
    [false, 'reservation add 10.1.0.1-10.1.0.13'],
    [false, 'reservation add 10.1.0.10-10.1.0.14', 'pool add vip -n vms --range 10.1.0.10-10.1.0.14'],
    [false, 'reservation add 10.1.0.0/28', 'allocate -n vms -k 13', 'allocate a -n vms'],
    [false, ALL_RESERVED, 'network update vms --status reserved'],
    [
      false,
      'reservation add 10.1.0.2-10.1.0.14',
      'network update vms --cooldown 1h',
      'allocate a -n vms',
      'release --vm a',
    ],
  ] as const) {
    it(`${[...earlier, line].join(', and then ')} ${isWarned ? 'warns' : 'does not warn'} that no address is left`, async (t) => {
      const { must, run } = await start(t);
      await must(...earlier);
      const { code, stderr } = await run(line);
      assert.deepEqual([code, /No address is left .*10\.1\.0\.0\/28/.test(stderr)], [0, isWarned], stderr);
    });
  }
});

describe('ippool list --free', () => {
  it('list --free and address offer nothing in a network whose tenant is at its quota', async (t) => {
    const { must, free, run } = await start(t);
    await must('tenant set acme --network vms --quota 1', 'allocate -n vms');
    assert.deepEqual(await free(), []);
    assert.match((await run('address 10.1.0.9')).stdout, /Available: +no/);
    await must('tenant set acme --network vms --quota 2');
    assert.deepEqual(await free(), ['10.1.0.2-10.1.0.14']);
  });

  it('the map does not show the addresses of unknown devices and pins as free', async (t) => {
    const { pin, lease, admin } = await start(t);
    await lease(['10.1.0.7']);
    await pin(['10.1.0.9', '10.1.0.10']);
    assert.equal((await admin.networks.map('vms')).marks, 'x......x.xx....x');
  });

  it('list --free leaves out the addresses of unknown devices and pins, and a terminal says so', async (t) => {
    const { pin, lease, free, run } = await start(t);
    await lease(['10.1.0.7']);
    await pin(['10.1.0.9', '10.1.0.10']);
    assert.deepEqual(await free(), ['10.1.0.1-10.1.0.6', '10.1.0.8', '10.1.0.11-10.1.0.14']);
    assert.match((await run('list --free -n vms', 100)).stderr, /Used by an unknown device; Pinned/);
  });

  it('list --free finds a device in an IPv6 network without visiting every address', async (t) => {
    const { must, lease, free } = await start(t);
    await must('network add fd00::/64 --name six');
    await lease(['fd00::1:0:0:7']);
    assert.deepEqual(await free('six'), ['fd00::1-fd00::1:0:0:6', 'fd00::1:0:0:8-fd00::ffff:ffff:ffff:ffff']);
  });

  it('list --free names the pool of a range, and leaves out a pool at its quota and an inactive network', async (t) => {
    const { must, free, run } = await start(t);
    await must('pool add vip -n vms --range 10.1.0.11-10.1.0.14 --quota 1');
    assert.match((await run('list --free -n vms', 100)).stdout, /10\.1\.0\.11-10\.1\.0\.14 .* vip\n/);
    await must('allocate -n vms --pool vip');
    assert.deepEqual(await free(), ['10.1.0.1-10.1.0.10']);
    await must('network update vms --status deprecated');
    assert.deepEqual(await free(), []);
  });

  it('list --free in a pipe names the cause on standard error, but only if it lists nothing', async (t) => {
    const { must, lease, run } = await start(t);
    await lease(['10.1.0.7']);
    assert.equal((await run('list vms --free')).stderr, '');
    await must('network update vms --status reserved');
    for (const format of ['table', 'name', 'json']) {
      assert.match((await run(`list vms --free -o ${format}`)).stderr, /The network is not active/);
    }
  });
});
