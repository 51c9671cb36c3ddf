// Parses the lease files of Kea; see https://kea.readthedocs.io/en/stable/arm/lfc.html
import { existsSync } from 'node:fs';
import { ColumnReader, headingCounter, matchColumns, type Vocabulary } from '../../importer/formats/columns.ts';
import { readCsv } from '../../importer/formats/csv.ts';
import { lineError } from '../../base/input/file-error.ts';
import { addressAt, type LeaseFileEntry } from './lease.ts';

const FIELDS: Vocabulary = {
  address: [],
  hwaddr: [],
  hostname: [],
  expire: [],
  valid_lifetime: [],
  state: [],
  lease_type: [],
};
/** The `lease_type` of a delegated prefix, which is skipped because it is not an address. */
const PREFIX = '2';
/** The `state` of a free address: expired and reclaimed (2), or released (3). A declined address (1) is in use by an unknown device. */
const FREE: ReadonlySet<string> = new Set(['2', '3']);

/** Returns the files that Kea reads before `file`, in that order. Kea's cleanup moves all leases to them, and starts an empty file. */
export function olderKeaFiles(file: string): string[] {
  if (existsSync(`${file}.completed`)) return [`${file}.completed`];
  return [`${file}.2`, `${file}.1`].filter((each) => existsSync(each));
}

/** Parses a lease file of Kea, for IPv4 or IPv6. @throws PoolError `import_refused` that names the line */
export function parseKea(text: string, file: string): LeaseFileEntry[] {
  // Remove the quotes from a file that Kea wrote, because Kea never quotes a cell: it writes a comma as &#x2c, and leaves quotes unescaped.
  // A different header means that a spreadsheet has saved the file.
  const csv = text.startsWith('address,') ? text.replaceAll('"', '') : text;
  const { header, rows } = readCsv(csv, file, headingCounter(FIELDS, ['address'], []));
  const reader = new ColumnReader(matchColumns(header, FIELDS, [], file));
  return [...rows].flatMap((row) => {
    const { line } = row;
    const { address, hwaddr, hostname, expire = '', valid_lifetime, state = '0', lease_type } = reader.read(row);
    const ip = addressAt(file, line, address);
    if (!/^\d+$/.test(expire)) {
      throw lineError(file, line, `has "${expire}" in the column expire: expected seconds since 1970`);
    }
    // A lifetime of 0 deletes the lease.
    const expiry = Number.parseFloat(valid_lifetime ?? '') === 0 || FREE.has(state) ? 0 : Number(expire);
    return lease_type === PREFIX ? [] : { ip, expiry, mac: hwaddr, hostname: hostname?.replaceAll('&#x2c', ',') };
  });
}
