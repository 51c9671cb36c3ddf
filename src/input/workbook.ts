import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import readXlsxFile from 'read-excel-file/universal';
import { PoolError } from '../errors.ts';
import { fileError } from './file-error.ts';
import { MIB } from './limits.ts';
import { HEADER_WITHIN, type HeadingCounter, headOf, rowOf, type Table } from './table.ts';

/** Maximum size of the XML in a workbook, which is read as a whole. */
const UNPACKED_BYTES = 100 * MIB;
/** Maximum number of cells, including the empty ones above and to the left of others: the library creates all of them. */
const CELL_LIMIT = 20_000_000;

const FORMULA_WITHOUT_VALUE = /<c( [^<>]*)><f\b[^<>]*>(?:[^<]*<\/f>)?(<v ?\/>|<v><\/v>)?<\/c>/;
const ERROR_TYPE = /(<c [^<>]*)\bt="e"/;

type Parts = readonly { readonly path: string; readonly xml: string }[];

/**
 * Reads the sheets of an .xlsx workbook that have content. A formula gives its saved result.
 *
 * @throws PoolError `import_refused`
 */
export async function readWorkbook(bytes: Uint8Array, file: string, count: HeadingCounter): Promise<Table[]> {
  try {
    const parts = unpack(bytes, file);
    refuseUncalculated(parts, file);
    const sheets = await readXlsxFile<string>(repack(parts), { parseNumber: numberAsShown });
    return sheets.flatMap(({ sheet, data }) => {
      const all = data.flatMap((values, index) => rowOf(index + 1, values.map(textOf)) ?? []);
      const { titles, header } = headOf(all.slice(0, HEADER_WITHIN), count);
      return all.length === 0 ? [] : { sheet, titles, header, rows: all.slice(titles.length + 1), lines: data.length };
    });
  } catch (error) {
    if (error instanceof PoolError) throw error;
    throw fileError(
      file,
      `is not a valid .xlsx workbook (${(error as Error).message}): save it again, or as CSV`,
      error,
    );
  }
}

/** Programs store 101 as 101.0 or 1.01E2, too. Digits alone stay as they are, because a double could change them. */
function numberAsShown(text: string): string {
  return /^\d+$/.test(text) || Number.isNaN(Number(text)) ? text : String(Number(text));
}

function textOf(value: unknown): string {
  if (!(value instanceof Date)) return typeof value === 'string' || typeof value === 'boolean' ? String(value) : '';
  // A workbook has no time zone, and stores a time as a fraction of a day.
  const rounded = new Date(Math.round(value.getTime() / 1000) * 1000);
  return Number.isNaN(rounded.getTime()) ? 'invalid date' : rounded.toISOString().replace(/(?:T00:00:00)?\.000Z$/, '');
}

/** The XML files of a workbook, by their paths. @throws PoolError `import_refused` if it is too large */
function unpack(bytes: Uint8Array, file: string): Parts {
  const sizes = new Map<string, number>();
  unzipSync(bytes, {
    filter: ({ name, originalSize }) => {
      if (/\.(?:xml|rels)$/i.test(name)) sizes.set(name, (sizes.get(name) ?? 0) + originalSize);
      return false;
    },
  });
  if (!sizes.has('xl/workbook.xml'))
    throw fileError(file, 'is a ZIP archive, but not an .xlsx workbook: save it as .xlsx or CSV');
  if ([...sizes.values()].reduce((sum, size) => sum + size, 0) > UNPACKED_BYTES)
    throw fileError(file, `is larger than the limit of ${UNPACKED_BYTES / MIB} MiB when unpacked: save it as CSV`);
  const files = unzipSync(bytes, { filter: ({ name }) => sizes.has(name) });
  const parts = Object.entries(files).map(([path, content]) => ({ path, xml: strFromU8(content) }));
  if (parts.reduce((sum, { xml }) => sum + areaOf(xml), 0) > CELL_LIMIT) {
    const remedy = 'delete any cells far below or to the right of the tables, or save it as CSV';
    throw fileError(file, `spans more than the limit of ${CELL_LIMIT} cells: ${remedy}`);
  }
  return parts;
}

/** Scripts write formulas without their results, which the library would read as empty cells. */
function refuseUncalculated(parts: Parts, file: string): void {
  for (const { xml } of parts) {
    for (const [, attributes = '', emptyValue] of xml.matchAll(new RegExp(FORMULA_WITHOUT_VALUE, 'g'))) {
      if (emptyValue !== undefined && attributes.includes('t="str"')) continue; // the result is an empty text
      const cell = /\br="(\w{1,10})"/.exec(attributes)?.[1] ?? 'of a sheet';
      throw fileError(file, `has a formula without a saved result in the cell ${cell}: open the workbook and save it`);
    }
  }
}

/**
 * The workbook as the library needs it. It would read an error such as #REF! as an empty cell, and unpack a large compressed sheet
 * in a worker, which the console's content security policy forbids.
 */
function repack(parts: Parts): Uint8Array {
  const files = parts.map(
    ({ path, xml }) => [path, strToU8(xml.replaceAll(new RegExp(ERROR_TYPE, 'g'), '$1t="str"'))] as const,
  );
  return zipSync(Object.fromEntries(files), { level: 0 });
}

/** The number of cells from A1 to the last row and column that have a value. */
function areaOf(xml: string): number {
  let [rows, columns, area] = [0, 0, 0];
  for (const [tag, letters = '', row] of xml.matchAll(/\sr=["']([A-Z]{0,9})(\d+)["'][^<>]{0,200}>/g)) {
    rows = Math.max(rows, Number(row));
    if (letters === '' || tag.endsWith('/>')) continue;
    const column = letters.split('').reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - 64, 0);
    columns = Math.max(columns, column);
    area = rows * columns;
  }
  return Math.max(area, rows);
}
