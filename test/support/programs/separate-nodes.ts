import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ClusterStatus } from '../../../src/api/schemas/cluster.ts';
import type { Finished } from '../cli.ts';
import { RAISED_LIMITS_ENV } from '../limit.ts';
import { MAIN } from '../server.ts';
import { cached } from './cache.ts';
import { missingEtcd } from './etcd-binary.ts';
import { Machine, missingMachine, quoted } from './machine.ts';
import { missingProgram, pathOf } from './tools.ts';

const FOUNDERS = [1, 2, 3];
const HOSTS = ['node1', 'node2', 'node3', 'node4', 'stranger'];

export function missingSeparateNodes(): string | false {
  return missingEtcd() || missingMachine() || missingProgram(etcdctl);
}

export function etcdctl(): string {
  return pathOf('etcdctl') ?? join(cached('etcdctl'), 'usr/bin/etcdctl');
}

/**
 * The nodes of go-ipam's cluster guide, and a stranger, each in its own network namespace on one LAN. Each has two addresses, and sends
 * from the one that its name does not have. Node 3 is listed by its address instead.
 */
export class SeparateNodes {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  static async make(env: object = RAISED_LIMITS_ENV): Promise<SeparateNodes> {
    const nodes = new SeparateNodes(await Machine.make([], [], env));
    const links = HOSTS.map(
      (name, index) => `ip netns add ${name}
        ip link add ${name} up master lan type veth peer name eth0 netns ${name}
        ip -n ${name} address add 10.9.0.${index + 101}/24 dev eth0
        ip -n ${name} address add 10.9.0.${index + 1}/24 dev eth0
        ip -n ${name} link set eth0 up; ip -n ${name} link set lo up
        echo 10.9.0.${index + 1} ${name}.example.com >> hosts`,
    );
    await nodes.#run(`set -e; mount -t tmpfs tmpfs /run; ip link add lan up type bridge
      echo 127.0.0.1 localhost > hosts; mount --bind hosts /etc/hosts
      ${links.join('\n')}`);
    return nodes;
  }

  addressOf(id: number): string {
    return `${id === 3 ? '10.9.0.3' : `node${id}.example.com`}:500${id}`;
  }

  /** Runs `cluster init` or `cluster join`. */
  async configure(id: number, members = FOUNDERS, main = MAIN): Promise<void> {
    const list = members.map((each) => `${each}:${this.addressOf(each)}`).join();
    const flags = `--node-id ${id} --cluster-id 100 --raft-addr ${this.addressOf(id)} --data-dir node${id}-data`;
    await this.#run(`node ${main} cluster ${id === 1 ? 'init' : 'join'} ${flags} --initial-members ${list}`);
  }

  /** Starts a node, whose output goes to `nodeID.log`. Its exit code is appended there. */
  async start(id: number, main = MAIN): Promise<void> {
    const server = `node ${main} server --cluster --config node${id}-data/cluster.json --port 8080 --network 172.16.0.0/24`;
    const script = `${server} & echo $! > node${id}.pid; wait $!; echo "exited with $?"`;
    await this.machine.start(`ip netns exec node${id} sh -c ${quoted(script)}`, `node${id}.log`);
  }

  /** Configures and starts the first three nodes, and waits until they are ready. */
  async found(main = MAIN): Promise<void> {
    await Promise.all(FOUNDERS.map((id) => this.configure(id, FOUNDERS, main)));
    for (const id of FOUNDERS) await this.start(id, main);
    for (const id of FOUNDERS) await this.ready(id);
  }

  ready(id: number): Promise<void> {
    return this.machine.until(`ip netns exec node${id} curl --silent --fail http://127.0.0.1:8080/readyz`);
  }

  async stop(id: number, signal: 'TERM' | 'KILL'): Promise<void> {
    await this.#run(`kill -${signal} $(cat node${id}.pid)`);
    await this.machine.until(`! ip netns pids node${id} | grep .`);
  }

  on(host: string, line: string): Promise<Finished> {
    return this.machine.run(`ip netns exec ${host} sh -c ${quoted(line)}`);
  }

  /** Repeats a call of a node's API until it succeeds. */
  async call(id: number, method: string, path: string, body?: object): Promise<string> {
    const data = body ? `--json ${quoted(JSON.stringify(body))}` : '';
    const curl = `curl --silent --fail-with-body --max-time 20 -X ${method} ${data} http://127.0.0.1:8080/api/v1${path}`;
    await this.machine.until(`ip netns exec node${id} ${curl} > response.log`);
    return this.#run('cat response.log');
  }

  async status(id: number): Promise<ClusterStatus> {
    return JSON.parse(await this.call(id, 'GET', '/cluster/status')) as ClusterStatus;
  }

  /** Returns what etcdctl can read at a node's peer port. */
  async keysFor(host: string, id: number): Promise<string> {
    const flags = `--endpoints http://${this.addressOf(id)} --dial-timeout 2s --command-timeout 2s`;
    const { code, stdout, stderr } = await this.on(host, `${etcdctl()} ${flags} get --prefix --keys-only ''`);
    if (code !== 0) assert.match(stderr, /deadline exceeded/, 'etcdctl has failed for another reason than a refusal');
    return stdout;
  }

  async #run(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(line);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }
}
