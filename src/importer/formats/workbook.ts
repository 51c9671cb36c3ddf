import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import readXlsxFile from 'read-excel-file/universal';
import { PoolError } from '../../base/errors.ts';
import { fileError } from '../../base/input/file-error.ts';
import { MIB } from '../../base/input/limits.ts';
import { areaOf, attributeOf, type Merge, mergesOf, normalized, openingTagsOf } from './sheet-xml.ts';
import {
  findTableHead,
  HEADER_WITHIN,
  type HeadingCounter,
  type InputRow,
  inputRowOf,
  type InputTable,
} from './table.ts';

/** Maximum size of the XML in a workbook, which is read as a whole. */
const UNPACKED_BYTES = 100 * MIB;
/** Maximum number of cells, including the empty ones above and to the left of others: the library creates all of them. */
const CELL_LIMIT = 20_000_000;

const FORMULA_WITHOUT_VALUE = /<c( [^<>]*)><f\b[^<>]*>(?:[^<]*<\/f>)?(<v ?\/>|<v><\/v>)?<\/c>/;
const WORKBOOK = 'xl/workbook.xml';

/** The XML files of a workbook, by their paths. */
type Parts = Map<string, string>;

/**
 * Reads the sheets of an .xlsx workbook that have content. A formula gives its saved result.
 *
 * @throws PoolError `import_refused`
 */
export async function readWorkbook(bytes: Uint8Array, file: string, count: HeadingCounter): Promise<InputTable[]> {
  try {
    const parts = unpack(bytes, file);
    refuseUncalculated(parts, file);
    const entries = entriesOf(parts);
    const sheets = await readXlsxFile<string>(repack(parts), { parseNumber: numberAsShown });
    // A sheet that is a chart, a dialog, or a macro has no data.
    // oxlint-disable-next-line typescript/no-useless-default-assignment -- the library's types omit that case
    return sheets.flatMap(({ sheet, data = [] }, at) => {
      const all = data.flatMap((values, index) => inputRowOf(index + 1, values.map(formatCellValue)) ?? []);
      if (all.length === 0) return [];
      const { titles, header } = findTableHead(all.slice(0, HEADER_WITHIN), count);
      const { xml = '', isHidden = false } = entries[at] ?? {};
      const { rows, remarks } = withMerges(all.slice(titles.length + 1), mergesOf(xml), data.length, file);
      if (isHidden) remarks.push('it is hidden, but was read too; to leave it out, choose the other sheets');
      return { sheet, titles, header, rows, lines: data.length, remarks };
    });
  } catch (error) {
    if (error instanceof PoolError) throw error;
    const [, row, column] = /at row (\d+),? col (\d+)/.exec(String(error)) ?? [];
    const where =
      row === undefined ? 'it is damaged or incomplete' : `the cell in row ${row}, column ${column} is damaged`;
    throw fileError(file, `is not a valid .xlsx workbook, because ${where}: save it again, or as CSV`, error);
  }
}

/** Returns the XML and the visibility of each sheet, which the library does not expose, in the library's order. */
function entriesOf(parts: Parts): { readonly xml: string | undefined; readonly isHidden: boolean }[] {
  const relations = openingTagsOf(parts.get('xl/_rels/workbook.xml.rels') ?? '', 'Relationship');
  const targets = new Map(relations.map((tag) => [attributeOf(tag, 'Id'), attributeOf(tag, 'Target')]));
  return openingTagsOf(parts.get(WORKBOOK) ?? '', 'sheet')
    .filter((tag) => attributeOf(tag, 'name'))
    .map((tag) => {
      const target = targets.get(attributeOf(tag, 'id')) ?? '';
      const xml = parts.get(target.startsWith('/') ? target.slice(1) : `xl/${target}`);
      return { xml, isHidden: /hidden/i.test(attributeOf(tag, 'state') ?? '') };
    });
}

/**
 * Copies the value of a merged cell to each of its rows that has other content. If it spans columns, only the first column gets the
 * value, because such a cell is usually a heading or a remark.
 *
 * @param body the rows below the header
 */
function withMerges(body: readonly InputRow[], merges: readonly Merge[], lines: number, file: string) {
  const byLine = new Map(merges.length === 0 ? [] : body.map((row) => [row.line, row]));
  const across: string[] = [];
  let steps = 0;
  for (const { name, top, bottom, left, right } of merges) {
    const { cells = [] } = byLine.get(top + 1) ?? {};
    const value = cells[left] ?? '';
    if (value === '') continue;
    if (right > left && cells.some((cell, index) => cell !== '' && index !== left)) across.push(name);
    for (let line = top + 2; line <= Math.min(bottom + 1, lines); line++) {
      if (++steps > CELL_LIMIT) throw fileError(file, 'has merged cells that overlap: save it again, or as CSV');
      const row = byLine.get(line);
      if (row?.cells[left] === '') {
        byLine.set(line, { line, cells: row.cells.with(left, value), merged: [...(row.merged ?? []), left] });
      }
    }
  }
  const names = across.slice(0, 10).join(', ') + (across.length > 10 ? ', and others' : '');
  return {
    rows: merges.length === 0 ? body : [...byLine.values()],
    remarks: across.length === 0 ? [] : [`the merged cells ${names} count only for their first column`],
  };
}

/** Normalizes a number: programs may store 101 as 101.0 or 1.01E2. Plain digits are kept, because a double could lose precision. */
function numberAsShown(text: string): string {
  return /^\d+$/.test(text) || Number.isNaN(Number(text)) ? text : String(Number(text));
}

function formatCellValue(value: unknown): string {
  if (!(value instanceof Date)) return typeof value === 'string' || typeof value === 'boolean' ? String(value) : '';
  // A workbook has no time zone, and stores a time as a fraction of a day.
  const rounded = new Date(Math.round(value.getTime() / 1000) * 1000);
  return Number.isNaN(rounded.getTime()) ? 'invalid date' : rounded.toISOString().replace(/(?:T00:00:00)?\.000Z$/, '');
}

/** @throws PoolError `import_refused` if it is too large, or another kind of archive */
function unpack(bytes: Uint8Array, file: string): Parts {
  // Some Windows programs write paths with backslashes.
  const pathOf = (name: string) => name.replaceAll('\\', '/');
  const isXml = (name: string) => /\.(?:xml|rels)$/i.test(name);

  const paths: string[] = [];
  let size = 0;
  unzipSync(bytes, {
    filter: ({ name, originalSize }) => {
      paths.push(pathOf(name));
      if (isXml(name)) size += originalSize;
      return false;
    },
  });
  if (!paths.includes(WORKBOOK)) {
    throw fileError(file, 'is a ZIP archive, but not an .xlsx workbook: save it as .xlsx or CSV, or unpack it');
  }
  if (size > UNPACKED_BYTES) {
    throw fileError(file, `is larger than the limit of ${UNPACKED_BYTES / MIB} MiB when unpacked: save it as CSV`);
  }

  const parts: Parts = new Map();
  let area = 0;
  for (const [name, content] of Object.entries(unzipSync(bytes, { filter: (entry) => isXml(entry.name) }))) {
    const text = strFromU8(content);
    // The library recognizes dates that count from 1904 only by "1", but LibreOffice writes "true".
    const xml = /<(?:\w+:)?sheetData\b/.test(text)
      ? normalized(text)
      : text.replace(/\bdate1904=["']true["']/, 'date1904="1"');
    area += areaOf(xml);
    parts.set(pathOf(name), xml);
  }

  if (area > CELL_LIMIT) {
    const remedy = 'delete any cells far below or to the right of the tables, or save it as CSV';
    throw fileError(file, `spans more than the limit of ${CELL_LIMIT} cells: ${remedy}`);
  }
  return parts;
}

/** Scripts write formulas without their results, which the library would read as empty cells. */
function refuseUncalculated(parts: Parts, file: string): void {
  for (const xml of parts.values()) {
    for (const [, attributes = '', emptyValue] of xml.matchAll(new RegExp(FORMULA_WITHOUT_VALUE, 'g'))) {
      if (emptyValue !== undefined && attributes.includes('t="str"')) continue; // the result is an empty text
      const cell = /\br="(\w{1,10})"/.exec(attributes)?.[1] ?? 'of a sheet';
      throw fileError(file, `has a formula without a saved result in the cell ${cell}: open the workbook and save it`);
    }
  }
}

/**
 * Zips the parts without compression. Otherwise the library would unpack a large sheet in a worker, which the console's content
 * security policy forbids.
 */
function repack(parts: Parts): Uint8Array {
  return zipSync(Object.fromEntries([...parts].map(([path, xml]) => [path, strToU8(xml)])), { level: 0 });
}
