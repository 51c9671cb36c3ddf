import type { CsvError } from 'csv-parse';
import { escapeFormula } from '../../api/csv-cell.ts';
import { PoolError } from '../../errors.ts';

export interface CsvRow {
  /** Where it begins, counted from 1. */
  readonly line: number;
  /** By the names of the first line, in lower case with _ for blanks. An empty cell is not there. */
  readonly cells: Readonly<Record<string, string>>;
}

interface Parsed {
  readonly record: readonly string[];
  readonly raw: string;
  readonly info: { readonly lines: number };
}

/** A title, or a line of totals, may stand above the names of the columns. */
const HEAD_WITHIN = 10;

/**
 * Reads a CSV file as spreadsheets write it: with commas, semicolons, or tabs, a line `sep=;`, empty cells and rows at the end,
 * or a title above the names of the columns.
 *
 * @param isHead whether names of columns are those of a known file; by default, the first line has them
 * @throws PoolError `import_refused` that names the line
 */
export async function readCsv(
  text: string,
  file: string,
  isHead: (columns: readonly string[]) => boolean = () => true,
): Promise<{ columns: string[]; rows: CsvRow[] }> {
  const records = (await parseCsv(text, file)).filter(({ record }) => record.some((cell) => cell.trim() !== ''));
  const heads = records.slice(0, HEAD_WITHIN).map(({ record }) => columnsOf(record));
  const found = Math.max(heads.findIndex(isHead), 0);
  const columns = heads[found] ?? [];
  const rows = records.slice(found + 1).map((parsed) => rowOf(parsed, columns, file));
  return { columns, rows };
}

async function parseCsv(text: string, file: string): Promise<readonly Parsed[]> {
  const { parse } = await import('csv-parse/sync');
  // The parser counts a \r\n between quotes as two lines.
  const lines = text.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const [declaration, declared] = /^"?sep=(.)"?(?=\n)/i.exec(lines) ?? [''];
  try {
    return parse(lines.slice(declaration.length), {
      info: true,
      raw: true,
      skip_empty_lines: true,
      relax_column_count: true,
      record_delimiter: '\n',
      delimiter: declared ?? delimiterOf(lines),
    }) as unknown as Parsed[];
  } catch (error) {
    const { message } = error as CsvError;
    throw new PoolError('import_refused', `${file} is not valid CSV: ${message}`, { field: 'FILE' }, error);
  }
}

function columnsOf(record: readonly string[]): string[] {
  return record.map((name) =>
    name
      .trim()
      .toLowerCase()
      .replaceAll(/[\s-]+/g, '_'),
  );
}

function rowOf({ record, raw, info }: Parsed, columns: readonly string[], file: string): CsvRow {
  // info.lines is that of the record's end; raw has the empty lines before it too.
  const line = info.lines - (raw.replaceAll(/^\n+|\n$/g, '').split('\n').length - 1);
  if (record.slice(columns.length).some((cell) => cell.trim() !== '')) {
    const text = `${file}: line ${line} has more cells than the header: put quotes around any cell that contains the separator`;
    throw new PoolError('import_refused', text, { field: 'FILE', line });
  }
  const cells = columns.map((name, i) => [name, record[i] ?? ''] as const).filter(([, cell]) => cell.trim() !== '');
  return { line, cells: Object.fromEntries(cells) };
}

export async function csvWriter(columns: readonly string[]): Promise<(cells: readonly string[]) => string> {
  const { stringify } = await import('csv-stringify/sync');
  return (cells) => stringify([columns.map((_, i) => escapeFormula(cells[i] ?? ''))]);
}

/** The separator that occurs most often in the first line, quoted texts aside. */
function delimiterOf(text: string): string {
  const [head = ''] = text
    .replaceAll(/"[^"]*"/g, '')
    .trimStart()
    .split('\n', 1);
  const counts = [',', ';', '\t'].map((delimiter) => ({ delimiter, count: head.split(delimiter).length }));
  return counts.reduce((most, each) => (each.count > most.count ? each : most)).delimiter;
}
