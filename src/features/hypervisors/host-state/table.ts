/*
 * This folder holds what the service knows about hypervisors. Each agent reports its host's state in a `HostReported` event (events.ts).
 * `HostTable`, below, keeps the latest report of each host, and indexes which hosts serve which networks. It also holds each host's
 * `HostGuests` and `HostInventory`, the fenced groups, and the exemptions from the port filter.
 *
 * reducer.ts connects the table to the stores. The decisions that produce these events are in ../hosts/.
 */

import { SetMap } from '../../../base/collections/set-map.ts';
import { type DisputeSubjects, DisputingHosts } from './disputes.ts';
import type { HostDeclaredDead, HostEvent, HostReported, HostResumed } from './events.ts';
import { FencedGroupTable } from './fenced-groups.ts';
import type { ExemptionEvent } from './filter.ts';
import { type GuestPlace, guestPlaceKeyOf, type GuestsReported, HostGuests } from './guests.ts';
import { HostInventory } from './inventory.ts';

/** A hypervisor whose agent has registered. */
export interface Host {
  readonly report: HostReported;
  readonly death?: HostDeclaredDead;
  /** It lasts until the agent has registered its VMs again, or until the next loss. */
  readonly resumption?: HostResumed;
}

function hostAfter(event: HostEvent, known: Host | undefined): Host | undefined {
  switch (event.type) {
    case 'host_reported': {
      const resumption = known?.report.restored_at === event.restored_at ? known?.resumption : undefined;
      return { report: withInventory(event, known), ...(resumption && { resumption }) };
    }
    case 'host_declared_dead':
      return known && { ...known, death: event };
    case 'host_resumed':
      return known && mustRegister(known) ? { ...known, resumption: event } : known;
    case 'host_removed':
      return undefined;
  }
}

function mustRegister({ report, death }: Host): boolean {
  return !death && report.restored_at !== undefined && !report.disputed;
}

function isAwaited(host: Host): boolean {
  return mustRegister(host) && !host.resumption;
}

/** Completes a report that leaves out an unchanged inventory, so that snapshots and backups need no earlier event. */
function withInventory(report: HostReported, known: Host | undefined): HostReported {
  const inventory = known?.death ? undefined : known?.report.inventory;
  return inventory && !report.inventory ? { ...report, inventory } : report;
}

function servedBy(host: Host | undefined): string {
  return host && !host.death ? JSON.stringify([host.report.networks, host.report.former_networks]) : '';
}

/** Two nodes belong to the same cluster if either lists the other as a peer. */
function latestAmong(reports: readonly HostReported[]): Map<string, number> {
  const latest = new Map<string, number>();
  const newer = new Set<string>();
  const peersOfNewer = new Set<string>();
  for (const { name, peers = [] } of reports.filter(({ inventory }) => inventory).sort((a, b) => b.at - a.at)) {
    if (!peersOfNewer.has(name) && !peers.some((peer) => newer.has(peer))) latest.set(name, latest.size);
    newer.add(name);
    for (const peer of peers) peersOfNewer.add(peer);
  }
  return latest;
}

/** The hypervisors that run an agent. */
export class HostTable {
  readonly groups = new FencedGroupTable();
  readonly #hosts = new Map<string, Host>();
  readonly #exemptions = new Map<string, ExemptionEvent>();
  readonly #guests = new Map<string, HostGuests>();
  readonly #inventories = new Map<string, HostInventory>();
  /** For each network, the hosts that serve it, the hosts that have yet to report after a restore, and the hosts that used to serve it. */
  readonly #serving = new SetMap<string, string>();
  readonly #awaited = new SetMap<string, string>();
  readonly #formerlyServing = new SetMap<string, string>();
  /** For each network, the hosts that run alongside another DHCP server. */
  readonly #keepingDhcp = new SetMap<string, string>();
  /** For the value of each static address, the living hosts whose inventories contain it. */
  readonly #configuring = new SetMap<bigint, string>();
  /** For each address, the hosts that report a booting or running guest with it. */
  readonly #running = new SetMap<string, string>();
  readonly #disputing = new DisputingHosts();
  /** The results of {@link sortedNamesServing} and {@link latestReporters}, by network. */
  readonly #sorted = new Map<string, readonly string[]>();
  readonly #latest = new Map<string, ReadonlyMap<string, number>>();
  #revision = 0;
  #recoveryRevision = 0;
  #servingRevision = 0;

  /** Changes with every {@link HostEvent}, so that values derived from the reports can be cached. */
  get revision(): number {
    return this.#revision;
  }

  /** Changes at least whenever the awaited hosts or the disputes do. */
  get recoveryRevision(): number {
    return this.#recoveryRevision;
  }

  /** Changes whenever a host joins, dies, or serves other networks. */
  get servingRevision(): number {
    return this.#servingRevision;
  }

  /** All hosts, by name. */
  get all(): ReadonlyMap<string, Host> {
    return this.#hosts;
  }

  /** The state of each host's guests, by host name. */
  get guests(): ReadonlyMap<string, HostGuests> {
    return this.#guests;
  }

  /** The VMs that port filters leave alone, by ID. */
  get exemptions(): ReadonlyMap<string, ExemptionEvent> {
    return this.#exemptions;
  }

  /** The inventories of the hosts that are not declared dead, by host name. */
  get inventories(): ReadonlyMap<string, HostInventory> {
    return this.#inventories;
  }

  /** Whether the agent of a host may be serving addresses of a network, even if it is offline. */
  serves(name: string, network: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && !host.death && host.report.networks.includes(network);
  }

  /**
   * Whether a host's guests may have addresses in a network, because the host serves it or used to. Such addresses are held for the host.
   */
  guards(name: string, network: string): boolean {
    return this.serves(name, network) || this.#formerlyServing.get(network).includes(name);
  }

  /** Returns the IDs of the networks that a host {@link guards}. */
  networksOf(name: string): readonly string[] {
    const host = this.#hosts.get(name);
    return host && !host.death ? [...host.report.networks, ...(host.report.former_networks ?? [])] : [];
  }

  /** Whether any host {@link guards} a network. */
  isGuarded(network: string): boolean {
    return this.isServed(network) || this.#formerlyServing.has(network);
  }

  isDead(name: string): boolean {
    return this.#hosts.get(name)?.death !== undefined;
  }

  /** Returns the names of the hosts that serve a network; see {@link serves}. */
  namesServing(network: string): readonly string[] {
    return this.#serving.get(network);
  }

  /** Like {@link namesServing}, but sorted by name. */
  sortedNamesServing(network: string): readonly string[] {
    const names = this.#sorted.get(network) ?? this.#serving.get(network).toSorted();
    if (names.length > 0) this.#sorted.set(network, names);
    return names;
  }

  /**
   * Returns the node with the newest report from each Proxmox cluster that serves a network. The values rank the nodes, the newest first.
   */
  latestReporters(network: string): ReadonlyMap<string, number> {
    const latest =
      this.#latest.get(network) ??
      latestAmong(this.#serving.get(network).flatMap((name) => this.#hosts.get(name)?.report ?? []));
    this.#latest.set(network, latest);
    return latest;
  }

  /** Returns the hosts of a network whose inventories have a static address with this value, in the order of {@link namesServing}. */
  namesConfiguring(network: string, value: bigint): string[] {
    return this.#configuring.get(value).filter((name) => this.serves(name, network));
  }

  /** Returns the living hosts that report a booting or running guest with an address. */
  namesRunning(place: GuestPlace): string[] {
    return this.#running.get(guestPlaceKeyOf(place)).filter((name) => !this.isDead(name));
  }

  /** Whether any host that {@link serves} a network runs alongside another DHCP server there. */
  isDhcpKept(network: string): boolean {
    return this.#keepingDhcp.has(network);
  }

  /** Whether any host {@link serves} a network. */
  isServed(network: string): boolean {
    return this.#serving.has(network);
  }

  /** Whether a host's agent has yet to register its VMs after a loss. A host that has reported disputed addresses has done so. */
  mustRegister(name: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && mustRegister(host);
  }

  /** Whether the networks of a host wait for it: it {@link mustRegister}, and no operator has ended that wait. */
  isAwaited(name: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && isAwaited(host);
  }

  /** The names of all hosts that are {@link isAwaited awaited}. */
  get namesAwaited(): string[] {
    return [...this.#hosts.keys()].filter((name) => this.isAwaited(name));
  }

  get hasDisputes(): boolean {
    return !this.#disputing.isEmpty;
  }

  /**
   * The hosts of a network that report disputed addresses, in any of their networks.
   *
   * @param subjects if given, hosts without a dispute about one of them may be left out
   */
  namesDisputing(network: string, subjects?: DisputeSubjects): string[] {
    return this.#disputing
      .find(subjects)
      .filter((name) => this.guards(name, network))
      .sort();
  }

  /** Whether a host of one of these networks is awaited, and may be using addresses that a restored backup lacks. */
  awaitsAnyIn(networks: readonly { readonly id: string }[]): boolean {
    return networks.some(({ id }) => this.#awaited.has(id));
  }

  /** Returns the hosts of a network that have yet to report their VMs after a restore; see {@link awaitsAnyIn}. */
  namesAwaitedIn(network: string): readonly string[] {
    return this.#awaited.get(network);
  }

  apply(event: HostEvent): void {
    const known = this.#hosts.get(event.name);
    this.#revision++;
    this.#index('delete', known);
    const host = hostAfter(event, known);
    if (host) this.#hosts.set(event.name, host);
    else this.#hosts.delete(event.name);
    this.#index('add', host);
    this.#latest.clear();
    if (servedBy(known) !== servedBy(host)) {
      this.#sorted.clear();
      this.#servingRevision++;
    }
    if (event.type !== 'host_removed') return;
    for (const place of this.#guests.get(event.name)?.addresses ?? []) {
      this.#running.delete(guestPlaceKeyOf(place), event.name);
    }
    this.#guests.delete(event.name);
  }

  applyExemption(event: ExemptionEvent): void {
    if (event.type === 'filter_exemption_added') this.#exemptions.set(event.name, event);
    else this.#exemptions.delete(event.name);
  }

  applyGuests(event: GuestsReported): void {
    if (!this.#hosts.has(event.name)) return;
    const guests = this.#guests.get(event.name) ?? new HostGuests();
    guests.apply(event);
    this.#guests.set(event.name, guests);
    for (const place of [...(event.gone ?? []), ...(event.addresses ?? [])]) {
      const guest = guests.at(place)?.guest;
      this.#running[guest === 'booting' || guest === 'running' ? 'add' : 'delete'](guestPlaceKeyOf(place), event.name);
    }
  }

  #index(method: 'add' | 'delete', host: Host | undefined): void {
    if (!host || host.death) return;
    const { name, networks, former_networks = [], restored_at, disputed, inventory, settings = [] } = host.report;
    if (method === 'add' && inventory) this.#inventories.set(name, new HostInventory(inventory));
    for (const { value } of this.#inventories.get(name)?.uses ?? []) this.#configuring[method](value, name);
    if (method === 'delete') this.#inventories.delete(name);
    if (disputed) this.#disputing.index(method, name, disputed);
    if (disputed || restored_at !== undefined) this.#recoveryRevision++;
    for (const { network, keep_dhcp } of settings) {
      if (keep_dhcp && networks.includes(network)) this.#keepingDhcp[method](network, name);
    }
    for (const network of former_networks) this.#formerlyServing[method](network, name);
    for (const network of networks) this.#serving[method](network, name);
    if (!isAwaited(host)) return;
    for (const network of [...networks, ...former_networks]) this.#awaited[method](network, name);
  }
}
