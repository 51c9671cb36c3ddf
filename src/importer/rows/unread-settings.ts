// Collects the columns that are not imported, but may describe a network. They improve the reservations and the advice, and change no row.

import type { Cidr } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { endsBelowDynamic } from '../columns/bands.ts';
import { cidrOf, FREE, saysInUse } from '../columns/cells.ts';
import { evidenceOf, repeats } from '../columns/column-evidence.ts';
import type { TableLayout } from '../columns/layout.ts';
import { OF_ROUTER, RANGE_END, RANGE_START, saysAny } from '../columns/range-ends.ts';
import { networkOfRow } from '../columns/safeguards.ts';
import { mentionsOf } from '../columns/titled-network.ts';
import { isRange } from '../formats/mentions.ts';
import { addressesIn } from '../formats/address-list.ts';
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
export function noteSkippedTable(
  rows: FileRows,
  table: Pick<InputTable, 'header' | 'rows'>,
  offset: number,
  isDynamic: boolean,
): void {
  const columns = matchColumns(table.header, {}, [], '').filter((column) => mayDescribeNetwork(column, []));
  for (const { line, cells } of table.rows) {
    for (const column of columns) {
      const range = parseRange(addressIn(cells[column.index] ?? '') ?? '');
      const label = isDynamic ? 'DHCP' : [...cells, column.heading].join('\t');
      if (range) rows.unreadSettings.push({ line: offset + line, range, text: column.heading, label, column });
    }
  }
}

/** Collects such a table among the titles of a sheet, which are all rows above the first known heading. */
export function noteTableInTitles(rows: FileRows, titles: readonly InputRow[], offset: number): void {
  const at = titles.findIndex(({ cells }) => cells.slice(1).some((cell) => saysAny(cell, RANGE_END)));
  const header = titles[at];
  if (!header) return;
  noteSkippedTable(rows, { header, rows: titles.slice(at + 1) }, offset, endsBelowDynamic(titles.slice(0, at)));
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
  network: Cidr | undefined,
): void {
  // A cell such as `DHCP` under `Assignment` speaks of the row's ranges. The network's name, such as `VMs`, does not.
  const remarks = cells.filter((cell) => saysInUse([cell]) && !hasAddress(cell));
  for (const column of columns) {
    const { heading, index, field } = column;
    const cell = cells[index] ?? '';
    // The ends of a range may be listed in one cell, or stand in two cells below a merged heading.
    const isMerged = columns.some((next) => next.index === index + 1 && next.heading === '');
    const listed = addressesIn(isMerged ? `${cell} ${cells[index + 1]}` : cell);
    const words = [heading, ...(listed.length === 2 ? listed : [cell]), ...remarks];
    const found = mentionsOf([{ line, cells: words }], network ? [{ cidr: network }] : []);
    const text = words.join(' ');
    if (found.length === 0 && network) {
      for (const range of numberedRangesIn(cell, column, network)) found.push({ line, range, text, label: text });
    }

    // Single addresses are left to the search of the whole text, unless they are abbreviated. In a description, `.15` may be a version.
    const isShort = !hasAddress(cell) && field !== 'description';
    const wanted = found.filter((each) => isShort || isRange(each));
    rows.mention(wanted.map((each) => ({ ...each, gateway: undefined })));

    const range = parseRange(addressIn(cell) ?? '') ?? (isShort ? found[0]?.range : undefined);
    if (range) rows.unreadSettings.push({ line, range, text: heading, label: text, column });
  }
}

function numberedRangesIn(cell: string, column: InputColumn, cidr: Cidr): Range[] {
  // Under any other heading, `100-199` may be ports or VLANs.
  if (!namesRange(column) && !/^[.:]/.test(cell)) return [];
  return cell.split(/[,;\n]/).flatMap((part) => rangeIn(part, cidr) ?? []);
}

function namesRange({ heading }: InputColumn): boolean {
  return saysInUse([heading]) || saysAny(heading, /\b(?:range|pool)/);
}
