// Describes what is wrong with the guests that a Proxmox node has reported.
import type { Allocation } from '../../pool/allocation/allocation.ts';
import { isOfGuest } from '../../pool/owner/link.ts';
import type { Network } from '../../pool/network/network.ts';
import type { InventoryGuest, StaticUse } from '../../system/hosts/inventory.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { describeGuest, isSameCluster, standsFor, staticUsesIn } from '../holds/static-addresses.ts';

/** The maximum number of guest problems in a host's status. */
const MAX_PROBLEMS = 20;

export function guestProblemsOf(hosts: HostTable, name: string, networks: readonly Network[]): string[] {
  const guests = hosts.inventories.get(name)?.guests ?? [];
  // Also include the guests of Proxmox nodes without an agent, because those nodes cannot report their own guests.
  const own = guests.filter(({ host }) => host === name || !hosts.inventories.has(host));
  return [...new Set(own.flatMap((guest) => guestProblemOf(hosts, guest, networks) ?? []))].slice(0, MAX_PROBLEMS);
}

/** Returns a guest's problem. An address conflict takes precedence, because it is also the reason why the agent could not allocate. */
export function guestProblemOf(
  hosts: HostTable,
  guest: InventoryGuest,
  networks: readonly Network[],
): string | undefined {
  for (const { vrf, ip, dormant } of guest.addresses ?? []) {
    for (const network of dormant ? [] : networks) {
      const offset = network.vrf === vrf ? network.offsetOf(ip) : undefined;
      const conflict = offset === undefined ? undefined : guestConflictAt(hosts, network, offset);
      if (conflict !== undefined) return conflict;
    }
  }
  return guest.problem === undefined ? undefined : `Cannot serve ${describeGuest(guest)}. ${guest.problem}`;
}

/** Names the guests that claim one address, if there are several. */
export function guestConflictAt(hosts: HostTable, network: Network, offset: bigint): string | undefined {
  const span = { first: offset, last: offset };
  if (staticUsesIn(hosts, network, span).length === 0) return undefined;
  const uses = staticUsesIn(hosts, network, span, latestReporters(hosts, network)).filter(({ dormant }) => !dormant);
  const claimants = [...new Set(uses.map(({ guest }) => describeGuest(guest)))];
  const allocation = network.within(span);
  const isHolder = (use: StaticUse) =>
    allocation && standsFor({ ...allocation.attributes, vm_id: allocation.vm_id }, use);
  if (allocation && !uses.some(isHolder)) claimants.unshift(describeHolder(hosts, allocation));
  if (claimants.length < 2) return undefined;
  const names = [...claimants.slice(0, 2), ...(claimants.length > 2 ? [`${claimants.length - 2} more`] : [])];
  const isUnlinked = allocation && allocation.attributes.mac === undefined;
  const link = isUnlinked ? `. If they are the same guest, add the MAC ${uses[0]?.mac ?? ''} to the allocation` : '';
  return `${network.ipAt(offset)} is claimed by ${names.join(' and ')}. Give each guest its own address${link}`;
}

/** All nodes of a Proxmox cluster report the same static addresses, so only the node with the newest report counts. */
function latestReporters(hosts: HostTable, { id }: Network): string[] {
  const timeOf = (name: string) => hosts.all.get(name)?.report.at ?? 0;
  const all = hosts.namesServing(id).filter((name) => hosts.all.get(name)?.report.inventory);
  all.sort((a, b) => timeOf(b) - timeOf(a));
  return all.filter((name) => all.find((other) => isSameCluster(hosts, name, other)) === name);
}

function describeHolder(hosts: HostTable, allocation: Allocation): string {
  const { host = '', hostname, mac = '' } = allocation.attributes;
  const guest = hosts.inventories.get(host)?.guests.find(({ vm_id }) => isOfGuest(allocation, vm_id));
  if (guest) return describeGuest(guest);
  return `${allocation.vm_id === '' ? mac : `VM ${allocation.vm_id}`}${hostname === undefined ? '' : ` (${hostname})`}`;
}
