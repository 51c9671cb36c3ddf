import colors from 'picocolors';
import { printable } from './printable.ts';
import { cellOf, type Color, fit, layOutColumns, type ListLayout, type OutputColumn } from './table.ts';

/** The number of rows that determine the column widths. A wider cell in a later row is shortened in a terminal, and overflows in a pipe. */
const MEASURED = 1000;
/** The width to assume if a terminal does not report its own. */
const DEFAULT_WIDTH = 80;

/** The destination of a table. A pipe has no `columns`. */
interface Terminal {
  readonly isTTY?: boolean;
  readonly columns?: number | undefined;
}

/**
 * Prints a table. A terminal gets the columns that fit, with a bold header and colors. A pipe gets all columns at their full width, with
 * `-` for an empty cell. With `isWide`, a terminal also gets the full widths.
 */
export async function printTable<T>(
  { isTTY = false, columns: available = DEFAULT_WIDTH }: Terminal,
  print: (line: string) => Promise<void>,
  items: AsyncIterable<T> | Iterable<T>,
  { columns, none }: ListLayout<T>,
  { isWide, measured: count = MEASURED }: { readonly isWide: boolean; readonly measured?: number | undefined },
): Promise<void> {
  const cellsOf = (item: T) =>
    columns.map(({ cell, readable = cell }) => printable(isTTY ? readable(item) : cell(item) || '-'));
  const iterator = toAsync(items);
  const first: T[] = [];
  for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
    first.push(next.value);
    if (first.length >= count) break;
  }
  if (first.length === 0) return print(none);
  const heads = columns.map(({ head }) => head);
  const measured = [heads, ...first.map(cellsOf)];
  const fitted = isTTY
    ? fit(columns, measured, isWide ? Infinity : available || DEFAULT_WIDTH)
    : layOutColumns(measured);
  const color = colors.createColors(isTTY && colors.isColorSupported);
  const line = (cells: readonly string[], paint: (text: string, column: OutputColumn<T> | undefined) => string) =>
    fitted
      .map(({ at, width }, place) => {
        const isRight = columns[at]?.right === true;
        const text = cells[at] ?? '';
        // The padding of the last column is trimmed below, to avoid trailing spaces.
        const padded = isTTY ? cellOf(text, width, isRight) : isRight ? text.padStart(width) : text.padEnd(width);
        return paint(place === fitted.length - 1 ? padded.trimEnd() : padded, columns[at]);
      })
      .join('  ');
  const row = (item: T) =>
    line(cellsOf(item), (text, column) => {
      const painted: Color | undefined = column?.color?.(item);
      return painted === undefined ? text : color[painted](text);
    });
  await print(line(heads, (text) => color.bold(text)));
  for (const item of first) await print(row(item));
  for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) await print(row(next.value));
}

async function* toAsync<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T, void> {
  yield* items;
}
