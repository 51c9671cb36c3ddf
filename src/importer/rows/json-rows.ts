import { fromProxmoxIpam } from '../../api/values/proxmox-row.ts';
import { fileError, quotedExcerpt } from '../../base/input/file-error.ts';
import { isObject, linesOfItems } from '../../base/input/json.ts';
import { ROW_LIMIT } from '../../base/input/limits.ts';
import { addressIn } from '../formats/spelling.ts';
import { passagesOfText } from '../formats/whole-text.ts';
import { fromEarlierExport, isEarlierExport, lacksRangeLengths } from './earlier-exports.ts';
import { FileRows } from './file-rows.ts';
import { ADDRESS_FIELDS } from '../columns/vocabulary.ts';

const MEMBERS = ['networks', 'allocations'] as const;

/**
 * Reads `{"networks":[…],"allocations":[…]}`, or a list of allocations alone. The service warns of unknown fields in rows.
 *
 * @param value the parsed `text`
 * @throws PoolError `import_refused`
 */
export function rowsOfJson(value: unknown, text: string, file: string, warn: (text: string) => void): FileRows {
  // The API of Proxmox VE wraps its lists in `data`.
  const bare = isObject(value) && Object.keys(value).length === 1 && Array.isArray(value.data) ? value.data : value;
  const lists = Array.isArray(bare) ? { allocations: bare } : bare;
  if (!isObject(lists) || !MEMBERS.some((name) => Array.isArray(lists[name]))) {
    throw fileError(file, 'has neither a list "networks" nor a list "allocations"');
  }
  const unknown = Object.keys(lists).find((name) => !MEMBERS.some((known) => known === name));
  if (unknown !== undefined) throw fileError(file, `has the unknown field ${JSON.stringify(unknown)}`);

  const [networks = [], allocations = []] = MEMBERS.map((name): readonly unknown[] => {
    const list = lists[name] ?? [];
    if (!Array.isArray(list)) throw fileError(file, `has a field ${name} that is not a list`);
    if (list.length > ROW_LIMIT) throw fileError(file, `has more than the limit of ${ROW_LIMIT} ${name}: split it`);
    return name === 'allocations' ? list.map(fromProxmoxIpam) : list;
  });

  if (allocations.length > 0 && lacksRangeLengths(networks, allocations)) {
    warn(
      `${file} looks like an early journal export, which has only the first address of each range. ` +
        'If you allocated ranges, export the data folder again with ippool export --db DIR, and import that file',
    );
  }
  for (const name of unreadAddressesOf(allocations)) {
    warn(
      `${file}: the field ${quotedExcerpt(name)} contains addresses, which are not imported. If they are in use, give each its own row`,
    );
  }

  const lines = linesOfItems(text);
  const rows = new FileRows();
  rows.hasOwnFormat = true;
  if (!isEarlierExport(networks)) rows.wholeText = passagesOfText('json', text);
  networks.forEach((row, index) => rows.networks.add(lines.get('networks')?.[index] ?? 1, row));
  const starts = lines.get(Array.isArray(value) ? '' : 'allocations') ?? lines.get('data');
  fromEarlierExport(networks, allocations).forEach((row, index) => rows.allocations.add(starts?.[index] ?? 1, row));
  return rows;
}

/** Returns the names of unknown fields that contain an address other than `ip`. */
function unreadAddressesOf(allocations: readonly unknown[]): Set<string> {
  const names = new Set<string>();
  for (const row of allocations) {
    if (!isObject(row) || row.ip === undefined) continue;
    for (const [name, value] of Object.entries(row)) {
      if (name === 'host' || Object.hasOwn(ADDRESS_FIELDS, name) || value === row.ip) continue;
      if (typeof value === 'string' && addressIn(value) !== undefined) names.add(name);
    }
  }
  return names;
}
