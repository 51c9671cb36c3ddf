import type { TenantTable } from '../../../core/access/tenant-table.ts';
import { cidrField, invalid } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import { markOf } from '../../../core/own-labels.ts';
import { type Address, formatAddress, parseAddress } from '../../../base/net/address.ts';
import { contains, formatCidr } from '../../../base/net/cidr.ts';
import { formatRange, parseRange } from '../../../base/net/range.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { REASONS } from '../../../core/pool/reservation/reservation-kind.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Block } from '../../../features/ipam/networks/containers.ts';
import {
  innerGateway,
  type Network,
  type Networks,
  networkStatusOf,
} from '../../../features/ipam/networks/networks.ts';
import type { UseCases } from '../../use-cases.ts';
import { onlyMatch } from './errors.ts';
import { prefixId, rangeId, vrfId } from './ids.ts';
import {
  hasLengthOf,
  hostField,
  type NetboxHostAddress,
  type PrefixBody,
  type PrefixChange,
  type RangeBody,
  vrfIdOf,
} from './requests.ts';

/** The name prefix of the pools that clients have posted. */
const POOL_PREFIX = 'netbox-';
/**
 * Matches the name of a posted pool, which ends in the range's original ID in base 36. The current ID may differ, because it depends on
 * the network's ID.
 */
const POSTED_POOL = new RegExp(`^${POOL_PREFIX}[12][0-9a-z]{10}$`);
/** The maximum number of pools in a network, as in our own API. */
const MAX_POOLS = 64;

type NetworkSpec = Parameters<Networks['update']>[2];

/** A prefix is a network, or a container if its status is `container`. */
export type NetboxPrefix = Block;

/** An IP range is a pool of a network. */
export interface IpRange {
  readonly network: Network;
  readonly pool: NonNullable<Network['pools']>['all'][number];
}

/** NetBox's prefixes and IP ranges, as networks, containers, and pools. */
export class Prefixes {
  readonly #cases: Pick<UseCases, 'containers' | 'networks' | 'deletions' | 'reservations'>;
  readonly #tenants: TenantTable;

  constructor(cases: UseCases, tenants: TenantTable) {
    this.#cases = cases;
    this.#tenants = tenants;
  }

  /** The visible networks and containers that pass a test, by VRF and address. Other requests are served meanwhile. */
  async #all(scope: Scope, test: (prefix: NetboxPrefix) => boolean): Promise<NetboxPrefix[]> {
    const found: NetboxPrefix[] = [];
    // `tree` yields every container regardless of `isNeeded`, so containers are tested here.
    for await (const slice of this.#cases.containers.tree(scope, { isNeeded: test })) {
      for (const { block } of slice) if (block.kind === 'network' || test(block)) found.push(block);
    }
    return found;
  }

  /** The visible networks that pass a test. */
  async where(scope: Scope, test: (network: Network) => boolean): Promise<Network[]> {
    return (await this.#all(scope, (each) => each.kind === 'network' && test(each))) as Network[];
  }

  /** Like {@link where}, but appends containers. A network hides a container with the same CIDR, because clients expect one result. */
  async withContainers(scope: Scope, test: (prefix: NetboxPrefix) => boolean): Promise<NetboxPrefix[]> {
    const all = await this.#all(scope, test);
    const networks = all.filter(({ kind }) => kind === 'network');
    const cidrs = new Set(networks.map(({ cidrText }) => cidrText));
    return [...networks, ...all.filter(({ kind, cidrText }) => kind === 'container' && !cidrs.has(cidrText))];
  }

  async get(scope: Scope, id: number): Promise<NetboxPrefix> {
    return onlyMatch(await this.#all(scope, (prefix) => prefixId(prefix) === id));
  }

  /** As {@link get}, for a prefix that must provide addresses. */
  async network(scope: Scope, id: number): Promise<Network> {
    const prefix = await this.get(scope, id);
    if (prefix.kind === 'network') return prefix;
    throw invalid('prefix', `${prefix.cidrText} is a container: allocate from one of the prefixes in it`);
  }

  /** Returns the network that contains an address from a request body. @throws PoolError `invalid_request`, `ambiguous_vrf` */
  async around(scope: Scope, field: string, host: NetboxHostAddress, vrf: number | undefined): Promise<Network> {
    const found = await this.#inVrf(scope, vrf, ({ cidr }) => contains(cidr, host));
    if (found.length === 0) {
      throw invalid(field, `no prefix contains ${formatAddress(host.family, host.value)}: add one first`);
    }
    const network = impliedOf(found);
    if (hasLengthOf(network, host)) return network;
    throw invalid(field, `it must have the length of its prefix, ${network.cidrText}`);
  }

  /** @param vrf the ID of a VRF, or undefined for all VRFs */
  #inVrf(scope: Scope, vrf: number | undefined, test: (network: Network) => boolean): Promise<Network[]> {
    return this.where(scope, (each) => test(each) && (vrf === undefined || vrfId(each.vrf) === vrf));
  }

  /** The names of the VRFs that have a visible network, or belong to the caller's tenant. The global table is not one of them. */
  async vrfs(scope: Scope): Promise<string[]> {
    const names = new Set(this.#ownVrfs(scope));
    await this.where(scope, ({ vrf }) => {
      names.add(vrf);
      return false;
    });
    return [...names].filter((name) => name !== DEFAULT_VRF);
  }

  #ownVrfs({ tenant }: Scope): string[] {
    return tenant === undefined ? [] : (this.#tenants.find(tenant)?.vrfs.map(([name]) => name) ?? []);
  }

  /** Adds a container or a network, or adopts the network that has this CIDR. */
  async add(scope: Scope, body: PrefixBody): Promise<NetboxPrefix> {
    const cidr = cidrField('prefix', body.prefix);
    const text = formatCidr(cidr);
    const id = vrfIdOf(body);
    const isContainer = body.status === 'container';

    const found = isContainer ? [] : await this.#inVrf(scope, id, ({ cidrText }) => cidrText === text);
    if (found.length > 0) {
      const existing = found.find(isGlobal) ?? impliedOf(found);
      return this.#update(scope, existing, () => {
        if (isPosted(existing)) {
          throw new PoolError('network_exists', `Duplicate prefix found: ${text}`, { field: 'prefix' });
        }
        // Clients send `active` by default, and that must not open a network that an operator has closed.
        const status = body.status === 'active' ? undefined : newStatusOf(existing, body);
        return { description: body.description || undefined, status, meta: { marks: { netboxPosted: 'adopted' } } };
      });
    }

    const own = this.#ownVrfs(scope);
    const usual = own.length === 1 ? own[0] : DEFAULT_VRF;
    const vrf = id === undefined ? usual : (await this.vrfs(scope)).find((name) => vrfId(name) === id);
    if (vrf === undefined) throw invalid('vrf', 'there is no such VRF');

    const spec = { ...createdSettings(body), cidr, vrf };
    const { containers, networks } = this.#cases;
    return isContainer ? containers.add(scope, spec) : networks.add(scope, { ...spec, gateway: null });
  }

  /** Changes the description and the status, if they are present. */
  async change(scope: Scope, prefix: NetboxPrefix, body: PrefixChange): Promise<NetboxPrefix> {
    refuseOtherVrf(prefix, body);
    if (body.prefix !== undefined && formatCidr(cidrField('prefix', body.prefix)) !== prefix.cidrText) {
      throw invalid('prefix', 'it cannot be changed here: use ippool network resize');
    }
    const spec = { description: body.description === '' ? null : body.description, status: newStatusOf(prefix, body) };
    const { containers, networks } = this.#cases;
    return (prefix.kind === 'container' ? containers : networks).update(scope, prefix.id, spec);
  }

  /** Deletes a container that a client has created. The prefixes in it stay, as in NetBox. */
  async removeContainer(scope: Scope, container: NetboxPrefix): Promise<void> {
    requirePosted(container, 'delete it with ippool network delete');
    await this.#cases.deletions.delete(scope, { network: container.id });
  }

  /**
   * Deletes a network that a client has created, if it has no addresses. An adopted network is kept, because others may rely on it, and
   * gets its original gateway back unless it has addresses.
   */
  async remove(scope: Scope, network: Network): Promise<void> {
    requirePosted(network, 'delete it with ippool network delete');
    if (!isAdopted(network)) return this.#cases.deletions.delete(scope, { network: network.id });
    const own = ownGatewayOf(network);
    await this.#update(scope, network, () => ({
      meta: { marks: { netboxPosted: null, netboxOwnGateway: null } },
      gateway: network.count === 0 ? own : undefined,
    }));
    const reservation =
      own && own.value === network.gateway && previousGatewaysOf(network).get(own.value - network.origin);
    if (reservation) await this.#cases.reservations.remove(scope, network.id, reservation);
  }

  async ranges(scope: Scope, test: (range: IpRange) => boolean): Promise<IpRange[]> {
    const matching = (network: Network) => netboxRangesOf(network).filter(test);
    const networks = await this.where(scope, (network) => matching(network).length > 0);
    // Posted networks come first, because Proxmox takes the first result.
    return [...networks.filter(isPosted), ...networks.filter((each) => !isPosted(each))].flatMap(matching);
  }

  async range(scope: Scope, id: number): Promise<IpRange> {
    return onlyMatch(await this.ranges(scope, ({ network, pool }) => rangeId(network, pool.settings.range) === id));
  }

  /** Adds a pool, unless one with the same start and end exists. Addresses that are already allocated in the range are kept. */
  async addRange(scope: Scope, body: RangeBody): Promise<IpRange> {
    const start = hostField('start_address', body.start_address);
    const end = hostField('end_address', body.end_address);
    const network = await this.around(scope, 'start_address', start, vrfIdOf(body));
    if (!contains(network.cidr, end) || end.value < start.value) {
      throw invalid('end_address', `it must be in ${network.cidrText}, and not before start_address`);
    }
    const range = { family: start.family, first: start.value, last: end.value };
    if (isPosted(network)) refuseUnusable(network, start.value - network.origin, end.value - network.origin);
    const same = () => netboxRangesOf(network).filter(({ pool }) => pool.settings.range === formatRange(range));
    await this.#update(scope, network, () => {
      if (same().length > 0) return {};
      const pools = [
        ...poolSpecsOf(network),
        { name: POOL_PREFIX + rangeId(network, formatRange(range)).toString(36), range },
      ];
      if (pools.length <= MAX_POOLS) return { pools };
      throw invalid('start_address', `a prefix can have at most ${MAX_POOLS} ranges`);
    });
    return onlyMatch(same());
  }

  /**
   * Deletes a posted pool. A pool that an operator created is kept; in a posted network the call still reports success, so that Proxmox
   * can delete its subnet.
   */
  async removeRange(scope: Scope, { network, pool }: IpRange): Promise<void> {
    if (!POSTED_POOL.test(pool.settings.name)) {
      requirePosted(network, 'change its pools with ippool network update');
      return;
    }
    await this.#update(scope, network, () => ({
      pools: poolSpecsOf(network).filter(({ name }) => name !== pool.settings.name),
    }));
  }

  /** Sets a new gateway. Proxmox adds it before deleting the old one, so the old address is reserved in the meantime. */
  async addGateway(scope: Scope, network: Network, gateway: NetboxHostAddress): Promise<void> {
    const { reservations } = this.#cases;
    const { cidr, origin, id } = network;
    const old = innerGateway(network);
    const mustKeep = old !== undefined && old !== gateway.value && !isReservedForGood(network, old - origin);
    const kept = mustKeep
      ? await reservations.add(scope, id, {
          range: { family: cidr.family, first: old, last: old },
          kind: 'previous_gateway',
          reason: REASONS.previous_gateway,
          owner: undefined,
          expires_at: undefined,
        })
      : undefined;

    try {
      await this.#update(scope, network, () => {
        const netboxOwnGateway = markOf(network.settings.meta, 'netboxOwnGateway') ?? network.gatewayText ?? 'none';
        return { gateway, meta: isAdopted(network) ? { marks: { netboxOwnGateway } } : undefined };
      });
    } catch (error) {
      // Undo the reservation only if the change was certainly refused. After any other error, the gateway may have changed.
      const isRefused = error instanceof PoolError && ['network_in_use', 'invalid_request'].includes(error.code);
      if (kept && isRefused) await reservations.remove(scope, id, kept.reservation.id);
      throw error;
    }
  }

  /** Deletes the current or a previous gateway. An adopted network keeps its current one, so that its router's address is not freed. */
  async removeGateway(scope: Scope, network: Network, offset: bigint): Promise<void> {
    requirePosted(network, 'change its gateway with ippool network update');
    const reservation = previousGatewaysOf(network).get(offset);
    if (reservation !== undefined) await this.#cases.reservations.remove(scope, network.id, reservation);
    const isRemoved = () => network.gateway === network.origin + offset && !isAdopted(network);
    await this.#update(scope, network, () => (isRemoved() ? { gateway: null } : {}));
  }

  /** Makes a change that depends on the current settings, and starts again if another request has changed them first. */
  async #update(scope: Scope, network: Network, change: () => NetworkSpec): Promise<Network> {
    const { settings } = network;
    const changed = new PoolError('precondition_failed', `${network.cidrText} has changed: try again`);
    try {
      return await this.#cases.networks.update(scope, network.id, change(), undefined, (current) =>
        current.settings === settings ? undefined : changed,
      );
    } catch (error) {
      if (error !== changed || network.settings === settings) throw error;
      return this.#update(scope, network, change);
    }
  }
}

/** Returns a prefix's status in NetBox's terms. NetBox has no `planned` or `blocked`, so these become `reserved`. */
export function prefixStatusOf({ kind, settings }: NetboxPrefix): string {
  if (kind === 'container') return kind;
  const status = networkStatusOf(settings);
  return status === 'planned' || status === 'blocked' ? 'reserved' : status;
}

/**
 * Returns the status to set. It is undefined if the client sends back the status that it sees, so that a planned network stays planned.
 *
 * @throws PoolError `invalid_request`
 */
function newStatusOf(prefix: NetboxPrefix, { status }: PrefixChange): NetworkSpec['status'] {
  if (!status || status === prefixStatusOf(prefix)) return undefined;
  if (prefix.kind === 'network' && status !== 'container') return status as NetworkSpec['status'];
  throw invalid('status', 'it cannot be changed to or from container: delete the prefix, and add it again');
}

/** The settings of a network or container that a client creates. */
export function createdSettings({ description, status }: PrefixChange) {
  return {
    description: description || undefined,
    status: status === 'reserved' || status === 'deprecated' ? status : undefined,
    meta: { marks: { netboxPosted: 'created' } },
  } as const;
}

/** @throws PoolError `invalid_request` */
export function refuseOtherVrf({ vrf, cidrText }: NetboxPrefix, body: Pick<PrefixChange, 'vrf'>): void {
  const id = vrfIdOf(body);
  if (id !== undefined && id !== vrfId(vrf)) throw invalid('vrf', `it must be the VRF of ${cidrText}`);
}

/**
 * Refuses a PATCH with `"vrf":null` that would move a prefix to the global table. A PUT is not checked, because Terraform sends null
 * whenever no VRF is configured.
 *
 * @throws PoolError `invalid_request`
 */
export function refuseMove(method: string, prefix: NetboxPrefix, { vrf }: Pick<PrefixChange, 'vrf'>): void {
  if (method === 'PATCH' && vrf === null) refuseOtherVrf(prefix, { vrf: { name: DEFAULT_VRF } });
}

export function isPosted({ settings }: NetboxPrefix): boolean {
  return markOf(settings.meta, 'netboxPosted') !== undefined;
}

function isAdopted({ settings }: Network): boolean {
  return markOf(settings.meta, 'netboxPosted') === 'adopted';
}

function isGlobal({ vrf }: Network): boolean {
  return vrf === DEFAULT_VRF;
}

/** @throws PoolError `network_in_use` */
function requirePosted(network: NetboxPrefix, remedy: string): void {
  if (isPosted(network)) return;
  throw new PoolError('network_in_use', `${network.cidrText} was not added through the NetBox API: ${remedy}`);
}

/**
 * Chooses among networks with the same addresses when a request names no VRF. Proxmox means the network that it has posted, and other
 * clients mean the global table. It does not guess, because an address that is recorded in the wrong network would be allocated again in
 * the right one.
 *
 * @throws PoolError `ambiguous_vrf` if these two rules disagree, or neither selects a single network
 */
export function impliedOf(networks: readonly Network[]): Network {
  const candidates = networks.some(isPosted) ? networks.filter(isPosted) : networks;
  const global = networks.find(isGlobal);
  const [first, second] = global ? candidates.filter(isGlobal) : candidates;
  if (first && !second) return first;
  const text = 'Several VRFs have such a prefix: name the VRF, or use a token that sees only one of them';
  throw new PoolError('ambiguous_vrf', text, { field: 'vrf' });
}

export function netboxRangesOf(network: Network): IpRange[] {
  return network.pools?.all.map((pool) => ({ network, pool })) ?? [];
}

/**
 * Returns the offsets of the gateway, and of previous gateways that the client has not deleted yet. The original gateway of an adopted
 * network is left out, because Proxmox does not know it, and refuses to delete a subnet with more than one address.
 */
export function gatewaysOf(network: Network): bigint[] {
  const gateway = innerGateway(network);
  const current = gateway === undefined ? [] : [gateway - network.origin];
  if (network.reservations.size === 0) return current;
  const own = ownGatewayOf(network)?.value;
  const previous = [...previousGatewaysOf(network).keys()].filter((offset) => network.origin + offset !== own);
  return [...new Set([...current, ...previous])];
}

/** Whether an offset is permanently reserved. A reservation that expires, or is for a VM or a host, could let a guest get the address. */
function isReservedForGood({ reservations }: Network, offset: bigint): boolean {
  return [...reservations.values()].some(
    (each) =>
      each.first <= offset &&
      offset <= each.last &&
      each.kind !== 'host' &&
      (each.owner ?? each.expires_at) === undefined,
  );
}

function ownGatewayOf({ settings }: Network): Address | undefined {
  return parseAddress(markOf(settings.meta, 'netboxOwnGateway') ?? '');
}

/** Refuses a range of offsets from which no guest could ever get an address. @throws PoolError `invalid_request` */
function refuseUnusable(network: Network, first: bigint, last: bigint): void {
  const next = network.requestable.nextAssignable(first);
  if (next !== undefined && next <= last) return;
  const why = network.requestable.unassignableAt(first);
  const cause = `${network.ipAt(first)} is ${why === 'outside the ranges' || why === 'excluded' ? why : 'reserved'}`;
  const remedy = `choose another range, or change the network (ippool network show ${network.id})`;
  throw invalid('start_address', `${network.cidrText} can allocate no address of this range (${cause}): ${remedy}`);
}

/** Returns the IDs of the reservations of previous gateways, by offset. */
function previousGatewaysOf({ reservations }: Network): Map<bigint, string> {
  const kept = [...reservations.values()].filter(({ kind }) => kind === 'previous_gateway');
  return new Map(kept.map(({ first, id }) => [first, id]));
}

function poolSpecsOf({ settings: { pools = [] } }: Network) {
  return pools.map((pool) => ({ ...pool, range: parseRange(pool.range) }));
}
