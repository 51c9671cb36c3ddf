import type { Page } from '../../client/client.ts';
import { isPlaced } from '../../base/net/placement.ts';
import { parseRange } from '../../base/net/range.ts';
import { findsRange, isAddressSearch, readSearch } from '../../base/net/search-text.ts';

/** A named value that can be read from each row, for searching, sorting, and exporting. */
export interface Valued<Row> {
  /** The value's name, usually the same as in the API. It is used in the URL's `sort` parameter and in the header of a CSV file. */
  readonly name: string;
  /** Returns the value without markup, for searching, sorting, and CSV files. */
  readonly value: (row: Row) => string | number | null | undefined;
}

/** The parameters with which a table loads a page of rows. */
export interface RowsRequest {
  /** The values of the filters that are set, keyed by filter name. */
  readonly filters: Readonly<Record<string, string>>;
  /** The name of a column, with a `-` before it for the reverse order. */
  readonly sort: string | undefined;
  readonly cursor: string | undefined;
  readonly limit: number;
}

/** Filters, sorts, and pages a list that the service returns as a whole. */
export function pageOf<Row extends object>(
  all: readonly Row[],
  columns: readonly Valued<Row>[],
  { filters, sort, cursor, limit }: RowsRequest,
): Page<Row> {
  const wanted = Object.entries(filters);
  const found = all.filter((row) => wanted.every(([name, value]) => hasValue(row, columns, name, value)));
  const column = columns.find(({ name }) => name === sort?.replace(/^-/, ''));
  if (column) found.sort((a, b) => compare(column.value(a), column.value(b)) * (sort?.startsWith('-') ? -1 : 1));
  const start = Number(cursor ?? 0);
  const end = start + limit;
  return { rows: found.slice(start, end), next: end < found.length ? String(end) : undefined };
}

/** Whether a row matches one filter. `text` searches all columns; most other filters test the field of the same name. */
function hasValue<Row extends object>(row: Row, columns: readonly Valued<Row>[], name: string, wanted: string) {
  const fields = row as Readonly<Record<string, unknown>>;
  const address = String(fields.cidr ?? fields.ip);
  if (name === 'text') return isFound(columns.map((column) => column.value(row)).join('\n'), address, wanted);

  if (name === 'within' || name === 'containing') {
    const here = parseRange(address);
    const place = parseRange(wanted);
    return here !== undefined && place !== undefined && isPlaced(here, { [name]: place });
  }

  if (name === 'label') {
    const [key = '', value] = wanted.split(/=(.*)/s);
    const labels = (fields.labels ?? {}) as Readonly<Record<string, string>>;
    return Object.hasOwn(labels, key) && (value === undefined || labels[key] === value);
  }

  const values = [fields[name] ?? fields[`${name}s`]].flat().map(String); // a plural field such as `tags` is a list
  return wanted.split(',').some((each) => values.includes(each));
}

/** Whether a search finds a row: by the row's address if it has one, or because the row's text contains every word. */
function isFound(text: string, address: string, wanted: string): boolean {
  const range = parseRange(address);
  const search = range && readSearch(wanted);
  if (search && findsRange(search, range)) return true;
  if (search?.texts.length === 0) return false;

  const searched = (search && isAddressSearch(search) ? text.replaceAll(address, '') : text).toLowerCase();
  const words = wanted.toLowerCase().split(/\s+/);
  return words.every((word) => searched.includes(word));
}

type Value = ReturnType<Valued<never>['value']>;

/** Compares values in natural order, so that `10.0.0.9` comes before `10.0.0.10`. Missing values come first. */
function compare(a: Value, b: Value): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  return String(a ?? '').localeCompare(String(b ?? ''), 'en', { numeric: true });
}
