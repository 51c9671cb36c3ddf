import { isOnHost } from '../../../core/pool/decide/host.ts';
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { Host } from '../host-state/table.ts';
import { findDisputeOf } from '../holds/disputed-addresses.ts';
import { type HeldAddress, heldFor, heldOfVm } from '../holds/held-addresses.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { highestEpochOf, type Vm } from '../vms/vm.ts';
import { boundNetworksOf, guardedNetworksOf } from './bindings.ts';
import { exemptIdsOf } from './filter/exemptions.ts';
import { type Permissions, permissionsOf } from './filter/permissions.ts';
import { formerHostsOf } from './holds.ts';
import { type ServedAddress, ServedNetworks } from './served.ts';
import type { HostOptions } from './options.ts';

interface LocalAddress extends LocatedAllocation, ServedAddress {
  readonly mac: string;
  /** See `AgentGuard.protects`. */
  readonly isGuarded: boolean;
  /** See {@link renewalTimeOf}. */
  readonly renewAt: number | undefined;
}

interface LocalHold extends HeldAddress {
  /** Whether the host is recovering from a restore, and the hold has been made or passed on since, so that it is not from the backup. */
  readonly isAfterRestore: boolean;
}

/** Which agents of a host's networks have yet to register their VMs after a restore. */
type Awaited = 'this_host' | 'other_hosts';

/** A VM as one host sees it. The VM has no NICs if the pool does not place it on that host. */
export interface VmOnHost {
  readonly vm: Vm;
  /** The addresses that DHCP serves, in order of preference. */
  readonly dhcp: readonly LocalAddress[];
  /** Addresses of the VM that the pool has taken from this host. */
  readonly held: readonly LocalHold[];
  /** See {@link LocalVms.epochOf}. */
  readonly epoch: number;
  readonly awaited: Awaited | undefined;
  /** What the port filter lets the guest use. Undefined if the host has no port filter, or has neither an address nor a hold of the VM. */
  readonly filter: Permissions | undefined;
  /**
   * Whether the VM is exempt from the port filter. A host without a filter needs this too if its network has another DHCP server, because
   * `--keep-dhcp` leaves exempt VMs alone.
   */
  readonly isExempt: boolean;
}

/** A view of the pool's VMs and holds for one host. It is valid only until a network changes. */
export class LocalVms {
  readonly name: string;
  readonly served: ServedNetworks;
  /** See {@link guardedNetworksOf}. */
  readonly guarded: readonly Network[];
  readonly hasFilter: boolean;
  readonly #options: HostOptions;
  readonly #scope: Scope;
  /** The tenants of the served networks. Undefined stands for the networks that belong to no tenant. */
  readonly #tenants: ReadonlySet<string | undefined>;

  constructor(options: HostOptions, scope: Scope, host: Host) {
    const networks = boundNetworksOf(options.visibility, scope, host);
    this.name = host.report.name;
    this.served = new ServedNetworks(networks, options.renumberings);
    this.guarded = guardedNetworksOf(options.visibility, scope, host);
    this.hasFilter = host.report.filter !== undefined;
    this.#options = options;
    this.#scope = scope;
    this.#tenants = new Set(networks.map((network) => options.realms.tenantOf(network)));
  }

  /**
   * Returns the served networks of the same tenants as a VM's networks, or all if it has none. A tenant can cause a wait or a dispute in
   * its own networks. Those stop starts and turn off the port filter, so they must not reach the VMs of others.
   */
  servedWith(networks: readonly Network[]): readonly Network[] {
    if (this.#tenants.size <= 1 || networks.length === 0) return this.served.all;
    const { realms } = this.#options;
    const tenants = networks.map((network) => realms.tenantOf(network));
    return this.served.all.filter((network) => tenants.includes(realms.tenantOf(network)));
  }

  /** Whether this host has yet to register a VM again. That includes a VM in one of its disputes, even after it has reported. */
  mustRegister(vmId: string): boolean {
    const { hosts } = this.#options;
    const disputed = hosts.all.get(this.name)?.report.disputed ?? [];
    return hosts.mustRegister(this.name) || disputed.some(({ vm_id }) => isSameVm(vm_id, vmId));
  }

  /**
   * Returns a VM's allocations on this host. If the VM belongs to this host (see {@link belongsTo}), its allocations in served networks
   * that name no host, such as a floating address, are included too.
   */
  allocationsOf(vmId: string): LocatedAllocation[] {
    return this.#localAmong(vmId, this.#options.finder.ofGuest(this.#scope, vmId));
  }

  /**
   * Returns a VM's highest epoch on any host. Only the realms in which this host has the VM or one of its holds count. Returns 0 if there
   * is no epoch.
   */
  epochOf(vmId: string): number {
    const all = this.#options.finder.ofGuest(this.#scope, vmId);
    return this.#epochAmong(vmId, all, this.#localAmong(vmId, all));
  }

  get(vmId: string): VmOnHost {
    const { agents, finder, hosts } = this.#options;
    const all = finder.ofGuest(this.#scope, vmId);
    const allocations = this.#localAmong(vmId, all);

    const dhcp = allocations.flatMap(({ network, allocation }) => {
      const address = this.served.all.includes(network) ? this.served.addressOf(network, allocation) : undefined;
      if (address?.mac === undefined) return [];
      // The API calls an address without a host temporary. It gets short leases, and a Proxmox node does not offer it to its peers.
      const isTemporary = address.isTemporary || allocation.attributes.host === undefined;
      const isGuarded = agents.protects(network, allocation);
      const renewAt = renewalTimeOf({ network, allocation });
      return [{ network, allocation, ...address, mac: address.mac, isTemporary, isGuarded, renewAt }];
    });

    // Look for any address that is migrating, because the VM's addresses in a host-local network do not migrate with it.
    const moving = allocations.find(({ allocation }) => allocation.attributes.migrating_to !== undefined);
    const vm = finder.assemble(vmId, allocations);
    const { host = this.#rivalOf(vmId, allocations) ?? vm.host, migrating_to } = moving?.allocation.attributes ?? {};

    const held = this.#heldOf(vmId);
    const isFiltered = this.hasFilter && allocations.length + held.length > 0;
    return {
      vm: { ...vm, id: vm.linkedUuid ?? vm.id, host, migratingTo: migrating_to },
      dhcp: dhcp.sort(byPrecedence),
      held: held.map((hold) => ({ ...hold, isAfterRestore: this.#isAfterRestore(hold) })),
      epoch: this.#epochAmong(vmId, all, allocations),
      awaited: this.#awaitedFor(vmId, allocations.length > 0 ? allocations : held),
      filter: isFiltered ? permissionsOf(hosts, this, vmId, all) : undefined,
      isExempt: allocations.length > 0 && exemptIdsOf(hosts, vmId, all).length > 0,
    };
  }

  held(): HeldAddress[] {
    return this.guarded.flatMap((network) => heldFor(this.name, network));
  }

  #isAfterRestore({ network, id }: HeldAddress): boolean {
    const restoredAt = this.#options.hosts.all.get(this.name)?.report.restored_at;
    return restoredAt !== undefined && (network.reservations.get(id)?.created_at ?? 0) > restoredAt;
  }

  /** A VM that is involved in a dispute keeps waiting even after all hosts have reported. */
  #awaitedFor(vmId: string, addresses: readonly { readonly network: Network }[]): Awaited | undefined {
    if (this.mustRegister(vmId)) return 'this_host';

    const { hosts, hostWait } = this.#options;
    const networks = this.servedWith(addresses.map(({ network }) => network));
    const isWaiting = networks.some((each) => hostWait.awaitsAgentIn(each)) || findDisputeOf(hosts, networks, vmId);
    return isWaiting ? 'other_hosts' : undefined;
  }

  /** See {@link allocationsOf}. @param all the allocations of the VM, on any host */
  #localAmong(vmId: string, all: readonly LocatedAllocation[]): LocatedAllocation[] {
    const { realms } = this.#options;
    const local = realms
      .of(all)
      .flatMap((realm) => this.#localOf(all.filter(({ network }) => realms.keyOf(network) === realm)));
    return this.#tenants.size > 1 ? this.#withoutNamesakes(vmId, local) : local;
  }

  /** See {@link highestEpochOf}. */
  #epochAmong(vmId: string, all: readonly LocatedAllocation[], local: readonly LocatedAllocation[]): number {
    const { realms } = this.#options;
    const own = realms.of(local.length > 0 ? local : this.#heldOf(vmId));
    return highestEpochOf(all.filter(({ network }) => own.includes(realms.keyOf(network))));
  }

  /**
   * Finds another host that may still run a VM that a user has assigned to this host. That host is reported as the VM's host, so that
   * the agent does not start the VM from its cache.
   */
  #rivalOf(vmId: string, allocations: readonly LocatedAllocation[]): string | undefined {
    if (allocations.length === 0 || hasStarted(allocations)) return undefined;
    return formerHostsOf(this.#options.hosts, vmId, this.served.all).find((host) => host !== this.name);
  }

  #heldOf(vmId: string): HeldAddress[] {
    return this.guarded.flatMap((network) => heldOfVm(vmId, network)).filter(({ hosts }) => hosts.includes(this.name));
  }

  /**
   * Leaves out other tenants' VMs with the same ID, because any tenant can declare a VM with any ID on this host. It applies once the
   * agent has started a VM with that ID, as shown by the VM's epoch or holds.
   */
  #withoutNamesakes(vmId: string, local: readonly LocatedAllocation[]): LocatedAllocation[] {
    const tenantOf = ({ network }: Pick<LocatedAllocation, 'network'>) => this.#options.realms.tenantOf(network);
    const started = local.filter((each) => hasStarted([each]));
    const own = (started.length > 0 ? started : this.#heldOf(vmId)).map(tenantOf);
    return local.filter((each) => own.length === 0 || own.includes(tenantOf(each)));
  }

  /** @param all the allocations that a VM ID has in one realm */
  #localOf(all: readonly LocatedAllocation[]): LocatedAllocation[] {
    const local = all.filter(({ allocation }) => isOnHost(allocation.attributes, this.name));
    const [first] = local;
    if (!first) return [];
    if (this.#tenants.size > 0 && !this.#tenants.has(this.#options.realms.tenantOf(first.network))) return [];
    const beside = all.filter(
      ({ network, allocation }) => allocation.attributes.host === undefined && this.served.all.includes(network),
    );
    return belongsTo(this.name, all) ? [...local, ...beside] : local;
  }
}

function byPrecedence(a: LocalAddress, b: LocalAddress): number {
  const valueOf = ({ network, allocation }: LocalAddress) => network.origin + allocation.offset;
  return a.rank - b.rank || Number(valueOf(a) - valueOf(b));
}

/**
 * Whether a VM belongs to a host: one of its addresses on that host has been started, linked, or declared, or is older than all its
 * addresses that are not on that host. Merely having an address there is not enough, because the host's token may have added that address
 * to an existing VM.
 *
 * @param all the allocations of the VM, on any host
 */
export function belongsTo(host: string, all: readonly LocatedAllocation[]): boolean {
  const allocations = all.map(({ allocation }) => allocation);
  const others = allocations.filter(({ attributes }) => !isOnHost(attributes, host));
  return allocations.some(({ attributes, allocated_at }) => {
    if (!isOnHost(attributes, host)) return false;
    const isDeclared = (attributes.epoch ?? attributes.linked_uuid ?? declaredPosition(attributes)) !== undefined;
    return isDeclared || others.every((other) => other.allocated_at > allocated_at);
  });
}

/**
 * Returns when the agent should renew a lease: after half of its TTL, in milliseconds since 1970. Agents renew only the leases that a pool
 * imposes on all its addresses, because nobody else would. For any other lease the result is undefined, because the client that requested
 * it is responsible for renewing it.
 */
export function renewalTimeOf({ network, allocation }: LocatedAllocation): number | undefined {
  const { expires_at, ttl, floating } = allocation.attributes;
  const limits = network.pools?.at(allocation.offset)?.settings;
  if (floating || (limits?.ttl ?? limits?.max_ttl) === undefined) return undefined;
  return expires_at === undefined || ttl === undefined ? undefined : expires_at - ttl * 500;
}
