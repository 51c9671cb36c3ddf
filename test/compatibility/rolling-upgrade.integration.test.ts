// Upgrades a cluster of the previous release one node at a time, while hosts with the hooks and agents of both releases start VMs.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { NEWEST } from '../../src/core/store/formats.ts';
import { segmentFormatOf } from '../../src/features/cluster/log/format.ts';
import { SEGMENT } from '../../src/features/cluster/log/names.ts';
import { freePort, HOOK, ipIn, runHook } from '../config-files/hook-run.ts';
import { Hypervisor } from '../features/hypervisors/agent/site.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { EtcdGateway } from '../support/programs/etcd-gateway.ts';
import { startEtcd } from '../support/programs/etcd.ts';
import { missingPostgres } from '../support/programs/postgres-programs.ts';
import { Postgres } from '../support/programs/postgres.ts';
import { previousFormat, previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { MAIN, type Server, startServer } from '../support/server.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { until } from '../support/until.ts';
import { evaluateIn } from './surface/checkout.ts';

interface Database {
  /** The flags with which a node uses it. */
  readonly flags: readonly string[];
  /** Reads the documents that begin the segments of the log. */
  segments(): Promise<readonly { value: string | Buffer }[]>;
}

/** A node of the cluster, whose URL stays the same across restarts. */
class ClusterNode {
  readonly url: string;
  readonly #port: number;
  readonly #args: readonly string[];
  #server: Server | undefined;

  constructor(id: string, port: number, store: readonly string[]) {
    this.url = `http://127.0.0.1:${port}`;
    this.#port = port;
    this.#args = [...store, '--node-id', id, '--strategy', 'lowest'];
  }

  /** Replaces the running process. @param main the program of a release */
  async restart(main: string): Promise<void> {
    await this.stop();
    this.#server = await startServer({
      command: [process.execPath, main, 'serve'],
      args: this.#args,
      port: this.#port,
    });
    await until(async () => (await fetch(`${this.url}/readyz`, { headers: { Connection: 'close' } })).ok);
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }
}

/** A hypervisor that always calls the same node. It begins with the hook of the previous release. */
class Host {
  hook = previousRelease('config/vm-hook.sh');
  /** The address of each VM that has started here. */
  readonly addresses = new Map<string, string>();
  readonly #name: string;
  readonly #url: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'ippool-rolling-'));

  constructor(t: TestContext, name: string, node: ClusterNode) {
    this.#name = name;
    this.#url = node.url;
    t.after(() => rmSync(this.#folder, { recursive: true }));
  }

  /** Starts a new VM, and restarts the first one. */
  async startVms(): Promise<void> {
    const vm = `${this.#name}-${this.addresses.size}`;
    this.addresses.set(vm, ipIn(await this.call('start', vm)));

    const first = `${this.#name}-0`;
    assert.equal(ipIn(await this.call('start', first)), this.addresses.get(first));
  }

  /** Fails if the hook fails or warns. */
  async call(...args: string[]): Promise<string> {
    const env = { IPPOOL_HYPERVISOR: this.#name };
    const surroundings = { folder: this.#folder, url: this.#url, wrapper: this.hook, env, seconds: '30' };
    const { code, stdout, stderr } = await runHook(surroundings, args);
    assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
    return stdout;
  }
}

/** A hypervisor with an agent. It has no dnsmasq, so each of its reports has a problem. */
class AgentHost {
  readonly addresses: (string | undefined)[] = [];
  readonly #hypervisor: Hypervisor;
  readonly #firstVm: number;

  constructor(hypervisor: Hypervisor, firstVm: number) {
    this.#hypervisor = hypervisor;
    this.#firstVm = firstVm;
  }

  /** Starts a new VM, restarts the first one, and reports. */
  async startVms(): Promise<void> {
    this.addresses.push(await this.#hypervisor.boot(this.#firstVm + this.addresses.length));
    assert.match(this.addresses.at(-1) ?? '', /^10\.9\.0\./);
    assert.equal(await this.#hypervisor.boot(this.#firstVm), this.addresses[0]);
    await this.#hypervisor.agent.reporter.report();
  }
}

async function assertRollingUpgrade(t: TestContext, nodes: readonly ClusterNode[], database: Database): Promise<void> {
  const [a, b] = nodes;
  const early = new Host(t, 'early', a);
  const late = new Host(t, 'late', b);
  const never = new Host(t, 'never', b);
  // This host starts nothing after the upgrade has begun, so a wait for it would not end.
  const silent = new Host(t, 'silent', a);
  const agents: AgentHost[] = [];
  const startEverywhere = async () => {
    for (const host of [early, late, never, ...agents]) await host.startVms();
  };
  const startUntilLogHas = async (format: number) => {
    const hasFormat = async () => {
      await early.startVms();
      await never.startVms();
      const segments = await database.segments();
      return segments.some(({ value }) => segmentFormatOf({ value: Buffer.from(value) }) === format);
    };
    await until(`the log has format ${format}, which can take a minute`, hasFormat, { everyMs: 3000 });
  };
  const previous = await previousFormat();

  for (const node of nodes) await node.restart(previousRelease('dist/main.js'));
  const client = new Client({ server: a.url });
  await client.networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
  const exports = "{ Agent, ...(await import('./connect.ts')) }";
  const release = await evaluateIn(previousRelease(), 'features/hypervisors/agent/agent.ts', exports);
  const hypervisors = [new Hypervisor(t, 'old', a.url, { release }), new Hypervisor(t, 'new', a.url)];
  for (const [index, each] of hypervisors.entries()) agents.push(new AgentHost(await each.start(), 100 * index + 1));
  await startEverywhere();
  // A new cluster may begin with an older format than a site of that release has.
  await startUntilLogHas(previous.log);
  await silent.startVms();

  await a.restart(MAIN);
  await startEverywhere();
  early.hook = HOOK;
  await startEverywhere();

  // The log still has its format, so the previous release can rejoin.
  await b.restart(previousRelease('dist/main.js'));
  await startEverywhere();

  await b.restart(MAIN);
  await startUntilLogHas(NEWEST.log);
  await startEverywhere();

  late.hook = HOOK;
  await late.call('offer');
  await startEverywhere();

  // A node can go back only as long as no newer format exists.
  const goingBack = b.restart(previousRelease('dist/main.js'));
  await (previous.log === NEWEST.log ? goingBack.then(startEverywhere) : assert.rejects(goingBack, /exited with 78/));
  for (const node of [b, a]) {
    await node.restart(MAIN);
    await startEverywhere();
  }

  for (const name of ['old', 'new']) assert.equal((await client.hosts.get(name)).problem_details?.[0].kind, 'dnsmasq');
  const addresses = [early, late, never, silent, ...agents].flatMap((host) => [...host.addresses.values()]);
  assert.equal(new Set(addresses).size, addresses.length);
}

async function upgradeOn(t: TestContext, database: Database): Promise<void> {
  const { flags } = database;
  const nodes = [new ClusterNode('a', await freePort(), flags), new ClusterNode('b', await freePort(), flags)];
  try {
    await assertRollingUpgrade(t, nodes, database);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

describe(
  'a rolling upgrade from the previous release',
  { skip: missingProgram(previousRelease), concurrency: true },
  () => {
    it('a rolling upgrade on etcd refuses no start and begins no wait', { skip: missingEtcd() }, async (t) => {
      const etcd = await startEtcd();
      t.after(() => etcd.stop());
      const gateway = new EtcdGateway(etcd.endpoints[0], LIMIT_MS);
      const segments = async () => (await gateway.range('/ippool/')).entries.filter(({ key }) => key.includes(SEGMENT));
      await upgradeOn(t, { flags: ['--etcd', etcd.endpoints.join()], segments });
    });

    if (!IS_FULL_SIZE) return;

    it(
      'a rolling upgrade on PostgreSQL refuses no start and begins no wait',
      { skip: missingPostgres() },
      async (t) => {
        const postgres = await Postgres.start();
        t.after(() => postgres.stop());
        const query = `SELECT value FROM ippool.document WHERE name LIKE '${SEGMENT}%'`;
        const segments = async () => (await postgres.sql(query)) as { value: Buffer }[];
        await upgradeOn(t, { flags: ['--postgres', postgres.url], segments });
      },
    );
  },
);
