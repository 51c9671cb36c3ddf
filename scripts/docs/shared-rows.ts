/** A row becomes common if this many sections, on more than one page, have it. */
const MIN_COMMON_USES = 9;
/** A section repeats fewer rows than this, because following a link would cost the reader more. */
const MIN_BORROWED_ROWS = 3;

/** The cells of a row in a table of flags or fields. */
export type Row = readonly string[];

interface Section<Subject> {
  readonly subject: Subject;
  readonly page: string;
  readonly rows: readonly Row[];
}

/** Where the rows of one section are described. */
interface Placement<Subject> {
  readonly own: readonly Row[];
  readonly common: readonly Row[];
  readonly borrowed: readonly { readonly from: Subject; readonly rows: readonly Row[] }[];
}

/**
 * Decides where each flag or field is described: in the table of common rows, in an earlier section, or in the section that has it.
 * Rows are shared only if all their cells are equal.
 */
export class SharedRows<Subject> {
  readonly common: readonly Row[];
  readonly #placements = new Map<Subject, Placement<Subject>>();

  /**
   * @param sections in reading order
   * @param nameOf how a section names a row that is described elsewhere
   * @param isSecondary whether a row is secondary to its section, as a header is. Such a row is common as soon as two sections have it.
   */
  constructor(
    sections: readonly Section<Subject>[],
    nameOf: (row: Row) => string,
    isSecondary: (row: Row) => boolean = () => false,
  ) {
    this.common = commonRows(sections, nameOf, isSecondary);
    for (const { subject, rows } of sections) this.#placements.set(subject, this.#place(rows));
  }

  of(subject: Subject): Placement<Subject> {
    const placement = this.#placements.get(subject);
    if (!placement) throw new Error('The subject belongs to no section');
    return placement;
  }

  #place(rows: readonly Row[]): Placement<Subject> {
    const borrowed = [];
    let own = without(rows, this.common);
    for (;;) {
      const best = this.#largestOverlap(own);
      if (!best) return { own, common: rows.filter((row) => has(this.common, row)), borrowed };
      borrowed.push(best);
      own = without(own, best.rows);
    }
  }

  #largestOverlap(rows: readonly Row[]): Placement<Subject>['borrowed'][number] | undefined {
    return Array.from(this.#placements, ([from, { own }]) => ({ from, rows: rows.filter((row) => has(own, row)) }))
      .filter((overlap) => overlap.rows.length >= MIN_BORROWED_ROWS)
      .toSorted((a, b) => b.rows.length - a.rows.length)[0];
  }
}

/** If a name has several frequent meanings, only the most frequent becomes common, so that the name identifies its row. */
function commonRows(
  sections: readonly Section<unknown>[],
  nameOf: (row: Row) => string,
  isSecondary: (row: Row) => boolean,
): Row[] {
  const uses = new Map<string, { row: Row; pages: string[] }>();
  for (const { page, rows } of sections) {
    for (const row of rows) uses.set(keyOf(row), { row, pages: [...(uses.get(keyOf(row))?.pages ?? []), page] });
  }
  return [...uses.values()]
    .filter(({ row, pages }) =>
      isSecondary(row) ? pages.length > 1 : pages.length >= MIN_COMMON_USES && new Set(pages).size > 1,
    )
    .toSorted((a, b) => b.pages.length - a.pages.length)
    .map(({ row }) => row)
    .filter((row, index, all) => all.findIndex((other) => nameOf(other) === nameOf(row)) === index);
}

const keyOf = (row: Row) => row.join('\n');
const has = (rows: readonly Row[], row: Row) => rows.some((other) => keyOf(other) === keyOf(row));
const without = (rows: readonly Row[], others: readonly Row[]) => rows.filter((row) => !has(others, row));
