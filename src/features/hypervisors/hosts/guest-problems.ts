// Describes what is wrong with the guests that a Proxmox node has reported.
import { kindOfGuestSentence } from '../../../api/values/released-sentences.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { InventoryGuest, StaticUse } from '../host-state/inventory.ts';
import type { HostTable } from '../host-state/table.ts';
import { describeGuest, standsFor, staticUsesIn } from '../holds/static-addresses.ts';

/** The maximum number of guest problems in a host's status. */
const MAX_PROBLEMS = 20;

type FindConflict = (network: Network, offset: bigint) => string | undefined;

interface GuestProblem {
  readonly kind: 'conflict' | 'unserved' | 'stopped_copy';
  readonly text: string;
}

export function guestProblemsOf(hosts: HostTable, name: string, networks: readonly Network[]): string[] {
  const problems = new Set<string>();
  for (const { problem } of troubledGuestsOf(hosts, name, networks)) {
    problems.add(problem);
    if (problems.size === MAX_PROBLEMS) break;
  }
  return [...problems];
}

/** Yields the guests of a host that have a problem. */
export function* troubledGuestsOf(
  hosts: HostTable,
  name: string,
  networks: readonly Network[],
): Generator<{ readonly guest: InventoryGuest; readonly problem: string }, void, void> {
  const findConflict = conflictFinder(hosts);
  for (const guest of hosts.inventories.get(name)?.guests ?? []) {
    // Also include the guests of Proxmox nodes without an agent, because those nodes cannot report their own guests.
    const isOwn = guest.host === name || !hosts.inventories.has(guest.host);
    const problem = isOwn ? guestProblemOf(hosts, guest, networks, findConflict) : undefined;
    if (problem) yield { guest, problem: problem.text };
  }
}

/** Returns a guest's problem. An address conflict takes precedence, because it is also the reason why the agent could not allocate. */
export function guestProblemOf(
  hosts: HostTable,
  guest: InventoryGuest,
  networks: readonly Network[],
  findConflict = conflictFinder(hosts),
): GuestProblem | undefined {
  for (const { vrf, ip, dormant } of guest.addresses ?? []) {
    if (dormant) continue;
    for (const network of networks) {
      const offset = network.vrf === vrf ? network.offsetOf(ip) : undefined;
      const conflict = offset === undefined ? undefined : findConflict(network, offset);
      if (conflict !== undefined) return { kind: 'conflict', text: conflict };
    }
  }

  const { problem, problem_kind } = guest;
  if (problem === undefined) return undefined;
  return {
    kind: problem_kind ?? kindOfGuestSentence(problem),
    text: `Cannot serve ${describeGuest(guest)}. ${problem}`,
  };
}

/** As {@link guestConflictAt}, for many guests: it examines each address only once. */
function conflictFinder(hosts: HostTable): FindConflict {
  const conflicts = new Map<string, string | undefined>();
  return (network, offset) => {
    const key = `${network.id} ${offset}`;
    if (!conflicts.has(key)) conflicts.set(key, guestConflictAt(hosts, network, offset));
    return conflicts.get(key);
  };
}

/** Names the guests that claim one address, if there are several. */
export function guestConflictAt(hosts: HostTable, network: Network, offset: bigint): string | undefined {
  const span = { first: offset, last: offset };
  const uses = staticUsesIn(hosts, network, span, reportersOf(hosts, network, offset)).filter(
    ({ dormant }) => !dormant,
  );
  if (uses.length === 0) return undefined;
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
function reportersOf(hosts: HostTable, { id, origin }: Network, offset: bigint): string[] {
  const names = hosts.namesConfiguring(id, origin + offset);
  if (names.length === 0) return names; // Skip the ranking, which visits all hosts of the network again after each report.
  const ranks = hosts.latestReporters(id);
  return names.filter((name) => ranks.has(name)).sort((a, b) => (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0));
}

function describeHolder(hosts: HostTable, allocation: Allocation): string {
  const { host = '', hostname, mac = '' } = allocation.attributes;
  const guest = hosts.inventories.get(host)?.guests.find(({ vm_id }) => isOfGuest(allocation, vm_id));
  if (guest) return describeGuest(guest);
  return `${allocation.vm_id === '' ? mac : `VM ${allocation.vm_id}`}${hostname === undefined ? '' : ` (${hostname})`}`;
}
