import { styleText } from 'node:util';
import { wrap } from '../help/wrap.ts';
import { printable } from './printable.ts';
import { blankColumnsIn, cellOf, fit, layOutColumns, type ListLayout, type OutputColumn, widthOf } from './table.ts';
import type { NetworkNamer } from './network-names.ts';

/** The number of rows that determine the column widths. A wider cell in a later row overflows in a pipe. */
const MEASURED = 1000;
/** The width to assume if a terminal does not report its own. */
const DEFAULT_WIDTH = 80;

/** The destination of a table. A pipe has no `columns`. */
interface Terminal {
  readonly isTTY?: boolean;
  readonly columns?: number | undefined;
}

interface TableOptions {
  readonly isWide: boolean;
  /** The name of the column that the items are sorted by. */
  readonly sort?: string | undefined;
  readonly measured?: number | undefined;
  readonly loadNames?: (() => Promise<NetworkNamer>) | undefined;
}

/** Formats the lines of a table, once its first items have been measured. */
interface Formatter<T> {
  readonly head: () => string;
  readonly linesOf: (item: T) => string[];
}

/**
 * Prints a table. A terminal gets the columns that fit, with a bold header and colors. A pipe gets all columns at their full width, with
 * `-` for an empty cell. With `isWide`, a terminal also gets the full widths.
 */
export async function printTable<T>(
  { isTTY = false, columns: available = DEFAULT_WIDTH }: Terminal,
  print: (line: string) => Promise<void>,
  items: AsyncIterable<T> | Iterable<T>,
  listed: ListLayout<T>,
  options: TableOptions,
): Promise<void> {
  const { isWide, measured = MEASURED } = options;
  const iterator = toAsync(items);
  const first: T[] = [];
  for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
    first.push(next.value);
    if (first.length >= measured) break;
  }
  if (first.length === 0) return print(listed.none);
  const { head, linesOf } = isTTY
    ? forTerminal(
        await withNames(terminalColumnsOf(listed, options), options),
        first,
        isWide ? Infinity : available || DEFAULT_WIDTH,
      )
    : forPipe(columnsOf(listed, options), first);
  await print(head());
  for (const item of first) for (const line of linesOf(item)) await print(line);
  for await (const item of iterator) for (const line of linesOf(item)) await print(line);
}

function columnsOf<T>({ columns, wide = [] }: ListLayout<T>, { isWide }: TableOptions): readonly OutputColumn<T>[] {
  return isWide ? [...columns, ...wide] : columns;
}

function terminalColumnsOf<T>(listed: ListLayout<T>, options: TableOptions): readonly OutputColumn<T>[] {
  if (!listed.terminal) return columnsOf(listed, options);
  const { isWide, sort } = options;
  const { usual, others } = listed.terminal;
  if (isWide) return [...usual, ...others];
  // The column that the user sorts by gets a low rank, so that a narrow terminal drops other columns first.
  return [...usual, ...others.filter(({ name }) => name === sort).map((column) => ({ ...column, rank: 2 }))];
}

async function withNames<T>(columns: readonly OutputColumn<T>[], { loadNames }: TableOptions) {
  const names = columns.some(({ named }) => named) ? await loadNames?.() : undefined;
  return columns.map(({ named, ...column }) =>
    named && names ? { ...column, readable: (item: T) => named(item, names) } : column,
  );
}

function forPipe<T>(columns: readonly OutputColumn<T>[], first: readonly T[]): Formatter<T> {
  const cellsOf = (item: T) => columns.map(({ cell }) => printable(cell(item) || '-'));
  const heads = columns.map(({ head }) => head);
  const fitted = layOutColumns([heads, ...first.map(cellsOf)]);
  const line = (cells: readonly string[]) =>
    fitted
      .map(({ at, width }) => (columns[at]?.right ? cells[at]?.padStart(width) : cells[at]?.padEnd(width)) ?? '')
      .map((text, at) => (at === fitted.length - 1 ? text.trimEnd() : text))
      .join('  ');
  return { head: () => line(heads), linesOf: (item) => [line(cellsOf(item))] };
}

function forTerminal<T>(columns: readonly OutputColumn<T>[], first: readonly T[], available: number): Formatter<T> {
  const rowsOf = (item: T) =>
    transposed(
      columns.map(({ cell, readable = cell, lines }) =>
        (lines?.(item) ?? [readable(item)]).map((text) => printable(text)),
      ),
    );

  const heads = columns.map(({ head }) => head);
  const measured = [heads, ...first.flatMap(rowsOf)];
  let fitted = fit(columns, measured, available);
  let blank = blankColumnsIn(measured);

  const mayCut = (at: number) => available < Infinity && columns[at]?.shrinksTo !== undefined;
  const line = (cells: readonly string[], paint: (text: string, at: number) => string) =>
    fitted
      .slice(0, fitted.findLastIndex(({ at }) => cells[at] !== '') + 1)
      .map(({ at, width }, place, shown) => {
        const text = cells[at] ?? '';
        // A value that must stay whole wraps if it is wider than the terminal.
        const padded = cellOf(text, mayCut(at) ? width : Math.max(width, widthOf(text)), columns[at]?.right === true);
        return paint(place === shown.length - 1 ? padded.trimEnd() : padded, at);
      })
      .join('  ');
  const head = () => line(heads, (text) => styleText('bold', text));

  // A later row may need another column, or a wider one, as an IPv6 address does after a thousand IPv4 addresses.
  const needsRoom = (cells: readonly string[]) =>
    blank.some((at) => cells[at] !== '') ||
    fitted.some(({ at, width }) => !mayCut(at) && width < Math.min(widthOf(cells[at] ?? ''), available));
  const wrapped = (cells: readonly string[]) =>
    transposed(
      cells.map((text, at) => {
        const width = columns[at]?.wraps && fitted.find((column) => column.at === at)?.width;
        return width === undefined ? [text] : wrap(text, 0, width).split('\n');
      }),
    );

  const linesOf = (item: T) => {
    const rows = rowsOf(item);
    const before = fitted;
    if (rows.some(needsRoom)) {
      measured.push(...rows);
      fitted = fit(columns, measured, available);
      blank = blankColumnsIn(measured);
    }

    const hasSameColumns = fitted.length === before.length && fitted.every(({ at }, place) => at === before[place]?.at);
    const paint = (text: string, at: number) => {
      const name = columns[at]?.color?.(item);
      return name === undefined ? text : styleText(name, text);
    };
    return [...(hasSameColumns ? [] : [head()]), ...rows.flatMap(wrapped).map((cells) => line(cells, paint))];
  };
  return { head, linesOf };
}

/** Turns the lines of each cell into the cells of each line. */
function transposed(cells: readonly (readonly string[])[]): string[][] {
  const length = Math.max(...cells.map((lines) => lines.length));
  return Array.from({ length }, (_, row) => cells.map((lines) => lines[row] ?? ''));
}

async function* toAsync<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T, void> {
  yield* items;
}
