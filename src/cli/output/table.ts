import measure from 'fast-string-truncated-width';

export interface Column<T> {
  /** The name in JSON: for CSV and --sort. */
  readonly name: string;
  readonly head: string;
  readonly cell: (item: T) => string;
  /** The cell at a terminal, if people need other words than scripts. */
  readonly readable?: (item: T) => string;
  /** The whole value, if the cell shortens it: for CSV and --sort. */
  readonly exact?: (item: T) => string;
  readonly right?: true;
  /** Characters to which a narrow terminal may shorten the cells. Without it they stay whole, because people copy them. */
  readonly shrinksTo?: number;
  /** A narrow terminal drops the column with the highest number first. */
  readonly rank: number;
  readonly color?: (item: T) => Color | undefined;
}

/** How a list of items is printed. */
export interface Listed<T> {
  readonly columns: readonly Column<T>[];
  /** What `-o name` prints, and other commands accept. */
  readonly nameOf: (item: T) => string;
  /** Printed instead of a table without rows. */
  readonly none: string;
}

export type Color = 'green' | 'yellow' | 'red' | 'dim';

/** A column at a terminal: which one, and how many characters wide. */
interface Fitted {
  readonly at: number;
  readonly width: number;
}

const GAP = 2;
const ELLIPSIS = '…';
/** Characters to which text may be shortened beside a single other column, which alone would say little. */
const BESIDE_ONE = 12;

/**
 * Chooses the columns that fit into a terminal. It first shortens free text, then drops columns.
 *
 * @param rows cells by column; the first is the head
 * @param available characters of a line
 */
export function fit(
  columns: readonly Pick<Column<never>, 'shrinksTo' | 'rank'>[],
  rows: readonly (readonly string[])[],
  available: number,
): readonly Fitted[] {
  const natural = columns.map((_, at) => Math.max(...rows.map((row) => widthOf(row[at] ?? ''))));
  // A column without a value in any row says nothing.
  let kept = columns.flatMap((column, at) => (rows.slice(1).some((row) => row[at] !== '') ? [{ ...column, at }] : []));
  const least = ({ at, shrinksTo = Infinity }: (typeof kept)[number]) =>
    Math.min(natural[at] ?? 0, shrinksTo, kept.length === 2 && shrinksTo < Infinity ? BESIDE_ONE : Infinity);
  const sum = (widths: readonly number[]) => widths.reduce((total, width) => total + width + GAP, -GAP);
  while (kept.length > 1 && sum(kept.map(least)) > available) {
    const highest = Math.max(...kept.map(({ rank }) => rank));
    const dropped = kept.findLast(({ rank }) => rank === highest); // one, for others may have the same rank
    kept = kept.filter((column) => column !== dropped);
  }
  // What is left goes to the shortened columns, and first to those that need the least, so that many become whole. Free text at
  // the end of the line gets all that remains, because later rows may have longer text.
  let spare = Math.max(0, available - sum(kept.map(least)));
  const widths = new Map<number, number>();
  const needOf = (column: (typeof kept)[number]) => (natural[column.at] ?? 0) - least(column);
  for (const column of [...kept].sort((a, b) => needOf(a) - needOf(b))) {
    const extra = Math.min(spare, needOf(column));
    spare -= extra;
    widths.set(column.at, least(column) + extra);
  }
  return kept.map(({ at, shrinksTo }, place) => {
    const rest = place === kept.length - 1 && shrinksTo !== undefined ? spare : 0;
    return { at, width: Math.min((widths.get(at) ?? 0) + rest, available) };
  });
}

/** Columns as wide as their cells, for a pipe. */
export function layOut(rows: readonly (readonly string[])[]): readonly Fitted[] {
  return (rows[0] ?? []).map((_, at) => ({ at, width: Math.max(...rows.map((row) => widthOf(row[at] ?? ''))) }));
}

/** A cell of a width: shortened with an ellipsis, or filled with spaces. */
export function cellOf(text: string, width: number, isRight: boolean): string {
  const { index, truncated } =
    isAscii(text) && text.length <= width ? WHOLE : measure(text, { limit: width, ellipsis: ELLIPSIS });
  const shown = truncated ? `${text.slice(0, index)}${ELLIPSIS}` : text;
  const padding = ' '.repeat(Math.max(0, width - widthOf(shown)));
  return isRight ? `${padding}${shown}` : `${shown}${padding}`;
}

const WHOLE = { index: 0, truncated: false } as const;

function widthOf(text: string): number {
  return isAscii(text) ? text.length : measure(text).width;
}

function isAscii(text: string): boolean {
  return /^[ -~]*$/.test(text);
}
