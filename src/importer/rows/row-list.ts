import { isObject } from '../../base/input/json.ts';

export interface ListedRow {
  readonly index: number;
  readonly line: number;
  readonly row: Readonly<Record<string, unknown>>;
}

/**
 * The rows of a file as requests, with their line numbers. They are kept as JSON in one buffer outside the JavaScript heap, because a
 * million objects would not fit into the heap together with the state of a data folder.
 */
export class RowList {
  #bytes = new Uint8Array(64 * 1024);
  #used = 0;
  readonly #encoder = new TextEncoder();
  readonly #decoder = new TextDecoder();
  readonly #starts: number[] = [];
  /** The size of each row in bytes; 0 for a removed row. */
  readonly #sizes: number[] = [];
  readonly #lines: number[] = [];

  /** Returns the index of the row. */
  add(line: number, value: unknown): number {
    const index = this.#lines.push(line) - 1;
    this.replace(index, value);
    return index;
  }

  replace(index: number, value: unknown): void {
    const json = JSON.stringify(value);
    const needed = this.#used + 3 * json.length;
    if (needed > this.#bytes.length) {
      const larger = new Uint8Array(2 * needed);
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    const size = this.#encoder.encodeInto(json, this.#bytes.subarray(this.#used)).written;
    this.#starts[index] = this.#used;
    this.#sizes[index] = size;
    this.#used += size;
  }

  /** Removes a row. The other rows keep their indexes. */
  remove(index: number): void {
    this.#sizes[index] = 0;
  }

  has(index: number): boolean {
    return this.sizeOf(index) > 0;
  }

  indexes(): number[] {
    return [...this.#sizes.keys()].filter((index) => this.has(index));
  }

  /** Yields the rows that are objects. A JSON file may have other values, which the service refuses. */
  *objects(): Generator<ListedRow> {
    for (const index of this.indexes()) {
      const row = this.at(index);
      if (isObject(row)) yield { index, line: this.lineOf(index), row };
    }
  }

  flatMap<T>(convert: (each: ListedRow) => T | readonly T[]): T[] {
    return Array.from(this.objects(), convert).flat() as T[];
  }

  /** Changes some fields of a row. */
  update(index: number, fields: object): void {
    this.replace(index, { ...(this.at(index) as object), ...fields });
  }

  at(index: number): unknown {
    const start = this.#starts[index] ?? 0;
    return JSON.parse(this.#decoder.decode(this.#bytes.subarray(start, start + this.sizeOf(index))));
  }

  lineOf(index: number): number {
    return this.#lines[index] ?? 1;
  }

  /** Returns the size of a row's JSON, in bytes. */
  sizeOf(index: number): number {
    return this.#sizes[index] ?? 0;
  }
}
