import { invalid } from '../../api/fields.ts';
import { mapStepwise } from '../../collections/steps.ts';
import { TimeSlicer } from '../../time-slicer.ts';

/** NetBox's defaults. */
const PAGE_SIZE = 50;
const MAX_PAGE_SIZE = 1000;
/** The cost of showing a row, whose IDs are hashes; see {@link TimeSlicer.isDue}. */
const SHOW = 200;

/** The part of a list that a request asks for with `limit` and `offset`, and the length of the whole list. */
export class Page<T> {
  readonly limit: number;
  /** How many rows the list has had so far. */
  count = 0;
  readonly #offset: number;
  readonly #rows: T[] = [];
  readonly #url: URL;

  /** @throws PoolError `invalid_request` */
  constructor(url: URL) {
    const read = (name: string, fallback: number) => wholeField(name, url.searchParams.get(name) ?? String(fallback));
    this.limit = Math.min(read('limit', PAGE_SIZE) || MAX_PAGE_SIZE, MAX_PAGE_SIZE);
    this.#offset = read('offset', 0);
    this.#url = url;
  }

  get isFull(): boolean {
    return this.count >= this.#offset + this.limit;
  }

  /** Whether the page needs one of the next rows, up to a position in the list. */
  wantsAnyBefore(end: number): boolean {
    return !this.isFull && end > this.#offset;
  }

  /** Takes the next rows of the list. */
  add(rows: readonly T[]): this {
    const start = this.#offset - this.count;
    if (!this.isFull) this.#rows.push(...rows.slice(Math.max(0, start), start + this.limit));
    this.count += rows.length;
    return this;
  }

  /** The response, as JSON. */
  async view(show: (row: T) => object): Promise<string> {
    const { count, limit } = this;
    const link = (offset: number) => {
      const url = new URL(this.#url);
      url.searchParams.set('limit', String(limit));
      url.searchParams.set('offset', String(offset));
      return url.href;
    };
    const next = this.#offset + limit < count ? link(this.#offset + limit) : null;
    const previous = this.#offset > 0 ? link(Math.max(0, this.#offset - limit)) : null;
    const head = JSON.stringify({ count, next, previous }).slice(0, -1);
    return `${head},"results":${await showAll(this.#rows, show)}}`;
  }
}

/** A list as JSON. Other requests are served meanwhile. */
export async function showAll<T>(rows: readonly T[], show: (row: T) => object): Promise<string> {
  const texts = await new TimeSlicer().run(mapStepwise(rows, SHOW, (row) => JSON.stringify(show(row))));
  return `[${texts.join(',')}]`;
}

/** @throws PoolError `invalid_request` */
export function wholeField(field: string, text: string): number {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw invalid(field, 'it must be a whole number');
}
