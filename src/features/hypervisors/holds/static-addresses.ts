/*
 * A guest uses the static address in its configuration without asking anybody, so no other guest may get that address. Static addresses are
 * stored in the hosts' reports rather than as reservations, because several guests may be configured with the same address, and the pool
 * may already have allocated it.
 */
import type { Span } from '../../../base/collections/span.ts';
import { PoolError } from '../../../base/errors.ts';
import { describeObstacle } from '../../../base/obstacle-kinds.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { allocationAt, allocationOf } from '../../../core/pool/events/event-records.ts';
import type { Attributes, IpAdopted, IpAllocated } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { Obstacle, ObstacleSource } from '../../../core/pool/network/obstacles.ts';
import type { InventoryGuest, StaticUse } from '../host-state/inventory.ts';
import type { HostTable } from '../host-state/table.ts';

type Holder = Pick<Allocation, 'vm_id'> & Pick<Attributes, 'linked_uuid' | 'mac' | 'hostname'>;

/** @param reporters the hosts whose reports count; by default, all that serve the network */
export function staticUsesIn(
  hosts: HostTable,
  { id, vrf, origin, cidr }: Network,
  { first, last }: Span,
  reporters?: readonly string[],
): StaticUse[] {
  if (hosts.inventories.size === 0) return [];
  const values = { first: origin + first, last: origin + last };
  const names = reporters ?? (first === last ? hosts.namesConfiguring(id, values.first) : hosts.namesServing(id));
  return names
    .flatMap((name) => hosts.inventories.get(name)?.within(values) ?? [])
    .filter((use) => use.vrf === vrf && use.family === cidr.family);
}

/** Whether the NIC with this MAC has the address configured statically. A host's own address never counts. */
export function isConfiguredFor(hosts: HostTable, network: Network, offset: bigint, mac: string | undefined): boolean {
  const use = staticUsesIn(hosts, network, { first: offset, last: offset }).find((each) => each.mac === mac);
  if (!use) return false;
  return !hosts.namesServing(network.id).some((name) => hosts.all.get(name)?.report.addresses?.includes(use.ip));
}

/**
 * Whether an allocation belongs to the guest that has a static address. They match by VM ID or by MAC. An allocation without a MAC also
 * matches if it has the guest's name or VMID, or no owner, because users record guests in those ways too.
 */
export function standsFor({ vm_id, linked_uuid, mac, hostname }: Holder, { guest, ...use }: StaticUse): boolean {
  if (isSameVm(linked_uuid ?? vm_id, guest.vm_id)) return true;
  if (mac !== undefined) return mac === use.mac;
  const names = [vm_id, hostname].map((name) => name?.toLowerCase());
  return vm_id === '' || vm_id === guest.vmid || names.includes(guest.name.toLowerCase());
}

/** @throws PoolError `address_reserved` if an event gives the static address of a guest to another owner */
export function refuseStatic(hosts: HostTable, network: Network, event: IpAllocated | IpAdopted): void {
  if (hosts.inventories.size === 0) return;
  const place = event.type === 'ip_allocated' ? allocationOf(network, event) : allocationAt(network, event);
  if (!place) return;
  const uses = staticUsesIn(hosts, network, { first: place.offset, last: place.last });
  const own = uses.filter((use) => standsFor({ ...place.attributes, ...event }, use));
  // If the owner's guest and another guest in the same Proxmox cluster both have the address, leave the conflict to the agent. The report
  // of an offline node may be outdated, whereas the agent reads the current configuration files.
  const isSettled = (use: StaticUse) =>
    own.some(({ ip, guest }) => ip === use.ip && isSameCluster(hosts, guest.host, use.guest.host));
  const rival = uses.find((use) => !isSettled(use));
  if (!rival) return;
  const text = `${rival.ip} is ${describeObstacle(factsOf(rival.guest))}, with the MAC ${rival.mac}. Choose another address, or remove it from that guest and its snapshots`;
  throw new PoolError('address_reserved', text, {
    field: 'ip',
    ip: rival.ip,
    network: network.id,
    hosts: [rival.guest.host],
  });
}

export function staticObstacles(hosts: HostTable): ObstacleSource {
  const obstacleOf = (network: Network, { value, guest }: StaticUse): Obstacle => {
    const offset = value - network.origin;
    return { ...factsOf(guest), offset, isOf: ({ mac }) => isConfiguredFor(hosts, network, offset, mac) };
  };

  return {
    kinds: ['static_address'],
    get version() {
      return hosts.revision;
    },
    in(network) {
      if (hosts.inventories.size === 0) return undefined;
      return { within: (span) => staticUsesIn(hosts, network, span).map((use) => obstacleOf(network, use)) };
    },
  };
}

function factsOf({ kind, vmid, name, host }: InventoryGuest) {
  return { kind: 'static_address', host, guest: `${kind} ${vmid} (${name})` } as const;
}

/** Returns the names of the hypervisors that have one of their own addresses in a span. */
export function hostsWithAddressIn(hosts: HostTable, network: Network, { first, last }: Span): string[] {
  return hosts.namesServing(network.id).filter((name) =>
    hosts.all.get(name)?.report.addresses?.some((ip) => {
      const offset = network.offsetOf(ip);
      return offset !== undefined && first <= offset && offset <= last;
    }),
  );
}

export function describeGuest(guest: InventoryGuest): string {
  return `${factsOf(guest).guest} on ${guest.host}`;
}

function isSameCluster(hosts: HostTable, a: string, b: string): boolean {
  const lists = (host: string, peer: string) => hosts.all.get(host)?.report.peers?.includes(peer) === true;
  return a === b || lists(a, b) || lists(b, a);
}
