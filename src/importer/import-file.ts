/*
 * This folder imports a user's file in three steps. `readImportFile` reads it, and returns either an `ExportFile` (ippool's own export)
 * or `FileRows`, the requests with their line numbers. `checkRows` (import-rows.ts) tries the rows in dry runs, and repairs or leaves
 * out those that need not stop the import. `importRows` then sends them. An export skips the repairs.
 *
 * - formats/   turns text and workbooks into tables or static hosts, and reads the spellings of addresses, MACs, and dates.
 * - columns/   decides what the headings and the text around a table mean. inferred-columns.ts chooses among the columns that fit a field,
 *              layout.ts combines the choices into a `TableLayout`, and safeguards.ts limits the harm of a wrong one.
 * - rows/      converts tables (table-rows.ts), static hosts, and JSON into `FileRows`.
 * - checks/    compares the rows with each other and with the service: its networks (known-networks.ts), its refusals (row-check.ts), and
 *              the devices that the import would replace (stored-devices.ts). unused-addresses.ts then finds every other address,
 *              and reservations.ts keeps those from VMs.
 * - requests/  divides rows or an export into requests, sends them, and adds up the outcome.
 */

import { countLines, type OnWideRow } from './formats/csv.ts';
import { CSV_REMEDY, fileError, lineError, reading } from '../base/input/file-error.ts';
import { otherGatewaysIn } from './formats/hosts/other-gateways.ts';
import { passagesOfSheets, passagesOfText } from './formats/whole-text.ts';
import type { TextFormat } from './formats/format.ts';
import { readStaticHosts } from './formats/hosts/read.ts';
import { isObject, readJson } from '../base/input/json.ts';
import { HEADER_WITHIN, type InputTable } from './formats/table.ts';
import { choiceError, isMapped, NO_STRICT_REMEDY } from './columns/choices.ts';
import { type ExportRecord, recordsOfDocument } from './rows/export-records.ts';
import type { FileRows } from './rows/file-rows.ts';
import { rowsOfHosts } from './rows/host-rows.ts';
import { rowsOfJson } from './rows/json-rows.ts';
import { counterOf, isExportHeader, tolerantCounterOf } from './columns/layout.ts';
import { implyChosen } from './checks/missing-networks.ts';
import { joinRvTools } from './rows/rvtools.ts';
import { type ReadOptions, rowsOfTables } from './rows/table-rows.ts';
import { chosenSheets, type FileContent, tablesOf } from './rows/tables.ts';

/** Matches the beginning of a DNS zone: after any comments, a directive or a record. Its tabs would pass for the separators of a table. */
const ZONE = /^(?:[ \t]*(?:;.*)?\n)*(?:\$(?:TTL|ORIGIN)|\S*[ \t]+(?:\d\w*[ \t]+)?IN[ \t]+[A-Z]+)[ \t]/;

/** An export of ippool, which is restored unchanged. */
export interface ExportFile {
  /** Starts at the first record for each call. */
  readonly records: () => AsyncIterable<ExportRecord> | Iterable<ExportRecord>;
}

/** Reads a file of any known format. @throws PoolError `usage`, `import_refused` */
export async function readImportFile(content: FileContent, options: ReadOptions): Promise<ExportFile | FileRows> {
  const { file, choices } = options;
  const source = await reading(file, () => readContent(content, options));
  if (!choices.networks?.length) return source;
  if ('records' in source) throw choiceError('add-network', `cannot be used with ${file}: an export has its networks`);
  implyChosen(source, choices.networks);
  return source;
}

async function readContent(found: FileContent, options: ReadOptions): Promise<ExportFile | FileRows> {
  const { file, choices, warn } = options;
  const content = overridden(found, options);
  if (content.format === 'workbook') return readTables(content, options);

  const { format, text } = content;
  checkText(format, text, options);

  if (format === 'json') {
    if (isMapped(choices)) throw choiceError('map', `needs a table, but ${file} is JSON`);
    const value = readJson(text, file);
    const isExport = isObject(value) && value.format === 'ippool';
    return isExport ? { records: () => recordsOfDocument(value, text, file) } : rowsOfJson(value, text, file, warn);
  }

  countLines(text, file);
  const hosts = readStaticHosts(format, text, file);
  if (!hosts) return readTables(content, options);

  const rows = rowsOfHosts(hosts, otherGatewaysIn(format, text, hosts), options);
  rows.wholeText = passagesOfText(format, text);
  return rows;
}

/** @throws PoolError for a text that cannot be imported, or to which a choice does not apply */
function checkText(format: TextFormat, text: string, { file, purpose, choices }: ReadOptions): void {
  if (choices.sheets.length > 0) throw choiceError('sheet', `needs a workbook, which ${file} is not`);
  if (!/\S/.test(text)) throw fileError(file, 'is empty');
  if (format.endsWith('-leases') || (format === 'dhcpd' && /^(?:lease|ia-\w\w) .*\{/m.test(text))) {
    throw fileError(file, 'is a lease file: report it with ippool observe');
  }
  if (format !== 'table' && choices.vrfs.size > 0) {
    throw choiceError('rename-vrf', `needs a table, which ${file} is not`);
  }

  if (purpose === 'import' && ZONE.test(text.slice(0, 10_000))) throw fileError(file, `is a DNS zone: ${CSV_REMEDY}`);

  // BIND's configuration has the syntax of dhcpd's.
  if (format === 'dhcpd' && !/(?:^|[;{}])[ \t]*(?:host|subnet6?)\s/im.test(text)) {
    throw fileError(file, `has no host or subnet of dhcpd: import the file that has them, or ${CSV_REMEDY}`);
  }
}

async function readTables(content: FileContent, options: ReadOptions): Promise<FileRows> {
  const { file, purpose, choices, warn } = options;
  const wideRows = new Map<number, string>();
  const onWideRow: OnWideRow = (line, problem) => {
    if (choices.isStrict === false) wideRows.set(line, problem);
    else throw lineError(file, line, purpose === 'import' ? `${problem}. ${NO_STRICT_REMEDY}` : problem);
  };

  let count = counterOf(choices.columns);
  let tables = await tablesOf(content, file, count, onWideRow);
  if (purpose === 'import' && tables.every(({ header }) => count(header.cells) === 0)) {
    count = tolerantCounterOf(choices.columns);
    tables = await tablesOf(content, file, count, onWideRow);
  }
  options.onTables?.(tables);

  const chosen = chosenSheets(tables, choices.sheets);
  const skipped = tables.filter((table) => !chosen.includes(table)).map(({ sheet }) => sheet);
  if (choices.sheets.length === 0 && skipped.length > 0) {
    warn(`${file} is an export of RVTools, so only its VMs are imported. Skipped the sheets ${skipped.join(', ')}`);
  }

  const passages =
    content.format === 'workbook' ? passagesOfSheets(chosen, isExported) : passagesOfText(content.format, content.text);
  const rows = await rowsOfTables(joinRvTools(chosen), options, count, passages);
  for (const [line, problem] of wideRows) rows.add('allocations', line, { skipped: `it ${problem}` });

  if (!chosen.every(isExported)) rows.wholeText = passages;
  return rows;
}

/** Whether `ippool export` has written a table of allocations or of networks. */
function isExported({ header }: InputTable): boolean {
  return isExportHeader(header) || ['kind', 'pools', 'cooldown_policy'].every((name) => header.cells.includes(name));
}

/**
 * Applies --format, and corrects a detected format that is really a table. A file named `*.json` whose content is not recognized counts as
 * JSON, so that its syntax error is reported.
 */
function overridden(content: FileContent, { file, choices }: ReadOptions): FileContent {
  if (content.format === 'workbook') return content;
  const { format, text } = content;
  if (choices.format === 'csv') return { format: 'table', text };
  if (choices.format === 'json') return { format: format === 'kea' ? format : 'json', text };
  const lines = text.slice(0, 10_000).split('\n', HEADER_WITHIN);
  const [first = ''] = lines;
  const count = counterOf(choices.columns);
  const headingsIn = (line: string) => count(line.split(/[,;\t]/, 100));
  const hasHeader = headingsIn(first) > 0;
  // A table with a header such as `#,IP,Name` can be mistaken for another format, in which that line would be a comment.
  if (hasHeader && /^#[^ #]/.test(first)) return { format: 'table', text };
  if (format === 'hostsfile' && lines.some((line) => /^(?:#|\/\/)/.test(line) && headingsIn(line) > 0)) {
    return { format: 'table', text };
  }
  // A table's title can look like an Ansible host, and a label like a host variable.
  if (format === 'ansible' && lines.some((line) => headingsIn(line) > 1)) return { format: 'table', text };
  const isBroken = format === 'table' && /\.json$/i.test(file) && !hasHeader;
  return isBroken ? { format: 'json', text } : content;
}
