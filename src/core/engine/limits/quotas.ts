import type { TenantSet } from '../../access/events.ts';
import { hasQuota, type Quota } from '../../access/quota.ts';
import type { NetworkLocation } from '../../access/tenant-table.ts';
import type { Token, TokenTable } from '../../access/token-table.ts';
import { PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { Amount } from '../../pool/table/amount.ts';
import type { IpAllocated, IpReleased, PoolEvent } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { Assurances } from '../commit/decision.ts';
import { hasMoreHolds, type HoldFilter } from './hold-count.ts';
import type { LockKey } from '../commit/inflight.ts';
import type { Scope } from '../scope/scope.ts';
import type { FindQuotas, RemainingQuota } from '../../pool/decide/choice/room.ts';

/** The subject of a quota: a network, a pool in a network, a tenant, or a token. */
interface Limited {
  readonly kind: 'network' | 'pool' | 'tenant' | 'token';
  readonly name: string;
  /** For a pool, the ID of its network. */
  readonly network?: string;
  readonly quota: Quota;
  /** Returns the amount that already counts against the quota. */
  readonly amount: () => Readonly<Amount>;
}

/** Enforces the quotas on addresses and delegated prefixes: for a network or pool, for a tenant across its networks, and for a token. */
export class Quotas {
  readonly #pool: AddressSpace;
  readonly #tokens: TokenTable;

  constructor(pool: AddressSpace, tokens: TokenTable) {
    this.#pool = pool;
    this.#tokens = tokens;
  }

  /**
   * Returns a lock key for each quota that applies to a change: the quotas of the caller's token, the networks, their pools, and their
   * tenants. Changes under the same quota wait for each other, because each change is checked against the total usage.
   */
  lockKeysOf(scope: Scope, networks: Iterable<NetworkLocation>): LockKey[] {
    const token = this.#tokenOf(scope);
    const limited = token ? [this.#ofToken(token)] : [];
    for (const { id, vrf } of networks) limited.push(...this.#limitedIn(id, vrf));
    return limited.length === 0 ? [] : [...new Set(limited.map(subjectOf))];
  }

  /** Whether a caller's token or tenant may have only some of a network's addresses. */
  limitsCaller(scope: Scope): boolean {
    const tenant = scope.tenant === undefined ? undefined : this.#tokens.tenants.find(scope.tenant);
    return (this.#tokenOf(scope)?.addresses ?? tenant?.addresses) !== undefined;
  }

  /**
   * Checks the quotas, and returns the events to store, in which each allocation names the caller's token if that token has a quota
   * and is not a hypervisor's.
   *
   * @throws PoolError `quota_exceeded`
   */
  charge(scope: Scope, events: readonly PoolEvent[], assurances?: Assurances): readonly PoolEvent[] {
    const token = this.#tokenOf(scope);
    let changes: Map<LockKey, { readonly limited: Limited; readonly added: Amount }> | undefined;
    const count = (limited: Limited, event: IpAllocated | IpReleased) => {
      const subject = subjectOf(limited);
      changes ??= new Map();
      const change = changes.get(subject) ?? { limited, added: new Amount() };
      change.added.add(event, event.type === 'ip_allocated' ? sizeOf(event) : -sizeOf(event));
      changes.set(subject, change);
    };
    for (const event of events) {
      if (event.type !== 'ip_allocated' && event.type !== 'ip_released') continue;
      for (const limited of this.#limitedIn(event.network, event.vrf, event.ip)) {
        if (!(limited.kind === 'network' || limited.kind === 'pool') || !isRestored(event)) count(limited, event);
      }
      if (token && (event.type === 'ip_allocated' || event[factOf(token)] === token.name)) {
        count(this.#ofToken(token), event);
      }
    }
    for (const { limited, added } of changes?.values() ?? []) refuseExcess(scope, limited, added);
    if (changes && !assurances?.isRecovery) this.#refuseExcessHolds(token, events);
    if (!token || token.own) return events; // a hypervisor's token is charged through the `host` of its allocations
    return events.map((event) => (event.type === 'ip_allocated' ? { ...event, allocated_by: token.name } : event));
  }

  /**
   * Returns a lookup of what the quotas of networks, pools, and tenants still allow. It counts the addresses of each tenant only once. A
   * caller that sees only some of a tenant's networks learns of its quota once that is used up, as it would from a refusal.
   */
  remaining(scope: Scope): FindQuotas {
    const ofTenants = new Map<string, bigint>();
    const usedOf = ({ kind, name, amount }: Limited) => {
      if (kind !== 'tenant') return amount().addresses;
      const used = ofTenants.get(name) ?? amount().addresses;
      ofTenants.set(name, used);
      return used;
    };

    return (network, pool) => {
      const found: RemainingQuota[] = [];
      for (const limited of this.#limitedIn(network.id, network.vrf)) {
        const { kind, name, quota } = limited;
        if (quota.addresses === undefined || kind === 'token') continue;
        if (kind === 'pool' && name !== pool?.settings.name) continue;

        const size = BigInt(quota.addresses);
        const used = usedOf(limited);
        const left = used > size || hasExcessHolds(network, limited, []) ? 0n : size - used;
        if (left === 0n || seesAll(scope, kind)) found.push({ kind, name, size, left });
      }
      return found;
    };
  }

  /** @throws PoolError `quota_exceeded` if moving a network into a VRF would put the VRF's tenant over its quota */
  refuseMove(scope: Scope, { id, amount }: Network, vrf: string): void {
    const added = Object.assign(new Amount(), amount);
    for (const limited of this.#limitedIn(id, vrf)) if (limited.kind === 'tenant') refuseExcess(scope, limited, added);
  }

  /** @throws PoolError `quota_exceeded` if undoing the releases of a deleted network would put its tenant or the caller over a quota */
  refuseRestore(scope: Scope, { id, vrf }: NetworkLocation, releases: Iterable<IpReleased>): void {
    const token = this.#tokenOf(scope);
    const limits = this.#limitedIn(id, vrf).concat(token ? this.#ofToken(token) : []);
    if (limits.length === 0) return;
    const added = new Amount();
    for (const release of releases) added.add(release, sizeOf(release));
    for (const limited of limits) refuseExcess(scope, limited, added);
  }

  /**
   * Refuses an allocation if too many addresses are held under a quota. Held addresses do not count as allocated, so repeated replacements
   * or releases could otherwise exhaust a network. Holds are counted separately from allocations, so that a caller at its quota can still
   * replace an address. This check does not refuse a release, or taking back a held address.
   */
  #refuseExcessHolds(token: Token | undefined, events: readonly PoolEvent[]): void {
    const checked = new Set<string>();
    for (const event of events) {
      if (event.type !== 'ip_allocated') continue;
      const network = this.#pool.find(event.network);
      // Only a network with unique MACs can have agents.
      if (!network?.settings.unique_mac) continue;
      const offset = network.offsetOf(event.ip);
      if (offset !== undefined && network.reservationIndex.holdAt(offset)) continue;
      for (const limited of this.#limitedIn(network.id, network.vrf, event.ip).concat(
        token ? this.#ofToken(token) : [],
      )) {
        const key = `${network.id}${subjectOf(limited)}`;
        if (!checked.has(key)) refuseExcessHoldsIn(network, limited, events);
        checked.add(key);
      }
    }
  }

  #tokenOf({ role, actor }: Scope): Token | undefined {
    return role === undefined ? undefined : this.#tokens.limited(actor);
  }

  #ofToken(token: Token): Limited {
    const { name } = token;
    return { kind: 'token', name, quota: token, amount: () => this.#pool.amountOf(factOf(token), name) };
  }

  /**
   * Returns the quotas that apply in a network: those of its tenant, of the network, and of its pools. A network that the same change adds
   * does not exist yet, so only the tenant's quota applies to it.
   *
   * @param ip limits the pools to the one that contains this address; if undefined, all pools are included
   */
  #limitedIn(id: string, vrf = DEFAULT_VRF, ip?: string): readonly Limited[] {
    const network = this.#pool.find(id);
    const own = network ? limitsOf(network, ip) : NONE;
    const tenant = this.#tokens.tenants.limitedBy({ id, vrf });
    if (!tenant) return own;
    const { name } = tenant;
    return [{ kind: 'tenant', name, quota: tenant, amount: () => this.#amountOfTenant(tenant) }, ...own];
  }

  #amountOfTenant({ vrfs, networks }: TenantSet): Amount {
    const sum = new Amount();
    for (const [vrf] of vrfs) sum.addAll(this.#pool.amountIn(vrf));
    for (const [id] of networks) {
      const network = this.#pool.find(id);
      if (network && this.#tokens.tenants.ownerOf(network.vrf) === undefined) sum.addAll(network.amount);
    }
    return sum;
  }
}

const NONE: readonly Limited[] = [];
const subjectOf = ({ kind, name, network }: Limited): LockKey =>
  `\0${kind}/${network === undefined ? name : `${network}/${name}`}`;
const factOf = ({ own }: Token) => (own ? 'host' : 'allocated_by');

/** Refuses an allocation that would exceed the quota of its network or pool. @throws PoolError `quota_exceeded` */
export function refuseFull(scope: Scope, network: Network, event: IpAllocated): void {
  for (const limited of limitsOf(network, event.ip)) {
    const added = new Amount();
    added.add(event, sizeOf(event));
    refuseExcess(scope, limited, added);
  }
}

/** Returns the quotas of a network and its pools. @param ip if defined, only the pool that contains this address is included */
function limitsOf(network: Network, ip: string | undefined): readonly Limited[] {
  const { id: name, settings, pools } = network;
  const quota = { addresses: settings.max_addresses, prefixes: settings.max_prefixes };
  const isLimited = hasQuota(quota);
  if (!isLimited && !pools) return NONE;
  const own: Limited[] = isLimited ? [{ kind: 'network', name, quota, amount: () => network.amount }] : [];
  return pools ? [...own, ...limitedPools(network, ip)] : own;
}

function* limitedPools(network: Network, ip: string | undefined): Generator<Limited> {
  const offset = ip === undefined ? undefined : network.offsetOf(ip);
  const pools = offset === undefined ? network.pools?.all : [network.pools?.at(offset)];
  for (const pool of pools ?? []) {
    const { name = '', max_addresses: addresses } = pool?.settings ?? {};
    if (!pool || addresses === undefined) continue;
    yield { kind: 'pool', name, network: network.id, quota: { addresses }, amount: () => pool.amount };
  }
}

/**
 * Whether an event restores an earlier allocation. Such events are exempt from the quotas of networks and pools, because the network may
 * already have been above a quota that was lowered.
 */
function isRestored({ type, allocated_at }: IpAllocated | IpReleased): boolean {
  return type === 'ip_allocated' && allocated_at !== undefined;
}

function sizeOf({ ip, end_ip = ip }: IpAllocated | IpReleased): bigint {
  if (end_ip === ip) return 1n;
  return (parseAddress(end_ip)?.value ?? 0n) - (parseAddress(ip)?.value ?? 0n) + 1n;
}

/** Whether a caller sees all allocations that count against a quota, and may therefore learn how many there are. */
function seesAll({ host, networks }: Scope, kind: Limited['kind']): boolean {
  return kind === 'token' || (host === undefined && (kind !== 'tenant' || networks === undefined));
}

/** @throws PoolError `quota_exceeded` when a change adds more than is left */
function refuseExcess(scope: Scope, { kind, name, network, quota, amount }: Limited, added: Amount): void {
  const { addresses } = quota;
  const limits = { addresses, prefixes: quota.prefixes ?? (addresses === undefined ? undefined : 0) };
  for (const what of ['addresses', 'prefixes'] as const) {
    const most = limits[what];
    if (most === undefined || added[what] <= 0n) continue;
    const has = amount()[what];
    if (has + added[what] <= most) continue;
    const isCounted = seesAll(scope, kind);
    const state = isCounted ? `has ${has} of at most ${most} ${what}` : `would exceed its quota of ${what}`;
    throw new PoolError('quota_exceeded', `The ${kind} ${name} ${state}: release some, or ask for a larger quota`, {
      [kind]: name,
      ...(network === undefined ? {} : { network }),
      ...(isCounted && { quota: most, allocated: Number(has) }),
    });
  }
}

function hasExcessHolds(network: Network, { kind, name, quota }: Limited, events: readonly PoolEvent[]): boolean {
  const counts: HoldFilter = (offset, chargedTo) => {
    if (kind === 'token') return chargedTo === name;
    return kind !== 'pool' || network.pools?.at(offset)?.settings.name === name;
  };
  const { reservationIndex: index } = network;
  const holds = kind === 'token' ? index.holdsChargedTo(name) : index.holds;
  return hasMoreHolds(network, holds, events, quota.addresses ?? Infinity, counts);
}

function refuseExcessHoldsIn(network: Network, limited: Limited, events: readonly PoolEvent[]): void {
  if (!hasExcessHolds(network, limited, events)) return;

  const { kind, name } = limited;
  const text =
    `The ${kind} ${name} would have more held addresses in ${network.cidrText} than its quota allows: ` +
    'stop or restart the guests that may still use a released address, or ask for a larger quota';
  throw new PoolError('quota_exceeded', text, { [kind]: name, network: network.id });
}
