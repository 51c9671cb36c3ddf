import { addressesIn, saysNoAddress } from '../formats/address-list.ts';
import { headingKeyOf, type InputColumn } from '../formats/columns.ts';
import { isPlaceholder } from '../formats/placeholder.ts';
import type { InputRow } from '../formats/table.ts';

/** A column, with what its heading and its first values reveal. */
export interface ColumnEvidence extends InputColumn {
  /** See {@link headingWordsOf}. */
  readonly words: string;
  /** One value for each row of the sample. A placeholder such as `n/a` becomes an empty string. */
  readonly values: readonly string[];
}

/** One interpretation of a table: the field of each of some columns. */
export type TableReading = readonly (readonly [column: InputColumn, field: string])[];

/** The result of one decision about a table, such as which column has the addresses. */
export interface Verdict {
  /** The possible interpretations. If there is none, the headings decide; if there are several, the user must choose. */
  readonly readings: readonly TableReading[];
  readonly warning?: string | undefined;
}

export const AS_HEADINGS_SAY: Verdict = { readings: [] };

export function evidenceOf(column: InputColumn, sample: readonly InputRow[]): ColumnEvidence {
  const cells = sample.map((row) => row.cells[column.index] ?? '');
  const values = cells.map((cell) => (saysNoAddress(cell) || isPlaceholder(cell) ? '' : cell));
  return { ...column, words: headingWordsOf(column.heading), values };
}

/** A heading as lowercase words: `Guest.IPAddress` is `guest ip address`. */
export function headingWordsOf(heading: string): string {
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

export function withField(columns: readonly ColumnEvidence[], ...fields: string[]): ColumnEvidence | undefined {
  return columns.find(({ field = '' }) => fields.includes(field));
}

/** The columns that have no meaning yet. */
export function unreadOf(columns: readonly ColumnEvidence[]): ColumnEvidence[] {
  return columns.filter(({ field, isChosen, isJudged }) => field === undefined && !isChosen && !isJudged);
}

/** The unread columns that have values and one of these headings, in the order of the headings. */
export function unreadUnder(columns: readonly ColumnEvidence[], headings: readonly string[]): ColumnEvidence[] {
  const unread = unreadOf(columns).filter((column) => !isEmptyColumn(column));
  return headings.map(headingKeyOf).flatMap((key) => unread.filter(({ heading }) => headingKeyOf(heading) === key));
}

/** Narrows columns by each test in turn, and skips a test that no column passes. */
export function preferring(
  columns: readonly ColumnEvidence[],
  ...tests: readonly ((column: ColumnEvidence) => boolean)[]
): readonly ColumnEvidence[] {
  return tests.reduce((left, test) => (left.some(test) ? left.filter(test) : left), columns);
}

export function isEmptyColumn({ values }: ColumnEvidence): boolean {
  return values.every((value) => value === '');
}

/** Whether at least half of the cells that have a value pass a test. An empty column does not. */
export function mostly({ values }: ColumnEvidence, test: (value: string, row: number) => boolean): boolean {
  const results = values.flatMap((value, row) => (value === '' ? [] : test(value, row)));
  return results.length > 0 && 2 * results.filter(Boolean).length >= results.length;
}

export function hasAddresses(column: ColumnEvidence): boolean {
  return mostly(column, (value) => addressesIn(value).length > 0);
}

/**
 * Whether at least half of a column's values are shared by different machines. An occasional duplicate is only a mistake in a row.
 *
 * @param machine the column that identifies the machine; without it, each row is a separate machine
 * @param vrf the column of VRFs; equal values in different VRFs do not count as shared
 */
export function repeats(column: ColumnEvidence, machine: ColumnEvidence | undefined, vrf?: ColumnEvidence): boolean {
  const isShared = sharingOf(column, machine, vrf);
  return mostly(column, (_, row) => isShared(row));
}

/** Like {@link repeats}, but every value must be shared. */
export function alwaysRepeats(
  column: ColumnEvidence,
  machine: ColumnEvidence | undefined,
  vrf?: ColumnEvidence,
): boolean {
  const isShared = sharingOf(column, machine, vrf);
  return column.values.every((value, row) => value === '' || isShared(row));
}

function sharingOf(
  column: ColumnEvidence,
  machine: ColumnEvidence | undefined,
  vrf?: ColumnEvidence,
): (row: number) => boolean {
  const keyAt = (row: number) => `${vrf?.values[row] ?? ''} ${column.values[row] ?? ''}`;
  const machines = new Map<string, Set<unknown>>();
  for (const row of column.values.keys()) {
    const name = machine?.values[row] ?? row;
    if (name !== '') machines.set(keyAt(row), (machines.get(keyAt(row)) ?? new Set()).add(name));
  }
  return (row) => (machines.get(keyAt(row))?.size ?? 0) > 1;
}

/** Whether two columns mostly name the same thing, as `web1` and `WEB1.example.com` do. */
export function agree(one: ColumnEvidence, other: ColumnEvidence): boolean {
  const short = (name = '') => name.toLowerCase().replace(/\.[a-z].*/s, '');
  return mostly(one, (value, row) => short(value) === short(other.values[row]));
}
