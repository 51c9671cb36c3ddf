import { addressIn } from './spelling.ts';

/** A row that is not empty. */
export interface InputRow {
  /** The line in which it begins, or its number in a sheet; counted from 1. */
  readonly line: number;
  /** The cells, without surrounding whitespace. */
  readonly cells: readonly string[];
  /** The indexes of the cells that are merged with one above them, and have its value. */
  readonly merged?: readonly number[];
}

export interface InputTable {
  /** The name of its sheet in a workbook. */
  readonly sheet?: string;
  /** Whether it is on a page with other tables. */
  readonly isOneOfSeveral?: boolean;
  /** The text of a page between the previous table and this one, and below this one if it is the last. */
  readonly prose?: { readonly above: readonly InputRow[]; readonly below: readonly InputRow[] } | undefined;
  /** The rows above the header. */
  readonly titles: readonly InputRow[];
  /** The header row; if no row has a known heading, the first row. */
  readonly header: InputRow;
  readonly rows: Iterable<InputRow>;
  /** The number of its lines. */
  readonly lines: number;
  /** Warnings about how the table was read. */
  readonly remarks?: readonly string[];
}

/** Counts the known headings among the cells of a row; 0 if the row cannot be the header. */
export type HeadingCounter = (cells: readonly string[]) => number;

export interface Head extends Pick<InputTable, 'titles' | 'header'> {
  /** The number of known headings. */
  readonly known: number;
}

/** The header is searched among this many rows. */
export const HEADER_WITHIN = 50;

/**
 * Finds the header among the first rows. A title may be a heading by chance ("Network"), so a row with one known heading is
 * the header only if it is above a column of addresses, or if no row has more.
 */
export function findTableHead(first: readonly InputRow[], count: HeadingCounter): Head {
  const counts = first.map(({ cells }) => count(cells));
  const certain = counts.findIndex(
    (known, at) => known > 1 || (known === 1 && headsAddresses(first[at], first[at + 1])),
  );
  const index = certain === -1 ? Math.max(counts.indexOf(1), 0) : certain;
  return { titles: first.slice(0, index), header: first[index] ?? { line: 1, cells: [] }, known: counts[index] ?? 0 };
}

function headsAddresses(row: InputRow | undefined, next: InputRow | undefined): boolean {
  if (!row || !next || isTitleRow(row)) return false;
  return row.cells.some((cell, at) => /^(?:ip|address)/i.test(cell) && addressIn(next.cells[at]?.split('/')[0] ?? ''));
}

/** Whether a row has only one value, as a title does. */
export function isTitleRow(row: InputRow): boolean {
  return filledCellsOf(row).length < 2;
}

export function filledCellsOf({ cells }: InputRow): string[] {
  return cells.filter((cell) => cell !== '');
}

const SETTING =
  /^(?:(?:ipv[46]|default|primary|secondary) )?(?:subnet|network|cidr|prefix|(?:net)?mask|gateway|gw|router|broadcast|vlan|domain|dns|name ?servers?|ntp|dhcp|reserved|usable|static|range|pool)(?: [a-z]+)? ?\d?:?$/i;

/** Whether a row gives a setting of a network, such as `Gateway, 10.0.1.1`. */
export function isSettingRow(row: InputRow): boolean {
  const [label = '', value] = filledCellsOf(row);
  return value !== undefined && SETTING.test(label);
}

/** Builds a row from raw cells, or returns undefined if all of them are empty. */
export function inputRowOf(line: number, raw: readonly string[]): InputRow | undefined {
  const cells = raw.map(trimmed);
  return cells.some((cell) => cell !== '') ? { line, cells } : undefined;
}

function trimmed(cell: string): string {
  // Text that is copied from a web page may have zero-width spaces and direction marks.
  const text = cell.trim().replace(/^[\u200B\u200E\u200F]+|(?<![\u200B\u200E\u200F])[\u200B\u200E\u200F]+$/g, '');
  // Keep a trailing space that a backslash escapes, as in a list of labels.
  return text.endsWith('\\') ? cell.trimStart().slice(0, text.length + 1) : text;
}
