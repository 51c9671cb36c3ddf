import { lineError, quotedExcerpt } from '../../base/input/file-error.ts';
import { hasAddress, onOneLine } from './spelling.ts';
import type { HeadingCounter, InputRow } from './table.ts';

// Decides what each column of a table means.

/** The fields of a kind of table, each with its alternative headings, best first. Case, spaces, and punctuation are ignored. */
export type Vocabulary = Readonly<Record<string, readonly string[]>>;

/** The user's choice of what a column means. */
export interface ColumnChoice {
  /** A heading, or a position such as `#3`. */
  readonly column: string;
  /** A field, or {@link IGNORE}. */
  readonly field: string;
  /** Set if the meaning was inferred from the column's values, instead of chosen by the user. */
  readonly isJudged?: true;
}

export const IGNORE = 'ignore';

export interface InputColumn {
  /** The position of the column, from 0. */
  readonly index: number;
  /** As in the file; may be empty. */
  readonly heading: string;
  /** The field that the column provides, or undefined if the column is left out. */
  readonly field: string | undefined;
  /** Whether the user chose its meaning. */
  readonly isChosen: boolean;
  /** Whether its meaning was inferred from its values. */
  readonly isJudged: boolean;
}

/** The cells of a row that are not empty, by field. */
export type Fields = Readonly<Partial<Record<string, string>>>;

/** Normalizes a heading for comparison: `IP-Address:` and `ip_address` have the same key. */
export function headingKeyOf(heading: string): string {
  return heading
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '');
}

/** Spells a heading as ippool spells its fields: `Host Name` becomes `host_name`. */
export function asFieldName(heading: string): string {
  return heading.toLowerCase().replaceAll(/[\s-]+/g, '_');
}

/** The heading of a column, or its position if it has none, for messages. */
export function columnTitleOf({ heading, index }: Pick<InputColumn, 'heading' | 'index'>): string {
  return heading || `#${index + 1}`;
}

/** The name by which a choice refers to a column: its heading if that is unique, and otherwise its position. */
export function columnNameOf({ cells }: InputRow, index: number): string {
  const heading = cells[index] ?? '';
  const key = headingKeyOf(heading);
  const isUnique =
    key !== '' && !/^#\d+$/.test(heading) && cells.filter((cell) => headingKeyOf(cell) === key).length === 1;
  return isUnique ? onOneLine(heading) : `#${index + 1}`;
}

/** Whether a choice refers to this column. */
export function isChoiceOf({ column }: ColumnChoice, heading: string, index: number): boolean {
  return /^#\d+$/.test(column)
    ? column === `#${index + 1}`
    : headingKeyOf(column) !== '' && headingKeyOf(column) === headingKeyOf(heading);
}

/** Whether a cell begins with an address. Such a row cannot be the header, not even with --map. */
export function isDataRow(cells: readonly string[]): boolean {
  return cells.some((cell) => /^\d+\.\d+\.\d+\.\d|^[\da-f]{2,4}:[\da-f]{0,4}:/i.test(cell));
}

/**
 * Returns a function that counts the known headings in a row, which is how the header of a table is recognized.
 *
 * @param required a row counts as a header only if it has at least one of these fields
 */
export function headingCounter(
  vocabulary: Vocabulary,
  required: readonly string[],
  choices: readonly ColumnChoice[],
): HeadingCounter {
  const meanings = meaningsOf(vocabulary);
  return (cells) => {
    if (isDataRow(cells)) return 0;
    const fields = cells.flatMap((heading, index) => {
      const choice = choices.find((each) => isChoiceOf(each, heading, index));
      return heading === '' ? [] : (choice?.field ?? meanings.get(headingKeyOf(heading))?.field ?? []);
    });
    return fields.some((field) => required.includes(field)) ? fields.length : 0;
  };
}

/**
 * Assigns each field to the column whose heading matches it best.
 *
 * @throws PoolError `import_refused` if two columns match a field equally well
 */
export function matchColumns(
  { line, cells }: InputRow,
  vocabulary: Vocabulary,
  choices: readonly ColumnChoice[],
  file: string,
): InputColumn[] {
  const meanings = meaningsOf(vocabulary);
  const candidates = cells.map((heading, index) => {
    const choice = choices.find((each) => isChoiceOf(each, heading, index));
    const chosen = choice && Object.hasOwn(vocabulary, choice.field) ? { field: choice.field, rank: -1 } : undefined;
    return { index, heading, choice, meaning: choice ? chosen : meanings.get(headingKeyOf(heading)) };
  });

  const winners = new Map<number, string>();
  for (const field of Object.keys(vocabulary)) {
    const [best, next] = candidates
      .flatMap(({ meaning, ...column }) => (meaning?.field === field ? { ...column, rank: meaning.rank } : []))
      .sort((a, b) => a.rank - b.rank);
    if (best && next?.rank === best.rank) {
      const both = `${quotedExcerpt(best.heading)} (#${best.index + 1}) and ${quotedExcerpt(next.heading)} (#${next.index + 1})`;
      const remedy = `remove one, or add --map '#${next.index + 1}=${IGNORE}'`;
      throw lineError(file, line, `has two columns for ${field}, ${both}: ${remedy}`);
    }
    if (best) winners.set(best.index, field);
  }

  return candidates.map(({ index, heading, choice }) => ({
    index,
    heading,
    field: winners.get(index),
    isChosen: !choice?.isJudged && (winners.has(index) ? choice !== undefined : choice?.field === IGNORE),
    isJudged: choice?.isJudged === true,
  }));
}

/** Reads rows by their columns, and notices which columns are left out. */
export class ColumnReader {
  readonly #columns: readonly InputColumn[];
  /** The indexes of the unused columns that have content. A column without a heading causes a warning only if it has content. */
  readonly #filled = new Set<number>();
  readonly #withAddresses = new Set<number>();

  constructor(columns: readonly InputColumn[]) {
    this.#columns = columns;
  }

  /** Returns the fields of a row. It returns none if all would come from merged cells above, because the row is then a continuation. */
  read({ cells, merged }: InputRow): Fields {
    const fields: Record<string, string> = {};
    cells.forEach((cell, index) => {
      if (cell === '') return;
      const field = this.#columns[index]?.field;
      if (field !== undefined) {
        fields[field] = cell;
      } else {
        this.#filled.add(index);
        if (!this.#withAddresses.has(index) && hasAddress(cell)) this.#withAddresses.add(index);
      }
    });
    const inherited = merged?.filter((index) => this.#columns[index]?.field !== undefined).length;
    return inherited === Object.keys(fields).length ? {} : fields;
  }

  /** The names of the columns that were left out of the rows so far, and whose meaning is unknown. */
  get ignored(): string[] {
    return this.#columns
      .filter(({ field, isChosen, isJudged }) => field === undefined && !isChosen && !isJudged)
      .filter(({ heading, index }) => heading !== '' || this.#filled.has(index))
      .map((column) => asFieldName(columnTitleOf(column)));
  }

  /** The columns that contain addresses but were left out, except those that the user chose to ignore. */
  get ignoredAddresses(): InputColumn[] {
    return this.#columns.filter(({ index, isChosen }) => this.#withAddresses.has(index) && !isChosen);
  }
}

function meaningsOf(vocabulary: Vocabulary): Map<string, { field: string; rank: number }> {
  return new Map(
    Object.entries(vocabulary).flatMap(([field, others]) =>
      [field, ...others].map((heading, rank) => [headingKeyOf(heading), { field, rank }] as const),
    ),
  );
}
