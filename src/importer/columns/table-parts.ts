// Divides the rows of a sheet into its tables, each with its titles and its header.

import { headingKeyOf } from '../formats/columns.ts';
import { addressesWithin } from '../formats/spelling.ts';
import {
  filledCellsOf,
  HEADER_WITHIN,
  type HeadingCounter,
  type InputRow,
  type InputTable,
  isSettingRow,
  isTitleRow,
} from '../formats/table.ts';
import { parseAddress } from '../../base/net/address.ts';
import { contains } from '../../base/net/cidr.ts';
import { headingWordsOf, namesAddresses } from './column-evidence.ts';
import { SAMPLE_ROWS, type TableSample } from './inferred-columns.ts';
import { counterOf, IP_HEADINGS, isAddressHeader, type RowInContext } from './layout.ts';
import { titledNetworksOf } from './titled-network.ts';

/** The rows between two tables that describe the network of the second. */
type Titles = Pick<InputTable, 'titles'>;

/** The beginning of each section of a table, followed by all of its rows. */
export function* partsOf(table: InputTable, count: HeadingCounter): Generator<TableSample | Titles | InputRow> {
  let { header } = table;
  /** The parts buffered for the section's sample; undefined once the section's beginning has been yielded. */
  let buffer: (Titles | InputRow)[] | undefined = [];
  const begin = (parts: readonly (Titles | InputRow)[]) => [
    { header, sample: parts.filter((part) => 'cells' in part) },
    ...parts,
  ];

  for (const part of withTitles(table, count)) {
    const isHeader = 'header' in part && !repeatsHeader(part.header, header);
    if (buffer && (isHeader || buffer.length === SAMPLE_ROWS)) {
      yield* begin(buffer);
      buffer = undefined;
    }

    const plain = 'header' in part ? part.header : part;
    if (isHeader) {
      header = part.header;
      buffer = [];
    } else if (buffer) {
      buffer.push(plain);
    } else {
      yield plain;
    }
  }
  if (buffer) yield* begin(buffer);
}

/** Tells the headers and their titles apart from the other rows. Rows that resemble titles are data unless a header follows them. */
function* withTitles(table: InputTable, count: HeadingCounter): Generator<{ header: InputRow } | Titles | InputRow> {
  let { header } = table;
  let titles: InputRow[] = [];
  for (const context of withNeighbors(table)) {
    const { previous, row } = context;
    if (isAddressHeader(context, count) && !(previous === header && hasWordsForAddress(row, header))) {
      if (titles.length > 0) yield* withHostsApart(titles.splice(0), header);
      header = row;
      yield { header };
    } else if (titles.length > 0 && titles.length < HEADER_WITHIN && continuesTitles(row)) {
      titles.push(row);
    } else {
      yield* titles;
      titles = previous !== header && beginsTitles(row, previous) ? [row] : [];
      if (titles.length === 0) yield row;
    }
  }
  yield* titles;
}

/** Whether the row directly below a header resembles another header only by words in place of its address, as in `modem, Public IP`. */
function hasWordsForAddress(row: InputRow, header: InputRow): boolean {
  const saysAddress = ({ cells }: InputRow, index: number) => namesAddresses(headingWordsOf(cells[index] ?? ''));
  const column = header.cells.findIndex((_, index) => saysAddress(header, index) && saysAddress(row, index));
  if (column === -1 || isTitleRow(header)) return false;

  // The name of a machine, such as `gateway`, may be a known heading by chance.
  const name = isSettingRow(row) ? filledCellsOf(row)[0] : undefined;
  const others = row.cells.filter((cell, index) => index !== column && cell !== name);
  return counterOf([])(['ip', ...others]) === 1;
}

/** A row such as `dns1, 10.0.1.2` below `Name, IP` may be a setting or a host. It counts as a host, so that no VM gets its address. */
function withHostsApart(rows: readonly InputRow[], header: InputRow): (Titles | InputRow)[] {
  const networks = titledNetworksOf(rows);
  const column = header.cells.findIndex((heading) => IP_HEADINGS.has(headingKeyOf(heading)));
  const isHost = (row: InputRow) => {
    if (!isSettingRow(row)) return false;
    const address = parseAddress(addressesWithin(row.cells[column] ?? '')[0] ?? '');
    return address !== undefined && networks.some(({ cidr }) => address.value !== cidr.base && contains(cidr, address));
  };
  const titles = rows.filter((row) => !isHost(row));
  return [...(titles.length > 0 ? [{ titles }] : []), ...rows.filter(isHost)];
}

function* withNeighbors({ header, rows }: InputTable): Generator<RowInContext> {
  let previous = header;
  let row: InputRow | undefined;
  for (const next of rows) {
    if (row) yield { previous, row, next };
    previous = row ?? header;
    row = next;
  }
  if (row) yield { previous, row, next: undefined };
}

/** Whether a row among the data may be the first title of another table, because it names a network. */
function beginsTitles(row: InputRow, previous: InputRow): boolean {
  const [first = '', second] = filledCellsOf(row);
  const isHeading =
    second === undefined
      ? first.includes(' ') && /\p{L}/u.test(first)
      : row.line > previous.line + 1 && isSettingRow(row);
  return isHeading && titledNetworksOf([row]).length > 0;
}

/** Whether a row may be a further title: a setting such as `Gateway, 10.0.1.1`, or a sentence. */
function continuesTitles(row: InputRow): boolean {
  const [first = '', second] = filledCellsOf(row);
  return second === undefined ? /^#*\s*\p{L}\S* /u.test(first) : isSettingRow(row);
}

export function repeatsHeader({ cells }: InputRow, header: InputRow): boolean {
  return header.cells.every((heading, index) => {
    const cell = cells[index] ?? '';
    return cell.length === heading.length && headingKeyOf(cell) === headingKeyOf(heading);
  });
}
