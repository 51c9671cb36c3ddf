import { idFromMac } from '../../../../src/features/hypervisors/agent/proxmox/identity.ts';
import { Client } from '../../../../src/client/client.ts';
import { SERVER } from '../host/agent-run.ts';
import { UUID_PREFIX } from '../profile.ts';
import { Link, TIMEOUT_MS } from '../service/link.ts';
import type { Routes } from '../service/routes.ts';
import { type Backup, Service } from '../service/service.ts';
import type { Stage } from '../stage.ts';
import { Node, STATIC_IP } from './node.ts';
import type { History } from './pmxcfs.ts';

/** After this time without a fault, an agent has given up its lost requests and has connected again; milliseconds. */
export const STEADY_MS = 35_000;
/** How long a steady agent may take to follow a change; milliseconds. */
const FOLLOW_MS = 5000;

export interface Vm {
  readonly name: string;
  readonly vmid: string;
  readonly uuid: string;
  mac: string;
  readonly kind: 'VM' | 'container';
  readonly hasHook: boolean;
  /** Another object for each run of its guest; undefined while it is stopped. */
  run?: object | undefined;
  /** The node that has its file. */
  node: Node;
  /** The address of its guest, which keeps it until it stops. */
  ip?: string | undefined;
  isStarting?: boolean;
  /** Its address and host according to the stored log, and whether that host has had the time to offer the address. */
  grant?: { readonly text: string; readonly since: number; isOffered?: boolean };
}

/** Everything that exists in one seed. */
export class Cluster {
  readonly stage: Stage;
  readonly service: Service;
  readonly admin: Client;
  readonly history: History = [{ at: 0, files: new Map() }];
  readonly nodes: readonly Node[];
  readonly vms: Vm[];
  /** If so, only the first guest has the hookscript. */
  readonly servesAll: boolean;
  backup: Backup | undefined;

  constructor(stage: Stage, routes: Routes, servesAll?: boolean) {
    this.stage = stage;
    this.service = new Service(stage, routes);
    this.admin = new Client({
      server: SERVER,
      timeout: TIMEOUT_MS,
      fetch: new Link(stage, this.service, 'operator').fetchFor(undefined),
    });
    this.nodes = ['pve1', 'pve2', 'pve3'].map((name) => new Node(this, name));
    this.servesAll = servesAll ?? stage.chance(0.5);
    this.vms = [1, 2, 3].map((number) => ({
      name: `vm${number}`,
      vmid: `10${number}`,
      kind: number === 3 ? 'container' : 'VM',
      hasHook: number === 1 || !this.servesAll,
      uuid: number === 3 ? idFromMac('52:54:00:00:03:00') : `${UUID_PREFIX}${number}`,
      mac: `52:54:00:00:0${number}:00`,
      node: stage.random.pick(this.nodes),
    }));
    for (const vm of this.vms) this.move(vm, vm.node);
  }

  move(vm: Vm, node: Node): void {
    vm.node = node;
    node.replica.write(`${vm.vmid}.conf`, node.name);
  }

  /** Starts a VM, and judges a refusal. Its only causes are a lost quorum, and a missing service for an address that is not offered. */
  async start(vm: Vm): Promise<void> {
    const { stage } = this;
    const { node, grant } = vm;
    const wasSteady = this.#isSteady(node);
    const wasOffered = grant?.isOffered;
    const began = stage.time.now;
    const [stored] = this.service.ledger.grantsOf(vm.uuid);
    const isFailover = stored && stored.host !== node.name && !node.link.isWorking;
    stage.note('step', `START ${vm.name} on ${node.name}`);
    if (!vm.hasHook) return this.#bootUnseen(vm);
    try {
      await node.start(vm);
      stage.count(isFailover ? 'start: taken over without the service' : 'start: done');
    } catch (error) {
      this.check();
      stage.count('start: refused');
      const isOffered = wasOffered && vm.grant === grant && node.replica.isQuorate;
      if (isOffered || (wasSteady && node.disturbedAt < began)) {
        stage.fail('needless refusal', `${vm.name} on ${node.name}: ${(error as Error).message}`, vm.name);
      }
    }
  }

  /** A guest without a hook asks for a lease until any node answers. That must take at most five seconds unless there is a fault. */
  async #bootUnseen(vm: Vm): Promise<void> {
    const { stage } = this;
    const { node, grant, name } = vm;
    const run = (vm.run = {});
    const began = stage.time.now;
    const wasSteady = this.#isSteady(node);
    const wasOffered = grant?.isOffered;
    let agent = node.hooks;
    while (vm.ip === undefined) {
      await stage.wait(1000);
      if (vm.run !== run) return;
      vm.ip = stage.any(this.nodes.flatMap(({ isOn, dnsmasq }) => (isOn && dnsmasq.entryOf(vm.mac)?.ip) || []));
      this.check();
      if (!node.replica.isQuorate || node.hooks !== agent || vm.node !== node) agent = undefined;
      if (vm.ip !== undefined || !agent) continue;
      const isLate = wasSteady && node.disturbedAt < began && stage.time.now - began >= FOLLOW_MS;
      // A request that the service never answers can delay a pass.
      const isFailoverLate = wasOffered && vm.grant === grant && stage.time.now - began >= STEADY_MS;
      if (isLate || isFailoverLate) stage.fail('needless refusal', `${name} has no lease on ${node.name}`, name);
    }
    stage.note('step', `${name} leases ${vm.ip}`);
    stage.count(vm.node.link.isWorking ? 'lease without a hook' : 'lease without a hook or the service');
  }

  /** What must hold at every moment. It also notes what {@link start} needs for its judgment. */
  check(): void {
    const {
      stage,
      service: { ledger },
    } = this;
    const { now } = stage.time;
    // While a restore waits for a node, the pool gives out no address.
    const isWaiting = ledger.awaited.length > 0;
    const isRestoring = isWaiting || ledger.disputes.length > 0;
    for (const node of this.nodes) {
      if (!node.hooks || !node.link.isWorking || !node.replica.isQuorate || isRestoring) node.disturbedAt = now;
    }
    for (const vm of this.vms) {
      const { name, uuid } = vm;
      const other = this.vms.find((each) => each !== vm && each.ip !== undefined && each.ip === vm.ip);
      if (other) stage.fail('shared address', `${name} and ${other.name} both have ${vm.ip}`, name, other.name, vm.ip!);
      const own = [...ledger.grantsOf(uuid), ...ledger.holds, ...ledger.disputes].filter(({ vmId }) => vmId === uuid);
      for (const ip of this.#offered(vm).concat(vm.ip ?? [])) {
        if (!isWaiting && !own.some((each) => each.ip === ip)) {
          stage.fail('unprotected address', `${name} has ${ip}, or can start with it`, name, ip);
        }
      }
      const [grant] = ledger.grantsOf(uuid);
      if (grant?.ip === STATIC_IP) stage.fail('unprotected address', `${name} has a static address`, name, STATIC_IP);
      const holder = this.nodes.find((node) => node.name === grant?.host && !ledger.isDead(node.name));
      const text = `${grant?.ip} ${holder?.name}`;
      if (vm.grant?.text !== text) vm.grant = { text, since: now };
      if (holder && this.#isSteady(holder) && now - vm.grant.since > FOLLOW_MS) vm.grant.isOffered = true;
    }
  }

  #offered({ uuid }: Vm): string[] {
    const { files } = this.history.at(-1)!;
    const texts = this.nodes.flatMap(({ name }) => files.get(`${name}/offer/${uuid}`) ?? []);
    return texts.flatMap((text) => JSON.parse(text).view.dhcp.map(({ ip }: { ip: string }) => ip));
  }

  #isSteady({ disturbedAt }: Node): boolean {
    return this.stage.time.now - disturbedAt > STEADY_MS;
  }
}
