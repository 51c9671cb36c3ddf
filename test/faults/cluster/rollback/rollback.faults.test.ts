// A cluster's database goes back, under hosts that run the real hook or a real agent. There is no flag for that, and no timer.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { Hypervisor } from '../../../features/hypervisors/agent/site.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { MAIN } from '../../../support/server.ts';
import { IS_FULL_SIZE, sized } from '../../../support/size.ts';
import { eventually, until } from '../../../support/until.ts';
import { Random, SEED } from '../../random.ts';
import { scratch } from '../../serving.ts';
import { type Database, laggingPostgres, restoredEtcd } from './databases.ts';
import { HookSite } from './site.ts';

const HOSTS = ['hv1', 'hv2', 'hv3'];
const SEEDS = Array.from({ length: sized(1, 5) }, (_, index) => SEED + index);
const DATABASES = { 'PostgreSQL fails over to a standby that lags': laggingPostgres, 'etcd is restored': restoredEtcd };

/** Each host starts a VM that the database keeps, and then some that it will lose. */
async function doomedSite(t: TestContext, database: Database, random: Random) {
  const site = await HookSite.start(t, database);
  for (const host of HOSTS) assert.ok(await site.startNew(host));

  const goBack = await database.fork();
  for (const node of site.nodes) await node.catchUp();
  for (const host of [random.pick(HOSTS), random.pick(HOSTS), ...HOSTS]) assert.ok(await site.startNew(host));
  return { site, goBack };
}

/** Lets each host call once, in a random order and way. New VMs must wait exactly until the last one has. */
async function hearAll(site: HookSite, hosts: readonly string[], random: Random): Promise<void> {
  const unheard = new Set(hosts);
  while (unheard.size > 0) {
    const host = random.pick([...unheard]);
    unheard.delete(host);

    const call = random.pick(['startNew', 'startKnown', 'offer'] as const);
    await site[call](host);
    for (const node of site.nodes) assert.deepEqual(await node.awaited(), [...unheard], `after ${call} on ${host}`);
    assert.equal(await site.startNew(host), unheard.size === 0);
    await site.startKnown(host);
  }

  await site.assertRecorded();
  for (const host of [...hosts, ...hosts]) assert.ok(await site.startNew(host));
}

for (const [title, open] of Object.entries(DATABASES)) {
  describe(title, { skip: open === laggingPostgres ? missingPostgres() : missingEtcd() }, () => {
    for (const seed of SEEDS) {
      it(`the nodes that notice begin one wait, also for a host that only they know (seed ${seed})`, async (t) => {
        const random = new Random(seed);
        const { site, goBack } = await doomedSite(t, await open(t), random);
        assert.ok(await site.startNew('newcomer'));
        for (const node of site.nodes) await node.catchUp();

        await goBack();
        await Promise.all(site.nodes.map((node) => node.restartAfterExit()));

        const hosts = [...HOSTS, 'newcomer'];
        for (const node of site.nodes) assert.deepEqual(await node.awaited(), hosts);
        await hearAll(site, hosts, random);
      });
    }

    // The notes work in the same way on both databases.
    for (const seed of open === laggingPostgres ? SEEDS : sized([], SEEDS)) {
      it(`the hosts' notes prove the loss if no node was running (seed ${seed})`, async (t) => {
        const random = new Random(seed);
        const { site, goBack } = await doomedSite(t, await open(t), random);

        for (const { server } of site.nodes) await server.kill('SIGKILL');
        await goBack();
        await Promise.all(site.nodes.map((node) => node.start()));

        await hearAll(site, HOSTS, random);
      });
    }
  });
}

describe('PostgreSQL fails over', { skip: missingPostgres() }, () => {
  // test/server/rollbacks.extended.test.ts has a quicker form.
  if (IS_FULL_SIZE) {
    it('a node that notices the loss late does not make the hosts report again', async (t) => {
      const random = new Random(SEED);
      const { site, goBack } = await doomedSite(t, await laggingPostgres(t), random);
      const [first, asleep] = site.nodes;
      await asleep.catchUp();
      asleep.server.child.kill('SIGSTOP');

      await goBack();
      await first.restartAfterExit();
      await site.offer('hv1');
      await site.offer('hv3');
      assert.deepEqual(await first.awaited(), ['hv2']);

      asleep.server.child.kill('SIGCONT');
      await asleep.restartAfterExit();
      await hearAll(site, ['hv2'], random);
    });
  }

  it("nothing waits if the standby lacks only the nodes' registrations", async (t) => {
    const database = await laggingPostgres(t);
    const site = await HookSite.start(t, database);
    for (const host of HOSTS) assert.ok(await site.startNew(host));
    const goBack = await database.fork();

    const [node] = site.nodes;
    const revision = async () => (await fetch(`${node.url}/api/v1/ip/nobody`)).headers.get('x-ippool-revision');
    const before = await revision();
    await until(async () => (await revision()) !== before);
    await site.nodes[1].catchUp();

    await goBack();
    await Promise.all(site.nodes.map((each) => each.restartAfterExit()));
    for (const host of HOSTS) assert.ok(await site.startNew(host));
  });

  it('agents are awaited, even one that the database has lost, and register their VMs again', async (t) => {
    const database = await laggingPostgres(t);
    const { nodes } = await HookSite.start(t, database);
    await fetch(`${nodes[0].url}/api/v1/networks/default`, {
      method: 'PATCH',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ unique_mac: true }),
    });
    const agentOf = (host: string) => new Hypervisor(t, host, nodes[0].url, { networks: ['default'] }).start();
    const old = await agentOf('old');
    const addresses = [await old.boot(1)];

    const goBack = await database.fork();
    const newcomer = await agentOf('newcomer');
    addresses.push(await old.boot(2), await newcomer.boot(3));
    await newcomer.stop();
    await nodes[1].catchUp();

    await goBack();
    await Promise.all(nodes.map((node) => node.restartAfterExit()));
    await eventually(() => assert.rejects(old.boot(4), { code: 'agents_pending', message: /newcomer/ }));

    await newcomer.start();
    addresses.push(await eventually(() => old.boot(4)));

    const lookUp = async (vm: number) => await (await fetch(`${nodes[1].url}/api/v1/vms/vm${vm}`)).text();
    for (const [index, ip] of addresses.entries()) assert.ok((await lookUp(index + 1)).includes(`"${ip}"`));
    assert.equal(new Set(addresses).size, 4);
  });
});

describe('ippool migrate', { skip: missingPostgres() }, () => {
  it('nothing waits after a move to a folder and back, but the outdated source is a loss', async (t) => {
    const database = await laggingPostgres(t);
    const site = await HookSite.start(t, database);
    const [node, other] = site.nodes;
    const [, url = ''] = database.args;
    const data = scratch(t);
    const schema = ['--postgres-schema', 'moved'];

    const startVms = async () => {
      for (const host of ['hv1', 'hv3']) assert.ok(await site.startNew(host));
    };
    const move = async (flags: readonly string[], store: readonly string[]) => {
      await node.server.stop();
      if (flags.length > 0) execFileSync(process.execPath, [MAIN, 'migrate', ...flags], { stdio: 'pipe' });
      node.store = store;
      await node.start();
    };

    await startVms();
    await other.server.stop();
    await move(['--from-postgres', url, '--to', data], ['--data', data]);
    await startVms();
    await move(['--from', data, '--to-postgres', url, ...schema], [...database.args, ...schema]);
    await startVms();

    await move([], ['--data', data]);
    assert.equal(await site.startNew('hv1'), false);
  });
});
