// Makes the allocations of a guest agree with the static addresses in its configuration.
import { ApiError } from '../../../../client/client.ts';
import { familyOf } from '../../guest/settings.ts';
import { type BoundNic, HOOKSCRIPT, IGNORE_TAG, isIgnored, staticIpsIn } from './config.ts';
import { isInNetwork, type ProxmoxGuest, type ProxmoxGuests } from './guests.ts';

const UNAVAILABLE: ReadonlySet<string> = new Set(['address_taken', 'address_reserved', 'address_mismatch']);

/** Returns the static addresses of a NIC that are not allocated to it. It skips address families in which ippool does not serve the NIC. */
export function unallocatedIps(guests: ProxmoxGuests, { id, config }: ProxmoxGuest, nic: BoundNic): string[] {
  if (nic.staticIps.length === 0 || isIgnored(config)) return [];
  const families = (nic.networks ?? guests.networksOf(nic.binding)).map(familyOf);
  const own = guests.addressesOf(id, nic.mac);
  return nic.staticIps.filter(
    (ip) => families.includes(familyOf(ip)) && !(own.includes(ip) && isOnBridge(guests, nic, ip)),
  );
}

/** Whether a NIC is about to switch to another static address, and give up one that another guest is configured with. */
export function leavesWantedAddress(guests: ProxmoxGuests, guest: ProxmoxGuest, nic: BoundNic): boolean {
  const families = unallocatedIps(guests, guest, nic).map(familyOf);
  return guests
    .addressesOf(guest.id, nic.mac)
    .some((ip) => families.includes(familyOf(ip)) && guests.inventory.findRival(guest.id, ip, nic.binding.vrf));
}

/** Serves a guest with its static addresses. @throws Error if it cannot have one; nothing has been allocated then */
export async function withStaticAddresses<T>(
  guests: ProxmoxGuests,
  guest: ProxmoxGuest,
  serve: (guest: ProxmoxGuest) => Promise<T>,
  { isForced = false } = {},
): Promise<T> {
  const nics = guest.nics.map((nic) => ({ ...nic, ips: unallocatedIps(guests, guest, nic) }));
  const refuseRival = (nic: BoundNic, ip: string) => {
    const rival = guests.inventory.findRival(guest.id, ip, nic.binding.vrf);
    if (rival) throw staticError(guest, nic, ip, `${rival.kind} ${rival.vmid} on ${rival.host} has too`);
  };
  for (const nic of nics) {
    for (const ip of nic.ips) {
      // If the address may already be allocated to this guest, let the service decide, because it gives the address only to its owner. A
      // forced start would ignore the service's refusal, so it is always checked here.
      if (isForced || !guests.mayOwn(guest.id, nic, ip)) refuseRival(nic, ip);
      if (!isOnBridge(guests, nic, ip)) {
        throw staticError(guest, nic, ip, `is not in ${guests.networksOf(nic.binding).join(' or ')}`);
      }
    }
  }

  try {
    const served = await serve({ ...guest, nics });
    guests.refusedIps.delete(guest.id);
    return served;
  } catch (error) {
    if (!(error instanceof ApiError) || !UNAVAILABLE.has(error.code)) throw error;

    const requested = nics.flatMap((nic) => nic.ips.map((ip) => ({ nic, ip })));
    const refused = requested.find(({ ip }) => ip === error.details.ip) ?? requested[0];
    if (!refused) throw error;

    refuseRival(refused.nic, refused.ip);
    guests.refusedIps.set(guest.id, refused.ip);
    const link =
      error.code === 'address_taken'
        ? `; if that allocation stands for this guest, give it the MAC ${refused.nic.mac}`
        : '';
    throw staticError(guest, refused.nic, refused.ip, `it cannot have (${error.message}${link})`);
  }
}

/**
 * Refuses a guest if another running guest is configured with the same static address. The service may know that the address is allocated
 * to this guest, but not that the other guest is using it.
 *
 * @param running returns the VMIDs that run in the cluster
 * @throws Error if this node has no record that the address is the guest's, and such a guest runs
 */
export async function refuseRunningRival(
  guests: ProxmoxGuests,
  guest: ProxmoxGuest,
  running: () => Promise<ReadonlySet<string>>,
): Promise<void> {
  for (const nic of guest.nics) {
    for (const ip of unallocatedIps(guests, guest, nic)) {
      const rivals = guests.inventory.rivalsOf(guest.id, ip, nic.binding.vrf);
      const vmids = rivals.length > 0 ? await running() : undefined;
      const rival = rivals.find(({ vmid }) => vmids?.has(vmid));
      if (!rival) continue;
      const cause = `the running ${rival.kind} ${rival.vmid} on ${rival.host} has too (if that guest is a copy, stop it first)`;
      throw staticError(guest, nic, ip, cause);
    }
  }
}

/** @throws Error if a guest is configured with an address other than its own */
export function refuseForeignAddress(guests: ProxmoxGuests, guest: ProxmoxGuest): void {
  for (const nic of guest.nics) {
    const [ip] = guests.addressesOf(guest.id, nic.mac).length > 0 ? unallocatedIps(guests, guest, nic) : [];
    if (ip !== undefined) throw staticError(guest, nic, ip, 'ippool has not allocated to this NIC');
  }
}

function isOnBridge(guests: ProxmoxGuests, { binding }: BoundNic, ip: string): boolean {
  return guests.networksOf(binding).some((cidr) => isInNetwork(cidr, ip));
}

function staticError({ config }: ProxmoxGuest, { device }: BoundNic, ip: string, cause: string): Error {
  const { kind, vmid, options } = config;
  const [option, remedy] =
    kind === 'VM'
      ? [device.replace('net', 'ipconfig'), `correct it with: $(pvesm path ${HOOKSCRIPT}) ${vmid} ipconfig`]
      : [device, 'choose another address or DHCP'];
  const isCorrected = kind === 'VM' && !staticIpsIn(options[option] ?? '').includes(ip);
  return new Error(
    isCorrected
      ? `It has booted with ${ip}, which ${cause}. To apply its new ${option}, run: qm reboot ${vmid}`
      : `${option} sets ${ip}, which ${cause}. If that is intended, add the tag ${IGNORE_TAG}; otherwise, ${remedy}`,
  );
}
