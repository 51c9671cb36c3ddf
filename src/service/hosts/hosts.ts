import { PoolError } from '../../errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { decideUpdate } from '../../pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import { factsOf, type RecordPredicate } from '../../pool/table/record-cursor.ts';
import type { HostEvent, HostReported } from '../../system/hosts/events.ts';
import type { Host, HostTable } from '../../system/hosts/table.ts';
import { decideLetGo, type HeldAddress, heldIn } from '../core/held-addresses.ts';
import { ALL } from '../core/inflight.ts';
import { requireWholeSite, type Scope } from '../core/scope.ts';
import type { SerialChanges } from '../core/serial-changes.ts';
import type { Transactions } from '../core/transactions.ts';
import { requireAccess, requireHost } from './access.ts';
import { type BindingOptions, type BindingRequest, resolveBinding, type ResolvedBinding } from './bindings.ts';

/** An agent reports every 30 s. Milliseconds. */
const SILENCE_MS = 90_000;
/** How often a report without news is stored; milliseconds. Other nodes of a cluster know only these reports. */
const STORE_MS = 300_000;

export interface HostStatus {
  readonly name: string;
  readonly status: 'online' | 'offline' | 'dead';
  /** Milliseconds since 1970. */
  readonly lastSeen: number;
  readonly networks: readonly Network[];
  readonly problems: readonly string[];
  /** Whether its DHCP and DNS are known to match the allocations. */
  readonly isInStep: boolean;
  /** See {@link HostReported.restored_at}. */
  readonly restoredAt: number | undefined;
  /** How many addresses wait for the agent to confirm that it has stopped serving them. */
  readonly held: number;
}

interface AgentReport {
  readonly bindings: readonly BindingRequest[];
  readonly problems: readonly string[];
  /** The IDs of the holds that the host does not need. */
  readonly confirmed: readonly string[];
  /** The restore after which the agent has registered all its VMs again; milliseconds since 1970. */
  readonly recoveredFrom: number | undefined;
}

export interface HostsOptions extends BindingOptions {
  readonly pool: AddressSpace;
  readonly hosts: HostTable;
  readonly changes: SerialChanges;
  readonly transactions: Transactions;
  /** Whether other nodes share the store. */
  readonly isShared: boolean;
}

/** The use cases of hosts: the reports of their agents, and what an operator does about a host that is gone. */
export class Hosts {
  readonly #options: HostsOptions;
  /** When this node last got a report of each host; milliseconds since 1970. */
  readonly #seen = new Map<string, number>();

  constructor(options: HostsOptions) {
    this.#options = options;
  }

  /** By name. */
  list(scope: Scope): HostStatus[] {
    requireWholeSite(scope, 'hosts');
    const all = [...this.#options.hosts.all.values()].map((host) => this.#statusOf(scope, host));
    return all.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** @throws PoolError `host_not_found` */
  async get(scope: Scope, name: string): Promise<HostStatus> {
    await this.#options.transactions.latest();
    return this.#statusOf(scope, requireHost(this.#options.hosts, scope, name));
  }

  /** Registers a host or notes that it is alive, and ends the holds that its agent confirms. */
  async report(scope: Scope, name: string, report: AgentReport) {
    const { hosts, changes, transactions } = this.#options;
    requireAccess(scope, name);
    let bindings: ResolvedBinding[] = [];
    await changes.run(scope, (origin) => {
      bindings = report.bindings.map((binding) => resolveBinding(this.#options, scope, binding));
      return this.#decideReport(name, report, bindings, origin);
    });
    this.#seen.set(name, transactions.now());
    const confirmed = (network: Network) => heldFor(name, network).filter(({ id }) => report.confirmed.includes(id));
    for (const network of this.#networksOf(scope, requireHost(hosts, scope, name))) {
      if (confirmed(network).length === 0) continue;
      await transactions.commitExclusive(
        scope,
        () => network.id,
        (origin) => {
          const held = confirmed(this.#options.pool.network(network.id));
          const events = held.flatMap((each) => decideLetGo(each, name, origin));
          return { events, assurances: { withdrawnOn: name }, result: undefined };
        },
      );
    }
    return { host: this.#statusOf(scope, requireHost(hosts, scope, name)), bindings };
  }

  /**
   * Frees the addresses that are held for a host, cancels the migrations to it, and lets other hosts start its VMs. The VMs keep
   * their addresses.
   *
   * @param force even if its agent has reported recently
   * @throws PoolError `host_not_found`, `host_alive`
   */
  async declareDead(scope: Scope, name: string, { force }: { readonly force: boolean }): Promise<HostStatus> {
    const { hosts, changes, transactions, visibility } = this.#options;
    requireWholeSite(scope, 'hosts');
    const decide = (origin: Origin) => {
      const host = requireHost(hosts, scope, name);
      if (host.death) return { events: [], result: undefined };
      if (!force) this.#refuseOnline(scope, host);
      const held = visibility
        .networks(scope)
        .filter(({ reservations }) => reservations.size > 0)
        .flatMap((network) => heldFor(name, network));
      const events = [
        ...held.flatMap((each) => decideLetGo(each, name, origin)),
        ...this.#networksOf(scope, host).flatMap((network) => decideCancel(network, name, origin)),
      ];
      const death: HostEvent = { type: 'host_declared_dead', name, ...origin };
      return { events, also: [death], assurances: { withdrawnOn: name }, result: undefined };
    };
    await changes.exclusively(() => transactions.commitExclusive(scope, () => ALL, decide));
    return this.get(scope, name);
  }

  /** Takes a dead host off the list. @throws PoolError `host_not_found`, `host_alive` */
  async remove(scope: Scope, name: string): Promise<void> {
    const { hosts, changes } = this.#options;
    requireWholeSite(scope, 'hosts');
    await changes.run(scope, (origin): HostEvent[] => {
      if (requireHost(hosts, scope, name).death) return [{ type: 'host_removed', name, ...origin }];
      const text = `Host ${name} may still serve addresses: shut it down, and declare it dead first (ippool host declare-dead)`;
      throw new PoolError('host_alive', text, { host: name });
    });
    this.#seen.delete(name);
  }

  #decideReport(
    name: string,
    report: AgentReport,
    bindings: readonly ResolvedBinding[],
    origin: Origin,
  ): HostReported[] {
    const { hosts, pool } = this.#options;
    const known = hosts.all.get(name);
    const before = known?.death ? undefined : known?.report;
    const unresolved = bindings.flatMap(({ problems }) => problems);
    // An agent keeps serving a network that it cannot find any more, for example after a rename.
    const former = unresolved.length > 0 ? (before?.networks ?? []).filter((id) => pool.find(id)) : [];
    const current = bindings.flatMap(({ networks }) => networks.map(({ id }) => id));
    const named_by_cidr = [...new Set(bindings.flatMap(({ namedByCidr }) => namedByCidr))].sort();
    const restored_at = before?.restored_at === report.recoveredFrom ? undefined : before?.restored_at;
    const event: HostReported = {
      type: 'host_reported',
      name,
      networks: [...new Set([...current, ...former])].sort(),
      ...(named_by_cidr.length > 0 && { named_by_cidr }),
      problems: [...new Set([...unresolved, ...report.problems])],
      ...(restored_at !== undefined && { restored_at }),
      ...origin,
    };
    return before && contentOf(before) === contentOf(event) && origin.at - before.at < STORE_MS ? [] : [event];
  }

  #refuseOnline(scope: Scope, host: Host): void {
    const { name, status, lastSeen } = this.#statusOf(scope, host);
    if (status !== 'online') return;
    const seconds = Math.round((this.#options.transactions.now() - lastSeen) / 1000);
    const text = `The agent on ${name} reported ${seconds} s ago. If you are sure that the host is off, force it (?force=true, or --force)`;
    throw new PoolError('host_alive', text, { field: 'force', host: name });
  }

  #statusOf(scope: Scope, host: Host): HostStatus {
    const { transactions, isShared } = this.#options;
    const { name, at, problems, restored_at } = host.report;
    const lastSeen = Math.max(at, this.#seen.get(name) ?? 0);
    const isOnline = transactions.now() - lastSeen <= SILENCE_MS + (isShared ? STORE_MS : 0);
    const networks = this.#networksOf(scope, host);
    return {
      name,
      status: host.death ? 'dead' : isOnline ? 'online' : 'offline',
      lastSeen,
      networks,
      problems,
      isInStep: !host.death && isOnline && problems.length === 0 && restored_at === undefined,
      restoredAt: host.death ? undefined : restored_at,
      held: networks.flatMap((network) => heldFor(name, network)).length,
    };
  }

  #networksOf(scope: Scope, { report }: Host): Network[] {
    return report.networks.flatMap((id) => this.#options.visibility.find(scope, id) ?? []);
  }
}

function heldFor(host: string, network: Network): HeldAddress[] {
  return heldIn(network).filter(({ hosts }) => hosts.includes(host));
}

function decideCancel(network: Network, target: string, origin: Origin): PoolEvent[] {
  const migrating = factsOf('migrating_to');
  const isMigrating: RecordPredicate = ({ facts }) => (facts & migrating) !== 0;
  return [...network.scan(isMigrating)].flatMap((found) => {
    if (typeof found === 'number' || found.attributes.migrating_to !== target) return [];
    return decideUpdate(network, found, { migrating_to: null }, origin);
  });
}

function contentOf({ networks, named_by_cidr, problems, restored_at }: HostReported): string {
  return JSON.stringify([networks, named_by_cidr, problems, restored_at]);
}
