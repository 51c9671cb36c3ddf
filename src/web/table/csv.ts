import type { Valued } from './rows.ts';

/** Matches a cell that a spreadsheet would run as a formula. A leading apostrophe prevents that, and `ippool import` removes it. */
const FORMULA = /^'*[=+\-@\t\r]/;

/** A line of a CSV file (RFC 4180). */
function lineOf(cells: readonly (string | number | null | undefined)[]): string {
  const quoted = cells.map((cell) => {
    const text = String(cell ?? '');
    const safe = typeof cell === 'string' && FORMULA.test(text) ? `'${text}` : text;
    return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
  });
  return `${quoted.join(',')}\r\n`;
}

export function csvHead(columns: readonly Valued<never>[]): string {
  return lineOf(columns.map(({ name }) => name));
}

export function csvOf<Row>(rows: readonly Row[], columns: readonly Valued<Row>[]): string {
  return rows.map((row) => lineOf(columns.map(({ value }) => value(row)))).join('');
}
