// Collects the columns that are not imported, but may describe a network. They improve the reservations and the advice, and change no row.

import type { Cidr } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { cidrOf, FREE, saysInUse } from '../columns/cells.ts';
import { evidenceOf, repeats } from '../columns/column-evidence.ts';
import type { TableLayout } from '../columns/layout.ts';
import { OF_ROUTER, RANGE_END, RANGE_START, saysAny } from '../columns/range-ends.ts';
import { networkOfRow } from '../columns/safeguards.ts';
import { mentionsOf } from '../columns/titled-network.ts';
import { type Fields, type InputColumn, matchColumns } from '../formats/columns.ts';
import { addressIn, hasAddress, networkIn, rangeIn } from '../formats/spelling.ts';
import type { InputRow, InputTable } from '../formats/table.ts';
import type { FileRows } from './file-rows.ts';

/** Takes a row whose line counts from the start of the file, and the network of the title above it. */
type CollectSettings = (values: Fields, row: InputRow, titled: Cidr | undefined) => void;

/** Returns the function to call with each row below a header, or undefined if no column may describe a network. */
export function settingsCollector(
  rows: FileRows,
  { list, columns: all }: TableLayout,
  sample: readonly InputRow[],
): CollectSettings | undefined {
  const columns = all.filter((column) =>
    list === 'networks'
      ? column.field === undefined || column.field === 'description'
      : column.field === undefined && mayDescribeNetwork(column, sample),
  );
  if (columns.length === 0) return undefined;

  const hasGateway = all.some(({ field }) => field === 'gateway');
  for (const column of columns) {
    const isTaken = column.isChosen || saysAny(column.heading, RANGE_START, RANGE_END);
    if (!hasGateway && !isTaken) rows.possibleGatewayColumns.add(column);
  }

  const seen = new Set<string>();
  return (values, row, titled) => {
    const network = networkIn(cidrOf({ ...values, cidr: networkOfRow(values) }) ?? '') ?? titled;
    // A list of machines repeats the same settings in each row.
    const key = [network?.base, ...columns.map(({ index }) => row.cells[index])].join();
    if (seen.has(key) || FREE.test(values.status ?? '')) return;
    seen.add(key);
    noteSettings(rows, row, columns, network);
  };
}

/** Collects the columns of a table without a known heading, such as `Pool, Start, End`. It may list anything, so only the headings count. */
export function noteSkippedTable(rows: FileRows, table: InputTable, offset: number): void {
  const columns = matchColumns(table.header, {}, [], '').filter((column) => mayDescribeNetwork(column, []));
  for (const { line, cells } of table.rows) noteSettings(rows, { line: offset + line, cells }, columns);
}

/** Whether a column in a list of machines may describe their network, by its heading or because the machines share its values. */
function mayDescribeNetwork(column: InputColumn, sample: readonly InputRow[]): boolean {
  const isNamed = saysAny(column.heading, RANGE_START, RANGE_END, OF_ROUTER) || namesRange(column);
  return isNamed || repeats(evidenceOf(column, sample), undefined);
}

/** @param network completes abbreviations such as `.100-.199` */
function noteSettings(
  rows: FileRows,
  { line, cells }: InputRow,
  columns: readonly InputColumn[],
  network?: Cidr,
): void {
  for (const column of columns) {
    const cell = cells[column.index] ?? '';
    const found = network && !hasAddress(cell) ? abbreviationsIn(cell, column, network) : [];
    // In a description, a single `.15` may be any number, such as a version.
    const short = found.filter(({ first, last }) => column.field !== 'description' || first !== last);
    for (const range of short) rows.mentions.push({ line, range, text: `${column.heading} ${cell}` });

    const range = parseRange(addressIn(cell) ?? '') ?? short[0];
    if (range) rows.unreadSettings.push({ line, range, text: column.heading, column });
  }
}

function abbreviationsIn(cell: string, column: InputColumn, cidr: Cidr): Range[] {
  const dotted = mentionsOf([{ line: 0, cells: [cell] }], [{ cidr }]).map(({ range }) => range);
  // Under any other heading, `100-199` may be ports or VLANs.
  if (dotted.length > 0 || !(namesRange(column) || /^[.:]/.test(cell))) return dotted;
  return cell.split(/[,;\n]/).flatMap((part) => rangeIn(part, cidr) ?? []);
}

function namesRange({ heading }: InputColumn): boolean {
  return saysInUse([heading]) || saysAny(heading, /\b(?:range|pool)/);
}
