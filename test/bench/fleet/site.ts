import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { ServedNames } from '../../../src/features/hypervisors/agent/names.ts';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { until } from '../../support/until.ts';
import type { OwnServer, Servers } from '../servers.ts';
import { RealAgent } from './real-agent.ts';
import { type Host, reportOf, StandIn } from './stand-in.ts';

const CIDR = '10.0.0.0/8';
/** Its name changes whenever the real agents are to show that they are in step. */
const MARKER_IP = '10.254.0.0';
const BATCH = 500;
const POLLING = { everyMs: 50, limitMs: 600_000 };
const NOTHING_KNOWN = Buffer.from('{"known":[]}');

export interface SiteOptions {
  /** A built checkout. */
  readonly build: string;
  readonly hosts: number;
  /** How many of the hosts run a real agent. */
  readonly real: number;
  readonly vms: number;
}

/** One server with tokens and rate limits, and hosts that all serve its one network. */
export class Site {
  server!: OwnServer;
  admin!: Client;
  standIns: StandIn[] = [];
  agents: RealAgent[] = [];
  readonly #servers: Servers;
  readonly #options: SiteOptions;
  readonly #data: string;
  readonly #hosts: Host[] = [];
  /** The request of a stand-in for its feed. All of them have the same names. */
  #known = NOTHING_KNOWN;
  #marks = 0;

  constructor(servers: Servers, options: SiteOptions) {
    this.#servers = servers;
    this.#options = options;
    this.#data = servers.makeFolder();
  }

  /** Registers the hosts, adds the VMs, and starts the real agents. */
  async open(): Promise<void> {
    const { build, hosts, real, vms } = this.#options;
    await this.#start('0', 'off');
    const { url } = this.server;
    const clientOf = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
    const admin = (this.admin = clientOf((await clientOf().tokens.create({ name: 'root', role: 'admin' })).secret));
    await admin.networks.update('default', { unique_mac: true, domain: 'vm.test' });
    for (let count = 0; count < vms;) {
      const requests = Array.from({ length: Math.min(BATCH, vms - count) }, () => {
        const host = `hv${count % hosts}`;
        return { network: 'default', vm_id: randomUUID(), hostname: `vm${count++}`, mac: 'auto', host };
      });
      await admin.allocations.bulk({ atomic: true, requests });
    }
    for (let number = 0; number < hosts; number++) {
      const name = `hv${number}`;
      const { secret: token } = await admin.tokens.create({ name, role: 'allocator', own: true });
      const host = { name, token, address: `10.255.${number >> 8}.${number & 255}`, phase: number / hosts };
      this.#hosts.push(host);
      await admin.hosts.report(name, reportOf(host));
    }
    await this.restart();
    this.agents = this.#hosts.slice(0, real).map((host) => new RealAgent(build, url, host, this.#servers.makeFolder()));
    await this.realAgentsInStep();
  }

  /** Kills the server, and resolves when it is ready again. */
  async restart(): Promise<void> {
    await this.server.kill();
    await this.#start(new URL(this.server.url).port, 'shared');
  }

  /** Connects all stand-ins at the same moment, without any names. */
  async connect(version: 'current' | '0.1.0'): Promise<void> {
    this.disconnect();
    this.#known = NOTHING_KNOWN;
    const bodyOf = version === 'current' ? () => this.#known : undefined;
    this.standIns = this.#hosts.slice(this.#options.real).map((host) => new StandIn(this.server.url, host, bodyOf));
    await this.reconnected();
  }

  disconnect(): void {
    for (const standIn of this.standIns.splice(0)) standIn.stop();
  }

  /** Resolves when each of these stand-ins has read one more feed up to its first complete message, and has reported. */
  reconnected(standIns = this.standIns): Promise<true> {
    const before = standIns.map(({ completions }) => completions);
    return until(() => standIns.every(({ completions }, index) => completions > before[index]!), POLLING);
  }

  /** Changes a name, and waits until the real agents have written it. */
  async realAgentsInStep(): Promise<void> {
    const hostname = `mark${++this.#marks}`;
    await this.admin.vms.set('marker', { hostname, nics: [{ name: 'eth0', networks: ['default'], ips: [MARKER_IP] }] });
    await until(() => this.agents.every((agent) => agent.serves(MARKER_IP, hostname)), POLLING);
  }

  /** Waits until each real agent has written as many names as the network has VMs. */
  async realAgentsComplete(): Promise<void> {
    const { allocated_ips } = await this.admin.networks.stats('default');
    await until(() => this.agents.every((agent) => agent.countNames() === allocated_ips), POLLING);
  }

  /** Gives the stand-ins the digests of the current names. @returns the bytes of the last host's own VMs */
  async learnNames(): Promise<number> {
    const names = new ServedNames([{ vrf: 'default', cidr: CIDR }], []);
    let own = 0;
    for await (const message of this.admin.hosts.feed(this.#hosts.at(-1)!.name)) {
      for (const each of message.names) names.set(each);
      if (message.vms.length > 0) own += JSON.stringify(message.vms).length;
      if (message.complete) break;
    }
    this.#known = Buffer.from(JSON.stringify({ known: names.digests }));
    return own;
  }

  /** Starts new VMs during some work. @returns the wait of each start, in milliseconds */
  async startsDuring(work: () => Promise<unknown>, everyMs = 100): Promise<number[]> {
    const workerData = { url: this.server.url, hosts: this.#hosts.slice(this.#options.real), everyMs };
    const starter = new Worker(new URL('starter.mjs', import.meta.url), { workerData, execArgv: [] });
    try {
      await once(starter, 'online');
      starter.postMessage('begin');
      const [[waits]] = await Promise.all([once(starter, 'message'), work().then(() => starter.postMessage('end'))]);
      return waits as number[];
    } finally {
      await starter.terminate();
    }
  }

  async close(): Promise<void> {
    this.disconnect();
    await Promise.all(this.agents.map((agent) => agent.stop()));
    await this.server?.kill();
  }

  async #start(port: string, limits: string): Promise<void> {
    const options = { build: this.#options.build, data: this.#data, port, pin: false };
    this.server = await this.#servers.start('ippool', { ...options, args: ['--network', CIDR, '--limits', limits] });
  }
}
