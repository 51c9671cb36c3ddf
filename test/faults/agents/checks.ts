import { entryAt, type Guest, type Lease } from './guest.ts';
import type { Image } from './libvirt/domain.ts';
import { enteredIdOf, type Nic, UNBOUND } from './profile.ts';
import type { Grant } from './service/ledger.ts';
import type { Site, Spot } from './site.ts';

/** The checks that hold at every moment. */
export class Checks {
  readonly #site: Site;
  /** For each process, the NICs whose address its host has served, and those whose address the pool has taken away since. */
  readonly #dhcp = new WeakMap<object, Map<Nic, Lease['ip'] | 'taken'>>();

  constructor(site: Site) {
    this.#site = site;
  }

  run(): void {
    const { outsiders, service, exceptions, guests } = this.#site;
    const { grants } = service.ledger;
    // An outsider stops using an address when its lease expires or a restore loses it.
    for (const [ip, id] of outsiders) if (grants.get(ip)?.vmId !== id) outsiders.delete(ip);
    this.#site.observe();
    exceptions.update();
    this.#checkGuests(guests);
    // While a restore waits for a host, the pool gives out no address.
    if (service.ledger.awaited.length === 0) {
      for (const each of guests) this.#checkProtected(each);
      if (service.ledger.disputes.length === 0) this.#checkHomes();
    }
    for (const each of guests) this.#checkDhcp(each);
    if (!exceptions.mayHaveLostHolds) this.#checkImages();
  }

  /** The images with an address that the pool has given to another owner. Their resume must be refused. */
  outdatedImages(): (Spot & { readonly image: Image; readonly ip: string })[] {
    const { spots, service, exceptions } = this.#site;
    const outdated = [];
    for (const { machine, domain } of spots) {
      if (machine.isGone || (!domain.managed && !domain.file && domain.snapshots.length === 0)) continue;
      for (const image of domain.images) {
        const isLost = (ip: string) =>
          ![undefined, domain.vm.uuid, enteredIdOf(domain.vm)].includes(service.ledger.grants.get(ip)?.vmId);
        const ip = image.guest.addresses.find((each) => isLost(each) && !exceptions.mayShare(each));
        if (ip !== undefined) outdated.push({ machine, domain, image, ip });
      }
    }
    return outdated;
  }

  #checkGuests(guests: readonly (Spot & { readonly guest: Guest })[]): void {
    const { stage, outsiders, exceptions } = this.#site;
    const users = new Map<string, Spot>();
    for (const spot of guests) {
      const { vm } = spot.domain;
      for (const ip of spot.guest.addresses) {
        const other = users.get(ip);
        const outsider = outsiders.get(ip);
        users.set(ip, spot);
        if ((!other && outsider === undefined) || other === spot || exceptions.mayShare(ip)) continue;
        const isTwin = other?.domain.vm === vm;
        if (isTwin && exceptions.mayRunTwice(vm)) continue;
        const names = [vm.name, other?.domain.vm.name ?? outsider!];
        const problem = `${describe(spot)} and ${other ? describe(other) : outsider} both have ${ip}`;
        stage.fail(isTwin ? 'runs twice' : 'shared address', problem, ip, ...names);
      }
    }
  }

  /** The address of a guest is allocated to its VM or held for it under either ID, whether or not another VM happens to ask for it. */
  #checkProtected(spot: Spot & { readonly guest: Guest }): void {
    const { stage, service, exceptions } = this.#site;
    const { uuid, name } = spot.domain.vm;
    const isOwn = (id: string | undefined) => id === uuid || id === enteredIdOf(spot.domain.vm);
    for (const ip of spot.guest.addresses) {
      if (isOwn(service.ledger.grants.get(ip)?.vmId) || exceptions.mayShare(ip)) continue;
      if ([...service.ledger.holds, ...service.ledger.disputes].some((hold) => hold.ip === ip && isOwn(hold.vmId))) {
        continue;
      }
      stage.fail(
        'unprotected address',
        `${describe(spot)} has ${ip}, which is neither its own nor held for it`,
        ip,
        name,
      );
    }
  }

  /** When all hosts have registered their VMs after a restore, none has won a VM with what it remembers of an earlier start. */
  #checkHomes(): void {
    const { stage, service, homes, laterStarts, exceptions } = this.#site;
    for (const [vm, spot] of homes) {
      if (spot.domain.qemu?.guest !== spot.guest || spot.domain.jobs > 0) continue;
      const startedLastOn = laterStarts.get(spot.domain.qemu);
      const moved = service.ledger
        .grantsOf(vm.uuid)
        .find(({ host }) => host !== undefined && host !== spot.machine.host && host !== startedLastOn);
      if (!moved || this.#yieldsTo(spot.guest, moved)) continue;
      if (!exceptions.mayShare(moved.ip) && !exceptions.isUntraced(spot.guest)) {
        stage.fail('moved by a restore', `${describe(spot)} now belongs to ${moved.host}`, moved.ip, vm.name);
      }
    }
    homes.clear();
  }

  /** A guest without a served NIC has started without ippool, and may lose its VM to a host whose guest is using the address. */
  #yieldsTo({ vm, nics }: Guest, { host, ip }: Grant): boolean {
    if (nics.some(({ network }) => network !== UNBOUND)) return false;
    return this.#site.guests.some(
      ({ machine, guest }) => machine.host === host && guest.vm === vm && guest.addresses.includes(ip),
    );
  }

  /** A host keeps serving the address that a guest has, for as long as the pool gives it to that guest. */
  #checkDhcp({ machine, domain, guest }: Spot & { readonly guest: Guest }): void {
    const { stage, service, exceptions } = this.#site;
    const states = this.#dhcp.get(domain.qemu!) ?? new Map<Nic, string>();
    this.#dhcp.set(domain.qemu!, states);
    for (const nic of states.keys()) if (!guest.leases.has(nic)) states.delete(nic);
    for (const [nic, lease] of guest.leases) {
      if (!lease || states.get(nic) === 'taken') continue;
      const { ip } = lease;
      const { vmId, mac, host, migratingTo } = service.ledger.grants.get(ip) ?? {};
      if (vmId !== domain.vm.uuid || mac !== nic.mac || (host !== machine.host && migratingTo !== machine.host)) {
        states.set(nic, 'taken');
      } else if (exceptions.mayLackDhcp({ machine, domain })) {
        states.delete(nic);
      } else if (entryAt(machine, nic)?.ip === ip) {
        // A forced start gets no expired address, but a starting agent serves its cache until it has read the note of that start.
        const mayExpire = entryAt(machine, nic)!.isTemporary && machine.cache.forced.has(domain.vm.uuid);
        if (!mayExpire) states.set(nic, ip);
      } else if (states.get(nic) === ip && !exceptions.mayShare(ip)) {
        stage.fail(
          'cannot renew',
          `${describe({ machine, domain })} has ${ip}, which is no longer served`,
          ip,
          domain.vm.name,
        );
      }
    }
  }

  #checkImages(): void {
    const { exceptions, service } = this.#site;
    // A disputed address has not gone to another owner: a backup names an earlier one. As for a running guest, the dispute protects it.
    const isDisputed = ({ domain, ip }: Spot & { readonly ip: string }) =>
      service.ledger.disputes.some((dispute) => dispute.ip === ip && dispute.vmId === domain.vm.uuid);
    const outdated = this.outdatedImages().find(
      (each) => !isDisputed(each) && (each.image !== each.domain.file || exceptions.isFileKnown(each)),
    );
    if (!outdated) return;
    const { ip, domain } = outdated;
    const owner = this.#site.nameOf(this.#site.service.ledger.grants.get(ip)!.vmId);
    const problem = `An image of ${describe(outdated)} has ${ip}, which has gone to ${owner}`;
    this.#site.stage.fail('image lost its address', problem, ip, domain.vm.name);
  }
}

export function describe({ machine, domain }: Spot): string {
  return `${domain.vm.name} on ${machine.name}`;
}
