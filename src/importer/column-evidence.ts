import { addressesIn, saysNoAddress } from '../input/address-list.ts';
import { type Column, keyOf } from '../input/columns.ts';
import { isPlaceholder } from '../input/placeholder.ts';
import type { Row } from '../input/table.ts';

/** A column, with what its heading and its first values reveal. */
export interface Evidence extends Column {
  /** See {@link wordsOf}. */
  readonly words: string;
  /** One value for each row of the sample. A placeholder such as `n/a` becomes an empty string. */
  readonly values: readonly string[];
}

/** One interpretation of a table: the field of each of some columns. */
export type Reading = readonly (readonly [column: Column, field: string])[];

/** The result of one decision about a table, such as which column has the addresses. */
export interface Verdict {
  /** The possible interpretations. If there is none, the headings decide; if there are several, the user must choose. */
  readonly readings: readonly Reading[];
  readonly warning?: string | undefined;
}

export const AS_HEADINGS_SAY: Verdict = { readings: [] };

export function evidenceOf(column: Column, sample: readonly Row[]): Evidence {
  const cells = sample.map((row) => row.cells[column.index] ?? '');
  const values = cells.map((cell) => (saysNoAddress(cell) || isPlaceholder(cell) ? '' : cell));
  return { ...column, words: wordsOf(column.heading), values };
}

/** A heading as lowercase words: `Guest.IPAddress` is `guest ip address`. */
export function wordsOf(heading: string): string {
  const spaced = heading
    .slice(0, 100)
    .replaceAll(/IP(?:[vV][46]|s\b|(?!MI))|(?<=[a-z]{2})(?=[A-Z])|^VM(?=[A-Z])/g, ' $& ')
    .toLowerCase();
  return spaced.match(/ipv[46]|\p{L}+|\d+/gu)?.join(' ') ?? '';
}

/** Whether the words of a heading announce addresses, as in `Primary IP` or `IP 1`. */
export function namesAddresses(words: string): boolean {
  return (
    /\b(?:ips?|ipv[46]|(?:ip)?add?r(?:ess(?:es?|en)?)?|ansible (?:ssh )?host)\b/.test(words) &&
    !/\b(?:mac|e?mail)\b/.test(words)
  );
}

export function withField(columns: readonly Evidence[], ...fields: string[]): Evidence | undefined {
  return columns.find(({ field = '' }) => fields.includes(field));
}

/** The columns that have no meaning yet. */
export function unreadOf(columns: readonly Evidence[]): Evidence[] {
  return columns.filter(({ field, isChosen, isJudged }) => field === undefined && !isChosen && !isJudged);
}

/** The unread columns that have values and one of these headings, in the order of the headings. */
export function unreadUnder(columns: readonly Evidence[], headings: readonly string[]): Evidence[] {
  const unread = unreadOf(columns).filter((column) => !isEmpty(column));
  return headings.map(keyOf).flatMap((key) => unread.filter(({ heading }) => keyOf(heading) === key));
}

/** Narrows columns by each test in turn, and skips a test that no column passes. */
export function preferring(
  columns: readonly Evidence[],
  ...tests: readonly ((column: Evidence) => boolean)[]
): readonly Evidence[] {
  return tests.reduce((left, test) => (left.some(test) ? left.filter(test) : left), columns);
}

export function isEmpty({ values }: Evidence): boolean {
  return values.every((value) => value === '');
}

/** Whether at least half of the cells that have a value pass a test. An empty column does not. */
export function mostly({ values }: Evidence, test: (value: string, row: number) => boolean): boolean {
  const results = values.flatMap((value, row) => (value === '' ? [] : test(value, row)));
  return results.length > 0 && 2 * results.filter(Boolean).length >= results.length;
}

export function hasAddresses(column: Evidence): boolean {
  return mostly(column, (value) => addressesIn(value).length > 0);
}

/**
 * Whether most of a column's values are shared by different machines. An occasional duplicate is only a mistake in a row.
 *
 * @param machine the column that identifies the machine; without it, each row is a separate machine
 * @param vrf the column of VRFs; equal values in different VRFs do not count as shared
 */
export function repeats(column: Evidence, machine: Evidence | undefined, vrf?: Evidence): boolean {
  const isShared = sharingOf(column, machine, vrf);
  return mostly(column, (_, row) => isShared(row));
}

/** Like {@link repeats}, but every value must be shared. */
export function alwaysRepeats(column: Evidence, machine: Evidence | undefined, vrf?: Evidence): boolean {
  const isShared = sharingOf(column, machine, vrf);
  return column.values.every((value, row) => value === '' || isShared(row));
}

function sharingOf(column: Evidence, machine: Evidence | undefined, vrf?: Evidence): (row: number) => boolean {
  const keyAt = (row: number) => `${vrf?.values[row] ?? ''} ${column.values[row] ?? ''}`;
  const machines = new Map<string, Set<unknown>>();
  for (const row of column.values.keys()) {
    const name = machine?.values[row] ?? row;
    if (name !== '') machines.set(keyAt(row), (machines.get(keyAt(row)) ?? new Set()).add(name));
  }
  return (row) => (machines.get(keyAt(row))?.size ?? 0) > 1;
}

/** Whether two columns mostly name the same thing, as `web1` and `WEB1.example.com` do. */
export function agree(one: Evidence, other: Evidence): boolean {
  const short = (name = '') => name.toLowerCase().replace(/\.[a-z].*/s, '');
  return mostly(one, (value, row) => short(value) === short(other.values[row]));
}
