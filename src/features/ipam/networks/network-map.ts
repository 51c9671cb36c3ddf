import { clipSpans, type Span, spanAt } from '../../../base/collections/span.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, sizeOf } from '../../../base/net/cidr.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { DAY_MS, HOUR_MS } from '../../../base/time-units.ts';

/** For a network with more addresses than this, the map shows only the part that is in use. */
const SHOWN_WHOLE = 2n ** 24n;
/** How many evenly spread allocations of a cell are sampled to determine its value. */
const SAMPLES = 4n;
/** How many values get a letter of their own, starting with A. */
const LETTERS = 8;
/** How many allocations are examined to find the keys of labels. */
const LABELLED = 100;
/** The cost of looking for a device at one address, in the units of {@link Steps}. */
const LOOKUP = 8;
const A = 'A'.charCodeAt(0);

const AGES = [
  ['up to an hour', HOUR_MS],
  ['up to a day', DAY_MS],
  ['up to a week', 7 * DAY_MS],
  ['up to a month', 30 * DAY_MS],
  ['up to a year', 365 * DAY_MS],
  ['older', Infinity],
] as const;

const FIELDS = ['role', 'purpose', 'environment'] as const;
/** The property that the letters of a map show. `label:team` shows the values of the label `team`. */
export type MapSubject = 'use' | 'age' | (typeof FIELDS)[number] | `label:${string}`;

export interface MapView {
  /** The part of the network to show. Defaults to the whole network, or for a large network, to the part that is in use. */
  readonly prefix?: Cidr | undefined;
  /** The maximum number of cells. */
  readonly cells: number;
  readonly by?: MapSubject | undefined;
}

/** A map of a network, which divides the network into blocks of the same size, called cells. */
export interface NetworkCells {
  readonly prefix: Cidr;
  /** Prefix length of a cell. */
  readonly cellLength: number;
  /** One character for each cell: see docs/reference/reports.md. */
  readonly marks: string;
  /** What the letters A, B, … stand for. */
  readonly values: readonly string[];
}

/**
 * Draws a map of a network. The cost depends on the number of cells, and hardly on the number of allocations.
 *
 * @param now milliseconds since 1970
 */
export function mapOf(network: Network, view: MapView, now: number): NetworkCells {
  const { by = 'use', cells } = view;
  const prefix = view.prefix ?? partInUse(network, cells);
  const total = BITS[prefix.family];
  const longest = Math.max(network.subnets?.length ?? total, prefix.prefixLength);
  const cellLength = Math.min(longest, prefix.prefixLength + Math.floor(Math.log2(cells)));
  const size = 1n << BigInt(total - cellLength);
  const start = prefix.base - network.origin;

  const valueOf = by === 'use' ? undefined : reader(by, now);
  const found = new Array<Found>(2 ** (cellLength - prefix.prefixLength)).fill('.');
  const end = start + sizeOf(prefix);
  let lowest: Allocation | undefined;
  // Jump from one taken address to the next, because most cells of a large network are free and need not be examined.
  for (let at = nextTaken(network, start); at < end;) {
    const index = (at - start) / size;
    const cell = network.assignable.around({ first: start + index * size, last: start + (index + 1n) * size - 1n });
    // A prefix or a range may cover many cells, and is looked up only once.
    if (!lowest || lowest.last < cell.first) lowest = network.within(cell);
    found[Number(index)] =
      valueOf && lowest ? { value: commonest(network, cell, lowest, valueOf) } : markOf(network, cell, !!lowest);
    at = nextTaken(network, cell.last + 1n);
  }

  const values = by === 'age' ? AGES.map(([name]) => name) : commonValues(found);
  const marks = found.map((each) => (typeof each === 'string' ? each : letterOf(values, each.value)));
  return { prefix, cellLength, marks: marks.join(''), values: valueOf ? values : [] };
}

/** Returns a map's marks, in which a cell of one address is not free if an obstacle keeps that address from new VMs. */
export function* markWithheld(
  network: Network,
  { prefix, cellLength, marks }: NetworkCells,
  obstacles: Obstacles,
): Steps<string> {
  const here = obstacles.in(network);
  if (here.isEmpty || cellLength < BITS[prefix.family]) return marks;
  const start = prefix.base - network.origin;
  const cells = marks.split('');
  for (const [index, mark] of cells.entries()) {
    if (mark !== '.') continue;
    if (here.withholding(start + BigInt(index))) cells[index] = 'x';
    yield LOOKUP;
  }
  return cells.join('');
}

/** Returns the sorted label keys of a network's first allocations. These are the labels by which its map can be drawn. */
export function labelKeysOf(network: Network): string[] {
  const keys = new Set<string>();
  const { last } = network.assignable.space;
  let allocation = network.within(network.assignable.space);
  for (let count = 0; allocation && count < LABELLED; count++) {
    for (const key of Object.keys(allocation.attributes.meta?.labels ?? {})) keys.add(key);
    allocation = allocation.last < last ? network.within({ first: allocation.last + 1n, last }) : undefined;
  }
  return [...keys].sort();
}

type Found = string | { readonly value: string | undefined };
type ValueOf = (allocation: Allocation) => string | undefined;

/**
 * Returns the first offset at or after `from` that is not free. It looks up the next allocation and the next cool-down, because a search in
 * the bitset of free addresses would scan up to 2 MB in a /8.
 */
function nextTaken(network: Network, from: bigint): bigint {
  const last = network.free.has(from) ? spanAt(network.assignable.spans, from)?.last : undefined;
  if (last === undefined) return from;
  const used = network.within({ first: from, last })?.offset ?? last + 1n;
  const [cooling] = network.cooldown.from(from);
  return cooling && cooling.offset < used ? cooling.offset : used;
}

/** Returns the character for a cell: `.` for free, `x` for reserved, `c` for cooling, or 1 to 9 for how much of the cell is in use. */
function markOf(network: Network, { first, last }: Span, isUsed: boolean): string {
  const free = network.free.share(first, last);
  if (isUsed && free === 0) return '9';
  let assignable = 0;
  for (const span of clipSpans(network.assignable.spans, first, last)) {
    assignable += Number(span.last - span.first + 1n);
  }
  if (!isUsed) {
    for (const { offset } of network.cooldown.from(first)) {
      if (offset <= last) return 'c';
      break;
    }
    return assignable > 0 ? '.' : 'x';
  }
  return String(1 + Math.floor(8 * Math.max(0, 1 - (free * Number(last - first + 1n)) / assignable)));
}

/** Returns the most common value among a sample of a cell's allocations. @param lowest the first allocation in the cell */
function commonest(network: Network, { first, last }: Span, lowest: Allocation, valueOf: ValueOf): string | undefined {
  const counts = new Map([[valueOf(lowest), 1]]);
  let at = lowest.last + 1n;
  for (let sample = 1n; sample < SAMPLES; sample++) {
    const from = first + ((last - first + 1n) * sample) / SAMPLES;
    if (from < at) continue; // the previous sample already covers this position
    const allocation = network.within({ first: from, last });
    if (!allocation) break;
    const value = valueOf(allocation);
    counts.set(value, (counts.get(value) ?? 0) + 1);
    at = allocation.last + 1n;
  }
  const [most] = [...counts].sort(([, a], [, b]) => b - a);
  return most?.[0];
}

function reader(by: Exclude<MapSubject, 'use'>, now: number): ValueOf {
  if (by === 'age') return ({ allocated_at }) => AGES.find(([, limit]) => now - allocated_at <= limit)?.[0];
  const field = FIELDS.find((name) => name === by);
  if (field) return ({ attributes }) => attributes.meta?.[field];
  const key = by.slice('label:'.length);
  return ({ attributes: { meta: { labels = {} } = {} } }) => (Object.hasOwn(labels, key) ? labels[key] : undefined);
}

/** The most frequent values, in the order of their frequency. */
function commonValues(found: readonly Found[]): string[] {
  const counts = new Map<string, number>();
  for (const each of found) {
    if (typeof each === 'string' || each.value === undefined) continue;
    counts.set(each.value, (counts.get(each.value) ?? 0) + 1);
  }
  const sorted = [...counts].sort(([a, one], [b, other]) => other - one || (a < b ? -1 : 1));
  return sorted.slice(0, LETTERS).map(([value]) => value);
}

function letterOf(values: readonly string[], value: string | undefined): string {
  if (value === undefined) return '-';
  const index = values.indexOf(value);
  return index < 0 ? '*' : String.fromCharCode(A + index);
}

/**
 * Returns the smallest prefix of a large network that contains all of its allocations and has at least `cells` addresses. Prefix lengths
 * are tried in steps of 4 bits. A small or empty network is returned whole.
 */
function partInUse(network: Network, cells: number): Cidr {
  const { cidr, origin, assignable } = network;
  const { last } = assignable.space;
  const lowest = sizeOf(cidr) > SHOWN_WHOLE ? network.within(assignable.space) : undefined;
  if (!lowest) return cidr;
  const { family } = cidr;
  const longest = BITS[family] - 4 * Math.ceil(Math.log2(cells) / 4);
  for (let prefixLength = longest; prefixLength > cidr.prefixLength; prefixLength -= 4) {
    const host = BigInt(BITS[family] - prefixLength);
    const part = { family, base: ((origin + lowest.offset) >> host) << host, prefixLength };
    const behind = part.base + sizeOf(part) - origin;
    if (behind > last || !network.within({ first: behind, last })) return part;
  }
  return cidr;
}
