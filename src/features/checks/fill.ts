// Finds the networks and pools that run out of addresses, for `ippool check` and `ippool status`. shortage-words.ts describes them.
import type { Steps } from '../../base/collections/steps.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import { type Exhaustion, exhaustionIn } from '../../core/pool/decide/choice/room.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { isExistingPool } from '../../core/pool/network/ranges.ts';
import { occupiedIn, type Strangers } from '../../core/pool/network/strangers.ts';
import { Assignable } from '../../core/pool/space/assignable.ts';
import { countsOf } from '../../core/pool/space/counts.ts';
import type { NetworkPool } from '../../core/pool/space/network-pools.ts';
import { statsOfPool, statsOutsidePools } from '../../core/pool/space/pool-stats.ts';

/** Smaller networks, such as those between two routers, are meant to be full. */
const MIN_SIZE = 8n;

/** What decides about a shortage, besides the network itself. */
export interface FillContext {
  readonly space: AddressSpace;
  readonly strangers: Strangers;
  /** Whether new VMs come to the network without anybody choosing it, because it is the default or an agent serves it. */
  readonly isInDemand: (network: Network) => boolean;
  /** Returns the name of the network's tenant, if that has used up its quota. */
  readonly tenantAtQuota: (network: Network) => string | undefined;
}

/** A network, or a part of one, that is full or nearly full. */
export interface AddressShortage {
  readonly network: Network;
  /** Set if only the requests that name this pool are affected. */
  readonly pool?: NetworkPool;
  /** Why requests fail, or undefined if they still succeed. */
  readonly exhaustion: Exhaustion | { readonly cause: 'tenant_quota'; readonly tenant: string } | undefined;
  readonly allocated: bigint;
  readonly capacity: bigint;
  /** Whether the counts are those of the addresses outside the pools. */
  readonly isOutsidePools: boolean;
}

/**
 * Returns a network's shortage if a request that names no pool would fail, or if enough addresses are allocated, either overall or outside
 * the pools. A network that is meant to be full has no shortage.
 *
 * @param percent the share of allocated addresses from which a network is nearly full
 */
export function* shortageOf(
  network: Network,
  context: FillContext,
  percent: number,
): Steps<AddressShortage | undefined> {
  if (takesNoVms(network)) return undefined;
  const tenant = context.tenantAtQuota(network);
  const exhaustion =
    (yield* exhaustionIn(context.space, network, context.strangers)) ??
    (tenant === undefined ? undefined : ({ cause: 'tenant_quota', tenant } as const));
  const occupied = occupiedIn(network, context.strangers);
  if (!exhaustion && network.count + occupied.length === 0) return undefined;
  const isShort = ({ allocated, capacity }: Use) => allocated > 0n && allocated * 100n >= capacity * BigInt(percent);
  const { used: allocated, capacity } = countsOf(network, occupied);
  const whole = { allocated, capacity, isOutsidePools: false };
  const use = isShort(whole) && exhaustion?.cause !== 'pools' ? whole : (useOutsidePools(network, occupied) ?? whole);
  if (!exhaustion && !isShort(use)) return undefined;
  return isTiny(network, context) ? undefined : { network, exhaustion, ...use };
}

/** Returns the pools in which a request that names them would fail, although a request without a pool succeeds. */
export function* fullPoolsOf(network: Network, context: FillContext): Steps<AddressShortage[]> {
  if (takesNoVms(network)) return [];

  const full: AddressShortage[] = [];
  for (const pool of network.pools?.all ?? []) {
    if (isExistingPool(pool.settings) || pool.settings.max_addresses === 0) continue;
    const exhaustion = yield* exhaustionIn(context.space, network, context.strangers, pool.settings.name);
    if (!exhaustion || isTiny(network, context)) continue;

    const { allocated: all, available, cooling } = statsOfPool(network, pool);
    const allocated = all - network.allocatedAsideIn(pool.spans);
    const capacity = allocated + available + cooling;
    // A pool whose addresses are all reserved or excluded only documents them.
    if (capacity > 0n) full.push({ network, pool, exhaustion, allocated, capacity, isOutsidePools: false });
  }
  return full;
}

/** The number of addresses that a network could allocate if it had no reservations. */
export function sizeWithoutReservations({ cidr, gateway, settings, origin }: Network): bigint {
  return new Assignable(cidr, gateway, settings, [], origin).size;
}

function takesNoVms({ settings }: Network): boolean {
  return settings.drain === true || settings.max_addresses === 0;
}

/** Whether a network is so small that it is meant to be full. One whose addresses are all reserved or excluded only documents them. */
function isTiny(network: Network, { isInDemand }: FillContext): boolean {
  const { size } = network.assignable;
  if (size >= MIN_SIZE || isInDemand(network)) return false;
  return size === 0n || network.reservations.size === 0 || sizeWithoutReservations(network) < MIN_SIZE;
}

type Use = Pick<AddressShortage, 'allocated' | 'capacity' | 'isOutsidePools'>;

function useOutsidePools(network: Network, occupied: readonly bigint[]): Use | undefined {
  const outside = statsOutsidePools(network, occupied);
  if (!outside) return undefined;
  const allocated = outside.allocated - network.allocatedAsideIn(network.pools?.remainder.spans ?? []);
  return { allocated, capacity: allocated + outside.available + outside.cooling, isOutsidePools: true };
}
