import { entryAt } from '../guest.ts';
import type { AgentRun } from '../host/agent-run.ts';
import type { Cache } from '../host/cache.ts';
import type { Domain, Image } from '../libvirt/domain.ts';
import { enteredIdOf, type Nic, type Vm } from '../profile.ts';
import type { Ledger } from '../service/ledger.ts';
import type { Site, Spot } from '../site.ts';

/** As in src/features/hypervisors/agent/libvirt/hook-calls.ts; milliseconds. */
const ANNOUNCEMENT_MS = 30_000;

/** What a host was told when the service last let a VM start there. */
interface Admission {
  readonly cache: Cache;
  readonly addresses: Map<Nic, string>;
  /** The last log in which each address belonged to the VM. A restore replaces the log. */
  readonly recordedIn: Map<Nic, Ledger>;
  /** The only run of the agent that knows it, because the disk was full. */
  readonly onlyIn: AgentRun | undefined;
}

/** What has happened to the VMs, as far as it can justify a refusal. It never reads an agent's cache. Times are virtual milliseconds. */
export class Past {
  restoredAt = -Infinity;
  readonly #site: Site;
  /** For each VM, the hosts that have had it since it last started through the service, each with the last moment. */
  readonly #hosts = new Map<Vm, Map<string, number>>();
  /** When each domain last had a process. */
  readonly #ranAt = new Map<Domain, number>();
  readonly #admissions = new Map<Domain, Admission>();
  readonly #unserved = new Set<Domain>();
  /** The cache that the host had when each save file was written. */
  readonly #fileCaches = new WeakMap<Image, Cache>();
  #ledger: Ledger;

  constructor(site: Site) {
    this.#site = site;
    this.#ledger = site.service.ledger;
  }

  /** When a host last ran, expected, or was assigned a VM. Undefined if it never did, or the VM has started elsewhere since. */
  lastOn(vm: Vm, host: string): number | undefined {
    return this.#hosts.get(vm)?.get(host);
  }

  /** When a domain last ran, even if its VM has started elsewhere since. */
  lastRunOf(domain: Domain): number | undefined {
    return this.#ranAt.get(domain);
  }

  /** Whether a host knows, without the service, that a VM ran there last and which addresses these NICs have. */
  isKnown({ domain }: Spot, nics: readonly Nic[]): boolean {
    return nics.every((nic) => this.#admissions.get(domain)?.addresses.has(nic));
  }

  /** Whether a VM is known, and has got no further address since. */
  isUnchanged(spot: Spot, nics: readonly Nic[]): boolean {
    const known = [...(this.#admissions.get(spot.domain)?.addresses.values() ?? [])];
    return this.isKnown(spot, nics) && this.#ledger.grantsOf(spot.domain.vm.uuid).every(({ ip }) => known.includes(ip));
  }

  /** Whether the last guest of a domain had a NIC that its host did not serve, and so may have taken any address. */
  ranUnserved({ domain }: Spot): boolean {
    return this.#unserved.has(domain);
  }

  /** Whether a host has lost its cache since a domain's save file was written, and libvirt no longer lists the guest as saved. */
  isFileForgotten({ machine, domain: { file, persistent, reason } }: Spot): boolean {
    const isListedAsSaved = persistent !== undefined && reason === 'saved';
    return file !== undefined && this.#fileCaches.get(file) !== machine.cache && !isListedAsSaved;
  }

  /** Call it after a start during which the service could decide. */
  admitted({ machine, domain }: Spot, nics: readonly Nic[]): void {
    const grants = this.#ledger.grantsOf(domain.vm.uuid);
    const addresses = new Map(
      nics.flatMap((nic) => grants.filter(({ mac }) => mac === nic.mac).map(({ ip }) => [nic, ip] as const)),
    );
    const isOnDisk = this.isKnown({ machine, domain }, nics) && !this.#admissions.get(domain)?.onlyIn;
    const onlyIn = machine.cache.isFull && !isOnDisk ? machine.run : undefined;
    this.#admissions.set(domain, { cache: machine.cache, addresses, recordedIn: new Map(), onlyIn });
    this.#hosts.delete(domain.vm);
    this.update();
  }

  update(): void {
    const { service, stage, spots } = this.#site;
    if (this.#ledger !== service.ledger) {
      this.#ledger = service.ledger;
      this.restoredAt = stage.time.now;
    }
    for (const spot of spots) {
      if (spot.domain.qemu) this.#ranAt.set(spot.domain, stage.time.now);
      this.#noteHost(spot);
      this.#noteUnserved(spot);
      if (spot.domain.file) this.#fileCaches.getOrInsert(spot.domain.file, spot.machine.cache);
      this.#reviewAdmission(spot);
    }
  }

  #noteHost({ machine: { host }, domain: { vm, qemu, announcedAt } }: Spot): void {
    const { now } = this.#site.stage.time;
    // No hook tells the target that a migration has failed before `prepare`, or that it was an offline migration.
    const isExpected = now < announcedAt + ANNOUNCEMENT_MS;
    const grants = [vm.uuid, enteredIdOf(vm)].flatMap((id) => this.#ledger.grantsOf(id));
    if (!qemu && !isExpected && !grants.some((grant) => grant.host === host || grant.migratingTo === host)) return;
    this.#hosts.set(vm, (this.#hosts.get(vm) ?? new Map<string, number>()).set(host, now));
  }

  #noteUnserved({ machine, domain }: Spot): void {
    const nics = domain.qemu?.guest?.nics;
    if (nics?.every((nic) => entryAt(machine, nic))) this.#unserved.delete(domain);
    else if (nics) this.#unserved.add(domain);
  }

  #reviewAdmission({ machine, domain }: Spot): void {
    const admission = this.#admissions.get(domain);
    if (!admission) return;
    const { vm, qemu, persistent } = domain;
    // An agent that has not seen why a guest stopped must assume that it has migrated.
    const isWatched = machine.run?.isDeaf === false && machine.libvirt.daemon?.isWatchedBy(machine.run.process);
    const isStopUnseen = !isWatched && this.#site.stage.time.now < domain.stoppedAt + 1000;
    const isForgotten = machine.cache !== admission.cache || (admission.onlyIn ?? machine.run) !== machine.run;
    if (isForgotten || !domain.isListed || isStopUnseen) this.#admissions.delete(domain);
    for (const [nic, ip] of admission.addresses) {
      const { vmId, host, migratingTo } = this.#ledger.grants.get(ip) ?? {};
      const isOwn = vmId === vm.uuid && host === machine.host && migratingTo === undefined;
      if (isOwn) admission.recordedIn.set(nic, this.#ledger);

      // A backup may lack the address, but the host still knows it. An address that has left the current log was released instead.
      const isMissing = vmId === undefined && admission.recordedIn.get(nic) !== this.#ledger;
      const isLost = isMissing && this.#ledger.awaited.includes(machine.host);
      const isPlugged = qemu?.nics.includes(nic) || persistent?.includes(nic);
      if (!isPlugged || !(isOwn || isLost)) admission.addresses.delete(nic);
    }
  }
}
