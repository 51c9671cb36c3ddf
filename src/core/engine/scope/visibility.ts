import { type NetworkLocation, TenantTable } from '../../access/tenant-table.ts';
import { joined } from '../../../base/collections/joined.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { sortStepwise } from '../../../base/collections/stepwise-sort.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import { describeObstacle, type ObstacleKind } from '../../../base/obstacle-kinds.ts';
import { ANONYMOUS_WAIT } from '../../../base/wait-words.ts';
import { isOnHost } from '../../pool/decide/host.ts';
import type { Allocation } from '../../pool/allocation/allocation.ts';
import type { Attributes, Owner, PoolEvent } from '../../pool/events/events.ts';
import { storedOwner } from '../../pool/owner/normalize.ts';
import { hasMetadata } from '../../pool/network/metadata.ts';
import type { MetadataMatch } from '../../pool/tree/metadata-index.ts';
import { byPosition } from '../../pool/tree/network-order.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../pool/network/network.ts';
import type { Container } from '../../pool/tree/container.ts';
import type { Deletion } from '../../pool/network/deleted.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import { isMove } from '../../pool/events/reshape-event.ts';
import type { Block } from '../../pool/tree/tree.ts';
import { findById } from '../../pool/allocation/allocation-id.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import { containerError, defaultNetworkRemedy, networkNotFoundError, onlyNetwork } from '../wording/network-errors.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import type { Within } from '../../store/history.ts';
import { containersIn, networksIn, ownEvents, type OwnVrf, ownVrfs, refuseForeignAccount } from './own-blocks.ts';
import { GLANCE } from '../../../base/timing/time-slicer.ts';
import { isLimited, type Scope, seesHosts } from './scope.ts';

/** The replacement messages for conflicts with a network outside the caller's scope. */
const CONCEALED: Readonly<Partial<Record<ErrorCode, string>>> = {
  network_overlap: 'cidr overlaps a network that is not visible to the caller: choose another CIDR, or another VRF',
  network_exists: 'name is already in use: choose another',
};

/** The replacement messages for conflicts with an allocation, for a caller that sees only the allocations of one host. */
const TAKEN: Readonly<Partial<Record<ErrorCode, string>>> = {
  address_taken: 'ip is not free: choose another',
  mac_taken: 'mac is in use: choose another',
};

/** The replacement messages for errors that have `host`, `hosts`, or `guest` in their details, for a caller who may not learn those names. */
const WITHOUT_HOSTS: Readonly<Partial<Record<ErrorCode, string>>> = {
  agents_pending: ANONYMOUS_WAIT,
  address_reserved:
    'The address is kept for a hypervisor, or for a guest that may still use it. Choose another, or ask an operator',
  network_in_use: 'The agent of a hypervisor serves this network, and could not follow this change. Ask an operator',
};

/** Returns the message of such an error. The kind of an obstacle is no secret. */
function withoutNames({ code, details }: PoolError): string | undefined {
  const kind = details.obstacle as ObstacleKind | undefined;
  if (kind === undefined || code === 'agents_pending') return WITHOUT_HOSTS[code];

  const reason = describeObstacle({ kind });
  return code === 'pool_exhausted'
    ? `No available IPs in pool: an unallocated address is ${reason}. Ask an operator`
    : `The address is ${reason}. Choose another, or ask an operator`;
}

/** The errors that name the owner of an address or a MAC, or tell which address a VM has. */
const ABOUT_OWNERS: ReadonlySet<ErrorCode> = new Set([
  'address_mismatch',
  'address_reserved',
  'address_taken',
  'host_mismatch',
  'mac_taken',
  'network_in_use',
  'reservation_overlap',
]);

/** Finds networks or containers; see {@link ../../pool/address-space.ts}. */
interface BlockIndex<T> {
  find(id: string): T | undefined;
  labelled(label: string, vrf?: string): readonly T[];
}

/**
 * Looks up the networks and allocations that a scope may see, by ID, name, CIDR, or address. Use cases must do all their lookups here, so
 * that an object outside the caller's scope looks exactly like one that does not exist.
 */
export class Visibility {
  readonly #pool: AddressSpace;

  readonly #tenants: TenantTable;

  constructor(pool: AddressSpace, tenants = new TenantTable()) {
    this.#pool = pool;
    this.#tenants = tenants;
  }

  /** Whether a scope may see a network, or an event in it. For an event, the network does not have to exist anymore. */
  canSee({ networks, tenant }: Pick<Scope, 'networks' | 'tenant'>, network: NetworkLocation): boolean {
    if (networks !== undefined && !networks.has(network.id)) return false;
    return tenant === undefined || this.#tenants.has(tenant, network);
  }

  /** Returns the time from which a scope may see the events of a network, in milliseconds since 1970. */
  seesSince({ tenant }: Pick<Scope, 'tenant'>, network: NetworkLocation): number {
    return tenant === undefined ? -Infinity : (this.#tenants.since(tenant, network) ?? Infinity);
  }

  /**
   * Guards changes that take unused address space in a VRF: adding a network or container, and enlarging a network.
   *
   * @throws PoolError `forbidden` for a tenant that does not own the whole VRF, whether or not another tenant does, and for a token that is
   * limited to certain networks
   */
  requireVrf({ tenant, networks }: Scope, vrf = DEFAULT_VRF): void {
    if (tenant !== undefined && this.#tenants.ownerOf(vrf) !== tenant) {
      const text = `The VRF ${vrf} does not belong to the tenant ${tenant}, so the tenant cannot add or enlarge networks in it`;
      throw new PoolError('forbidden', `${text}: use one of the tenant's VRFs, or ask an admin`, { field: 'vrf' });
    }
    if (!networks) return;
    const text =
      'This token is limited to certain networks and cannot add or enlarge networks: use a token created without networks (--network)';
    throw new PoolError('forbidden', text, { field: 'network' });
  }

  /** Checks the accounts that the events name, and returns the events unchanged. @throws PoolError as {@link refuseForeignAccount} */
  requireAccounts(scope: Scope, events: readonly PoolEvent[]): readonly PoolEvent[] {
    if (isLimited(scope)) refuseForeignAccount(events, () => this.blocks(scope));
    return events;
  }

  /** Whether a scope may see an allocation, or an event of one, in a network that it may see. */
  canSeeAllocation({ host }: Pick<Scope, 'host'>, attributes: Attributes): boolean {
    return host === undefined || isOnHost(attributes, host);
  }

  /**
   * Whether the owner of an address must be hidden from a caller with a join secret. The VMs of other hosts are hidden, because the joining
   * host could take a VM over if it knew the VM's ID and a MAC. An address that names no host is hidden if its VM has an address on another
   * host.
   */
  hidesOwner(
    scope: Scope,
    { vm_id, attributes = {} }: { readonly vm_id: string; readonly attributes?: Attributes },
  ): boolean {
    if (!scope.join) return false;
    const { host } = scope.join;
    const isElsewhere = (place: Attributes) => place.host !== undefined && !isOnHost(place, host);
    if (attributes.host !== undefined || vm_id === '') return isElsewhere(attributes);
    return this.#pool
      .ofVm(vm_id)
      .some(({ network, allocation }) => this.canSee(scope, network) && isElsewhere(allocation.attributes));
  }

  /** Whether a scope may see an event. A limited scope cannot see events that belong to no network. */
  canSeeEvent(scope: Pick<Scope, 'networks' | 'tenant' | 'host'>, event: DomainEvent): boolean {
    if (!isLimited(scope)) return true;
    if (!isPoolEvent(event) || !('network' in event)) return false;
    const { network: id, vrf = DEFAULT_VRF, at } = event;
    if (isMove(event) && this.canSee(scope, { id, vrf: event.to_vrf, at })) return true;
    return this.canSee(scope, { id, vrf, at }) && this.canSeeAllocation(scope, event as Attributes);
  }

  /** See {@link ownEvents}. */
  within(scope: Pick<Scope, 'networks' | 'tenant'>): Within | undefined {
    return ownEvents(this.#tenants, scope);
  }

  /** Returns the VRFs in which a scope may see networks or containers, `default` first. @param vrf limits the result to this VRF */
  vrfs(scope: Scope, vrf?: string): OwnVrf[] {
    const own = ownVrfs(this.#pool, this.#tenants, scope);
    if (own) return own.filter((each) => vrf === undefined || each.vrf === vrf);
    return (vrf === undefined ? this.#pool.tree.vrfs : [vrf]).map((each) => ({ vrf: each }));
  }

  /**
   * Returns the visible networks, by VRF and then by address. It only copies references, so it is fast enough without time slices.
   *
   * @param vrf if undefined, all VRFs are included
   */
  ordered(scope: Scope, vrf?: string): Network[] {
    return joined(this.vrfs(scope, vrf).map((each) => networksIn(this.#pool, each)));
  }

  /** Like {@link ordered}, but leaves out networks that are known to have no allocation with this MAC or of this VM. */
  candidatesFor(scope: Scope, key: Parameters<AddressSpace['candidatesFor']>[0], vrf?: string): Network[] {
    return this.#visible(scope, this.#pool.candidatesFor(key), vrf).sort(byPosition);
  }

  /** Returns the visible networks in the order in which they were added. For a list that may be long, see {@link listNetworks}. */
  networks(scope: Scope, vrf?: string, filter?: MetadataMatch): Network[] {
    if (seesAll(scope)) return this.#visible(scope, filter ? this.#pool.matching(filter) : this.#pool.networks, vrf);
    const own = this.ordered(scope, vrf);
    return (filter ? own.filter(({ settings }) => hasMetadata(settings.meta, filter)) : own).sort(byAge);
  }

  /** As {@link networks}, but in steps. The set of networks is fixed at the first step. */
  *listNetworks(scope: Scope, vrf?: string): Steps<Network[]> {
    if (!seesAll(scope)) return yield* sortStepwise(this.ordered(scope, vrf), byAge);
    const all = [...this.#pool.networks];
    if (vrf === undefined) return all;
    const found: Network[] = [];
    for (const network of all) {
      if (network.vrf === vrf) found.push(network);
      yield GLANCE;
    }
    return found;
  }

  /** As {@link listNetworks}, followed by the containers. */
  *listBlocks(scope: Scope, vrf?: string): Steps<Block[]> {
    const containers = seesAll(scope) ? [...this.#pool.tree.containers] : this.#containers(scope, vrf);
    const blocks: Block[] = yield* this.listNetworks(scope, vrf);
    for (const container of seesAll(scope) ? containers : yield* sortStepwise(containers, byAge)) {
      if (vrf === undefined || container.vrf === vrf) blocks.push(container);
      yield GLANCE;
    }
    return blocks;
  }

  /**
   * Returns the result of `capture` for each network of {@link listNetworks}. The results are a snapshot of the state at the first step,
   * however late the caller reads them.
   */
  *view<T>(scope: Scope, capture: (network: Network) => T): Steps<Generator<T, void, void>> {
    let networks: readonly Network[] = [];
    const view = this.#pool.view({ [Symbol.iterator]: () => networks.values() }, capture);
    networks = yield* this.listNetworks(scope);
    return view;
  }

  /** Returns the networks in which a lease or reservation has expired by `now`, and possibly others. @param vrf undefined for all VRFs */
  expiring(scope: Scope, now: number, vrf?: string): Network[] {
    return this.#visible(scope, this.#pool.timed.at(now), vrf);
  }

  /** Returns the visible networks and containers, for callers that need no particular order. @param vrf undefined for all VRFs */
  blocks(scope: Scope, vrf?: string): Block[] {
    return joined<Block>([this.ordered(scope, vrf), this.#containers(scope, vrf)]);
  }

  #containers(scope: Scope, vrf: string | undefined): Container[] {
    return joined(this.vrfs(scope, vrf).map((each) => containersIn(this.#pool, each)));
  }

  /**
   * Returns the deleted networks and containers that can be restored.
   *
   * @param now milliseconds since 1970
   * @param vrf undefined for all VRFs
   */
  deleted(scope: Scope, now: number, vrf?: string): Deletion[] {
    return this.#pool.deleted.at(now).filter(({ network: id, vrf: own = DEFAULT_VRF, at }) => {
      return (vrf === undefined || own === vrf) && this.canSee(scope, { id, vrf: own, at });
    });
  }

  /** Returns the network with an ID, or undefined if it does not exist or the scope may not see it. */
  find(scope: Scope, id: string): Network | undefined {
    const network = this.#pool.find(id);
    return network && this.canSee(scope, network) ? network : undefined;
  }

  /** The networks that an id, a name, or a CIDR in any spelling refers to; at most one in each VRF. An id takes precedence. */
  named(scope: Scope, text: string, vrf?: string): Network[] {
    return this.#named(scope, this.#pool, text, vrf);
  }

  /**
   * The network with an id, name, or CIDR; or the container, if there is no such network.
   *
   * @param vrf may be omitted if only one VRF has a match
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  resolveBlock(scope: Scope, text: string, vrf?: string): Block {
    const block = this.findBlock(scope, text, vrf);
    if (!block) throw this.#notFound(scope, text, vrf);
    return block;
  }

  /** As {@link resolveBlock}; undefined when there is none. @throws PoolError `ambiguous_vrf` */
  findBlock(scope: Scope, text: string, vrf?: string): Block | undefined {
    return this.findNetwork(scope, text, vrf) ?? this.#findContainer(scope, text, vrf);
  }

  /** As {@link resolveBlock}, for containers only. */
  resolveContainer(scope: Scope, text: string, vrf?: string): Container {
    const container = this.#findContainer(scope, text, vrf);
    if (container) return container;
    const { id } = this.resolveNetwork(scope, text, vrf);
    throw new PoolError('invalid_request', `${text.slice(0, 64)} is a network, but this request requires a container`, {
      field: 'network',
      network: id,
    });
  }

  #findContainer(scope: Scope, text: string, vrf?: string): Container | undefined {
    return onlyNetwork(this.#named(scope, this.#pool.tree, text, vrf), text);
  }

  #named<T extends Block>(scope: Scope, index: BlockIndex<T>, text: string, vrf: string | undefined): T[] {
    const byId = index.find(text);
    if (byId && this.canSee(scope, byId)) return vrf === undefined || byId.vrf === vrf ? [byId] : [];
    return this.#visible(scope, index.labelled(text, vrf), vrf);
  }

  /** The networks that contain an address, at most one in each VRF; none when the text is not an address. */
  containing(scope: Scope, ip: string, vrf?: string): Network[] {
    return this.#visible(scope, this.#pool.networksAt(ip, vrf), vrf);
  }

  /**
   * The network with an id, name, or CIDR.
   *
   * @param vrf may be omitted if only one VRF has such a network
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  resolveNetwork(scope: Scope, text: string, vrf?: string): Network {
    const network = this.findNetwork(scope, text, vrf);
    if (network) return network;
    const container = this.#findContainer(scope, text, vrf);
    throw container ? containerError(container) : this.#notFound(scope, text, vrf);
  }

  #notFound(scope: Scope, text: string, vrf: string | undefined): PoolError {
    if (text !== DEFAULT_NETWORK_ID) return networkNotFoundError(text, vrf);
    // If `default` is only in another VRF, a second network with that name would keep hooks from finding it.
    if (this.named(scope, text).length > 0) return networkNotFoundError(text, vrf, undefined, { in_other_vrf: true });
    return networkNotFoundError(text, vrf, defaultNetworkRemedy(scope, this.ordered(scope, vrf)));
  }

  /** As {@link resolveNetwork}; undefined when there is none. @throws PoolError `ambiguous_vrf` */
  findNetwork(scope: Scope, text: string, vrf?: string): Network | undefined {
    return onlyNetwork(this.named(scope, text, vrf), text);
  }

  /** The network that contains an address; undefined when there is none. @throws PoolError `ambiguous_vrf` */
  networkAt(scope: Scope, ip: string, vrf?: string): Network | undefined {
    return onlyNetwork(this.containing(scope, ip, vrf), ip);
  }

  /**
   * Returns the allocation with an ID, or undefined if it does not exist or the scope may not see it.
   *
   * @throws PoolError `forbidden`; see {@link hidesOwner}
   */
  findAllocation(scope: Scope, id: string): LocatedAllocation | undefined {
    const found = findById(this.#pool, id);
    if (!found || !this.canSee(scope, found.network)) return undefined;
    if (this.hidesOwner(scope, found.allocation)) {
      throw new PoolError('forbidden', "A join secret cannot change the address of another host's VM", {
        host: scope.join?.host,
      });
    }
    return this.canSeeAllocation(scope, found.allocation.attributes) ? found : undefined;
  }

  /** The allocation of an owner; undefined when it has none that the scope may see. */
  ofOwner(scope: Scope, network: Network, owner: Owner): Allocation | undefined {
    return this.visible(scope, network.byOwner(storedOwner(network, owner)));
  }

  /** The allocation, unless the scope may not see it. */
  visible(scope: Scope, allocation: Allocation | undefined): Allocation | undefined {
    return allocation && this.canSeeAllocation(scope, allocation.attributes) ? allocation : undefined;
  }

  /**
   * Removes from an error the details of networks and owners that the scope may not see. A conflict itself cannot be hidden, because CIDRs
   * and names are unique within a VRF, including hidden networks.
   */
  conceal(scope: Scope, error: unknown): unknown {
    if (!(error instanceof PoolError)) return error;
    const { network, field, index } = error.details;
    if (scope.join && (ABOUT_OWNERS.has(error.code) || error.details.vm_id !== undefined)) {
      const text =
        'The address, the MAC, or the VM is already in use, and a join secret may not learn by whom. An admin can find out with ippool search';
      return new PoolError(error.code, text, { field });
    }
    const { host, hosts, guest, ...others } = error.details;
    const hasHiddenName =
      ((host ?? hosts) !== undefined && !seesHosts(scope)) || (guest !== undefined && isLimited(scope));
    const anonymous = hasHiddenName ? withoutNames(error) : undefined;
    if (anonymous !== undefined) return new PoolError(error.code, anonymous, others);
    // An error that refuses to link a VM (hosts/linking.ts) keeps its message, which already omits what a host's token must not learn.
    const held = scope.host === undefined || error.details.link_refused ? undefined : TAKEN[error.code];
    if (held !== undefined) return new PoolError(error.code, held, { field, ...(index !== undefined && { index }) });
    const message = CONCEALED[error.code];
    if (message === undefined) return error;
    const container = typeof network === 'string' ? this.#pool.tree.find(network) : undefined;
    const isVisible = container && this.canSee(scope, container);
    return typeof network !== 'string' || isVisible || this.find(scope, network) !== undefined
      ? error
      : new PoolError(error.code, message, { field });
  }

  #visible<T extends Block>(scope: Scope, found: Iterable<T>, vrf: string | undefined): T[] {
    const visible: T[] = [];
    for (const network of found) {
      if (this.canSee(scope, network) && (vrf === undefined || network.vrf === vrf)) visible.push(network);
    }
    return visible;
  }
}

function seesAll({ networks, tenant }: Scope): boolean {
  return networks === undefined && tenant === undefined;
}

function byAge(a: Block, b: Block): number {
  return a.created_at - b.created_at;
}
