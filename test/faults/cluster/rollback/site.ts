import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../support/programs/etcd.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { eventually } from '../../../support/until.ts';
import { scratch } from '../../serving.ts';
import type { Database } from './databases.ts';

const HOOK = fileURLToPath(new URL('../../../../config/vm-hook.sh', import.meta.url));

/** A node that keeps its URL, but nothing else: each start has a new ID, as in a Deployment of Kubernetes. */
export class Node {
  readonly url: string;
  server!: Server;
  /** The flags that select its store. */
  store: readonly string[];
  readonly #t: TestContext;
  readonly #port: number;
  #starts = 0;

  constructor(t: TestContext, store: readonly string[], port: number) {
    this.url = `http://127.0.0.1:${port}`;
    this.#t = t;
    this.#port = port;
    this.store = store;
  }

  async start(): Promise<void> {
    const id = `n${this.#port}-${++this.#starts}`;
    const args = [...this.store, '--node-id', id, '--network', '10.9.0.0/24'];
    const server = await startServer({ args, port: this.#port });
    this.#t.after(() => server.kill('SIGKILL'));
    this.server = server;
  }

  /** Waits until the node has noticed a rollback and exited, and starts it again. */
  async restartAfterExit(): Promise<void> {
    const { code } = await this.server.exited;
    assert.equal(code, 75, this.server.stderr());
    await this.start();
  }

  /** Resolves when the node has applied all changes, because a lookup waits for that. */
  async catchUp(): Promise<void> {
    await eventually(async () => assert.equal((await fetch(`${this.url}/api/v1/ip/nobody`)).status, 404));
  }

  /** Returns the hosts without an agent that new VMs wait for. */
  async awaited(): Promise<string[]> {
    await this.catchUp();

    // A wait without hosts lasts only until the nodes have recorded every report.
    let wait: { hosts: string[] } | undefined;
    await eventually(async () => {
      ({ host_wait: wait } = await (await fetch(`${this.url}/api/v1/summary`)).json());
      assert.notEqual(wait?.hosts.length, 0);
    });
    return wait?.hosts ?? [];
  }
}

/** Two nodes, and hosts that run the hook with no setting but their name, their folder, and their node's URL. */
export class HookSite {
  readonly nodes: readonly [Node, Node];
  /** What each guest has configured, by the VM's ID. The guests never stop. */
  readonly guests = new Map<string, { readonly host: string; readonly ip: string }>();
  readonly #folder: string;
  #vms = 0;

  private constructor(folder: string, nodes: readonly [Node, Node]) {
    this.#folder = folder;
    this.nodes = nodes;
  }

  static async start(t: TestContext, database: Database): Promise<HookSite> {
    const nodes = (await freePorts(2)).map((port) => new Node(t, database.args, port)) as [Node, Node];
    for (const node of nodes) await node.start();
    return new HookSite(scratch(t), nodes);
  }

  /** Starts a new VM. Returns false if it has to wait. */
  async startNew(host: string): Promise<boolean> {
    const vm = `vm${++this.#vms}`;
    const { ip, stderr } = await this.#hook(host, ['start', vm]);
    if (ip === undefined) {
      assert.match(stderr, /gives out no new address/);
      return false;
    }

    const [rival] = [...this.guests].find(([, guest]) => guest.ip === ip) ?? [];
    assert.equal(rival, undefined, `${vm} on ${host} has got ${ip}, which a guest has`);
    this.guests.set(vm, { host, ip });
    return true;
  }

  /** Starts a host's newest VM again, which must get its address. */
  async startKnown(host: string): Promise<void> {
    const [vm, guest] = [...this.guests].findLast(([, each]) => each.host === host)!;
    const { ip, stderr } = await this.#hook(host, ['start', vm]);
    assert.equal(ip, guest.ip, stderr);
  }

  async offer(host: string): Promise<void> {
    const { isOk, stderr } = await this.#hook(host, ['offer']);
    assert.ok(isOk, stderr);
  }

  /** Asserts that the cluster records the address of every guest. */
  async assertRecorded(): Promise<void> {
    for (const [vm, { ip }] of this.guests) {
      const response = await fetch(`${this.nodes[0].url}/api/v1/ip/${vm}`);
      assert.equal(((await response.json()) as { ip?: string }).ip, ip, vm);
    }
  }

  /** hv2 calls the second node, and all other hosts the first. A refused start soon gives up. */
  #hook(host: string, args: readonly string[]): Promise<{ isOk: boolean; ip: string | undefined; stderr: string }> {
    const env = {
      PATH: process.env.PATH,
      IPPOOL_URL: this.nodes[host === 'hv2' ? 1 : 0].url,
      IPPOOL_HYPERVISOR: host,
      IPPOOL_RUN_DIR: join(this.#folder, host),
      IPPOOL_SECONDS: '1',
    };
    return new Promise((resolve) => {
      execFile(HOOK, args, { env }, (error, stdout, stderr) => {
        resolve({ isOk: !error, ip: /^IP='?([\d.]+)/m.exec(stdout)?.[1], stderr });
      });
    });
  }
}
