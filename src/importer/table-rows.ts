import { ColumnReader, type Fields, keyOf } from '../input/columns.ts';
import { fileError } from '../input/file-error.ts';
import type { Row, Table } from '../input/table.ts';
import type { Warn } from '../input/decode.ts';
import type { Progress } from './progress.ts';
import { AddressRows } from './address-rows.ts';
import { valuesOf } from './cells.ts';
import { FileRows } from './file-rows.ts';
import { VrfNames } from './foreign-names.ts';
import {
  counterOf,
  FIELDS,
  guessedFieldsOf,
  isAddressHeader,
  type Layout,
  layoutOf,
  possibleOwnerOf,
  type Purpose,
} from './layout.ts';
import { convertNetworks } from './network-rows.ts';
import type { ReadChoices } from './choices.ts';
import { checkChoices, headingsOf, nameOf, warnOfUnused } from './tables.ts';
import { type TitledNetwork, titledNetworkOf } from './titled-network.ts';

export interface ReadOptions {
  readonly file: string;
  readonly purpose: Purpose;
  readonly choices: ReadChoices;
  readonly warn: Warn;
  /** Starts to show the progress through a number of lines. */
  readonly progress?: (lines: number) => Promise<Progress>;
  /** Learns of all tables of the file, before any is interpreted. */
  readonly onTables?: (tables: readonly Table[]) => void;
  /** Learns how each header is understood. */
  readonly onLayout?: (table: Table, header: Row, layout: Layout) => void;
}

/** Reads the networks and allocations of tables. @throws PoolError `import_refused`, `usage` */
export async function rowsOfTables(tables: readonly Table[], options: ReadOptions): Promise<FileRows> {
  const { file, choices, warn } = options;
  checkChoices(choices.columns, tables, FIELDS);
  const count = counterOf(choices.columns);
  const known = tables.filter(({ header }) => count(header.cells) > 0);
  if (known.length === 0) {
    const remedy = "add a header, or name the column with --map 'HEADING=ip'";
    throw fileError(
      file,
      `needs a column ip, address, prefix, network, or vm_id (${headingsOf(tables[0])}): ${remedy}`,
    );
  }
  for (const table of tables)
    if (count(table.header.cells) === 0)
      warn(`Ignored ${nameOf(table, file)}: it has no column of addresses or networks`);
  const rows = new FileRows();
  rows.isForeign = true;
  const vrfs = new VrfNames(file, choices.vrfs, warn);
  let offset = 0;
  for (const table of known) {
    if (table.sheet !== undefined) rows.beginSheet(table.sheet, offset);
    const progress = await options.progress?.(table.lines);
    let section = startSection(
      { table, header: table.header, titled: titledNetworkOf(table), offset, rows, vrfs },
      options,
    );
    const sections = [section];
    try {
      for (const row of table.rows) {
        if (isAddressHeader(row, count) && !isSame(row, section.header)) {
          section = startSection({ table, header: row, titled: section.titled(), offset, rows, vrfs }, options);
          sections.push(section);
        } else section.add(row);
        progress?.advance(1);
      }
    } finally {
      progress?.stop();
    }
    for (const { finish } of sections) finish();
    offset += table.lines;
  }
  return rows;
}

interface Reading {
  readonly table: Table;
  readonly header: Row;
  /** The network of the last title or heading. */
  readonly titled: TitledNetwork | undefined;
  /** The number of lines in earlier tables. */
  readonly offset: number;
  readonly rows: FileRows;
  readonly vrfs: VrfNames;
}

/** The rows below one header. A sheet may have several, such as a list of subnets above a list of addresses. */
interface Section {
  readonly header: Row;
  readonly titled: () => TitledNetwork | undefined;
  readonly add: (row: Row) => void;
  /** Adds the networks, which depend on each other, and prints the warnings. */
  readonly finish: () => void;
}

function startSection({ table, header, titled, offset, rows, vrfs }: Reading, options: ReadOptions): Section {
  const { purpose, choices, warn } = options;
  const file = nameOf(table, options.file);
  const layout = layoutOf(header, choices.columns, purpose, file);
  options.onLayout?.(table, header, layout);
  rows.isForeign &&= layout.isForeign;
  for (const field of guessedFieldsOf(layout)) rows.guessed.add(field);
  const reader = new ColumnReader(layout.columns);
  const addresses = new AddressRows({
    ...{ file, layout, choices, vrfs, titled },
    imply: (network) => rows.imply({ ...network, line: offset + network.line }),
  });
  const networks: { line: number; values: Fields }[] = [];
  const add = (row: Row) => {
    const line = offset + row.line;
    const values = valuesOf(reader.read(row), layout);
    const skipped = whyNoData(row, header, values);
    if (skipped !== undefined) rows.add(layout.list, line, { skipped });
    else if (layout.list === 'networks') networks.push({ line, values });
    else rows.add('allocations', line, addresses.convert(values, row.line));
  };
  const finish = () => {
    for (const { line, row } of convertNetworks(networks, layout, vrfs)) rows.add('networks', line, row);
    const isLater = header !== table.header;
    if (isLater) warn(`${file}: took line ${header.line} for the header of another table`);
    warnOfUnused(isLater ? { ...table, titles: [] } : table, reader.ignored, warn);
    const owner = possibleOwnerOf(layout);
    if (owner !== undefined) warn(`If the column ${owner} has the IDs of VMs, add --map '${owner}=vm_id'`);
    addresses.warnOfRows(warn);
  };
  return { header, titled: () => addresses.titled, add, finish };
}

/** Recognizes the rows that a sheet has for its readers. */
function whyNoData(row: Row, header: Row, values: Fields): string | undefined {
  if (Object.keys(values).length === 0) return 'it has no value in a known column';
  if (isSame(row, header)) return 'it repeats the header';
  const [first = '', ...others] = row.cells;
  const isTotal = /^(?:Grand )?Total:?$/.test(first) && others.every((cell) => /^\d*$/.test(cell));
  return isTotal ? 'it is a total' : undefined;
}

function isSame({ cells }: Row, header: Row): boolean {
  return header.cells.every((heading, index) => {
    const cell = cells[index] ?? '';
    return cell.length === heading.length && keyOf(cell) === keyOf(heading);
  });
}
