/**
 * Matches a cell that a spreadsheet would run as a formula. A cell with apostrophes before such a character is escaped too, so that
 * removing one apostrophe always restores the original text.
 */
const FORMULA = /^'*[=+\-@\t\r]/;
const GUARDED = /^'+[=+\-@\t\r]/;

export function escapeFormula(cell: string): string {
  return FORMULA.test(cell) ? `'${cell}` : cell;
}

export function unescapeFormula(cell: string): string {
  return GUARDED.test(cell) ? cell.slice(1) : cell;
}
