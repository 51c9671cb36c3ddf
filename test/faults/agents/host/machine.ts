import { Kernel } from '../filter/kernel.ts';
import { Libvirt } from '../libvirt/libvirt.ts';
import type { Network } from '../profile.ts';
import { Link } from '../service/link.ts';
import type { Service } from '../service/service.ts';
import { newProcess, type Process, type Stage, START } from '../stage.ts';
import { AgentRun } from './agent-run.ts';
import { Cache } from './cache.ts';
import { Dnsmasq } from './dnsmasq.ts';

interface MachineOptions {
  readonly stage: Stage;
  readonly service: Service;
  readonly networks: readonly Network[];
  /** The name under which its agent registers. */
  readonly host: string;
  /** Its name in the trace, which differs from `host` for a clone. */
  readonly name: string;
  readonly token: string | undefined;
}

/** A hypervisor with its disk. It is off at first. */
export class Machine {
  readonly stage: Stage;
  readonly host: string;
  readonly name: string;
  token: string | undefined;
  readonly link: Link;
  readonly libvirt: Libvirt;
  readonly dnsmasqs: ReadonlyMap<Network, Dnsmasq>;
  /** The permits of `ippool force` in /run: by UUID, when each ends on the clock of the stage. */
  readonly permits = new Map<string, number>();
  /** The UUIDs whose permits have passed `prepare`. */
  readonly usedPermits = new Set<string>();
  /** The UUIDs of the domains between the hooks `prepare` and `started`, which the hook notes in /run. */
  readonly starting = new Set<string>();
  marks: readonly string[] = [];
  /** Its own addresses besides those of the gateways. */
  addresses: readonly string[] = [];
  cache = new Cache();
  /** Everything that runs on the machine waits as this process, or as one that is killed with it. */
  power: Process = { ...newProcess(), isKilled: true };
  boots = 0;
  /** Undefined without a port filter. */
  kernel: Kernel | undefined;
  run: AgentRun | undefined;
  /** How far its clock is ahead; milliseconds. */
  skewMs = 0;
  /** It is off, and will stay off. */
  isGone = false;

  constructor({ stage, service, networks, host, name, token }: MachineOptions) {
    this.stage = stage;
    this.host = host;
    this.name = name;
    this.token = token;
    this.link = new Link(stage, service, name, () => this.token);
    this.dnsmasqs = new Map(networks.map((network) => [network, new Dnsmasq(stage, name)]));
    this.libvirt = new Libvirt(this);
    this.replaceHardware();
  }

  get isOn(): boolean {
    return !this.power.isKilled;
  }

  get isClone(): boolean {
    return this.name !== this.host;
  }

  now(): number {
    return START + Math.floor(this.stage.time.now) + this.skewMs;
  }

  replaceHardware(): void {
    this.marks = [this.#newMark('dmi'), this.#newMark('mac')];
  }

  replaceNetworkCard(): void {
    this.marks = this.marks.map((mark) => (mark.startsWith('mac:') ? this.#newMark('mac') : mark));
  }

  #newMark(kind: string): string {
    return `${kind}:${this.stage.between(2 ** 28, 2 ** 32 - 1).toString(16)}`;
  }

  /** Starts whatever is not running. */
  boot(): void {
    if (this.isGone) return;
    if (!this.isOn) {
      this.power = newProcess();
      this.boots++;
      if (this.stage.hasFilter) this.kernel = new Kernel(this);
    }
    this.libvirt.start();
    this.startAgent();
  }

  startAgent(): void {
    if (this.isOn) this.run ??= new AgentRun(this);
  }

  crashAgent(): void {
    const { run } = this;
    if (!run) return;
    this.run = undefined;
    run.process.isKilled = true;
    this.link.closeFeeds();
    for (const hangUp of [...run.hooks]) hangUp();
  }

  /** Call it while the agent is down. */
  loseCache(): void {
    this.cache = new Cache();
  }

  powerOff(): void {
    this.power.isKilled = true;
    this.permits.clear();
    this.usedPermits.clear();
    this.starting.clear();
    this.crashAgent();
    this.libvirt.losePower();
  }
}
