import { joinSpans, type Span, spanAt, subtractSpans } from '../../collections/span.ts';
import { parseRange } from '../../net/range.ts';
import type { Allocation } from '../allocation.ts';
import type { Amount, Contents } from '../table/amount.ts';
import { Assignable } from './assignable.ts';
import type { NetworkShape } from '../network-shape.ts';
import type { PoolSettings } from '../pool-settings.ts';
import { SearchCursor } from './search-cursor.ts';
import type { StrategyName } from './strategy.ts';

/** What pools need of their network. */
interface Network extends NetworkShape {
  /** The address of offset 0. */
  readonly origin: bigint;
  readonly cursor: SearchCursor;
  readonly assignable: Assignable;
  readonly reservationIndex: { readonly fromGrowth: readonly Span[] };
  /** Undefined: none until now. */
  readonly pools: NetworkPools | undefined;
  contentsOf(span: Span): Contents;
}

/** Where an allocation may get its address: a pool, or what is outside all pools. */
export interface Region {
  /** In order. They neither overlap nor touch. */
  readonly spans: readonly Span[];
  readonly cursor: SearchCursor;
  /** Undefined: that of the network. */
  readonly strategy: StrategyName | undefined;
}

/** A pool in a network, and what is allocated in it. */
export class NetworkPool implements Region, Span {
  readonly settings: PoolSettings;
  readonly first: bigint;
  readonly last: bigint;
  readonly spans: readonly Span[];
  readonly cursor: SearchCursor;
  /** What counts against its quota. */
  readonly amount: Amount;
  /** How many addresses are allocated, those of delegated prefixes included. */
  allocated: bigint;

  /** @param before the pool of that name until now */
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

  /** Counts an allocation. @param size how many addresses it has; negative: it ends */
  count({ attributes: { prefix_length } }: Pick<Allocation, 'attributes'>, size: bigint): void {
    this.allocated += size;
    this.amount.add(prefix_length === undefined ? {} : { prefix_length }, size);
  }

  get strategy(): StrategyName | undefined {
    return this.settings.strategy;
  }
}

/**
 * The pools of a network that has any. An allocation belongs to the pool that its first address is in; nothing stores that, so
 * it cannot be wrong after a change of the pools.
 *
 *     space       |.......................................|
 *     pools          [---- dhcp ----][ vip ]    [ nat ]
 *     remainder   [-]                       [--]       [--]
 */
export class NetworkPools {
  /** As configured. */
  readonly all: readonly NetworkPool[];
  readonly remainder: Region;
  readonly #network: Network;
  /** The part of the remainder that is assignable, apart from reservations. */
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
    // Not those of the network, which reservations change.
    const { space, spans } = new Assignable(cidr, gateway, network.settings, [], origin);
    const outside = subtractSpans([space], this.#inOrder);
    if (cursor.last !== undefined && !spanAt(outside, cursor.last)) cursor.last = undefined;
    this.remainder = { spans: outside, cursor, strategy: undefined };
    this.#network = network;
    this.#usable = subtractSpans(spans, this.#inOrder);
  }

  /**
   * Where an allocation without a pool gets its address: outside all pools, or in the first one if nothing is outside. The addresses
   * that a resize has added do not count while they are reserved, or no new VM could start until all hosts serve them. Neither do
   * retired addresses.
   */
  get usual(): Region {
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

  /** The pool that includes an offset; undefined: it is outside all pools. */
  at(offset: bigint): NetworkPool | undefined {
    return spanAt(this.#inOrder, offset);
  }

  /** The pool that includes an offset, or what is outside all pools. */
  regionAt(offset: bigint): Region {
    return this.at(offset) ?? this.remainder;
  }

  /** As {@link NetworkPool.count}, for the pool that the allocation is in. */
  count(allocation: Allocation, size: bigint): void {
    this.at(allocation.offset)?.count(allocation, size);
  }
}

/** The pools that a network has by its settings, with the cursors and counts of those that stay; undefined: none. */
export function poolsOf(network: Network): NetworkPools | undefined {
  const { pools } = network.settings;
  return pools && new NetworkPools(network, pools);
}

/** The parts of a network that are searched on their own: all of it, or its pools and what is outside them. */
export function regionsOf({ pools, cursor, assignable }: Network): readonly Region[] {
  return pools ? [pools.remainder, ...pools.all] : [{ spans: [assignable.space], cursor, strategy: undefined }];
}

/** The strategy of a pool; undefined: of where an allocation without a pool gets its address. */
export function strategyIn({ pools, settings }: Pick<Network, 'pools' | 'settings'>, pool?: string): StrategyName {
  return (pool === undefined ? pools?.usual : pools?.named(pool))?.strategy ?? settings.strategy;
}

/** Where the search for an address near an offset begins. */
export function cursorAt({ pools, cursor }: Pick<Network, 'pools' | 'cursor'>, offset: bigint): SearchCursor {
  return pools ? pools.regionAt(offset).cursor : cursor;
}

/** The pool of an offset as events name it; undefined: it is in none. */
export function poolField({ pools }: Pick<Network, 'pools'>, offset: bigint): { readonly pool: string } | undefined {
  const pool = pools?.at(offset);
  return pool && { pool: pool.settings.name };
}

/** How long a released address cools and is sticky; seconds. */
export function coolingAt({ pools, settings }: Pick<Network, 'pools' | 'settings'>, offset: bigint) {
  const { cooldown_seconds = 0, sticky_seconds = 0 } = settings;
  return { cooldown_seconds: pools?.at(offset)?.settings.cooldown_seconds ?? cooldown_seconds, sticky_seconds };
}
