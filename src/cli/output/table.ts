import measure from 'fast-string-truncated-width';
import { isAscii } from './printable.ts';
import type { NetworkNamer } from './network-names.ts';

export interface OutputColumn<T> {
  /** The CSV header and the value for --sort. It is usually also the name of the field in JSON. */
  readonly name: string;
  readonly head: string;
  readonly cell: (item: T) => string;
  /** Replaces `cell` in a terminal, if people need other words than scripts. */
  readonly readable?: (item: T) => string;
  /** Replaces `cell` in a terminal, if it refers to networks. Their names are requested only for a table with such a column. */
  readonly named?: (item: T, names: NetworkNamer) => string;
  /** Replaces `cell` in a terminal, if a cell may take several lines. */
  readonly lines?: (item: T) => readonly string[];
  /** Returns the full value for CSV and --sort, if `cell` shortens it. */
  readonly exact?: (item: T) => string;
  readonly right?: true;
  /**
   * The width to which a narrow terminal may shorten the cells; see also {@link BESIDE_ONE}. Omit it for values that people copy: the
   * column is then not narrowed to make room for others, and its cells are never cut.
   */
  readonly shrinksTo?: number;
  /** The width that a shortened column gets back before the others share the spare room. */
  readonly growsTo?: number;
  /** Set if a terminal continues a long cell on further lines, instead of cutting it. */
  readonly wraps?: true;
  /** A narrow terminal drops the column with the highest number first. */
  readonly rank: number;
  readonly color?: (item: T) => Color | undefined;
}

/** How a list of items is printed. */
export interface ListLayout<T> {
  readonly columns: readonly OutputColumn<T>[];
  /** `-o wide` appends these to `columns`. The other formats keep their columns, because scripts read them. */
  readonly wide?: readonly OutputColumn<T>[];
  /**
   * Replaces `columns` in a terminal's table, because scripts rely on those. The table has the `usual` columns and the one that it is sorted
   * by, and `-o wide` adds all the `others`.
   */
  readonly terminal?: { readonly usual: readonly OutputColumn<T>[]; readonly others: readonly OutputColumn<T>[] };
  /** Returns the name that `-o name` prints, such as an ID to pass to another command. */
  readonly nameOf: (item: T) => string;
  /** Returns the value that JSON shows, if it is not the item itself. */
  readonly jsonOf?: (item: T) => unknown;
  /** Printed instead of a table without rows. */
  readonly none: string;
}

export type Color = 'green' | 'yellow' | 'red' | 'dim';

/** A column that is shown: its index among all columns, and its width in characters. */
interface Fitted {
  readonly at: number;
  readonly width: number;
}

const GAP = 2;
const ELLIPSIS = '…';
/** When only two columns are left, text may be shortened to this width, because a table with one column would say little. */
const BESIDE_ONE = 12;

/**
 * Chooses the columns that fit into a terminal. It first shortens free text, then drops columns.
 *
 * @param rows the cells of each row; the first row is the header
 *
 * @param available the width of a line, in characters
 */
export function fit(
  columns: readonly Pick<OutputColumn<never>, 'shrinksTo' | 'growsTo' | 'rank'>[],
  rows: readonly (readonly string[])[],
  available: number,
): readonly Fitted[] {
  const natural = columns.map((_, at) => Math.max(...rows.map((row) => widthOf(row[at] ?? ''))));
  const blank = blankColumnsIn(rows);
  let kept = columns.flatMap((column, at) => (blank.includes(at) ? [] : [{ ...column, at }]));
  const least = ({ at, shrinksTo = Infinity }: (typeof kept)[number]) =>
    Math.min(natural[at] ?? 0, shrinksTo, kept.length === 2 && shrinksTo < Infinity ? BESIDE_ONE : Infinity);
  const sum = (widths: readonly number[]) => widths.reduce((total, width) => total + width + GAP, -GAP);

  while (kept.length > 1 && sum(kept.map(least)) > available) {
    const highest = Math.max(...kept.map(({ rank }) => rank));
    const dropped = kept.findLast(({ rank }) => rank === highest); // drop only one, even if several have this rank
    kept = kept.filter((column) => column !== dropped);
  }

  // Give the spare width to the shortened columns, beginning with those that need the least, so that many are shown in full. Those that
  // stay shortened share the rest. Free text in the last column gets all that remains, because later rows may have longer text.
  let spare = Math.max(0, available - sum(kept.map(least)));
  const grown = kept.map((column) => {
    const { at, growsTo = 0 } = column;
    const whole = natural[at] ?? 0;
    const width = Math.max(least(column), Math.min(whole, growsTo, least(column) + spare));
    spare -= width - least(column);
    return { at, width, need: whole - width };
  });

  const widths = new Map<number, number>();
  for (const { at, width, need } of grown.sort((a, b) => a.need - b.need)) {
    const extra = need <= spare ? need : Math.floor(spare / (kept.length - widths.size));
    spare -= extra;
    widths.set(at, width + extra);
  }

  return kept.map(({ at, shrinksTo }, place) => {
    const rest = place === kept.length - 1 && shrinksTo !== undefined && spare < Infinity ? spare : 0;
    return { at, width: Math.min((widths.get(at) ?? 0) + rest, available) };
  });
}

/** Returns the indexes of the columns that are empty in every row below the header. A terminal does not show them. */
export function blankColumnsIn([heads = [], ...rows]: readonly (readonly string[])[]): number[] {
  return heads.flatMap((_, at) => (rows.every((row) => row[at] === '') ? [at] : []));
}

/** Columns as wide as their cells, for a pipe. */
export function layOutColumns(rows: readonly (readonly string[])[]): readonly Fitted[] {
  return (rows[0] ?? []).map((_, at) => ({ at, width: Math.max(...rows.map((row) => widthOf(row[at] ?? ''))) }));
}

/** Fits a text to a width, by shortening it with an ellipsis or by padding it with spaces. */
export function cellOf(text: string, width: number, isRight: boolean): string {
  const { index, truncated } =
    isAscii(text) && text.length <= width ? WHOLE : measure(text, { limit: width, ellipsis: ELLIPSIS });
  const shown = truncated ? `${text.slice(0, index)}${ELLIPSIS}` : text;
  const padding = ' '.repeat(Math.max(0, width - widthOf(shown)));
  return isRight ? `${padding}${shown}` : `${shown}${padding}`;
}

const WHOLE = { index: 0, truncated: false } as const;

export function widthOf(text: string): number {
  return isAscii(text) ? text.length : measure(text).width;
}
