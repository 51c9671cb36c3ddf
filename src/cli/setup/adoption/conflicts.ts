import { parseAddress } from '../../../base/net/address.ts';
import { firstHost, lastHost, parseCidr } from '../../../base/net/cidr.ts';
import { isInRanges } from '../../../base/net/range.ts';
import type { Clue } from './evidence.ts';
import { isNamedAfter, type NicFinding } from './findings.ts';
import { isFromImport } from '../../../core/pool/reservation/reservation-kind.ts';

type Found = NicFinding & { readonly ip: string };

/** Sets `conflict` on each finding whose NIC cannot keep its address. @param isSwept whether the neighbors come from a fresh sweep */
export function withConflicts(
  findings: readonly NicFinding[],
  clues: readonly Clue[],
  host: string,
  isSwept: boolean,
): NicFinding[] {
  const all = findings.filter((each): each is Found => each.ip !== undefined);
  const conflictOf = (found: Found) =>
    amongVms(found, all) ??
    inEvidence(found, clues) ??
    (isSwept ? undefined : inLeases(found, clues)) ??
    inAllocations(found, host) ??
    inNetwork(found, all);
  return findings.map((each) => ({ ...each, conflict: each.ip && conflictOf({ ...each, ip: each.ip }) }));
}

/** Returns the ID that a VM has in ippool, or will get. All its addresses need the same ID, or its domain cannot be linked to them. */
export function adoptedVmIdOf({ vm }: NicFinding, all: readonly NicFinding[]): string {
  return all.find((each) => each.vm === vm && each.recorded?.vm_id)?.recorded?.vm_id ?? vm.id;
}

function amongVms(found: Found, all: readonly Found[]): string | undefined {
  const { vm, mac, ip, recorded } = found;
  const withSameMac = all.find((each) => each.vm !== vm && each.mac === mac);
  if (withSameMac) return `${withSameMac.vm.name} has the same MAC`;
  const rival = all.find((each) => each.ip === ip && each.mac !== mac);
  if (rival) return `${rival.vm.name} has the same address`;
  const owner = adoptedVmIdOf(found, all);
  if ((recorded?.vm_id ?? owner) !== owner) return `ippool has its NICs as two VMs, ${owner} and ${recorded?.vm_id}`;
  const sharer = all.find((each) => each.vm !== vm && each.recorded?.vm_id === owner);
  return sharer && `ippool has this VM and ${sharer.vm.name} as one VM, ${owner}`;
}

function inEvidence({ vm, mac, ip, alternatives, sources, subnet }: Found, clues: readonly Clue[]): string | undefined {
  if (alternatives.length > 0) return `it also has ${alternatives.join(', ')}`;
  // If `ipconfig` sets another address, the hookscript would refuse the VM's next start.
  const configured = clues.find((each) => {
    return each.source === 'ipconfig' && each.mac === mac && each.ip !== ip && isInRanges([subnet.cidr], each.ip);
  });
  if (configured) return `its ipconfig sets ${configured.ip}`;
  // If the guest was seen using the address, ignore conflicting entries in files, which may be out of date.
  const isSeen = sources.includes('neighbor') || sources.includes('guest agent');
  const other = clues.find((each) => {
    if (each.ip !== ip || each.mac === undefined || vm.macs.includes(each.mac)) return false;
    return each.source === 'neighbor' || !isSeen;
  });
  return other && `${other.mac} has this address (${other.source})`;
}

/**
 * Reports a conflict if the NIC's address was found only in the neighbor table, while its DHCP lease is for another address. The neighbor
 * entry may be stale, because Linux can keep it for months.
 */
function inLeases({ mac, sources, subnet }: Found, clues: readonly Clue[]): string | undefined {
  if (sources.join() !== 'neighbor') return undefined;
  const lease = clues.find((each) => each.source === 'lease' && each.mac === mac && isInRanges([subnet.cidr], each.ip));
  return lease && `its lease is for ${lease.ip}; --sweep shows which address it uses`;
}

function inAllocations({ vm, mac, ip, recorded, subnet }: Found, host: string): string | undefined {
  if (recorded && recorded.ip !== ip) return `ippool has ${recorded.ip} for it`;
  const holder = subnet.allocationAt(ip);
  if (!holder) return undefined;
  if (holder.end_ip !== undefined) return `ippool has allocated the range ${holder.ip}-${holder.end_ip}`;
  const name = holder.vm_id ?? holder.hostname;
  if (holder.mac !== null && holder.mac !== mac) return `ippool has this address with the MAC ${holder.mac}`;
  if (holder.mac === null && name !== '' && !isNamedAfter(vm, name, holder.hostname)) {
    return `ippool has this address for ${name}`;
  }
  // An allocation on another host is a conflict only if the VM runs here. A stopped VM may be a definition left behind by a migration.
  const isElsewhere = holder.host !== undefined && holder.host !== host && holder.migrating_to !== host;
  return vm.isRunning && isElsewhere ? `ippool has it on the host ${holder.host}, not on ${host}` : undefined;
}

function inNetwork(found: Found, all: readonly Found[]): string | undefined {
  const { ip, subnet } = found;
  if (subnet.allocationAt(ip)) return undefined;
  if (ip === subnet.gateway) return 'it is the gateway';
  if (isInRanges(subnet.excluded, ip) || !isForHosts(subnet.cidr, ip)) return 'the network excludes this address';
  const reservation = subnet.reservationAt(ip);
  // Setup and imports reserve an address for whoever uses it, as in the range of the DHCP server that setup takes over.
  if (!reservation || reservation.kind === 'preexisting' || isFromImport(reservation.id)) return undefined;
  return reservation.vm_id === adoptedVmIdOf(found, all)
    ? undefined
    : `the reservation ${reservation.id} has this address`;
}

function isForHosts(network: string, ip: string): boolean {
  const cidr = parseCidr(network);
  const address = parseAddress(ip);
  return !!cidr && !!address && firstHost(cidr) <= address.value && address.value <= lastHost(cidr);
}
