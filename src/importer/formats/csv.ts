import { type CsvError, parse } from 'csv-parse/sync';
import { PoolError } from '../../base/errors.ts';
import { fileError, lineError } from '../../base/input/file-error.ts';
import { COLUMN_LIMIT, MIB, ROW_LIMIT } from '../../base/input/limits.ts';
import {
  findTableHead,
  HEADER_WITHIN,
  type HeadingCounter,
  type InputRow,
  inputRowOf,
  type InputTable,
} from './table.ts';

const SEPARATORS: readonly string[] = [',', ';', '\t', '|'];
/** The number of characters that are parsed at once, so that the rows of a large file are never all in memory. */
const CHUNK = 16_384;
/** Maximum number of characters in a row. */
const ROW_LENGTH = MIB;

/** Is told of a row that has more cells than the header, each time that the rows are iterated. Unless it throws, the row is skipped. */
export type OnWideRow = (line: number, problem: string) => void;

interface CsvOptions {
  /** The number of the text's first line in its file. */
  readonly firstLine?: number;
  readonly onWideRow?: OnWideRow | undefined;
}

/**
 * Reads a table as spreadsheets write it and people type it: with any usual separator, a line `sep=;`, titles above the header,
 * empty rows, and quotes inside of cells. The rows are parsed while they are iterated.
 *
 * @param text decoded, with \n for line ends
 * @throws PoolError `import_refused` that names the line, also from iterating the rows
 */
export function readCsv(
  text: string,
  file: string,
  count: HeadingCounter,
  { firstLine = 1, onWideRow }: CsvOptions = {},
): InputTable {
  const lines = countLines(text, file, ROW_LENGTH);
  const [declaration = '', declared] = /^"?sep=(.)"?[,;\t]*(?=\n)/i.exec(text) ?? [];
  const body = text.slice(declaration.length);
  const rowsWith = (separator: string): Generator<InputRow, void> => rowsOf(body, file, separator, firstLine);

  // Choose the separator that yields the most known headings, whatever the titles contain.
  const { separator, titles, header } = (declared === undefined ? SEPARATORS : [declared])
    .map((separator) => ({ separator, ...findTableHead(firstRows(rowsWith(separator)), count) }))
    .reduce((best, other) =>
      (other.known - best.known || other.header.cells.length - best.header.cells.length) > 0 ? other : best,
    );
  if (header.cells.length === 0) rowsWith(separator).next(); // throws if the first row is invalid

  function* rows() {
    let width = header.cells.length;
    for (const row of rowsWith(separator)) {
      if (row.line <= header.line) continue;
      if (row.cells.findLastIndex((cell) => cell !== '') >= width) {
        const problem = 'has more cells than the header: put quotes around any cell that contains the separator';
        if (count(row.cells) === 0) {
          if (!onWideRow) throw lineError(file, row.line, problem);
          onWideRow(row.line, problem);
          continue;
        }
        width = row.cells.length; // this row is the header of another table in the same file
      }
      yield row;
    }
  }
  return { titles, header, rows: { [Symbol.iterator]: rows }, lines };
}

/** Counts the lines. @throws PoolError `import_refused` if there are more than {@link ROW_LIMIT}, or a line is longer than `maxLength` */
export function countLines(text: string, file: string, maxLength = Infinity): number {
  let lines = 0;
  for (let from = 0; from < text.length;) {
    const end = text.indexOf('\n', from) + 1 || text.length;
    if (++lines > ROW_LIMIT) throw fileError(file, `has more than the limit of ${ROW_LIMIT} lines: split it`);
    if (end - from > maxLength) throw lineError(file, lines, `is longer than the limit of ${maxLength} characters`);
    from = end;
  }
  return lines;
}

/** The rows before the first error, which may come from trying the wrong separator. */
function firstRows(all: Iterable<InputRow>): InputRow[] {
  const rows: InputRow[] = [];
  try {
    for (const row of all) if (rows.push(row) === HEADER_WITHIN) break;
  } catch (error) {
    if (!(error instanceof PoolError)) throw error;
  }
  return rows;
}

function* rowsOf(text: string, file: string, separator: string, firstLine: number): Generator<InputRow, void> {
  let line = firstLine;
  for (let from = 0; from < text.length;) {
    const { records, end, problem } = parseChunk(text, from, separator);
    for (const record of records) {
      if (record.length > COLUMN_LIMIT) throw lineError(file, line, `has more than the limit of ${COLUMN_LIMIT} cells`);
      const multiline = record.filter((cell) => cell.includes('\n'));
      if (multiline.some((cell) => hasSwallowedRows(cell, separator))) throw lineError(file, line, OPEN_QUOTE);
      const row = inputRowOf(line, record);
      if (row) yield row;
      line += multiline.join('').split('\n').length;
    }
    if (problem !== undefined) throw lineError(file, line, problem);
    from = end;
  }
}

const OPEN_QUOTE = 'has a quote that is not closed: remove it, or write it as "" in a quoted cell';

/** Whether a stray quote at the start of a cell was closed by another one in a later row. */
function hasSwallowedRows(cell: string, separator: string): boolean {
  // The opening quote is still there if the cell continues after its closing quote, because the parser then keeps both quotes.
  if (/^"[^"\n]*\n/.test(cell)) return true;
  return cell
    .split('\n')
    .slice(1)
    .some((line) => line.includes(separator) && /^[\d.]{7,15}$/.test(line.slice(0, line.indexOf(separator))));
}

interface Chunk {
  readonly records: readonly string[][];
  readonly end: number;
  /** The error in the row that follows `records`. */
  readonly problem?: string;
}

/** Parses whole rows. A chunk that ends inside of a quoted cell is extended. */
function parseChunk(text: string, from: number, delimiter: string): Chunk {
  for (let size = CHUNK; ; size *= 4) {
    const end = text.indexOf('\n', from + size) + 1 || text.length;
    const records: string[][] = [];
    try {
      parse(text.slice(from, end), {
        delimiter,
        record_delimiter: '\n',
        ltrim: true,
        relax_quotes: true,
        relax_column_count: true,
        on_record: (record: string[]) => void records.push(record),
      });
      return { records, end };
    } catch (error) {
      const { code, message } = error as CsvError;
      if (code !== 'CSV_QUOTE_NOT_CLOSED') {
        return { records, end, problem: `is not valid CSV: ${message.split(':')[0]}` };
      }
      if (end === text.length || size >= ROW_LENGTH) return { records, end, problem: OPEN_QUOTE };
    }
  }
}
