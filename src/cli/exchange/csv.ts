import { escapeFormula } from '../../api/values/csv-cell.ts';

export async function csvWriter(columns: readonly string[]): Promise<(cells: readonly string[]) => string> {
  const { stringify } = await import('csv-stringify/sync');
  return (cells) => stringify([columns.map((_, i) => escapeFormula(cells[i] ?? ''))]);
}
