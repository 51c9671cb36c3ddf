// The way from the README's example to the user's own network. Each test follows the advice as printed, and repeats what was refused.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../src/base/errors.ts';
import { Client } from '../../src/client/client.ts';
import type { Raw } from '../../src/config/load.ts';
import { ippool, startService } from './in-process.ts';
import { adviceIn } from './remedies/advice.ts';

const README = { network: '172.16.0.0/24', gateway: '172.16.0.1' };
const OWN = { network: '10.10.0.0/24' };

function folderFor(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-own-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return dir;
}

/** A data folder, on which a server has run once with these flags. */
async function siteWith(t: TestContext, flags: Raw = README) {
  const data = join(folderFor(t), 'data');

  async function serve<T>(settings: Raw, work: (client: Client) => Promise<T>): Promise<T> {
    const service = await startService({ data, ...settings });
    try {
      return await work(new Client({ server: service.url }));
    } finally {
      await service.stop();
    }
  }

  const attempt = (line: string) => ippool([...line.split(' '), '--db', data]);
  async function run(...lines: string[]): Promise<string> {
    let output = '';
    for (const line of lines) {
      const { code, stdout, stderr } = await attempt(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
      output = stdout;
    }
    return output;
  }

  await serve(flags, () => Promise.resolve());
  return {
    serve,
    attempt,
    run,
    /** Starts the server, and returns the address and the gateway that a hook gets. */
    allocate: (settings: Raw, vm_id: string, network?: string) =>
      serve(settings, async (client) => {
        const { ip, gateway } = await client.ip.allocate({ vm_id, network });
        return `${ip} via ${gateway}`;
      }),
    refusal: async (settings: Raw, code = 'data_mismatch') => {
      const error = await serve(settings, () => assert.fail('started')).catch((thrown: PoolError) => thrown);
      assert.equal(error.code, code, error.message);
      assert.doesNotMatch(error.message, /--force/);
      return error.message;
    },
  };
}

/** Runs the commands at the end of a message, with nothing added. */
async function follow(message: string): Promise<void> {
  const [, lines = ''] = /run: (.*)$/.exec(message) ?? assert.fail(message);
  for (const line of lines.split(' && ')) {
    const { code, stderr } = await ippool(line.split(' ').slice(1));
    assert.equal(code, 0, `${line}: ${stderr}`);
  }
}

describe('new flags on the example', () => {
  for (const [flags, expected] of [
    [OWN, '10.10.0.2 via 10.10.0.1'],
    [{ ...OWN, gateway: '10.10.0.254' }, '10.10.0.1 via 10.10.0.254'],
    [{ ...README, gateway: '172.16.0.2' }, '172.16.0.3 via 172.16.0.2'],
  ] as const) {
    it(`after the README's release, the example gives way to ${Object.values(flags).join(' with ')}`, async (t) => {
      const site = await siteWith(t);
      await site.allocate(README, 'vm-1');
      await site.run('vm delete vm-1');

      assert.equal(await site.allocate(flags, 'vm-1'), expected);
      assert.equal(await site.allocate(flags, 'vm-1'), expected);
      assert.equal(await site.allocate({}, 'vm-1'), expected);
    });
  }

  for (const flags of [{ exclude: '172.16.0.2' }, { strategy: 'lowest' }, { sticky: '7d' }, { cooldown: '60' }]) {
    it(`a site on the example's addresses with ${JSON.stringify(flags)} refuses a mistyped --network`, async (t) => {
      const site = await siteWith(t, { ...README, ...flags });
      await site.refusal({ network: '172.16.1.0/24' });
    });
  }

  it("a site on the example's addresses whose VMs are all off refuses a mistyped --network, and remembers them", async (t) => {
    const site = await siteWith(t);
    await site.serve(README, async ({ ip }) => {
      for (const vm_id of ['a', 'b', 'c', 'd']) await ip.allocate({ vm_id });
      for (const vm_id of ['a', 'b', 'c', 'd']) await ip.release(vm_id);
    });

    await site.refusal({ network: '172.16.1.0/24' });
    assert.equal(await site.allocate(README, 'c'), '172.16.0.4 via 172.16.0.1');
  });

  for (const change of [
    'network update default --description mine',
    'network update default --name lab',
    'network update default --strategy random',
    'network update default --sticky 0',
    'network update default --unique-mac',
    'network update default --gateway last',
  ]) {
    it(`after "${change}", new flags are refused, and the advised command makes them work`, async (t) => {
      const site = await siteWith(t);
      await site.run(change);
      await follow(await site.refusal(OWN));
      assert.match(await site.allocate(OWN, 'vm-1'), /^10\.10\.0\.\d+ via 10\.10\.0\.1$/);
    });
  }

  for (const flags of [
    { network: '10.20.0.0/24' },
    { network: '10.10.0.0/23' },
    { ...OWN, gateway: '10.10.0.254' },
    { network: '10.20.0.0/24', gateway: '10.20.0.254' },
    { network: '10.20.0.0/24', 'subnet-length': '30' },
  ]) {
    it(`an empty network of the user's own refuses ${JSON.stringify(flags)} until the advised command has run`, async (t) => {
      const site = await siteWith(t, OWN);
      await follow(await site.refusal(flags));
      const { cidr } = await site.serve(flags, ({ networks }) => networks.get('default'));
      assert.equal(cidr, flags.network);
    });
  }

  it('with a VM still in the example, the advice releases its address and changes the network', async (t) => {
    const site = await siteWith(t);
    await site.allocate(README, 'vm-1');

    const message = await site.refusal(OWN);
    assert.match(message, /once no guest uses 172\.16\.0\.2 of vm-1/);
    assert.equal(await site.allocate({}, 'vm-1'), '172.16.0.2 via 172.16.0.1');
    await follow(message);
    assert.equal(await site.allocate(OWN, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  for (const [use, lines] of [
    ['many VMs', [1, 2, 3, 4].map((number) => `allocate --vm vm-${number}`)],
    ['a route and a VM', ['allocate --vm vm-1', 'network update default --routes 10.9.0.0/16=172.16.0.9']],
    ['a reservation', ['allocate --vm vm-1', 'reservation add 172.16.0.9 --network default --reason printer']],
  ] as const) {
    it(`with ${use} in the example, the advice adds the new network and releases nothing`, async (t) => {
      const site = await siteWith(t);
      await site.run(...lines);

      await follow(await site.refusal(OWN));
      assert.equal(await site.allocate({}, 'vm-1'), '172.16.0.2 via 172.16.0.1');
      assert.equal(await site.allocate({}, 'web', OWN.network), '10.10.0.2 via 10.10.0.1');
    });
  }

  it('an IPv6 --network does not replace the example, and the advice adds it', async (t) => {
    const site = await siteWith(t);
    const message = await site.refusal({ network: 'fd00:1::/64' });
    assert.match(message, /It is an IPv4 network, so it cannot move/);
    await follow(message);
    assert.equal(await site.allocate({}, 'web', 'fd00:1::/64'), 'fd00:1::2 via fd00:1::1');
  });

  it('if --network names a network that the user has added, the advice makes that network the default', async (t) => {
    const site = await siteWith(t);
    await site.run('network add 10.10.0.0/24 --gateway first');
    await follow(await site.refusal(OWN));
    assert.equal(await site.allocate(OWN, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  for (const [network, container] of [
    ['10.10.0.0/16', '10.10.4.0/22'],
    ['172.16.0.0/16', '172.16.0.0/20'],
  ]) {
    it(`--network ${network} is refused because it includes a container, until that is deleted`, async (t) => {
      const site = await siteWith(t);
      await site.run(`network add ${container} --container`);
      const message = await site.refusal({ network });
      assert.ok(message.includes(`includes the container ${container}`), message);

      await follow(message);
      assert.equal((await site.serve({ network }, ({ networks }) => networks.get('default'))).cidr, network);
    });
  }

  it('a --network that no VM can use is refused for that reason', async (t) => {
    const site = await siteWith(t);
    assert.match(await site.refusal({ network: '127.0.0.0/24' }), /VMs cannot use .*: choose another$/);
  });

  it('a gateway outside --network is refused until the advised command has made it an on-link gateway', async (t) => {
    const site = await siteWith(t);
    const flags = { ...README, ...OWN };
    const message = await site.refusal(flags, 'usage');

    await site.serve(OWN, () => Promise.resolve());
    await site.run(adviceIn(message, 'network update'));
    assert.equal(await site.allocate(flags, 'vm-1'), '10.10.0.1 via 172.16.0.1');
  });

  it('a --gateway outside the example is refused, and the message asks for --network', async (t) => {
    const site = await siteWith(t);
    assert.match(await site.refusal({ gateway: '10.10.0.1' }), /needs its --network too$/);
    assert.equal(await site.allocate({ ...OWN, gateway: '10.10.0.1' }, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });
});

describe('commands on the example', () => {
  it("network add says that hooks still use the example, and its advice gives them the user's network", async (t) => {
    const site = await siteWith(t);
    const { stderr } = await site.attempt('network add 10.10.0.0/24 --name lan --gateway first');
    assert.match(stderr, /^Hint: hooks still use default/);

    await follow(stderr.trim());
    assert.equal(await site.allocate(README, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it("network add says nothing of a default that VMs use or that is the user's own, nor in another VRF", async (t) => {
    const add = async (site: typeof example, rest: string) =>
      assert.equal((await site.attempt(`network add --gateway first ${rest}`)).stderr, '');
    const example = await siteWith(t);
    await add(example, '10.20.0.0/24 --vrf blue');
    await example.run('allocate --vm vm-1');
    await add(example, '10.30.0.0/24');
    await add(await siteWith(t, OWN), '10.20.0.0/24');
  });

  it('network add does not advise replacing the example with a network that allocates nothing', async (t) => {
    const site = await siteWith(t);
    const { code, stderr } = await site.attempt('network add 10.10.0.0/24 --gateway first --status planned');
    assert.deepEqual([code, stderr], [0, '']);
  });

  it('network add calls the network an example only while it has default settings and few remembered addresses', async (t) => {
    const hintAfter = async (...lines: string[]) => {
      const site = await siteWith(t);
      await site.run(...lines);
      return (await site.attempt('network add 10.9.0.0/24 --name storage --gateway first')).stderr;
    };
    const visitsOf = (...vms: string[]) => vms.flatMap((vm) => [`allocate --vm ${vm}`, `release --vm ${vm}`]);

    assert.match(await hintAfter(...visitsOf('a', 'b', 'c')), /the example network/);
    assert.equal(await hintAfter(...visitsOf('a', 'b', 'c', 'd')), '');
    assert.equal(await hintAfter('reservation add 172.16.0.9'), '');
    for (const flag of ['--exclude 172.16.0.9', '--gateway last', '--strategy random', '--sticky 60', '--unique-mac']) {
      assert.equal(await hintAfter(`network update default ${flag}`), '', flag);
    }
  });

  it('network resize to a CIDR without the gateway advises a command that works', async (t) => {
    const site = await siteWith(t);
    const { stderr } = await site.attempt('network resize default --cidr 10.10.0.0/24');
    await site.run(adviceIn(stderr, 'network resize'));
    assert.equal(await site.allocate(OWN, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it('network update to a CIDR without the gateway advises a flag that works', async (t) => {
    const site = await siteWith(t);
    const line = 'network update default --cidr 10.10.0.0/24';
    const [flag] = /--gateway \w+/.exec((await site.attempt(line)).stderr) ?? [];
    await site.run(`${line} ${flag}`);
    assert.equal(await site.allocate(OWN, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it('the advice of ippool why for a VM without a MAC leads to its cloud-init file', async (t) => {
    const site = await siteWith(t);
    await site.allocate(README, 'web1');

    const advice = await site.run('why web1');
    await site.run(adviceIn(advice, 'allocation edit').replace('MAC', 'auto'));
    assert.match(await site.run(adviceIn(advice, 'vm config')), /172\.16\.0\.2\/24/);
    assert.doesNotMatch(await site.run('why web1'), /allocation edit/);
    assert.equal(await site.allocate(README, 'web1'), '172.16.0.2 via 172.16.0.1');
  });
});

describe("a network of the user's own in place of the example", () => {
  async function withoutExample(t: TestContext) {
    const site = await siteWith(t);
    await site.run('network add 10.10.0.0/24 --name prod --gateway first', 'network delete default');
    return site;
  }

  it("a network with the name default stays the default, although the server restarts with the README's flags", async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default', 'allocate --vm vm-1');

    assert.equal(await site.allocate(README, 'vm-1'), '10.10.0.2 via 10.10.0.1');
    assert.equal((await site.serve(README, ({ networks }) => networks.list())).length, 1);
  });

  it('the flags apply to a network with the name default if --network is its CIDR', async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default');

    assert.equal(await site.allocate({ ...OWN, exclude: '10.10.0.2' }, 'vm-1'), '10.10.0.3 via 10.10.0.1');
    await follow(await site.refusal({ ...OWN, gateway: '10.10.0.254' }));
    assert.equal(await site.allocate({ ...OWN, gateway: '10.10.0.254' }, 'vm-1'), '10.10.0.3 via 10.10.0.254');
  });

  it("a hook's request without a default network advises a command after which it succeeds", async (t) => {
    const site = await withoutExample(t);
    const message = await site.allocate({}, 'vm-1').catch((error: Error) => error.message);
    await site.run(adviceIn(message, 'network update'));
    assert.equal(await site.allocate({}, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it("a hook's request without any network advises a command after which it succeeds", async (t) => {
    const site = await siteWith(t);
    await site.run('network delete default');
    const message = await site.allocate({}, 'vm-1').catch((error: Error) => error.message);
    await site.run(adviceIn(message, 'network add').replace('CIDR', OWN.network));
    assert.equal(await site.allocate({}, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it('a --network that overlaps the only network advises a command after which the server starts', async (t) => {
    const site = await withoutExample(t);
    await follow(await site.refusal(OWN, 'network_overlap'));
    assert.equal(await site.allocate(OWN, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it('the flags still apply to a network with the name default after it has grown', async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default');
    await site.serve(OWN, ({ networks }) => networks.resize('default', { cidr: '10.10.0.0/23' }));
    assert.equal(await site.allocate({ ...OWN, exclude: '10.10.0.2' }, 'vm-1'), '10.10.0.3 via 10.10.0.1');
  });

  it("the README's flags do not apply to a larger network with the name default", async (t) => {
    const site = await withoutExample(t);
    await site.run('network add 172.16.0.0/16 --gateway last --name default');
    assert.equal(await site.allocate(README, 'vm-1'), '172.16.0.1 via 172.16.255.254');
  });

  it('a second VRF gets the name default with a warning, and the advised ID keeps the addresses', async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default', 'allocate --vm vm-1');

    const { code, stderr } = await site.attempt('network add 10.20.0.0/24 --vrf blue --name default');
    const [, id] = /as default must use its ID, (\S+),/.exec(stderr) ?? assert.fail(stderr);
    assert.equal(code, 0);
    assert.equal(await site.allocate({}, 'vm-1', id), '10.10.0.2 via 10.10.0.1');
  });

  it("a tenant's second default causes a warning, although another tenant has that name too", async (t) => {
    const site = await withoutExample(t);
    const adding = (vrf: string) => `network add 10.20.0.0/24 --vrf ${vrf} --name default`;
    await site.run('tenant set acme --vrf red,pink', 'tenant set other --vrf blue', adding('red'), adding('blue'));
    await site.run('allocate --vm vm-1 --vrf red');
    assert.match((await site.attempt(adding('pink'))).stderr, /^Warning: .* as default must use .* VRF, red,/);
  });

  it('a tenant cannot take the name default from a hidden network that VMs use', async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default', 'allocate --vm vm-1', 'tenant set acme --vrf red');
    await site.run('token create root --role admin');
    const token = (await site.run('token create acme --role operator --tenant acme --quiet')).trim();

    await site.serve({}, async ({ server }) => {
      const adding = new Client({ server, token }).networks.add({ cidr: '10.20.0.0/24', vrf: 'red', name: 'default' });
      await assert.rejects(adding, { code: 'network_exists', details: { field: 'name' } });
    });
    assert.equal(await site.run('allocate --vm vm-1 --quiet'), '10.10.0.2\n');
  });

  it("the advice for a VRF without networks does not take the name default from the hooks' network", async (t) => {
    const site = await withoutExample(t);
    await site.run('network update prod --name default', 'allocate --vm vm-1');

    const { stderr } = await site.attempt('allocate --vm x --vrf blue');
    await site.run(adviceIn(stderr, 'network add').replace('CIDR', '10.20.0.0/24'));
    assert.equal(await site.run('allocate --vm x --network 10.20.0.0/24 --quiet'), '10.20.0.2\n');
    assert.equal(await site.allocate({}, 'vm-1'), '10.10.0.2 via 10.10.0.1');
  });

  it('a site with the name default in several VRFs can give it to one more', async (t) => {
    const site = await withoutExample(t);
    const adding = (vrf: string) => `network add 10.20.0.0/24 --vrf ${vrf} --name default`;
    await site.run(adding('blue'), adding('green'), 'allocate --vm vm-1 --vrf blue', adding('red'));
  });

  it('the deleted example cannot be restored while a network of any VRF has the name default', async (t) => {
    const site = await withoutExample(t);
    await site.run('network add 10.20.0.0/24 --vrf blue --name default');
    assert.match((await site.attempt('network restore default')).stderr, /rename that network first/);

    await site.run('network update default --name blue', 'network restore default');
  });
});

describe('--db with the folder of a cluster node', () => {
  for (const path of ['cluster.json', 'etcd/member/wal']) {
    it(`ippool list refuses a folder with ${path}, names --server, and writes nothing`, async (t) => {
      const db = folderFor(t);
      mkdirSync(join(db, path, '..'), { recursive: true });
      writeFileSync(join(db, path), '{}');

      const { code, stderr } = await ippool(['list', '--db', db]);
      assert.deepEqual([code, readdirSync(db).length], [78, 1]);
      assert.match(stderr, /use --server/);
    });
  }

  it("a single server's folder still opens after cluster.json was written into it", async (t) => {
    const db = folderFor(t);
    await ippool(['network', 'add', OWN.network, '--db', db]);
    writeFileSync(join(db, 'cluster.json'), '{}');

    assert.ok(existsSync(join(db, 'LOCK')));
    assert.match((await ippool(['network', 'list', '--db', db])).stdout, /10\.10\.0\.0/);
  });
});
