/*
 * This folder holds what the service knows about hypervisors. Each agent reports its host's state in a `HostReported` event (events.ts).
 * `HostTable`, below, keeps the latest report of each host, and indexes which hosts serve which networks. It also holds each host's
 * `HostGuests` and `HostInventory`, the fenced groups, and the exemptions from the port filter.
 *
 * reducer.ts connects the table to the stores. The decisions that produce these events are in service/hosts/.
 */

import { SetMap } from '../../collections/set-map.ts';
import type { HostDeclaredDead, HostEvent, HostReported } from './events.ts';
import { FencedGroupTable } from './fenced-groups.ts';
import type { ExemptionEvent } from './filter.ts';
import { type GuestsReported, HostGuests } from './guests.ts';
import { HostInventory } from './inventory.ts';

/** A hypervisor whose agent has registered. */
export interface Host {
  readonly report: HostReported;
  readonly death?: HostDeclaredDead;
}

/** Completes a report that leaves out an unchanged inventory, so that snapshots and backups need no earlier event. */
function withInventory(report: HostReported, known: Host | undefined): HostReported {
  const inventory = known?.death ? undefined : known?.report.inventory;
  return inventory && !report.inventory ? { ...report, inventory } : report;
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
  /** The names of the living hosts that report disputed addresses. */
  readonly #disputing = new Set<string>();
  #revision = 0;

  /** Changes with every {@link HostEvent}, so that values derived from the reports can be cached. */
  get revision(): number {
    return this.#revision;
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

  /** Whether any host {@link serves} a network. */
  isServed(network: string): boolean {
    return this.#serving.has(network);
  }

  /** Whether a host's agent has yet to report its VMs after a restore. A host that has reported disputed addresses is no longer awaited. */
  isAwaited(name: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && !host.death && host.report.restored_at !== undefined && !host.report.disputed;
  }

  get hasDisputes(): boolean {
    return this.#disputing.size > 0;
  }

  /** The hosts of a network that report disputed addresses, in any of their networks. */
  namesDisputing(network: string): string[] {
    return [...this.#disputing].filter((name) => this.guards(name, network)).sort();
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
    if (event.type === 'host_reported') this.#hosts.set(event.name, { report: withInventory(event, known) });
    else if (event.type === 'host_removed') this.#hosts.delete(event.name);
    else if (known) this.#hosts.set(event.name, { ...known, death: event });
    this.#index('add', this.#hosts.get(event.name));
    if (event.type === 'host_removed') this.#guests.delete(event.name);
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
  }

  #index(method: 'add' | 'delete', host: Host | undefined): void {
    if (!host || host.death) return;
    const { name, networks, former_networks = [], restored_at, disputed, inventory } = host.report;
    if (method === 'add' && inventory) this.#inventories.set(name, new HostInventory(inventory));
    else this.#inventories.delete(name);
    if (disputed) this.#disputing[method](name);
    for (const network of former_networks) this.#formerlyServing[method](network, name);
    for (const network of networks) this.#serving[method](network, name);
    if (restored_at === undefined || disputed) return;
    for (const network of [...networks, ...former_networks]) this.#awaited[method](network, name);
  }
}
