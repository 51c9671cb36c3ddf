import { PoolError } from '../../errors.ts';
import { itemOf } from './columns.ts';
import { type CsvRow, readCsv } from './csv.ts';
import { fromEarlierExport } from './earlier-exports.ts';
import type { ListName } from './export-file.ts';
import { headingsOf, ownNameOf, plainHeadings } from './headings.ts';
import { linesOfItems, readJson } from './json.ts';
import { addressOf, NETBOX_COLUMNS, netBoxKindOf, prefixOf } from './netbox.ts';
import { hasNetworks, NETWORK_COLUMNS, networkOf } from './network-columns.ts';
import type { RowNote } from './totals.ts';

/** The rows of a file as requests, and the line in which each begins. */
export interface Rows {
  readonly networks: readonly unknown[];
  readonly allocations: readonly unknown[];
  readonly lines: Readonly<Record<'networks' | 'allocations', readonly number[]>>;
  readonly leftOut: readonly RowNote[];
  readonly changed: readonly RowNote[];
  readonly isForeign: boolean;
  /** Columns without effect. */
  readonly ignored: readonly string[];
}

/** A row needs one of these. */
const COLUMNS: ReadonlySet<string | undefined> = new Set(['ip', 'prefix', 'network', 'cidr', 'vm_id']);
const MEMBERS = ['networks', 'allocations'] as const;
/** Of addresses that nobody has. Any other status, such as `active`, is of one in use. */
const FREE: ReadonlySet<string> = new Set(['released', 'expired', 'deprecated', 'free', 'available', 'unused']);

/**
 * Reads networks and allocations: our own CSV or JSON, or NetBox's CSV of prefixes or IP addresses.
 *
 * @throws PoolError `import_refused` when the file contains none of that
 */
export async function readRows(text: string, file: string, format: 'csv' | 'json'): Promise<Rows> {
  if (text.trim() === '') throw fileError(file, 'is empty');
  return format === 'csv' ? rowsOfCsv(text, file) : rowsOfJson(text, file);
}

async function rowsOfCsv(text: string, file: string): Promise<Rows> {
  const isHead = (columns: readonly string[]) => columns.some((name) => COLUMNS.has(ownNameOf(name)));
  const { columns, rows } = await readCsv(text, file, isHead);
  if (!isHead(columns)) {
    throw fileError(
      file,
      `needs a column ip, address, prefix, network, or vm_id (found: ${columns.join(', ').slice(0, 200)})`,
    );
  }
  const kind = netBoxKindOf(columns);
  const isOfNetworks = hasNetworks(columns);
  const list = kind === 'prefixes' || isOfNetworks ? 'networks' : 'allocations';
  const { cellsOf, ignored, misspelled } = isOfNetworks ? plainHeadings(columns, NETWORK_COLUMNS) : headingsOf(columns);
  if (misspelled && kind === undefined) {
    const { column, suggestion } = misspelled;
    throw fileError(file, `has the unknown column ${column} (did you mean ${suggestion}?)`);
  }
  const ownRow = (row: CsvRow) =>
    isOfNetworks ? { item: networkOf(cellsOf(row)), changes: [] } : requestOf(cellsOf(row));
  const convert = kind === 'prefixes' ? prefixOf : kind === 'addresses' ? addressOf : ownRow;
  const [items, lines, leftOut, changed]: [unknown[], number[], RowNote[], RowNote[]] = [[], [], [], []];
  for (const row of rows) {
    const { line } = row;
    const converted = convert(row);
    if ('skipped' in converted) {
      leftOut.push({ list, line, reason: converted.skipped });
      continue;
    }
    items.push(converted.item);
    lines.push(line);
    for (const reason of converted.changes) changed.push({ list, line, reason });
  }
  const none = { networks: [], allocations: [] };
  return {
    ...{ ...none, [list]: items },
    lines: { ...none, [list]: lines },
    leftOut,
    changed,
    isForeign: kind !== undefined,
    ignored: kind === undefined ? ignored : columns.filter((name) => name !== '' && !NETBOX_COLUMNS.has(name)),
  };
}

function requestOf(cells: Readonly<Record<string, string>>) {
  const status = cells.status?.trim().toLowerCase() ?? '';
  return FREE.has(status) ? { skipped: `it is ${status}` } : { item: itemOf(cells), changes: [] };
}

/** `{"networks":[…],"allocations":[…]}`, or a list of allocations alone. */
function rowsOfJson(text: string, file: string): Rows {
  const value = readJson(text, file);
  const isList = Array.isArray(value);
  const lists = (isList ? { allocations: value } : value) as Partial<Record<ListName, unknown>> | null;
  const isObject = typeof lists === 'object' && lists !== null;
  if (!isObject || !MEMBERS.some((name) => Array.isArray(lists[name]))) {
    throw fileError(file, 'has neither a list "networks" nor a list "allocations"');
  }
  const unknown = Object.keys(lists).find((name) => !MEMBERS.some((known) => known === name));
  if (unknown !== undefined) throw fileError(file, `has the unknown field ${JSON.stringify(unknown)}`);
  const [networks, allocations] = MEMBERS.map((name) => {
    const list = lists[name] ?? [];
    if (Array.isArray(list)) return list as unknown[];
    throw fileError(file, `has a field ${name} that is not a list`);
  }) as [unknown[], unknown[]];
  const lines = linesOfItems(text);
  return {
    networks,
    allocations: fromEarlierExport(networks, allocations),
    lines: { networks: lines.get('networks') ?? [], allocations: lines.get(isList ? '' : 'allocations') ?? [] },
    leftOut: [],
    changed: [],
    isForeign: false,
    ignored: [], // the service warns of those in JSON
  };
}

function fileError(file: string, why: string): PoolError {
  return new PoolError('import_refused', `${file} ${why}: nothing was changed`, { field: 'FILE' });
}
