import type { LibvirtEventListener } from '../../../../src/features/hypervisors/agent/libvirt/events.ts';
import { entryAt, type Guest } from '../guest.ts';
import { runHook, runReleaseHook, runStartedHook } from '../host/hook.ts';
import type { Machine } from '../host/machine.ts';
import type { Vm } from '../profile.ts';
import { newProcess, type Process } from '../stage.ts';
import { Domain, domainXml, type Image } from './domain.ts';

/** Ends a job whose libvirtd has crashed. */
export class Interrupted extends Error {}
/** Ends a job that a hook has refused. */
export class Refused extends Error {}

/** One run of libvirtd. */
export class Daemon {
  readonly process = newProcess();
  /** The domains whose hooks are running. Queries wait for them. */
  readonly locks = new Set<Domain>();
  /** Each is called once, when a hook returns or the daemon crashes. */
  readonly waiters: (() => void)[] = [];
  readonly #machine: Machine;
  readonly #crashed: Promise<void>;
  #crash: () => void = () => undefined;
  #watcher: { readonly listener: LibvirtEventListener; readonly process: Process } | undefined;
  #lastEventAt = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#crashed = new Promise((resolve) => (this.#crash = resolve));
  }

  get isAlive(): boolean {
    return !this.process.isKilled;
  }

  get kernel(): Machine['kernel'] {
    return this.#machine.kernel;
  }

  get now(): number {
    return this.#machine.stage.time.now;
  }

  /** Copies the memory of a guest. */
  imageOf(guest: Guest, ticket: string | undefined): Image {
    const waiting = guest.nics.filter((nic) => !guest.leases.get(nic));
    return { guest: guest.copy(), ticket, offered: waiting.flatMap((nic) => entryAt(this.#machine, nic)?.ip ?? []) };
  }

  kill(): void {
    this.process.isKilled = true;
    this.#crash();
    this.#wake();
  }

  /** Resolves when the daemon crashes. */
  watch(listener: LibvirtEventListener, process: Process): Promise<void> {
    this.#watcher = { listener, process };
    listener.connected();
    return this.#crashed;
  }

  isWatchedBy(process: Process): boolean {
    return this.#watcher?.process === process;
  }

  /** Events arrive in order, and are lost if nobody listens or the daemon crashes first. */
  emit({ vm: { name } }: Domain, kind: string, detail = ''): void {
    const { stage } = this.#machine;
    const watcher = this.#watcher;
    if (!watcher) return;
    const { now } = stage.time;
    this.#lastEventAt = Math.max(this.#lastEventAt, now + stage.between(1, stage.chance(0.05) ? 400 : 20));
    stage.time.after(watcher.process, this.#lastEventAt - now, () => {
      if (this.isAlive) watcher.listener.event({ name, kind, detail });
    });
  }

  /** Lets some time pass. @throws Interrupted */
  async work(mostMs: number): Promise<void> {
    const { stage } = this.#machine;
    await stage.wait(stage.between(1, mostMs));
    this.require();
  }

  /** @throws Interrupted */
  require(): void {
    if (!this.isAlive) throw new Interrupted();
  }

  /** @returns the hook's output @throws Refused, Interrupted */
  async hook(domain: Domain, operation: string, xml: string): Promise<string> {
    const { isOk, text } = await this.#locked(domain, runHook(this.#machine, operation, xml));
    const { stage, name } = this.#machine;
    stage.note('detail', `${name}: hook ${operation} of ${domain.vm.name} ${isOk ? 'agrees' : `refuses: ${text}`}`);
    if (!isOk) throw new Refused(text);
    return text;
  }

  /** Calls the hook `started`, which never reaches the agent. */
  started({ vm }: Domain): void {
    runStartedHook(this.#machine, vm.uuid);
  }

  /** Ends the process of a domain. @param detail of the event `Stopped`; undefined: none follows @throws Interrupted */
  async stop(domain: Domain, reason: Domain['reason'], detail?: string): Promise<void> {
    const { vm } = domain;
    const qemu = domain.qemu!;
    if (qemu.phase !== 'starting') domain.stoppedAt = this.now;
    qemu.phase = 'stopping';
    qemu.guest = undefined;
    await this.#locked(domain, runReleaseHook(this.#machine, vm.uuid, domainXml(vm, qemu.nics, qemu.ticket)));
    domain.qemu = undefined;
    domain.reason = reason;
    if (!domain.persistent && !domain.hidden) domain.snapshots = [];
    if (detail !== undefined) this.emit(domain, 'Stopped', detail);
  }

  async #locked<T>(domain: Domain, hook: Promise<T>): Promise<T> {
    this.locks.add(domain);
    const result = await Promise.race([hook, this.#crashed]);
    this.require();
    this.locks.delete(domain);
    this.#wake();
    return result as T;
  }

  #wake(): void {
    for (const wake of this.waiters.splice(0)) wake();
  }
}

/** The domains of one machine, which outlive its libvirtd. */
export class Libvirt {
  readonly machine: Machine;
  readonly domains = new Map<string, Domain>();
  daemon: Daemon | undefined;

  constructor(machine: Machine) {
    this.machine = machine;
  }

  domainOf(vm: Vm): Domain {
    const domain = this.domains.get(vm.uuid) ?? new Domain(vm);
    this.domains.set(vm.uuid, domain);
    return domain;
  }

  /** It keeps the guests that run, and ends the processes of interrupted jobs. */
  start(): void {
    if (this.daemon || !this.machine.isOn) return;
    const daemon = (this.daemon = new Daemon(this.machine));
    for (const domain of this.domains.values()) {
      if (domain.qemu?.phase === 'stopping') domain.qemu = undefined;
      if (!domain.qemu || domain.qemu.phase === 'running') continue;
      this.machine.stage.spawn(job([domain], () => daemon.stop(domain, 'unknown').then(() => 'done')));
    }
  }

  crash(): void {
    this.daemon?.kill();
    this.daemon = undefined;
    for (const domain of this.domains.values()) domain.reason = 'unknown';
  }

  losePower(): void {
    this.crash();
    for (const domain of this.domains.values()) domain.qemu = undefined;
  }

  /** Call it while libvirtd is down. It then starts without definitions, and running domains become transient. */
  unmount(): void {
    for (const domain of this.domains.values()) {
      if (domain.persistent && !(domain.qemu && domain.snapshots.length > 0)) {
        domain.hidden = domain.persistent;
        domain.persistent = undefined;
      }
    }
  }

  /** Call it while libvirtd is down. */
  mount(): void {
    for (const domain of this.domains.values()) {
      if (domain.hidden) {
        domain.persistent = domain.hidden;
        domain.hidden = undefined;
      }
    }
  }

  /** As `virsh event`, for the agent that is this process. */
  async follow(listener: LibvirtEventListener, process: Process): Promise<string> {
    const { stage } = this.machine;
    await stage.wait(stage.between(5, 50), process);
    await this.daemon?.watch(listener, process);
    await stage.wait(1, process);
    return 'libvirtd is not running';
  }
}

/** Runs a job while no other can begin on its domains. @returns its outcome, which begins with `refused` if a hook has ended it */
export async function job(domains: readonly Domain[], work: () => Promise<string>): Promise<string> {
  for (const domain of domains) domain.jobs++;
  try {
    return await work();
  } catch (error) {
    if (error instanceof Refused) return `refused: ${error.message}`;
    if (error instanceof Interrupted) return 'interrupted';
    throw error;
  } finally {
    for (const domain of domains) domain.jobs--;
  }
}
