// The peers of a host are the nodes of its Proxmox cluster, which can start its VMs from shared files. See docs/concepts/failover.md.
import { isOnHost } from '../../../core/pool/decide/host.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { HostEvent, HostReported } from '../host-state/events.ts';
import type { HostTable } from '../host-state/table.ts';
import { decideAddedHold } from '../holds/added-hold.ts';
import { heldAt } from '../holds/held-addresses.ts';
import { isGuardable } from '../holds/serving-hosts.ts';

type PeerStates = Record<string, 'active' | 'inactive' | 'dead'>;

/** Returns the state of each of a host's peers, or undefined if the host reports no peers. */
export function peerStatesOf(hosts: HostTable, name: string): PeerStates | undefined {
  const peers = hosts.all.get(name)?.report.peers;
  if (!peers) return undefined;
  // A peer that has registered under another name is reported as inactive instead of dead: it may be alive, so its claims are kept. This
  // host is then inactive too. It must not offer VMs for failover, because that peer would inherit no holds.
  const misnamed = peers.filter((peer) => otherNameOf(hosts, name, peer) !== undefined);
  const inactive = misnamed.length > 0 ? [name, ...misnamed] : [];
  return Object.fromEntries(peers.map((peer) => [peer, inactive.includes(peer) ? 'inactive' : stateOf(hosts, peer)]));
}

export function peerProblems(hosts: HostTable, { name, peers = [] }: HostReported): string[] {
  return peers.flatMap((peer) => {
    const other = otherNameOf(hosts, name, peer);
    if (other === undefined) return [];
    return (
      `Node ${nodeOf(peer)} of this cluster seems to be registered as ${other} instead of ${peer}, so failover does not work. ` +
      'Give the agents of all nodes host names with the same domain'
    );
  });
}

/**
 * Finds the name of a peer that has registered with a different DNS domain. Such a peer lists this host under an unknown name too,
 * which tells it apart from a host with the same name in another cluster.
 */
function otherNameOf(hosts: HostTable, name: string, peer: string): string | undefined {
  if (hosts.all.has(peer)) return undefined;
  const isThisHost = (each: string) => nodeOf(each) === nodeOf(name) && !hosts.all.has(each);
  for (const [other, { report, death }] of hosts.all) {
    if (!death && nodeOf(other) === nodeOf(peer) && report.peers?.some(isThisHost)) return other;
  }
  return undefined;
}

function nodeOf(host: string): string {
  return host.replace(/\..*/, '');
}

function stateOf(hosts: HostTable, name: string): PeerStates[string] {
  const host = hosts.all.get(name);
  if (!host || host.death) return 'dead';
  return host.report.peers ? 'active' : 'inactive';
}

/**
 * Returns the heirs of a host: the peers that inherit its holds when it is declared dead. Each heir confirms the holds once it has removed
 * the dead host's shared files.
 */
export function heirsOf(hosts: HostTable, name: string, { id }: Network): string[] {
  const peers = hosts.all.get(name)?.report.peers ?? [];
  return peers.filter((peer) => peer !== name && stateOf(hosts, peer) === 'active' && hosts.serves(peer, id));
}

/**
 * Makes the heirs of a dying host register their VMs again, if that host has not reported since a restore or still disputes an address. The
 * host may have offered addresses for failover that the backup lacks. No hold protects them, and a dispute ends with its host. The service
 * therefore waits until the heirs have removed those offers, and have registered any VMs that were started from them.
 */
export function decideAwaitedHeirs(
  hosts: HostTable,
  name: string,
  networks: readonly Network[],
  origin: Origin,
): HostEvent[] {
  const restoredAt = hosts.all.get(name)?.report.restored_at;
  if (restoredAt === undefined) return [];
  const heirs = new Set(networks.flatMap((network) => heirsOf(hosts, name, network)));
  // An agent recovers once per value of `restored_at`, so the value must be new. It changes only slightly, because it is also used to
  // tell which allocations come from the backup.
  const restored_at = restoredAt + 1 + [...hosts.all.values()].filter(({ death }) => death).length;
  return [...heirs]
    .flatMap((heir) => hosts.all.get(heir) ?? [])
    .flatMap(({ report: { disputed, inventory: _unchanged, ...report }, resumption }) => [
      { ...report, seen_at: report.seen_at ?? report.at, restored_at, ...origin },
      // The new value would otherwise bring back a wait that an operator has ended. An heir with disputes has reported since then,
      // and must be awaited, because only the wait protects those addresses until it reports them again.
      ...(resumption && !disputed ? [{ ...resumption, ...origin }] : []),
    ]);
}

/** Holds the allocated addresses of a dying host for its heirs, because a later release makes no hold for a dead host. */
export function decideInheritance(hosts: HostTable, name: string, network: Network, origin: Origin): PoolEvent[] {
  const heirs = heirsOf(hosts, name, network);
  if (heirs.length === 0) return [];
  const events: PoolEvent[] = [];
  for (const allocation of network.allocations()) {
    if (!isOnHost(allocation.attributes, name) || !isGuardable(allocation)) continue;
    // HoldTransfers passes on the holds that the host has already.
    if (!heldAt(network, allocation.offset)?.hosts.includes(name)) {
      events.push(...decideAddedHold({ network, allocation }, heirs, origin));
    }
  }
  return events;
}
