import { Agent } from '../../../../src/features/hypervisors/agent/agent.ts';
import type { ProxmoxFiles } from '../../../../src/features/hypervisors/agent/proxmox/cluster.ts';
import { HOOKSCRIPT, parseConfig, type VmConfig } from '../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { ProxmoxHookCalls } from '../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { Vlans } from '../../../../src/features/hypervisors/agent/proxmox/vlans.ts';
import { withDefaults } from '../../../../src/features/hypervisors/agent/settings.ts';
import { Client } from '../../../../src/client/client.ts';
import { metaOf } from '../../../features/hypervisors/agent/proxmox/root.ts';
import { SERVER } from '../host/agent-run.ts';
import { Cache } from '../host/cache.ts';
import { Dnsmasq } from '../host/dnsmasq.ts';
import { Link, TIMEOUT_MS } from '../service/link.ts';
import { newProcess, type Process } from '../stage.ts';
import type { Cluster, Vm } from './cluster.ts';
import { Replica } from './pmxcfs.ts';

/** The address of a container that ippool does not serve. */
export const STATIC_IP = '10.0.0.3';
const IGNORED = {
  vmid: '200',
  node: 'pve1',
  ...parseConfig(`net0: bridge=vmbr0,hwaddr=52:54:00:00:09:00,ip=${STATIC_IP}/26\ntags: ippool-ignore`, 'container'),
};

/** A Proxmox node with the real agent. */
export class Node {
  readonly name: string;
  readonly link: Link;
  readonly replica: Replica;
  readonly dnsmasq: Dnsmasq;
  isOn = false;
  /** It is off, and will stay off. */
  isGone = false;
  /** When its agent last lacked the service or the quorum; virtual milliseconds. */
  disturbedAt = 0;
  /** Undefined unless the agent answers. */
  hooks: ProxmoxHookCalls | undefined;
  readonly #cluster: Cluster;
  readonly #cache = new Cache();
  /** Like the agent's reader, it parses a file only when that has changed. */
  readonly #parsed = new Map<string, { key: string; config: VmConfig }>();
  #process: Process | undefined;

  constructor(cluster: Cluster, name: string) {
    const { stage, service, history } = cluster;
    this.#cluster = cluster;
    this.name = name;
    this.link = new Link(stage, service, name);
    this.replica = new Replica(stage, history);
    this.dnsmasq = new Dnsmasq(stage, name);
  }

  /** Starts whatever is not running. */
  boot(): void {
    if (this.isGone || this.#process) return;
    this.isOn = true;
    this.#process = newProcess();
    this.#cluster.stage.spawn(this.#runAgent(this.#process));
  }

  crashAgent(): void {
    if (this.#process) this.#process.isKilled = true;
    this.#process = undefined;
    this.hooks = undefined;
    this.link.closeFeeds();
    for (const vm of this.#vms) vm.isStarting = false;
  }

  powerOff(): void {
    this.isOn = false;
    this.crashAgent();
    for (const vm of this.#vms) vm.ip = vm.run = undefined;
  }

  /** As `qm start`. It never ends if the agent crashes. @throws Error if the hookscript refuses */
  async start(vm: Vm): Promise<void> {
    const hooks = this.hooks!;
    vm.isStarting = true;
    try {
      const cluster = await hooks.guests.read();
      const guest = hooks.guests.of(
        cluster.vms.find(({ vmid }) => vmid === vm.vmid)!,
        cluster,
      )!;
      await hooks.preStart(guest, cluster);
      vm.ip = this.dnsmasq.entryOf(vm.mac)?.ip ?? 'no address';
      vm.run = {};
      await hooks.settle(guest);
    } finally {
      vm.isStarting = false;
    }
  }

  get #vms(): Vm[] {
    return this.#cluster.vms.filter(({ node }) => node === this);
  }

  #read() {
    const { files, isQuorate } = this.replica;
    const vms = this.#cluster.vms.flatMap(({ vmid, uuid, mac, kind, hasHook }) => {
      const node = files.get(`${vmid}.conf`);
      const nic = kind === 'VM' ? `virtio=${mac}\nsmbios1: uuid=${uuid}` : `hwaddr=${mac},ip=dhcp`;
      const text = `${metaOf(vmid)}${hasHook ? `hookscript: ${HOOKSCRIPT}\n` : ''}net0: bridge=vmbr0,${nic}\n${files.get(`${vmid}.ipconfig`) ?? ''}`;
      if (node === undefined) return [];
      if (this.#parsed.get(vmid)?.key !== node + text) {
        this.#parsed.set(vmid, { key: node + text, config: { vmid, node, ...parseConfig(text, kind) } });
      }
      return this.#parsed.get(vmid)!.config;
    });
    vms.push(IGNORED);
    return { node: this.name, nodes: this.#cluster.nodes.map(({ name }) => name), isQuorate, vms };
  }

  async #runAgent(process: Process): Promise<void> {
    const { stage, servesAll: all_guests } = this.#cluster;
    const { name: host } = this;
    await stage.wait(stage.between(1, 300), process);
    const say = (text: string) => stage.note('detail', `${host} logs: ${text}`);
    const bindings = [{ bridge: 'vmbr0', networks: ['lan'], dnsmasq: '/dnsmasq' }];
    const agent = await Agent.open(
      withDefaults({ host, server: SERVER, hypervisor: 'proxmox', all_guests, bindings }),
      {
        client: new Client({ server: SERVER, timeout: TIMEOUT_MS, actor: host, fetch: this.link.fetchFor(process) }),
        log: { info: say, warn: say },
        now: Date.now,
        hasHypervisor: true,
        folder: this.#cache.open((write) => stage.wait(stage.between(1, 10), process).then(write)),
        ports: () => [],
        ownAddresses: () => [],
        dnsmasqOf: () => this.dnsmasq.openFor(process),
      },
    );
    const running = () =>
      this.#vms.flatMap(({ run, vmid, kind, uuid }) => (run ? { vmid, uuid: kind === 'VM' ? uuid : undefined } : []));
    const files = {
      shared: this.replica.sharedFor(process),
      vlans: new Vlans('', () => false),
      cluster: async () => this.#read(),
      membership: async () => this.#read(),
      processes: async () => running(),
      runningIn: async () => new Set(this.#cluster.vms.flatMap(({ run, vmid }) => (run ? vmid : []))),
      fingerprint: async () => JSON.stringify([this.#read(), running()]),
    } as unknown as ProxmoxFiles;
    this.hooks = new ProxmoxHookCalls(agent, files);
    const reconciler = new ProxmoxReconciler(agent, this.hooks, files);
    for (;;) {
      for (const problem of await reconciler.poll().catch((error: Error) => [error.message])) say(problem);
      await stage.wait(1000, process);
    }
  }
}
