import { METADATA_FIELDS, type MetadataField } from '../../api/metadata/metadata-fields.ts';
import type { ListedNetwork } from '../../client/client.ts';
import type { Fields } from '../formats/columns.ts';
import { readJson } from '../../base/input/json.ts';
import { formatMetadata, parseMetadata } from '../../api/metadata/metadata-text.ts';
import { flagOf, parseWholeNumber } from './cells.ts';

// Converts networks and containers with all their settings to and from CSV rows, which `export --networks` writes and `import` reads.

/** How a setting is written in a cell. An empty cell means the default. */
type Kind = 'text' | 'whole' | 'flag' | 'list' | 'json';

const SETTINGS: Readonly<Record<string, Kind>> = {
  kind: 'text',
  cidr: 'text',
  vrf: 'text',
  name: 'text',
  description: 'text',
  tags: 'list',
  gateway: 'text',
  strategy: 'text',
  ranges: 'list',
  excluded: 'list',
  pools: 'json',
  status: 'text',
  unique_mac: 'flag',
  cooldown_seconds: 'whole',
  cooldown_policy: 'text',
  sticky_seconds: 'whole',
  max_addresses: 'whole',
  max_prefixes: 'whole',
  special: 'flag',
};
/** The column of `subnet_length`. In other programs' files, that heading would mean the length of the network's own prefix. */
const SUBNET_LENGTH = 'vm_subnet_length';
const METADATA: Readonly<Record<string, MetadataField>> = METADATA_FIELDS;

export const NETWORK_COLUMNS: readonly string[] = [...Object.keys(SETTINGS), ...Object.keys(METADATA), SUBNET_LENGTH];

export function cellsOfNetwork(network: ListedNetwork): string[] {
  const values = { ...network, gateway: network.gateway ?? 'none', [SUBNET_LENGTH]: network.subnet_length } as Readonly<
    Record<string, unknown>
  >;
  return NETWORK_COLUMNS.map((name) => {
    const value = values[name];
    const field = METADATA[name];
    if (field) return formatMetadata(field.kind, value);
    if (value === undefined || value === null || value === false) return '';
    // A container has no periods, although the API shows them as 0.
    if (value === 0 && network.kind === 'container') return '';
    if (!Array.isArray(value)) return typeof value === 'string' ? value : JSON.stringify(value);
    return SETTINGS[name] === 'json' ? JSON.stringify(value) : value.join(',');
  });
}

/** Converts a row to a request. A value that cannot be parsed is passed on unchanged, so that the service explains the error. */
export function networkOf(cells: Fields): Readonly<Record<string, unknown>> {
  const values = NETWORK_COLUMNS.flatMap((name): (readonly [string, unknown])[] => {
    const text = cells[name];
    if (text === undefined) return [];
    if (name === SUBNET_LENGTH) return [['subnet_length', parseWholeNumber(text) ?? text] as const];
    const field = METADATA[name];
    const kind = field?.kind === 'whole' || field?.kind === 'flag' ? field.kind : SETTINGS[name];
    const value = field && !kind ? parseMetadata(field, text) : parse(kind, text);
    return [[name, value ?? text] as const];
  });
  return Object.fromEntries(values);
}

/** Parses a cell of the given kind. An invalid value yields undefined or the unchanged text. */
function parse(kind: Kind | undefined, text: string): unknown {
  switch (kind) {
    case 'whole':
      return parseWholeNumber(text);
    case 'flag':
      return flagOf(text);
    case 'list':
      return text.split(',').map((item) => item.trim());
    case 'json':
      try {
        return readJson(text, 'cell');
      } catch {
        return undefined;
      }
    default:
      return text;
  }
}
