/*
 * This folder tracks which addresses of a network can be allocated. `Assignable`, below, is what the settings and reservations allow.
 * `FreeSpace` subtracts from it the allocated, cooling, and earmarked addresses. `Cooldown` and `StickySpace` track released addresses,
 * and `NetworkPools` divides a network into its pools.
 *
 * All of them work with offsets from the network's origin, and with spans of offsets. A `SearchStrategy` chooses where the search for a
 * free offset begins, and ../decide/choice/ runs that search.
 */

import { type Cidr, firstHost, lastAddress, lastHost } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';
import { ownerKey } from '../allocation/allocation.ts';
import type { Owner } from '../events/events.ts';
import { announcedBy } from '../network/metadata.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import { type Reservation, type ReservedSpan, reservedSpansOf } from '../reservation/reservation.ts';
import { SetMap } from '../../../base/collections/set-map.ts';
import {
  clipSpans,
  joinSpans,
  replaceSpans,
  type Span,
  spanAt,
  subtractSpans,
} from '../../../base/collections/span.ts';
import { type Subnets, subnetsOf } from '../../../base/net/subnets.ts';

/** Why an address is not assignable to every owner, whether or not it is allocated. */
export type Unassignable =
  | 'network address'
  | 'broadcast address'
  | 'gateway'
  | 'part of a subnet'
  | 'outside the ranges'
  | 'excluded'
  | 'announced'
  | 'retired'
  | Reservation;

/** Whether an address is never chosen automatically, but can be allocated to an owner that requests it. */
export function isOnRequest(reason: Unassignable | undefined): boolean {
  return reason === 'announced' || reason === 'retired';
}

type Settings = Pick<NetworkSettings, 'ranges' | 'excluded' | 'meta'> & { readonly subnet_length?: number | undefined };

const NONE: readonly never[] = [];
/** The maximum number of spans that an update replaces in place. They become the arguments of one call, and must fit on the stack. */
const MAX_REPLACED = 10_000;

/** Copies a list to save memory before it is stored: an array that was built with `push` usually has spare capacity. */
const trimmed = <T>(list: readonly T[]): readonly T[] => (list.length === 0 ? NONE : list.slice());

/** The addresses that are assignable to one particular owner, including those that are reserved for it. */
export type AssignableTo = Pick<Assignable, 'space' | 'firstUnassignable' | 'nextAssignable' | 'unassignableAt'>;

/**
 * Which addresses of a network ippool may choose: the host addresses in its ranges, except the gateway and those that are excluded,
 * reserved, announced, or retired. Stored as spans, so the size of the network does not matter. A changed setting needs a new object.
 *
 * With {@link Subnets}, all spans consist of whole subnets, of which only the VM's address is assignable. A subnet must lie entirely inside
 * the ranges, and is excluded or reserved as soon as one of its addresses is.
 */
export class Assignable {
  /** All offsets of the network. */
  readonly space: Span;
  /** Former gateways and the like, which are allocated only on request; see {@link ./retired.ts}. */
  readonly retired: readonly Span[];
  readonly subnets: Subnets | undefined;
  readonly #spans: Span[];
  readonly #hosts: Span;
  readonly #gateway: bigint | undefined;
  readonly #ranges: readonly Span[];
  readonly #excluded: readonly Span[];
  /** The next hops and servers that the network announces. An owner gets such an address only by requesting it or having it reserved. */
  readonly #announced: readonly Span[];
  readonly #reservations: ReservedSpan[];
  /** The reserved spans by owner key, built on first use. */
  #owned: SetMap<string, ReservedSpan> | undefined;
  /** Whether the reserved spans are disjoint, as they nearly always are. If they overlap, lookups and updates take a slower path. */
  readonly #isDisjoint: boolean;
  readonly #cidr: Cidr;
  readonly #settings: Settings;
  readonly #origin: bigint;

  /** @param origin the address of offset 0 */
  constructor(
    cidr: Cidr,
    gateway: bigint | undefined,
    settings: Settings,
    reservations: Iterable<Reservation>,
    origin: bigint,
    retired: readonly string[] = NONE,
  ) {
    const { ranges, excluded, meta } = settings;
    const subnets = subnetsOf(settings.subnet_length, origin);

    const spansOf = (texts: readonly string[], areRanges = false) => {
      const spans = texts.flatMap((text) => {
        const range = parseRange(text); // checked when the event was decided
        return range?.family === cidr.family ? [{ first: range.first - origin, last: range.last - origin }] : [];
      });
      const whole = subnets
        ? joinSpans(spans).flatMap((span) => (areRanges ? subnets.inside(span) : subnets.around(span)))
        : spans;
      return trimmed([...clipSpans(joinSpans(whole), this.space.first, this.space.last)]);
    };

    this.subnets = subnets;
    this.space = { first: cidr.base - origin, last: lastAddress(cidr) - origin };
    this.#hosts = subnets ? this.space : { first: firstHost(cidr) - origin, last: lastHost(cidr) - origin };
    this.#gateway = gateway === undefined ? undefined : gateway - origin;

    this.#ranges = ranges && ranges.length > 0 ? spansOf(ranges, true) : [this.space];
    this.#excluded = spansOf(excluded);
    this.#announced = meta ? spansOf(announcedBy(meta)) : NONE;
    this.retired = retired.length > 0 ? spansOf(retired) : NONE;
    this.#reservations = this.#reservedSpansOf(reservations);
    this.#isDisjoint = areDisjoint(this.#reservations);

    this.#cidr = cidr;
    this.#settings = settings;
    this.#origin = origin;
    this.#spans = this.#openIn(this.space, this.#reservations).slice();
  }

  /** The offsets that are assignable to every owner, as sorted and merged spans. The list is updated in place when reservations change. */
  get spans(): readonly Span[] {
    return this.#spans;
  }

  /**
   * Returns the number of addresses in a span or, with per-VM subnets, the number of subnets. It ignores ranges, exclusions, and
   * reservations.
   */
  sizeOf(span: Span): bigint {
    return this.subnets?.countIn(span) ?? span.last - span.first + 1n;
  }

  /** The number of addresses that are assignable to every owner. */
  get size(): bigint {
    return this.#spans.reduce((sum, span) => sum + this.sizeOf(span), 0n);
  }

  /** A span, extended to whole subnets if the network has them. */
  around<S extends Span>(span: S): S {
    return this.subnets?.around(span) ?? span;
  }

  #reservedSpansOf(reservations: Iterable<Reservation>): ReservedSpan[] {
    const spans = reservedSpansOf(reservations);
    return this.subnets ? spans.map((span) => this.around(span)) : spans;
  }

  /**
   * Updates this object in place after one reservation was added or removed. It reads only the neighboring reservations.
   *
   * @param span the span of the reservation, extended by {@link around}
   * @param overlapping finds the reservations as they are after the change
   * @returns false if the update cannot be done in place; nothing has changed then, and the caller must build a new object
   */
  update({ first, last }: Span, overlapping: (span: Span) => readonly Reservation[]): boolean {
    if (!this.#isDisjoint) return false;
    // Include the adjacent reserved spans, because a hold inside a reservation splits that reservation into a span on each side.
    const window = {
      first: this.reservedAt(first - 1n)?.first ?? first,
      last: this.reservedAt(last + 1n)?.last ?? last,
    };
    const unclipped = this.#reservedSpansOf(overlapping(window));
    const reserved = unclipped.flatMap((span) =>
      Array.from(clipSpans([span], window.first, window.last), (part) => ({ ...span, ...part })),
    );
    const open = this.#openIn(window, reserved);
    if (!areDisjoint(unclipped) || reserved.length + open.length > MAX_REPLACED) return false;
    replaceSpans(this.#reservations, window, (old) => {
      this.#indexOwners('delete', old);
      return reserved;
    });
    this.#indexOwners('add', reserved);
    const withNeighbors = { first: window.first - 1n, last: window.last + 1n };
    replaceSpans(this.#spans, withNeighbors, (old) => joinSpans([...subtractSpans(old, [window]), ...open]));
    return true;
  }

  /** The part of a span that is assignable to every owner. */
  #openIn({ first, last }: Span, reserved: readonly Span[]): Span[] {
    const allowed = [...clipSpans([this.#hosts], first, last)].flatMap((hosts) => [
      ...clipSpans(this.#ranges, hosts.first, hosts.last),
    ]);
    const gateway = this.#gateway === undefined ? [] : [{ first: this.#gateway, last: this.#gateway }];
    const closed = [
      ...clipSpans(this.#excluded, first, last),
      ...this.#announced,
      ...this.retired,
      ...gateway,
      ...reserved,
    ];
    return subtractSpans(allowed, joinSpans(closed));
  }

  #indexOwners(method: 'add' | 'delete', spans: readonly ReservedSpan[]): void {
    for (const span of spans) {
      const { owner } = span.reservation;
      const key = owner && ownerKey(owner);
      if (key !== undefined) this.#owned?.[method](key, span);
    }
  }

  #omitting(own: readonly ReservedSpan[]): Assignable {
    const others = this.#reservations
      .filter((span) => !own.some(({ reservation, first }) => reservation === span.reservation && first === span.first))
      .map(({ reservation, first, last }) => ({ ...reservation, first, last }));
    const gateway = this.#gateway === undefined ? undefined : this.#origin + this.#gateway;
    return new Assignable(this.#cidr, gateway, { ...this.#settings, meta: {} }, others, this.#origin);
  }

  /** The addresses that are reserved or held for an owner, in order. */
  reservedFor(owner: Owner): readonly ReservedSpan[] {
    const key = this.#reservations.length === 0 ? undefined : ownerKey(owner);
    if (key === undefined) return NONE;
    if (!this.#owned) {
      this.#owned = new SetMap();
      this.#indexOwners('add', this.#reservations);
    }
    const own = this.#owned.get(key);
    return own.length > 1 ? own.toSorted((a, b) => (a.first < b.first ? -1 : 1)) : own;
  }

  /** Returns the reservation or hold that applies at an offset. */
  reservedAt(offset: bigint): ReservedSpan | undefined {
    if (this.#isDisjoint) return spanAt(this.#reservations, offset);
    return this.#reservations.find(({ first, last }) => offset >= first && offset <= last);
  }

  /** Returns the assignable addresses plus the reserved spans `own`, which must be in address order. */
  including(own: readonly ReservedSpan[]): AssignableTo {
    if (own.length === 0) return this;

    const { first } = this.space;
    // Build a whole new object, which is slower, in two rare cases: reservations overlap, or one of the `own` spans includes the network
    // address, as the reservation of a prefix may.
    if (!this.#isDisjoint || own.some((one) => one.first <= first)) return this.#omitting(own);

    const gateway = this.#gateway === undefined ? [] : [{ first: this.#gateway, last: this.#gateway }];
    const opened = own.flatMap((one) => {
      const allowed = [...clipSpans(this.#ranges, one.first, one.last)].flatMap((span) => [
        ...clipSpans([span], this.#hosts.first, this.#hosts.last),
      ]);
      return subtractSpans(subtractSpans(allowed, [...clipSpans(this.#excluded, one.first, one.last)]), gateway);
    });

    const at = (offset: bigint) => spanAt(opened, offset) ?? spanAt(this.spans, offset);
    return {
      space: this.space,
      firstUnassignable: (span, isPrefix) => {
        if (this.subnets?.isVm(span) === false) return span.first;
        for (let from = this.firstUnassignable(span, isPrefix); from !== undefined && from <= span.last;) {
          const span = at(from);
          if (!span) return from;
          from = span.last + 1n;
        }
        return undefined;
      },
      nextAssignable: (from) => {
        const next = this.nextAssignable(from);
        const own = this.#nextIn(opened, from);
        return own !== undefined && (next === undefined || own < next) ? own : next;
      },
      unassignableAt: (offset) =>
        spanAt(opened, offset) && !this.#isPart(offset) ? undefined : this.unassignableAt(offset),
    };
  }

  /** The first offset of a span that is not assignable; undefined when all are. A prefix may begin with the network address. */
  firstUnassignable({ first, last }: Span, isPrefix: boolean): bigint | undefined {
    if (this.subnets?.isVm({ first, last }) === false) return first;
    const isSpare = isPrefix && first < last && first === this.space.first && this.isSpareNetworkAddress;
    const at = isSpare ? first + 1n : first;
    const span = spanAt(this.spans, at);
    if (!span) return at;
    return span.last < last ? span.last + 1n : undefined;
  }

  /** Returns the first assignable offset at or after `from`. */
  nextAssignable(from: bigint): bigint | undefined {
    return this.#nextIn(this.spans, from);
  }

  #nextIn(spans: readonly Span[], from: bigint): bigint | undefined {
    for (const { first } of clipSpans(spans, this.subnets?.nextVm(from) ?? from, this.space.last)) {
      return this.subnets?.nextVm(first) ?? first;
    }
    return undefined;
  }

  /** Whether an offset is one of the other addresses of a per-VM subnet, instead of the VM's own address. */
  #isPart(offset: bigint): boolean {
    return this.subnets !== undefined && offset !== this.subnets.vmAt(offset);
  }

  /** Why an offset is not assignable; undefined when it is. */
  unassignableAt(offset: bigint): Unassignable | undefined {
    if (this.#isPart(offset)) return 'part of a subnet';
    if (spanAt(this.spans, offset)) return undefined;
    if (offset === this.#gateway) return 'gateway';
    if (offset < this.#hosts.first) return 'network address';
    if (offset > this.#hosts.last) return 'broadcast address';
    if (spanAt(this.#excluded, offset)) return 'excluded';
    if (!spanAt(this.#ranges, offset)) return 'outside the ranges';
    return this.reservedAt(offset)?.reservation ?? (spanAt(this.retired, offset) ? 'retired' : 'announced');
  }

  /**
   * Returns the end of a run of offsets, beginning at `offset`, for which {@link unassignableAt} gives the same answer. With per-VM
   * subnets, only the answers for the VMs' own addresses are the same.
   */
  lastAlike(offset: bigint): bigint {
    const gateway = this.#gateway === undefined ? NONE : [{ first: this.#gateway, last: this.#gateway }];
    let { last } = this.space;
    for (const spans of [
      [this.#hosts],
      gateway,
      this.#ranges,
      this.#excluded,
      this.#announced,
      this.retired,
      this.#reservations,
    ]) {
      const [next] = clipSpans(spans, offset, last);
      if (next) last = next.first > offset ? next.first - 1n : next.last;
    }
    return last > offset ? last : offset;
  }

  /**
   * Whether a span may be allocated to a host: it must not include the broadcast address or the gateway, and only a prefix may include the
   * network address. With per-VM subnets, it must be the address of one VM.
   */
  isForHosts({ first, last }: Span, isPrefix: boolean): boolean {
    if (this.subnets?.isVm({ first, last }) === false) return false;
    if (first < (isPrefix ? this.space.first : this.#hosts.first) || last > this.#hosts.last) return false;
    return this.#gateway === undefined || this.#gateway < first || this.#gateway > last;
  }

  /** The offsets other than the network, broadcast, and gateway addresses, as sorted and merged spans; see {@link isForHosts}. */
  get hostSpans(): Span[] {
    return subtractSpans(
      [this.#hosts],
      this.#gateway === undefined ? [] : [{ first: this.#gateway, last: this.#gateway }],
    );
  }

  /** The offsets inside the network's ranges, as sorted and merged spans. */
  get rangeSpans(): readonly Span[] {
    return this.#ranges;
  }

  /** Whether the network address would be assignable if it were a host address. A delegated prefix may then begin with it. */
  get isSpareNetworkAddress(): boolean {
    const { first } = this.space;
    if (first === this.#hosts.first || first === this.#gateway) return false;
    const isReserved = this.reservedAt(first) !== undefined;
    return !isReserved && !spanAt(this.#excluded, first) && spanAt(this.#ranges, first) !== undefined;
  }

  /** Whether all of a span lies within one of the ranges. */
  isInRanges({ first, last }: Span): boolean {
    const range = spanAt(this.#ranges, first);
    return range !== undefined && last <= range.last;
  }
}

function areDisjoint(sorted: readonly Span[]): boolean {
  return sorted.every(({ first }, at) => first > (sorted[at - 1]?.last ?? first - 1n));
}
