import type { NetworkMap } from '../../client/client.ts';
import { formatAddress } from '../../base/net/address.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { gridOf, type MapGrid, turnIn } from './grid.ts';

/** A part with up to this many addresses (a /22) is always drawn in rows, which at that size are easier to read than a Hilbert curve. */
const MAX_IN_ROWS = 1024n;
/** The number of prefix bits that one zoom step adds or removes: one hexadecimal digit. */
const STEP = 4;

/** The part of a network that a map shows. Its cells are indexed in address order. */
export class MapPart {
  readonly map: NetworkMap;
  readonly grid: MapGrid;
  /** Whether the cells follow a curve rather than rows. */
  readonly isCurve: boolean;
  readonly #whole: Range;
  readonly #range: Range;
  /** The number of addresses in a cell. */
  readonly #size: bigint;

  /** @param inRow the maximum number of cells in a row, unless they follow a curve */
  constructor(map: NetworkMap, inRow?: number) {
    const whole = parseRange(map.cidr);
    const range = parseRange(map.prefix);
    if (!whole || !range) throw new Error(`The map of ${map.prefix} is of no network`);
    const addresses = range.last - range.first + 1n;
    this.map = map;
    this.#whole = whole;
    this.#range = range;
    this.#size = addresses / BigInt(this.count);
    this.isCurve = addresses > MAX_IN_ROWS && Math.log2(this.count) % 2 === 0;
    const turn = turnIn(whole.last - whole.first + 1n, range.first - whole.first, addresses);
    this.grid = gridOf(this.count, this.isCurve ? turn : undefined, inRow);
  }

  get count(): number {
    return this.map.marks.length;
  }

  /** Whether each cell is an address. */
  get isExact(): boolean {
    return this.#size === 1n;
  }

  /** The first address of a cell. */
  addressOf(index: number): bigint {
    return this.#range.first + BigInt(index) * this.#size;
  }

  /** Returns the index of the cell that contains an address, or of the nearest cell. */
  indexOf(address: bigint): number {
    const index = (address - this.#range.first) / this.#size;
    return address < this.#range.first ? 0 : Math.min(Number(index), this.count - 1);
  }

  /** Formats the addresses of the cells from `first` to `last` as an address, a CIDR, or a range. */
  textOf(first: number, last = first): string {
    const start = this.addressOf(first);
    const end = this.addressOf(last + 1) - 1n;
    const { family } = this.#range;
    if (start === end) return formatAddress(family, start);
    if (first === last) return `${formatAddress(family, start)}/${this.map.cell_prefix_length}`;
    return `${formatAddress(family, start)}-${formatAddress(family, end)}`;
  }

  /** Whether the rows need labels, because the numbers in the cells repeat. */
  get hasRowLabels(): boolean {
    return !this.isCurve && this.sizeOf(0, this.count - 1) > 256n;
  }

  /** Returns the first address of a row, or for IPv6 its end, such as `…:ab20`. */
  rowLabel(row: number): string {
    return formatAddress(this.#range.family, this.addressOf(row * this.grid.columns)).replace(/.*(:.)/, '…$1');
  }

  /** Returns the last byte of a cell's first address, as addresses spell it, or an empty text if that does not tell cells apart. */
  cellLabel(index: number): string {
    return this.#size < 256n ? (this.addressOf(index) % 256n).toString(this.#range.family === 4 ? 10 : 16) : '';
  }

  /** Returns the number of addresses in the cells from `first` to `last`. */
  sizeOf(first: number, last: number): bigint {
    return BigInt(last - first + 1) * this.#size;
  }

  /** Returns the CIDR to show after zooming in on a cell, or undefined if the part has at most {@link MAX_IN_ROWS} addresses. */
  closer(index: number): string | undefined {
    const size = this.#range.last - this.#range.first + 1n;
    return size <= MAX_IN_ROWS ? undefined : this.#around(this.addressOf(index), this.#length + STEP);
  }

  /** Returns the CIDR of the quarter that contains a cell. */
  quarterOf(index: number): string {
    return this.#around(this.addressOf(index), this.#length + 2);
  }

  /** Returns the CIDR to show after zooming out, or undefined if the whole network is already shown. */
  farther(): string | undefined {
    const [, length = ''] = this.map.cidr.split('/');
    const next = Math.max(Number(length), this.#length - STEP);
    return next === this.#length ? undefined : this.#around(this.#range.first, next);
  }

  get #length(): number {
    return Number(this.map.prefix.split('/')[1]);
  }

  #around(address: bigint, length: number): string {
    const { family } = this.#whole;
    const host = BigInt((family === 4 ? 32 : 128) - length);
    return `${formatAddress(family, (address >> host) << host)}/${length}`;
  }
}

/** Halves an IPv6 map while its second half is free, because the few addresses in use would be a speck among thousands of cells. */
export function withoutEmptyEnd(map: NetworkMap): NetworkMap {
  const { marks, prefix, cell_prefix_length } = map;
  const half = marks.length / 2;
  if (cell_prefix_length < 128 || half < 256 || /[^.]/.test(marks.slice(half))) return map;
  return withoutEmptyEnd({
    ...map,
    marks: marks.slice(0, half),
    prefix: prefix.replace(/\d+$/, String(128 - Math.log2(half))),
  });
}

/** Gives withheld addresses the mark `w`. The service marks them `x`, like reserved ones. */
export function withWithheld(map: NetworkMap, withheld: readonly { readonly ip: string }[]): NetworkMap {
  if (withheld.length === 0) return map;
  const part = new MapPart(map);
  const ips = new Set(withheld.map(({ ip }) => ip));
  return {
    ...map,
    marks: map.marks.replace(/x/g, (mark, index: number) => (ips.has(part.textOf(index)) ? 'w' : mark)),
  };
}
