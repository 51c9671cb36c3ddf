import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '../../../src/api/schemas/cluster.ts';
import { runCli } from '../cli.ts';
import { discard, evidenceFolder } from '../evidence.ts';
import { RAISED_LIMITS_ENV } from '../limit.ts';
import { until } from '../until.ts';
import { etcdBinary } from './etcd-binary.ts';
import { freePorts } from './etcd.ts';
import { MAIN, type Server, type ServerOptions, startServer } from '../server.ts';

/** Nodes with their own etcd, made by the commands of the guide. {@link remove} deletes all of them. */
export class OwnMembers {
  readonly folder = evidenceFolder('ippool-members-');
  /** raft_addr by node. */
  readonly addresses = new Map<number, string>();
  /** The program that the nodes run as etcd. */
  binary = etcdBinary();
  readonly #nodes = new Map<number, Server>();
  /** Appended to the arguments of every start. */
  readonly #args: readonly string[];
  readonly #env: Readonly<Record<string, string>>;

  constructor(args: readonly string[], env: Readonly<Record<string, string>>) {
    this.#args = args;
    this.#env = env;
  }

  static async prepare(count: number, args: readonly string[] = [], env = RAISED_LIMITS_ENV): Promise<OwnMembers> {
    const made = new OwnMembers(args, env);
    for (const port of await freePorts(count)) made.addresses.set(made.addresses.size + 1, `127.0.0.1:${port}`);
    return made;
  }

  get members(): string {
    return [...this.addresses].map(([id, address]) => `${id}:${address}`).join(',');
  }

  dataDir(id: number): string {
    return join(this.folder, `node${id}-data`);
  }

  /** `cluster init` for the first, `cluster join` for the others. */
  async configure(id: number): Promise<void> {
    const flags = ['--node-id', String(id), '--cluster-id', '100', '--raft-addr', this.addresses.get(id) ?? ''];
    const verb = id === 1 ? 'init' : 'join';
    const places = ['--data-dir', this.dataDir(id), '--initial-members', this.members];
    const { code, stderr } = await runCli(['cluster', verb, ...flags, ...places]);
    assert.equal(code, 0, stderr);
  }

  /** @param flags replace the flags of every start */
  async start(id: number, flags = this.#args, options: ServerOptions = {}): Promise<Server> {
    const config = join(this.dataDir(id), 'cluster.json');
    const args = ['--cluster', '--config', config, '--etcd-binary', this.binary, ...flags];
    const node = await startServer({ command: [process.execPath, MAIN, 'serve'], args, env: this.#env, ...options });
    this.#nodes.set(id, node);
    return node;
  }

  /** Starts a node again at its former URL, without waiting for it to become ready. */
  async boot(id: number): Promise<void> {
    const { url } = this.node(id);
    const urlIn = (log: string) => (log.includes('started the etcd member') ? url : undefined);
    await this.start(id, this.#args, { port: Number(new URL(url).port), urlIn });
  }

  /** Ends nodes as a power cut does. */
  async kill(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.node(id).kill('SIGKILL')));
    await until('their members are gone', () => ids.every((id) => this.processesOf(id).length === 0));
  }

  /** Configures and starts all nodes that have an address. */
  async startAll(): Promise<void> {
    const ids = [...this.addresses.keys()];
    for (const id of ids) await this.configure(id);
    await Promise.all(ids.map((id) => this.start(id)));
  }

  node(id: number): Server {
    const node = this.#nodes.get(id);
    assert.ok(node, `node ${id} runs`);
    return node;
  }

  async status(id: number): Promise<ClusterStatus> {
    return (await (await this.call(id, 'GET', '/cluster/status')).json()) as ClusterStatus;
  }

  call(id: number, method: string, path: string, body?: object): Promise<Response> {
    return fetch(`${this.node(id).url}/api/v1${path}`, {
      method,
      headers: { 'Content-Type': 'application/json' },
      ...(body && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(20_000),
    });
  }

  /** The pids of a node's etcd. */
  processesOf(id: number): number[] {
    return pidsWith(`--data-dir=${this.dataDir(id)}/`);
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.kill('SIGKILL')));
    await until('no etcd of ours runs', () => pidsWith(`--data-dir=${this.folder}/`).length === 0);
    discard(this.folder);
  }
}

/** The pids of processes whose command line contains a word. */
function pidsWith(word: string): number[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) return [];
    try {
      return readFileSync(`/proc/${name}/cmdline`, 'latin1').includes(word) ? [Number(name)] : [];
    } catch {
      return []; // the process has exited
    }
  });
}
