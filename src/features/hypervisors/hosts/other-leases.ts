// Finds the guests that got a wrong address from another DHCP server, and describes the remedy.
import { remedyText } from '../../../base/remedy.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { GuestAddressState, OtherLease } from '../host-state/guests.ts';
import type { HostTable } from '../host-state/table.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { describeVm } from '../../../core/engine/wording/vm-words.ts';
import { exemptIdsOf } from './filter/exemptions.ts';

/** The maximum number of wrong leases listed for a host. */
const MAX_LISTED = 20;

export interface WrongLease extends OtherLease {
  readonly vm_id: string;
  readonly mac: string;
  /** The cause and the remedy. */
  readonly text: string;
  /** The command with which `text` ends, for a caller that shows it on its own. */
  readonly command?: string;
}

/** Returns the lease that another DHCP server gave a guest, or undefined if the guest has its own address, from whichever server. */
export function wrongLeaseOf({ ip, mac, answer, other_lease }: Partial<GuestAddressState> = {}):
  OtherLease | undefined {
  return other_lease?.ip === ip || answer === mac ? undefined : other_lease;
}

/**
 * Describes a wrong lease in one sentence.
 *
 * @param subject who has the lease, such as `The guest`
 * @param own the address that it should have
 */
export function describeWrongLease(subject: string, own: string, { server, ip }: OtherLease): string {
  return `${subject} should have ${own}, but the DHCP server ${server} gave it ${ip}`;
}

/** @param networks the host's networks */
export function wrongLeasesOn(hosts: HostTable, host: string, networks: readonly Network[]): WrongLease[] {
  const found: WrongLease[] = [];
  for (const address of hosts.guests.get(host)?.inDoubt.contradicted.values() ?? []) {
    const lease = wrongLeaseOf(address);
    const located = lease && networks.flatMap((network) => locate(network, address, host) ?? [])[0];
    if (!located) continue;
    const { command: offer } = wrongLeaseAdvice(hosts, host, located, lease);
    const remedy = wrongLeaseRemedy(hosts, host, located, lease);
    const text = `${describeWrongLease(describeVm(located.allocation), address.ip, lease)}. ${remedy}`;
    if (
      found.push({
        vm_id: located.allocation.vm_id,
        mac: address.mac,
        ...lease,
        text,
        ...(offer !== undefined && { command: offer }),
      }) === MAX_LISTED
    ) {
      break;
    }
  }
  return found;
}

/** Finds the allocation of a reported address, if the report is still current. The address may have been released or moved since. */
function locate(network: Network, { vrf, ip, mac }: GuestAddressState, host: string): LocatedAllocation | undefined {
  const offset = network.vrf === vrf ? network.offsetOf(ip) : undefined;
  const allocation = offset === undefined ? undefined : network.byOffset(offset);
  const isCurrent = allocation?.attributes.mac === mac && (allocation.attributes.host ?? host) === host;
  return isCurrent ? { network, allocation } : undefined;
}

/** If another DHCP server has leased `ip` to the guest with this MAC, returns that server and a remedy. */
export function findWrongLease(
  hosts: HostTable,
  network: Network,
  mac: string,
  ip: string,
): { readonly server: string; readonly remedy: string } | undefined {
  for (const allocation of network.byMac(mac)) {
    const { host = '' } = allocation.attributes;
    const lease = wrongLeaseOf(hosts.guests.get(host)?.at({ vrf: network.vrf, ip: network.ipAt(allocation.offset) }));
    if (lease?.ip === ip) {
      return { server: lease.server, remedy: wrongLeaseRemedy(hosts, host, { network, allocation }, lease) };
    }
  }
  return undefined;
}

function wrongLeaseRemedy(hosts: HostTable, host: string, located: LocatedAllocation, lease: OtherLease): string {
  const advice = wrongLeaseAdvice(hosts, host, located, lease);
  return remedyText(advice) ?? advice.remedy;
}

export function wrongLeaseAdvice(
  hosts: HostTable,
  host: string,
  located: LocatedAllocation,
  lease: OtherLease,
): { readonly remedy: string; readonly command?: string } {
  const { network, allocation } = located;
  const { vm_id, offset, attributes } = allocation;
  const own = network.ipAt(offset);

  // A server behind a DHCP relay is outside the network too. So a server counts as stray only if its lease is also outside.
  if ([lease.server, lease.ip].every((ip) => network.offsetOf(ip) === undefined)) {
    return {
      remedy: `That server is outside ${network.cidrText}, so it is probably a stray router. Find and unplug it, and then restart the guest`,
    };
  }

  if (!network.assignable.isInRanges({ first: offset, last: offset })) {
    const reserve = `Reserve ${own} for ${attributes.mac ?? 'the guest'} in that server, and restart the guest`;
    return isUnused(network, lease.ip)
      ? { remedy: `${reserve}. Or record the new address`, command: replaceCommand(located, lease.ip) }
      : { remedy: reserve };
  }

  if (exemptIdsOf(hosts, vm_id, [located]).length > 0) {
    return {
      remedy: `--keep-dhcp leaves exempt VMs alone, so configure ${own} in the guest, or make that server ignore its MAC`,
    };
  }

  const settings = hosts.all.get(host)?.report.settings?.find((each) => each.network === network.id);
  if (settings?.keep_dhcp) {
    return {
      remedy: `${host} has --keep-dhcp, which leaves a running guest alone: stop and start the VM. If it happens again, run ippool doctor on ${host}`,
    };
  }

  return { remedy: `${keepDhcpAdvice(hosts, host)}. Then stop and start the VM` };
}

/** Returns the command that gives a NIC another address instead of this one. */
export function replaceCommand(
  { network, allocation: { vm_id, nic, attributes } }: LocatedAllocation,
  ip: string,
): string {
  const flags = network.ofVm(vm_id).length > 1 ? ['--nic', attributes.mac ?? nic] : [];
  return command('vm set', vm_id, '--ip', ip, '--replace', ...flags, ...vrfFlagOf(network.vrf));
}

export function keepDhcpAdvice(hosts: HostTable, host: string): string {
  const hypervisor = hosts.all.get(host)?.report.inventory ? 'proxmox' : 'libvirt';
  return `Run ippool setup ${hypervisor} --keep-dhcp on ${host}, or switch the other DHCP server off`;
}

/** Whether an address is in a network, and is neither allocated nor reserved there. */
export function isUnused(network: Network, ip: string): boolean {
  const offset = network.offsetOf(ip);
  return offset !== undefined && !network.byOffset(offset) && !network.assignable.reservedAt(offset);
}
