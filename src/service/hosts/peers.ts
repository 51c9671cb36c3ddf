// The peers of a host are the nodes of its Proxmox cluster, which can start its VMs from shared files. See docs/concepts/failover.md.
import { isOnHost } from '../../pool/decide/host.ts';
import type { Origin, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { decideAddedHold } from '../holds/added-hold.ts';
import { heldAt } from '../holds/held-addresses.ts';
import { isGuardable } from '../holds/serving-hosts.ts';

type PeerStates = Record<string, 'active' | 'inactive' | 'dead'>;

/** Undefined if the host reports no peers. */
export function peerStatesOf(hosts: HostTable, name: string): PeerStates | undefined {
  const peers = hosts.all.get(name)?.report.peers;
  return peers && Object.fromEntries(peers.map((peer) => [peer, stateOf(hosts, peer)]));
}

function stateOf(hosts: HostTable, name: string): PeerStates[string] {
  const host = hosts.all.get(name);
  if (!host || host.death) return 'dead';
  return host.report.peers ? 'active' : 'inactive';
}

/** The peers that inherit the holds of a host when it is declared dead. Each confirms once it has removed that host's shared files. */
export function heirsOf(hosts: HostTable, name: string, { id }: Network): string[] {
  const peers = hosts.all.get(name)?.report.peers ?? [];
  return peers.filter((peer) => peer !== name && stateOf(hosts, peer) === 'active' && hosts.serves(peer, id));
}

/** Holds the allocated addresses of a dying host for its heirs, because a later release makes no hold for a dead host. */
export function decideInheritance(hosts: HostTable, name: string, network: Network, origin: Origin): PoolEvent[] {
  const heirs = heirsOf(hosts, name, network);
  if (heirs.length === 0) return [];
  const events: PoolEvent[] = [];
  for (const allocation of network.allocations()) {
    if (!isOnHost(allocation.attributes, name) || !isGuardable(allocation)) continue;
    // HoldTransfers passes on the holds that the host has already.
    if (!heldAt(network, allocation.offset)?.hosts.includes(name))
      events.push(...decideAddedHold({ network, allocation }, heirs, origin));
  }
  return events;
}
