// Explains why a file or a table without a known heading is not imported.

import { CSV_REMEDY, fileError } from '../../base/input/file-error.ts';
import { addressesIn } from '../formats/address-list.ts';
import { isDataRow } from '../formats/columns.ts';
import { addressIn, completed, endsIn, hasAddress, networkIn } from '../formats/spelling.ts';
import { type InputTable, isSettingRow, isTitleRow } from '../formats/table.ts';
import type { Passage } from '../formats/whole-text.ts';
import type { Purpose } from '../columns/layout.ts';
import { RANGE_ENDS_REMEDY } from '../columns/range-ends.ts';
import { headingsOf } from './tables.ts';

const REMEDY =
  "add a header, or name the column with --map 'HEADING=ip', or with --map 'HEADING=cidr' if it lists networks";
const NO_HEADER = 'has no header: add a first row that names the columns, such as ip,hostname or cidr,name';
/** Matches a heading, a quotation, or an item of a list in Markdown. */
const MARKED_LINE = /^\s*(?:[-*+>]|#+|\d+\.) /;

export function noColumnError(
  [first]: readonly InputTable[],
  passages: Iterable<Passage>,
  { file, purpose }: { readonly file: string; readonly purpose: Purpose },
): Error {
  if (purpose === 'import' && isProse(passages, first)) {
    return fileError(file, `has no table with a column of addresses: ${CSV_REMEDY}`);
  }
  if (first && lacksHeader(first)) return fileError(file, NO_HEADER);
  return fileError(file, `needs a column ip, address, prefix, or network (${headingsOf(first)}): ${REMEDY}`);
}

/** Whether a table is the text of a YAML or INI file, whose first line matches a known heading by chance, as `network:` does. */
export function isSettingsText({ header, rows: [first] }: InputTable): boolean {
  return /^\[.*\]$|^\S+:$/.test(header.cells.join()) && /^[\w-]+(?::(?:\s|$)|\s*=)/.test(first?.cells[0] ?? '');
}

export function whyIgnored(table: InputTable): string {
  const all = [table.header, ...table.rows];
  if (!all.some(({ cells }) => cells.some(hasAddress))) return 'it has no column of addresses or networks';

  const hasPairs = all.some(({ cells }) => cells.filter((cell) => addressIn(cell)).length > 1);
  const problem = lacksHeader(table) ? NO_HEADER : `contains addresses, but no known heading: ${REMEDY}`;
  return `it ${problem}${hasPairs ? `; ${RANGE_ENDS_REMEDY}` : ''}`;
}

/** Whether a table begins with its data. A title or a setting may have an address too, but then a later row can be the header. */
export function lacksHeader({ header, rows }: InputTable): boolean {
  if (!isDataRow(header.cells)) return false;
  const mayBeTitle = isTitleRow(header) || isSettingRow(header);
  return !mayBeTitle || [...rows].every(({ cells }) => isDataRow(cells));
}

/** Whether --map cannot help, because the addresses are only in sentences, or the file has neither addresses nor columns. */
function isProse(passages: Iterable<Passage>, table: InputTable | undefined): boolean {
  let hasAddresses = false;
  for (const { text } of passages) {
    if (!hasAddress(text)) continue;
    hasAddresses = true;

    const cells = text.replaceAll(/["`*]/g, '').split(/[,;|]/);
    if (!MARKED_LINE.test(text) && cells.some(isAddressCell)) return false;
  }
  return hasAddresses || !table || isTitleRow(table.header);
}

/** Whether a cell has only addresses, a range, or a network. */
function isAddressCell(cell: string): boolean {
  const [first = '', last] = endsIn(cell);
  if (last !== undefined) return addressIn(completed(last, first)) !== undefined;
  return addressesIn(first).length > 0 || networkIn(first) !== undefined;
}
