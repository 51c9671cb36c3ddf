import { invalid } from '../../../api/validation/fields.ts';
import { mapStepwise } from '../../../base/collections/steps.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { type FieldSelector, namesInParameter } from './fields.ts';

/** NetBox's defaults. */
const PAGE_SIZE = 50;
const MAX_PAGE_SIZE = 1000;
/** The cost of rendering a row, which includes hashing its IDs; see {@link TimeSlicer.isDue}. */
const SHOW = 200;
/** The cost of reading a sort key, which may be a hashed ID. */
const KEY = 40;
/** The limit on `offset` in an ordered list, because all rows before the page are kept in memory. */
const MAX_ORDERED = 100_000;

type Key = string | number | bigint;
/** The function that returns a row's sort key, for each field name. */
export type Keys<T> = Readonly<Record<string, (row: T) => Key>>;

/** The parts of a request that a page needs. */
interface Request {
  readonly url: URL;
  readonly select: FieldSelector;
  readonly slicer: TimeSlicer;
}

/** The part of a list that a request asks for with `limit`, `offset`, and `ordering`, and the length of the whole list. */
export class NetboxPage<T> {
  /** The number of rows of the list that have been added so far. */
  count = 0;
  readonly #limit: number;
  readonly #offset: number;
  readonly #order: readonly { readonly keyOf: Keys<T>[string]; readonly sign: number }[];
  readonly #request: Request;
  /** The rows of the page. In an ordered list, these are all rows that may still end up on the page or before it. */
  #rows: { readonly row: T; readonly keys: readonly Key[] }[] = [];

  /** As in NetBox, `ordering` ignores unknown fields. @throws PoolError `invalid_request` */
  constructor(request: Request, keys: Keys<T> = {}) {
    const query = request.url.searchParams;
    this.#limit = limitOf(query);
    this.#offset = wholeField('offset', query.get('offset') ?? '0');
    this.#request = request;
    this.#order = [...namesInParameter(query, 'ordering')].flatMap((term) => {
      const name = term.replace(/^-/, '');
      const keyOf = Object.hasOwn(keys, name) ? keys[name] : undefined;
      return keyOf ? [{ keyOf, sign: name === term ? 1 : -1 }] : [];
    });
    if (this.#isOrdered && this.#offset >= MAX_ORDERED) {
      throw invalid('offset', `with ordering, it must be less than ${MAX_ORDERED}: add a filter, or omit ordering`);
    }
  }

  /** Whether no further row can be on the page. */
  get isFull(): boolean {
    return !this.#isOrdered && this.count >= this.#end;
  }

  /** Whether the page needs any of the rows from the current position up to position `end`. */
  wantsAnyBefore(end: number): boolean {
    return this.#isOrdered || (!this.isFull && end > this.#offset);
  }

  /** Adds the next rows of the list. */
  async add(rows: readonly T[]): Promise<this> {
    const start = this.#offset - this.count;
    this.count += rows.length;
    const wanted = this.#isOrdered ? rows : rows.slice(Math.max(0, start), Math.max(0, start + this.#limit));
    const keep = (row: T) => this.#rows.push({ row, keys: this.#order.map(({ keyOf }) => keyOf(row)) });
    await this.#request.slicer.each(wanted, keep, KEY * this.#order.length);
    if (this.#rows.length > 2 * this.#end + MAX_PAGE_SIZE) await this.#sort();
    return this;
  }

  /** The response, as JSON. */
  async view(show: (row: T) => object): Promise<string> {
    if (this.#isOrdered) await this.#sort();
    const { count } = this;
    const limit = this.#limit;
    const { select } = this.#request;
    const rows = this.#rows.slice(this.#isOrdered ? this.#offset : 0);
    const link = (offset: number) => {
      const url = new URL(this.#request.url);
      url.searchParams.set('limit', String(limit));
      url.searchParams.set('offset', String(offset));
      return url.href;
    };
    const next = this.#offset + limit < count ? link(this.#offset + limit) : null;
    const previous = this.#offset > 0 ? link(Math.max(0, this.#offset - limit)) : null;
    const head = JSON.stringify({ count, next, previous }).slice(0, -1);
    return `${head},"results":${await showAll(rows, ({ row }) => select(show(row)))}}`;
  }

  get #isOrdered(): boolean {
    return this.#order.length > 0;
  }

  get #end(): number {
    return this.#offset + this.#limit;
  }

  /** Sorts the rows, and drops those after the page. Equal rows keep their usual order, so that pages do not overlap. */
  async #sort(): Promise<void> {
    const sorted = await this.#request.slicer.sort(this.#rows, (a, b) => {
      const at = a.keys.findIndex((key, index) => key !== b.keys[index]);
      return at < 0 ? 0 : (this.#order[at]?.sign ?? 1) * ((a.keys[at] as Key) < (b.keys[at] as Key) ? -1 : 1);
    });
    this.#rows = sorted.slice(0, this.#end);
  }
}

/** Reads the `limit` parameter, in which 0 means the maximum. @param fallback the default @throws PoolError `invalid_request` */
export function limitOf(query: URLSearchParams, fallback = PAGE_SIZE): number {
  return Math.min(wholeField('limit', query.get('limit') ?? String(fallback)) || MAX_PAGE_SIZE, MAX_PAGE_SIZE);
}

/** Renders a list as JSON, in time slices so that other requests are served meanwhile. */
export async function showAll<T>(rows: readonly T[], show: (row: T) => object): Promise<string> {
  const texts = await new TimeSlicer().run(mapStepwise(rows, SHOW, (row) => JSON.stringify(show(row))));
  return `[${texts.join(',')}]`;
}

/** @throws PoolError `invalid_request` */
export function wholeField(field: string, text: string): number {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw invalid(field, 'it must be a whole number');
}
