import { joinSpans, type Span, spanAt, subtractSpans } from '../../../base/collections/span.ts';
import { parseRange } from '../../../base/net/range.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { Amount, SpanContents } from '../table/amount.ts';
import { Assignable } from './assignable.ts';
import type { NetworkShape } from '../network/network-shape.ts';
import type { PoolSettings } from '../network/pool-settings.ts';
import { SearchCursor } from './search-cursor.ts';
import type { StrategyName } from './strategy.ts';

/** The members of a network that this file reads. */
interface Network extends NetworkShape {
  /** The address of offset 0. */
  readonly origin: bigint;
  readonly cursor: SearchCursor;
  readonly assignable: Assignable;
  readonly reservationIndex: { readonly fromGrowth: readonly Span[] };
  /** The network's current pools, or undefined if it has none yet. */
  readonly pools: NetworkPools | undefined;
  contentsOf(span: Span): SpanContents;
}

/** An area from which an allocation can get its address: a pool, or the addresses outside all pools. */
export interface AllocationRegion {
  /** The spans in address order. They neither overlap nor touch. */
  readonly spans: readonly Span[];
  readonly cursor: SearchCursor;
  /** If undefined, the network's strategy applies. */
  readonly strategy: StrategyName | undefined;
}

/** A pool in a network, with the totals of its allocations. */
export class NetworkPool implements AllocationRegion, Span {
  readonly settings: PoolSettings;
  readonly first: bigint;
  readonly last: bigint;
  readonly spans: readonly Span[];
  readonly cursor: SearchCursor;
  /** The addresses and prefixes that count against the pool's quota. */
  readonly amount: Amount;
  /** How many addresses are allocated, those of delegated prefixes included. */
  allocated: bigint;

  /** @param before the previous object for the pool of this name, if any */
  constructor(settings: PoolSettings, { first, last }: Span, network: Network, before: NetworkPool | undefined) {
    this.settings = settings;
    this.first = first;
    this.last = last;
    this.spans = [{ first, last }];
    this.cursor = before?.cursor ?? new SearchCursor();
    this.cursor.keepWithin(this);
    const isSame = before?.first === first && before.last === last;
    const { amount, addresses } = isSame
      ? { amount: before.amount, addresses: before.allocated }
      : network.contentsOf(this);
    this.amount = amount;
    this.allocated = addresses;
  }

  /** Counts an allocation. @param size its number of addresses, negated when the allocation is removed */
  count({ attributes: { prefix_length } }: Pick<Allocation, 'attributes'>, size: bigint): void {
    this.allocated += size;
    this.amount.add(prefix_length === undefined ? {} : { prefix_length }, size);
  }

  get strategy(): StrategyName | undefined {
    return this.settings.strategy;
  }
}

/**
 * The pools of a network. An allocation belongs to the pool that contains its first address. This membership is not stored, so it cannot
 * become stale when the pools change.
 *
 *     space       |.......................................|
 *     pools          [---- dhcp ----][ vip ]    [ nat ]
 *     remainder   [-]                       [--]       [--]
 */
export class NetworkPools {
  /** The pools in their configured order. */
  readonly all: readonly NetworkPool[];
  readonly remainder: AllocationRegion;
  readonly #network: Network;
  /** The offsets outside all pools that would be assignable if there were no reservations. */
  readonly #usable: readonly Span[];
  readonly #inOrder: readonly NetworkPool[];

  constructor(network: Network, settings: readonly PoolSettings[]) {
    const { cidr, gateway, origin, cursor, pools: before } = network;
    this.all = settings.flatMap((each) => {
      const range = parseRange(each.range); // checked when the event was decided
      const span = range && { first: range.first - origin, last: range.last - origin };
      return span ? [new NetworkPool(each, span, network, before?.named(each.name))] : [];
    });
    this.#inOrder = [...this.all].sort((a, b) => (a.first < b.first ? -1 : 1));
    // Do not use the network's own assignable spans, because they change with the reservations.
    const { space, spans } = new Assignable(cidr, gateway, network.settings, [], origin);
    const outside = subtractSpans([space], this.#inOrder);
    if (cursor.last !== undefined && !spanAt(outside, cursor.last)) cursor.last = undefined;
    this.remainder = { spans: outside, cursor, strategy: undefined };
    this.#network = network;
    this.#usable = subtractSpans(spans, this.#inOrder);
  }

  /**
   * The default region, for a request that names no pool. It consists of the addresses outside all pools or, if none of them is usable, of
   * the first pool.
   *
   * Retired addresses do not count as usable. Neither do addresses that a resize has added, while they are still reserved; otherwise no new
   * VM could start until all hosts serve them.
   */
  get usual(): AllocationRegion {
    const { fromGrowth } = this.#network.reservationIndex;
    const { retired } = this.#network.assignable;
    const open =
      fromGrowth.length + retired.length > 0
        ? subtractSpans(this.#usable, joinSpans([...fromGrowth, ...retired]))
        : this.#usable;
    return open.length > 0 ? this.remainder : (this.all[0] ?? this.remainder);
  }

  named(name: string): NetworkPool | undefined {
    return this.all.find(({ settings }) => settings.name === name);
  }

  /** Returns the pool that includes an offset, or undefined if the offset is outside all pools. */
  at(offset: bigint): NetworkPool | undefined {
    return spanAt(this.#inOrder, offset);
  }

  /** Returns the pool that includes an offset, or else the region outside all pools. */
  regionAt(offset: bigint): AllocationRegion {
    return this.at(offset) ?? this.remainder;
  }

  /** As {@link NetworkPool.count}, for the pool that the allocation is in. */
  count(allocation: Allocation, size: bigint): void {
    this.at(allocation.offset)?.count(allocation, size);
  }
}

/** Builds a network's pools from its settings, and keeps the cursors and counts of existing pools. Returns undefined if it has no pools. */
export function buildNetworkPools(network: Network): NetworkPools | undefined {
  const { pools } = network.settings;
  return pools && new NetworkPools(network, pools);
}

/** Returns the regions that are searched separately: the whole network, or each pool and the addresses outside all pools. */
export function regionsOf({ pools, cursor, assignable }: Network): readonly AllocationRegion[] {
  return pools ? [pools.remainder, ...pools.all] : [{ spans: [assignable.space], cursor, strategy: undefined }];
}

/** Returns the strategy of a pool or, if `pool` is undefined, of the default region. */
export function strategyIn({ pools, settings }: Pick<Network, 'pools' | 'settings'>, pool?: string): StrategyName {
  return (pool === undefined ? pools?.usual : pools?.named(pool))?.strategy ?? settings.strategy;
}

/** Returns the search cursor of the region that contains an offset. */
export function cursorAt({ pools, cursor }: Pick<Network, 'pools' | 'cursor'>, offset: bigint): SearchCursor {
  return pools ? pools.regionAt(offset).cursor : cursor;
}

/** Returns the `pool` field for an event at this offset, or undefined if the offset is in no pool. */
export function poolField({ pools }: Pick<Network, 'pools'>, offset: bigint): { readonly pool: string } | undefined {
  const pool = pools?.at(offset);
  return pool && { pool: pool.settings.name };
}

/** Returns the cool-down and sticky periods, in seconds, for an address that is released at this offset. */
export function coolingAt({ pools, settings }: Pick<Network, 'pools' | 'settings'>, offset: bigint) {
  const { cooldown_seconds = 0, sticky_seconds = 0 } = settings;
  return { cooldown_seconds: pools?.at(offset)?.settings.cooldown_seconds ?? cooldown_seconds, sticky_seconds };
}
