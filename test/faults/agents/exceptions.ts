/*
 * The closed list of cases in which the rule does not hold. The simulation either never generates a case, or excuses only the VM or
 * the addresses that it affects. An excuse ends when its cause does.
 *
 * Never generated:
 *   - Floating addresses, a wrong `declare-dead`, and Proxmox.
 *   - A memory image that the agent cannot know: a save file other than the latest, one that is restored on another host or after its
 *     domain has run again, and the snapshots of a running domain whose definition vanishes.
 *   - The restore of a backup that is older than the first registration of a host.
 *
 * Excused:
 *   - `force` in the API, which moves a VM to another host. That VM may run twice if a guest of it is running, or if it starts on a host
 *     that has not learned of the move, while that host cannot ask the service or a restore is waiting for a host.
 *   - `ippool force`. The VM may run twice in the same way. Its guest may share an address that it had in its saved memory, or that it
 *     leases from another host, but none that its own host gives it, except in the next case.
 *   - `ippool force` after a restore: an address that the backup gives the VM, and that another host has given to another VM since, while
 *     that host has not reported or disputes the address.
 *   - A restore that coincides with a lost cache: the addresses that the host's guests, images, and dnsmasq have.
 *   - A clone that loses its cache, or is made of a host that has lost it: the addresses in the files of its dnsmasq, which it cannot replace.
 *   - A restore that coincides with an unreachable service: a VM that starts on the cut-off host may run twice, and a hold that has
 *     passed to that host is lost.
 *   - A restore before a hold has followed its guest to another host, for example during a migration: that hold is lost.
 *   - A restore while a guest has a lease that its own agent knows nothing about: that address.
 *   - A VM without an agent asks again for the address that a backup gives it, while the restore waits for a host: that address.
 *   - A NIC is plugged in without a hook, leases the address of another ID from another host, and that address is released before the
 *     guest's host has reported the NIC.
 *   - A guest has leased the address of another ID, which keeps it but loses its host.
 *   - An image of which the agent has not learned before its domain goes missing for longer than the grace period.
 *   - A save file is restored after its domain was undefined, and its VM has run with new addresses on another host and has been
 *     assigned to this host again: the addresses that the VM has lost.
 *   - The source of a migration loses power between the switchover and the end of its hook `release`, and has not learned of the
 *     migration from the service: that VM may run twice.
 */
import { hasExposedImage, isAstray, isExposed, isKeptFor, isTraced } from './exposure.ts';
import type { Guest } from './guest.ts';
import type { Machine } from './host/machine.ts';
import type { Domain, Image } from './libvirt/domain.ts';
import { enteredIdOf, type Vm } from './profile.ts';
import type { Grant, Hold } from './service/ledger.ts';
import type { Site, Spot } from './site.ts';

/** As in src/features/hypervisors/agent/libvirt/missing.ts; milliseconds. */
const GRACE_MS = 600_000;

/** Longer than a slow pass over the domains; milliseconds. */
const PASS_MS = 5000;

export class Exceptions {
  readonly #site: Site;
  readonly #twins = new Set<Vm>();
  /** When each VM was last moved by force; milliseconds. */
  readonly #forced = new Map<Vm, number>();
  /** The domains whose hosts have missed that their guests migrated away, each with the time; milliseconds. */
  readonly #departed = new Map<Domain, number>();
  /** The domains whose hosts had not learned of a forced move when a backup was restored. They learn of it when that restore ends. */
  readonly #unaware = new Set<Domain>();
  /** When a restore was last waiting for a host; milliseconds. */
  #awaitedAt = -Infinity;
  readonly #addresses = new Set<string>();
  /** The machines whose agents have not caught up since they lost their caches. */
  readonly #forgetful = new Set<Machine>();
  /** The guests of which a restore and a lost cache have left no trace. They can lease any address of their VM from another host. */
  readonly #untraced = new Set<Guest>();
  /** The guests that were started by force, until the pool keeps their addresses for them. */
  readonly #forcedGuests = new Set<Guest>();
  /** The save files that an agent has in its cache. */
  readonly #knownFiles = new Set<Image>();
  /** The save files of undefined domains whose VMs have since run with new addresses on another host. */
  readonly #supersededFiles = new WeakSet<Image>();
  /** When each machine was last unable to report its NICs; milliseconds. */
  readonly #silentAt = new Map<Machine, number>();
  #mayHaveLostHolds = false;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Whether the pool may have forgotten a hold, so that only a refusal can keep an image from resuming with a lost address. */
  get mayHaveLostHolds(): boolean {
    return this.#mayHaveLostHolds;
  }

  mayRunTwice(vm: Vm): boolean {
    return this.#twins.has(vm);
  }

  mayShare(ip: string): boolean {
    return this.#addresses.has(ip);
  }

  /** Whether a restore and a lost cache have left no trace of a guest. */
  isUntraced(guest: Guest): boolean {
    return this.#untraced.has(guest);
  }

  /** Whether the agent can know that the domain has a save file. Otherwise, the file keeps no address, and only its resume is refused. */
  isFileKnown({ domain }: Spot): boolean {
    const isReported = domain.persistent !== undefined && domain.reason === 'saved';
    // Whoever undefines a domain gives up its save file.
    return domain.wasSaved && (isReported || this.#knownFiles.has(domain.file!));
  }

  /** Call it before and after the request. */
  movedByForce(vm: Vm): void {
    this.#forced.set(vm, this.#site.stage.time.now);
    const isBusy = ({ domain }: Spot) => domain.vm === vm && (domain.qemu !== undefined || domain.jobs > 0);
    if (this.#site.spots.some(isBusy)) this.#excuseTwins(vm, 'force');
  }

  /** Call it before and after the hooks. */
  startsByForce(spot: Spot): void {
    const { vm, qemu } = spot.domain;
    this.movedByForce(vm);
    if (!qemu) this.#excuseOutdatedGrants(spot);
    if (!qemu?.guest) return;
    this.#forcedGuests.add(qemu.guest);
    this.#excuse(
      qemu.guest.addresses.filter((ip) => !isKeptFor(this.#site, spot, ip)),
      'force',
    );
  }

  /** Call it before the log is replaced. */
  restores(): void {
    const { service, machines, spots } = this.#site;
    this.#mayHaveLostHolds = true;
    this.#awaitedAt = this.#site.stage.time.now;
    for (const { machine, domain } of spots) {
      if (this.#hasMissed(machine, this.#forced.get(domain.vm))) this.#unaware.add(domain);
    }
    for (const { ip, vmId, hosts } of service.ledger.holds) {
      const knows = ({ cache }: Machine) => JSON.stringify(cache.recordOf(vmId) ?? {}).includes(`"${ip}"`);
      const holders = machines.filter(({ name }) => hosts.includes(name));
      if (!holders.every(knows)) this.#excuse([ip], 'restore and unreachable service');
      const mayHaveIt = ({ qemu }: Domain) => qemu && (qemu.guest?.addresses.includes(ip) ?? true);
      const isAway = ({ machine, domain }: Spot) =>
        domain.vm.uuid === vmId && mayHaveIt(domain) && !hosts.includes(machine.name);
      if (spots.some(isAway)) this.#excuse([ip], 'restore before a hold has followed its guest');
    }
    for (const { guest, domain } of this.#site.guests) {
      if (service.ledger.grantsOf(domain.vm.uuid).some(({ migratingTo }) => migratingTo !== undefined)) {
        this.#excuse(guest.addresses, 'restore before a hold has followed its guest');
      }
    }
  }

  /**
   * Whether the DHCP entry of a running guest may vanish until the agent's next pass. After a restore, an agent without a cache serves a
   * VM only once it has seen it run. And no hook tells the agent that a NIC has returned to a bridge while it is acting on its removal.
   */
  mayLackDhcp({ machine, domain }: Spot): boolean {
    const { service, stage } = this.#site;
    if (stage.time.now < (domain.qemu?.pluggedAt ?? -Infinity) + PASS_MS) return true;
    return this.#forgetful.has(machine) && service.ledger.awaited.length > 0;
  }

  repeatedDuringRestore(ip: string): void {
    this.#excuse([ip], 'restore and repeated allocation');
  }

  cacheLost(machine: Machine): void {
    this.#forgetful.add(machine);
    if (machine.isClone) this.#excuseEntriesOf(machine, 'clone and lost cache');
    this.unmounted(machine);
    for (const { file } of machine.libvirt.domains.values()) if (file) this.#knownFiles.delete(file);
    this.update();
  }

  cloned(original: Machine, clone: Machine): void {
    if (this.#forgetful.has(original)) this.#excuseEntriesOf(clone, 'clone and lost cache');
  }

  /** Call it before and after the hooks of a start. */
  starts({ machine, domain }: Spot): void {
    const { awaited } = this.#site.service.ledger;
    const isOnItsOwn = this.#site.contact.isOnItsOwn(machine);
    if (this.#hasMissed(machine, this.#departed.get(domain))) {
      this.#excuseTwins(domain.vm, 'power loss after a switchover');
    }
    const isUnaware = this.#unaware.has(domain) || this.#hasMissed(machine, this.#forced.get(domain.vm));
    if (isUnaware && (isOnItsOwn || awaited.length > 0)) this.#excuseTwins(domain.vm, 'force');
    if (isOnItsOwn && awaited.includes(machine.host)) this.#excuseTwins(domain.vm, 'restore and unreachable service');
  }

  /** Call it after a guest has resumed on the host to which the pool had already assigned its VM. */
  resumedAtHome(spot: Spot, image: Image): void {
    if (!this.#supersededFiles.has(image)) return;
    this.#excuse(
      image.guest.addresses.filter((ip) => !isKeptFor(this.#site, spot, ip)),
      'old save file',
    );
  }

  losesPower({ libvirt, cache }: Machine): void {
    for (const domain of libvirt.domains.values()) {
      const { vm, qemu } = domain;
      const record = cache.recordOf(vm.uuid);
      if (qemu?.hasMigrated && record?.state === 'running' && record.view.vm.migrating_to === null) {
        this.#departed.set(domain, this.#site.stage.time.now);
      }
    }
  }

  unmounted(machine: Machine): void {
    for (const domain of machine.libvirt.domains.values()) {
      const { hidden, images, vm } = domain;
      if (!hidden || images.length === 0 || machine.cache.recordOf(vm.uuid)?.images.length) continue;
      this.#site.stage.time.after(undefined, GRACE_MS, () => {
        if (domain.hidden) {
          this.#excuse(
            images.flatMap(({ guest }) => guest.addresses),
            'unknown image',
          );
        }
      });
    }
  }

  /** Call it after each commit, and as time passes. */
  update(): void {
    if (this.#site.service.ledger.awaited.length > 0) this.#awaitedAt = this.#site.stage.time.now;
    for (const { machine, domain } of this.#site.spots) {
      if (this.#unaware.has(domain) && !this.#hasMissed(machine, this.#awaitedAt)) this.#unaware.delete(domain);
      if (!domain.file || this.#knownFiles.has(domain.file)) continue;
      const isKnown = machine.cache.recordOf(domain.vm.uuid)?.images.some(({ kind }) => kind === 'file');
      if (isKnown && !domain.qemu) this.#knownFiles.add(domain.file);
    }
    this.#noteSupersededFiles();
    this.#endExcuses();
    this.#noteSilentMachines();
    this.#excuseUnknownLeases();
    this.#excuseForcedLeases();
    for (const { guest } of this.#site.guests) {
      if (this.#untraced.has(guest)) this.#excuse(guest.addresses, 'restore and lost cache');
    }
    for (const machine of this.#forgetful) {
      if (this.#site.service.ledger.awaited.includes(machine.host)) this.#excuseAllOf(machine);
      else if (machine.run?.agent?.status().is_connected && this.#isCaughtUp(machine)) this.#forgetful.delete(machine);
    }
  }

  #hasMissed(machine: Machine, moment: number | undefined): boolean {
    return moment !== undefined && !this.#site.contact.hasCaughtUp(machine, moment);
  }

  #noteSupersededFiles(): void {
    for (const { domain } of this.#site.spots) {
      const { vm, file, wasSaved } = domain;
      if (!file || wasSaved) continue;
      const isNew = (ip: string) => !file.guest.addresses.includes(ip);
      const hasRun = this.#site.guests.some(({ guest }) => guest.vm === vm && guest.addresses.some(isNew));
      if (hasRun) this.#supersededFiles.add(file);
    }
  }

  #endExcuses(): void {
    const site = this.#site;
    // Until all hosts have reported, nobody knows what a restore has lost.
    if (site.service.ledger.awaited.length > 0) return;
    for (const spot of this.#untraced.size > 0 ? site.guests : []) {
      if (isTraced(site, spot)) this.#untraced.delete(spot.guest);
    }
    const untraced = site.guests.flatMap(({ guest }) => (this.#untraced.has(guest) ? guest.addresses : []));
    for (const vm of this.#twins) if (!isAstray(site, vm)) this.#end(this.#twins, vm, vm.name);
    for (const ip of this.#addresses) {
      if (!isExposed(site, ip) && !untraced.includes(ip)) this.#end(this.#addresses, ip, ip);
    }
    this.#mayHaveLostHolds &&= hasExposedImage(site);
  }

  #end<T>(excused: Set<T>, subject: T, name: string): void {
    excused.delete(subject);
    this.#site.stage.note('step', `the exception for ${name} ends`);
    this.#site.stage.count('exception: ended');
  }

  #excuseOutdatedGrants({ machine: own, domain: { vm } }: Spot): void {
    const { service, spots } = this.#site;
    const { awaited, disputes } = service.ledger;
    const others = spots.filter(({ machine, domain }) => machine !== own && domain.vm !== vm);

    for (const { ip } of [vm.uuid, enteredIdOf(vm)].flatMap((id) => service.ledger.grantsOf(id))) {
      const isUnsettled = ({ host }: Machine): boolean =>
        awaited.includes(host) || disputes.some((dispute) => dispute.host === host && dispute.ip === ip);
      const hasAddress = ({ machine, domain }: Spot): boolean => {
        const { dhcp = [], retired = [] } = machine.cache.recordOf(domain.vm.uuid) ?? {};
        return [...dhcp, ...retired].some((entry) => entry.ip === ip);
      };
      if (others.some((spot) => isUnsettled(spot.machine) && hasAddress(spot))) this.#excuse([ip], 'restore and force');
    }
  }

  #excuseForcedLeases(): void {
    for (const spot of this.#site.guests.filter(({ guest }) => this.#forcedGuests.has(guest))) {
      // Without the service, the move happens only when the guest claims its VM.
      const { vm } = spot.domain;
      if (this.#site.service.ledger.grantsOf(vm.uuid).some(({ host }) => host !== spot.machine.host)) {
        this.#forced.set(vm, this.#site.stage.time.now);
      }
      if (isTraced(this.#site, spot)) this.#forcedGuests.delete(spot.guest);
      for (const lease of spot.guest.leases.values()) {
        if (lease && lease.server !== spot.machine && !isKeptFor(this.#site, spot, lease.ip)) {
          this.#excuse([lease.ip], 'force');
        }
      }
    }
  }

  #excuseUnknownLeases(): void {
    const { ledger } = this.#site.service;
    for (const spot of this.#site.guests) {
      const { machine, guest } = spot;
      const { dhcp = [], retired = [] } = machine.cache.recordOf(guest.vm.uuid) ?? {};
      const isEntered = ({ vmId }: Grant | Hold) => vmId === enteredIdOf(guest.vm);
      for (const [{ mac }, lease] of guest.leases) {
        if (!lease || [...dhcp, ...retired].some(({ ip }) => ip === lease.ip)) continue;
        const { ip, server } = lease;
        const grant = ledger.grants.get(ip);
        if (grant && isEntered(grant) && grant.host === undefined) this.#excuse([ip], 'entered VM without a host');
        if (grant) continue;
        if (ledger.awaited.includes(machine.host)) this.#excuse([ip], 'restore and unknown lease');
        const isReported = dhcp.some((entry) => entry.mac === mac) || ledger.isReportedUnserved(machine.host, mac);
        const isReleased = server !== machine && ledger.holds.some((hold) => hold.ip === ip && isEntered(hold));
        if (isReleased && !isReported && this.#mayHaveUnreportedNic(spot)) this.#excuse([ip], 'unreported NIC');
      }
    }
  }

  #noteSilentMachines(): void {
    for (const machine of this.#site.machines) {
      const { link, libvirt, run } = machine;
      const canReport = link.isWorking && run?.agent?.status().is_connected && libvirt.daemon?.isWatchedBy(run.process);
      if (!canReport) this.#silentAt.set(machine, this.#site.stage.time.now);
    }
  }

  #mayHaveUnreportedNic({ machine, domain }: Spot): boolean {
    const pluggedAt = domain.qemu?.pluggedAt;
    if (pluggedAt === undefined) return false;
    return this.#site.stage.time.now < Math.max(pluggedAt, this.#silentAt.get(machine) ?? 0) + PASS_MS;
  }

  #isCaughtUp({ cache, host }: Machine): boolean {
    const { grants, holds } = this.#site.service.ledger;
    const own = [
      ...[...grants.values()].filter((grant) => grant.host === host),
      ...holds.filter(({ hosts }) => hosts.includes(host)),
    ];
    return own.every(({ vmId }) => (cache.recordOf(vmId)?.state ?? 'unknown') !== 'unknown');
  }

  #excuseAllOf(machine: Machine): void {
    const why = 'restore and lost cache';
    for (const { vm, qemu, images } of machine.libvirt.domains.values()) {
      const guests = [...images.map(({ guest }) => guest), ...(qemu?.guest ? [qemu.guest] : [])];
      if (guests.length > 0) this.#excuseTwins(vm, why);
      if (qemu?.guest) this.#untraced.add(qemu.guest);
      this.#excuse(
        guests.flatMap(({ addresses }) => addresses),
        why,
      );
    }
    this.#excuseEntriesOf(machine, why);
  }

  #excuseEntriesOf({ dnsmasqs }: Machine, why: string): void {
    for (const { entries = [] } of dnsmasqs.values()) {
      this.#excuse(
        entries.map(({ ip }) => ip),
        why,
      );
    }
  }

  #excuseTwins(vm: Vm, why: string): void {
    if (!this.#twins.has(vm)) this.#note(`${vm.name} may run twice`, why);
    this.#twins.add(vm);
  }

  #excuse(ips: readonly string[], why: string): void {
    for (const ip of ips) {
      if (!this.#addresses.has(ip)) this.#note(`${ip} may be shared`, why);
      this.#addresses.add(ip);
    }
  }

  #note(what: string, why: string): void {
    this.#site.stage.note('step', `exception (${why}): ${what}`);
    this.#site.stage.count(`exception: ${why}`);
  }
}
