// Compares the guests with the pool. An excuse of exceptions.ts lasts only as long as they differ.
import type { Guest } from './guest.ts';
import type { Machine } from './host/machine.ts';
import type { Vm } from './profile.ts';
import type { Site, Spot } from './site.ts';

/** Whether an address is allocated to a domain on its host, or is held for it there. */
export function isKeptFor(site: Site, { machine, domain }: Spot, ip: string): boolean {
  return ownersOn(site, machine, ip).includes(domain.vm.uuid);
}

/** Whether a VM is starting or migrating, or runs on a host to which the pool does not assign it. */
export function isAstray({ spots, service }: Site, vm: Vm): boolean {
  const grants = service.ledger.grantsOf(vm.uuid);
  const isHome = ({ name }: Machine) => grants.length > 0 && grants.every(({ host }) => host === name);
  return spots.some(
    ({ machine, domain }) => domain.vm === vm && (domain.jobs > 0 || (domain.qemu && !isHome(machine))),
  );
}

/** Whether a guest, an image, or a dnsmasq has an address that the pool does not keep for it. */
export function isExposed(site: Site, ip: string): boolean {
  return site.spots.some((spot) => {
    const { machine, domain } = spot;
    const guests = [domain.qemu?.guest ?? [], domain.images.map(({ guest }) => guest)].flat();
    const isServed = domain.vm.nics.some(({ network, mac }) => machine.dnsmasqs.get(network)!.entryOf(mac)?.ip === ip);
    if (machine.isGone || !(isServed || guests.some(({ addresses }) => addresses.includes(ip)))) return false;
    // The agent releases the addresses of a domain that stays missing.
    return domain.hidden !== undefined || !isKeptFor(site, spot, ip);
  });
}

export function hasExposedImage(site: Site): boolean {
  return site.spots.some(
    (spot) =>
      !spot.machine.isGone &&
      spot.domain.images.some(({ guest }) => guest.addresses.some((ip) => !isKeptFor(site, spot, ip))),
  );
}

/** Whether each NIC of a guest has an address that the pool keeps for it. */
export function isTraced(site: Site, spot: Spot & { readonly guest: Guest }): boolean {
  return [...spot.guest.leases.values()].every((lease) => lease && isKeptFor(site, spot, lease.ip));
}

/** The pool keeps nothing for a clone, whose name differs from its host's. */
function ownersOn({ service: { ledger } }: Site, { name }: Machine, ip: string): string[] {
  const grant = ledger.grants.get(ip);
  const held = ledger.holds.filter((hold) => hold.ip === ip && hold.hosts.includes(name));
  return [...(grant && [grant.host, grant.migratingTo].includes(name) ? [grant] : []), ...held].map(({ vmId }) => vmId);
}
