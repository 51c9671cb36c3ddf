import { Client } from '../../../src/client/client.ts';
import { Contact } from './contact.ts';
import { Exceptions } from './exceptions.ts';
import type { Guest } from './guest.ts';
import { SERVER } from './host/agent-run.ts';
import { Machine } from './host/machine.ts';
import type { Domain } from './libvirt/domain.ts';
import { drawProfile, enteredIdOf, type Nic, type Profile, type Vm } from './profile.ts';
import { Judge } from './refusals/judge.ts';
import { Link, TIMEOUT_MS } from './service/link.ts';
import type { Routes } from './service/routes.ts';
import { type Backup, Service } from './service/service.ts';
import type { Stage } from './stage.ts';

/** A domain and its machine. */
export interface Spot {
  readonly machine: Machine;
  readonly domain: Domain;
}

/** Everything that exists in one seed. */
export class Site {
  readonly stage: Stage;
  readonly profile: Profile;
  readonly service: Service;
  readonly exceptions: Exceptions;
  readonly contact = new Contact(this);
  readonly judge: Judge;
  readonly machines: Machine[] = [];
  /** Every VM on every machine, whether libvirt has it there or not. */
  readonly spots: Spot[] = [];
  /** The VM IDs of the users of addresses that have no agent, by address. The ID of a device is empty. */
  readonly outsiders = new Map<string, string>();
  /** The address that a static guest has written to its disk, and uses after every boot. Only seeds with a port filter have any. */
  readonly disks = new Map<Nic, string>();
  /** The operator's client. */
  admin: Client;
  backup: Backup | undefined;
  /** The guests that ran on their VM's host when the last backup was restored, until an operator assigns the VM to another host. */
  readonly homes = new Map<Vm, Spot & { readonly guest: Guest }>();
  /** For a QEMU process, the other host on which its VM has since been started by force. */
  readonly laterStarts = new WeakMap<object, string>();
  readonly #link: Link;

  constructor(stage: Stage, routes: Routes) {
    this.stage = stage;
    this.profile = drawProfile(stage);
    this.service = new Service(stage, routes);
    this.exceptions = new Exceptions(this);
    this.judge = new Judge(this);
    this.#link = new Link(stage, this.service, 'operator');
    this.admin = this.#clientOf(undefined);
  }

  /** The running and paused guests. */
  get guests(): (Spot & { readonly guest: Guest })[] {
    const guests = [];
    for (const { machine, domain } of this.spots) {
      if (domain.qemu?.guest) guests.push({ machine, domain, guest: domain.qemu.guest });
    }
    return guests;
  }

  /** Call it after each step and each commit, and as time passes. */
  observe(): void {
    this.contact.update();
    this.judge.update();
  }

  nameOf(vmId: string): string {
    return this.profile.vms.find(({ uuid }) => uuid === vmId)?.name ?? vmId;
  }

  /** Call it before the log is replaced. */
  noteHomes(): void {
    const { ledger } = this.service;
    if (ledger.awaited.length > 0) return; // the last restore has not found all homes yet
    this.homes.clear();
    for (const spot of this.guests) {
      const { machine, domain } = spot;
      const grants = ledger.grantsOf(domain.vm.uuid);
      const isHome = grants.every(({ host, migratingTo }) => host === machine.host && migratingTo === undefined);
      if (grants.length > 0 && isHome) this.homes.set(domain.vm, spot);
    }
  }

  /** Resolves when all hosts have registered. */
  async open(): Promise<void> {
    const { stage, service, profile } = this;
    const { hosts, networks, vms, ttl, hasTokens } = profile;
    await service.start();
    if (hasTokens) {
      this.admin = this.#clientOf((await this.admin.tokens.create({ name: 'root', role: 'admin' })).secret);
    }
    for (const { name, prefix } of networks) {
      const pools = ttl === undefined ? null : [{ name: 'leased', range: `${prefix}2-${prefix}14`, ttl }];
      const settings = { strategy: 'lowest', sticky_seconds: 0, cooldown_seconds: 0, unique_mac: true } as const;
      await this.admin.networks.add({ name, cidr: `${prefix}0/28`, gateway: `${prefix}1`, pools, ...settings });
    }
    for (const host of hosts) {
      const token = hasTokens
        ? await this.admin.tokens.create({ name: host, role: 'allocator', own: true })
        : undefined;
      this.add(host, host, token?.secret).boot();
    }
    for (const vm of vms) {
      if (!vm.isTransient) stage.random.pick(this.machines).libvirt.domainOf(vm).persistent = vm.nics;
    }
    await stage.until(() => this.machines.every(({ run }) => run?.routes), 10_000, 200);
    for (const vm of stage.chance(0.4) ? vms : []) {
      const home = this.spots.find(({ domain }) => domain.vm === vm && domain.persistent)?.machine.host;
      await this.enter(vm, stage.chance(0.5) ? home : undefined);
    }
    service.hasSlowReaders = stage.chance(0.2);
    this.backup = service.backUp();
  }

  /** Imports a VM as a sheet has it: by name, and without a name for its first NIC. */
  enter(vm: Vm, host: string | undefined): Promise<unknown> {
    const row = { vm_id: enteredIdOf(vm), hostname: vm.name, description: 'imported', host };
    const allocations = vm.nics.map(({ mac, network }, index) => ({
      ...row,
      mac,
      network: network.name,
      nic: index === 0 ? '' : 'second',
    }));
    return this.admin.import({ allocations });
  }

  add(host: string, name: string, token: string | undefined): Machine {
    const { stage, service, profile } = this;
    const machine = new Machine({ stage, service, networks: profile.networks, host, name, token });
    machine.link.refusesDigests = stage.chance(0.2);
    this.machines.push(machine);
    this.spots.push(...profile.vms.map((vm) => ({ machine, domain: machine.libvirt.domainOf(vm) })));
    return machine;
  }

  #clientOf(token: string | undefined): Client {
    return new Client({ server: SERVER, timeout: TIMEOUT_MS, token, fetch: this.#link.fetchFor(undefined) });
  }
}
