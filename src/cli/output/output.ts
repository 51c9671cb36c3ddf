/*
 * This folder prints the results of commands. `Output` prints one value or a list in the `ListView` that the user has chosen (view.ts): a
 * table, JSON, CSV, or names. A command describes a list with a `ListLayout` object and its `OutputColumn`s (table.ts), and print-table.ts
 * fits them to the terminal. Scripts parse piped output, so only a terminal gets colors and cells that are cut to fit.
 */

import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { oneLine, printable } from './printable.ts';
import type { ListLayout } from './table.ts';
import { type ListView, sortColumnsOf } from './view.ts';
import { hasNetworkId, type NetworkNamer } from './network-names.ts';

/** A stream to print to. A terminal also has a size. */
export interface OutputStream extends Writable {
  readonly isTTY?: boolean;
  readonly columns?: number | undefined;
  readonly rows?: number | undefined;
}

export interface Streams {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
}

type Items<T> = AsyncIterable<T> | Iterable<T>;

/** How many characters of a list are collected at most. A sorted list never waits for rows, and may not fit into one string. */
const MAX_UNWRITTEN = 65_536;

/** Prints in the format that the user chose. */
export class Output {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly #view: ListView;
  /** Set only if the output is for people. */
  readonly loadNames: (() => Promise<NetworkNamer>) | undefined;
  /** Set once a note has had to wait for the names of networks. Later output waits for it, to keep the order. */
  #notes: Promise<unknown> | undefined;
  /** While a list is printed, the rows that are not written yet. A system call for each row would take longer than formatting it. */
  #rows: string | undefined;

  constructor({ stdout, stderr }: Streams, view: ListView, loadNames?: () => Promise<NetworkNamer>) {
    this.stdout = stdout;
    this.stderr = stderr;
    this.#view = view;
    this.loadNames = this.isForPeople ? loadNames : undefined;
  }

  /** Whether a person reads the output, so that it may differ from what scripts rely on. */
  get isForPeople(): boolean {
    return this.isTable && this.stdout.isTTY === true;
  }

  get isJson(): boolean {
    return this.#view.format === 'json';
  }

  /** Whether a list is a table for people, so that more text may follow it. */
  get isTable(): boolean {
    return this.#view.format === 'table' || this.#view.format === 'wide';
  }

  /** Whether a list has only names, as input for another command. */
  get isNames(): boolean {
    return this.#view.format === 'name';
  }

  /** The width of the terminal; `Infinity` for a pipe, or if the terminal does not report it. */
  get columns(): number {
    const { columns = 0 } = this.stdout;
    return columns > 0 ? columns : Infinity;
  }

  /** Prints a warning on stderr: one line, or as JSON. */
  warn(text: string): void {
    this.note(this.isJson ? JSON.stringify({ warning: text }) : `Warning: ${oneLine(text)}`);
  }

  /** Prints a line on stderr, where it does not mix with the result. */
  note(text: string): void {
    this.#writeRows();
    const print = (line: string) => this.stderr.write(`${line}\n`);
    if (this.#notes || (this.loadNames && hasNetworkId(text))) {
      this.#notes = this.flush().then(async () => print(await this.named(text)));
    } else {
      print(text);
    }
  }

  /** Waits until all notes are printed. */
  async flush(): Promise<void> {
    await this.#notes;
  }

  /** On a terminal, replaces the IDs of networks in a message with their names. Notes, warnings, and titles pass through here. */
  async named(text: string): Promise<string> {
    return this.loadNames && hasNetworkId(text) ? (await this.loadNames()).inMessage(text) : text;
  }

  async write(text: string): Promise<void> {
    if (this.#notes) await this.#notes;

    if (this.#rows === undefined) {
      this.stdout.write(text);
    } else {
      if (this.#rows === '') setImmediate(() => this.#writeRows()); // runs once the list has to wait for more rows
      this.#rows += text;
      if (this.#rows.length > MAX_UNWRITTEN) this.#writeRows();
    }
    if (this.stdout.writableNeedDrain) await once(this.stdout, 'drain');
  }

  #writeRows(): void {
    if (!this.#rows) return;
    this.stdout.write(this.#rows);
    this.#rows = '';
  }

  /** Writes data unchanged, so that it can be imported. Control characters are replaced only for a terminal, which would interpret them. */
  data(text: string): Promise<void> {
    return this.write(this.stdout.isTTY ? text.replaceAll(/[^\n]+/g, printable) : text);
  }

  line(text: string): Promise<void> {
    return this.write(`${text}\n`);
  }

  json(value: unknown): Promise<void> {
    return this.line(JSON.stringify(value, undefined, 2));
  }

  /** Prints one value: as JSON, or as a title followed by `name: text` lines. A line whose text is empty is left out. */
  async value(value: unknown, title: string, facts: readonly (readonly [string, string | undefined])[] = []) {
    if (this.isJson) return this.json(value);
    const known = facts.filter(([, text]) => text !== undefined && text !== '');
    const width = Math.max(12, ...known.map(([name]) => name.length + 1));
    await this.line(printable(await this.named(known.length === 0 ? title : `${title}:`)));
    for (const [name, text] of known) await this.line(`  ${`${name}:`.padEnd(width)} ${printable(text ?? '')}`);
  }

  /**
   * Prints a list in the format, order, and number of rows that the user chose. A long list is printed while it arrives, unless it must be
   * sorted or reversed.
   */
  async list<T>(all: Items<T>, listed: ListLayout<T>): Promise<void> {
    const items = await this.#select(all, listed);
    this.#rows = '';
    try {
      await this.#print(items, listed);
    } finally {
      const rest = this.#rows;
      this.#rows = undefined;
      await this.write(rest);
    }
  }

  async #print<T>(items: Items<T>, listed: ListLayout<T>): Promise<void> {
    switch (this.#view.format) {
      case 'json':
        return this.#jsonLines(items, listed);
      case 'name':
        for await (const item of items) await this.line(listed.nameOf(item));
        return;
      case 'csv':
        return this.#csv(items, listed);
      default:
        return this.stream(items, listed);
    }
  }

  /**
   * Prints a table while its rows arrive.
   *
   * @param measured the number of rows that determine the column widths; nothing is printed until they have arrived
   */
  async stream<T>(items: Items<T>, listed: ListLayout<T>, measured?: number): Promise<void> {
    const { printTable } = await import('./print-table.ts');
    return printTable(this.stdout, (text) => this.line(text), items, listed, {
      isWide: this.#view.format === 'wide',
      sort: this.#view.sort,
      measured,
      loadNames: this.loadNames,
    });
  }

  async #select<T>(items: Items<T>, listed: ListLayout<T>): Promise<Items<T>> {
    const { sort, isReverse = false, limit = Infinity } = this.#view;
    if (sort === undefined && !isReverse) return limit === Infinity ? items : firstOf(items, limit);
    const column = sortColumnsOf(listed).find(({ name }) => name === sort);
    const { sorted } = await import('./sort.ts');
    return sorted(items, column ? (column.exact ?? column.cell) : undefined, { isReverse, limit });
  }

  /** Prints a JSON array with one item per line. */
  async #jsonLines<T>(items: Items<T>, { jsonOf }: ListLayout<T>): Promise<void> {
    let separator = '[\n';
    for await (const item of items) {
      await this.write(`${separator}${JSON.stringify(jsonOf ? jsonOf(item) : item)}`);
      separator = ',\n';
    }
    await this.write(separator === ',\n' ? '\n]\n' : '[]\n');
  }

  async #csv<T>(items: Items<T>, { columns }: ListLayout<T>): Promise<void> {
    const { csvWriter } = await import('../exchange/csv.ts');
    const names = columns.map(({ name }) => name);
    const row = await csvWriter(names);
    await this.write(row(names));
    for await (const item of items) await this.data(row(columns.map(({ cell, exact = cell }) => exact(item))));
  }
}

async function* firstOf<T>(items: Items<T>, limit: number): AsyncGenerator<T, void> {
  let left = limit;
  for await (const item of items) {
    yield item;
    if (--left <= 0) return;
  }
}
