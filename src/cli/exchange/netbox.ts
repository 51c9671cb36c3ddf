import type { BulkItem, NetworkRequest } from '../../client/client.ts';
import { tagsOf } from './columns.ts';
import type { CsvRow } from './csv.ts';

// NetBox's exports of prefixes and IP addresses: "CSV format" and "All data (CSV)", whose columns are address or "IP Address",
// prefix, vrf, tenant, status, role, dns_name, description, tags, and more. An address has the prefix length of its network.

const ADDRESS = ['address', 'ip_address'] as const;
/** Columns of tables that people make; see headings.ts. */
const OWN = /^(?:ip|vm_?id|network)$/;
/** The columns that are read here. */
export const NETBOX_COLUMNS: ReadonlySet<string> = new Set([
  ...[...ADDRESS, 'prefix', 'vrf', 'tenant', 'status', 'role', 'dns_name', 'description', 'tags'],
  ...['virtual_machine', 'vm', 'nic', 'interface', 'mac', 'mac_address'],
]);
/** What tables of NetBox show for nothing. */
const NOTHING = /^(?:\u2014|\u2013|-|none|null)$/i;

/** A row as a request, with what could not be taken as it is; or why it is left out. */
export type NetBoxRow<T> = { readonly item: T; readonly changes: readonly string[] } | { readonly skipped: string };

export type NetBoxKind = 'addresses' | 'prefixes';

/** What a file of NetBox lists; undefined: it is not one. */
export function netBoxKindOf(columns: readonly string[]): NetBoxKind | undefined {
  if (columns.some((name) => OWN.test(name))) return undefined;
  if (ADDRESS.some((name) => columns.includes(name))) return 'addresses';
  return columns.includes('prefix') ? 'prefixes' : undefined;
}

/** The network that contains the address may be in the VRF of the row, or in the only one that has it. */
export function addressOf({ cells }: CsvRow): NetBoxRow<BulkItem> {
  const cell = reader(cells);
  const status = cell('status')?.toLowerCase();
  if (status === 'deprecated') return { skipped: 'it is deprecated' };
  const { tags, changes } = tagsFrom(cell, status === 'reserved' ? ['reserved'] : []);
  const item = {
    ip: (cell(...ADDRESS) ?? '').replace(/\/\d{1,3}$/, ''),
    vrf: vrfOf(cell),
    vm_id: cell('virtual_machine', 'vm'),
    nic: cell('nic', 'interface'),
    mac: cell('mac', 'mac_address'),
    hostname: cell('dns_name')?.replace(/\.$/, ''),
    description: cell('description'),
    tags,
  };
  return { item: defined(item), changes };
}

export function prefixOf({ cells }: CsvRow): NetBoxRow<NetworkRequest> {
  const cell = reader(cells);
  const status = cell('status')?.toLowerCase();
  if (status === 'container')
    return { skipped: 'it is a container: only networks that provide addresses are imported' };
  if (status === 'deprecated') return { skipped: 'it is deprecated' };
  const { tags, changes } = tagsFrom(cell, []);
  const item = { cidr: cell('prefix') ?? '', vrf: vrfOf(cell), description: cell('description'), tags };
  return { item: defined(item), changes };
}

type Cell = (...names: readonly string[]) => string | undefined;

function reader(cells: Readonly<Record<string, string>>): Cell {
  return (...names) => {
    const texts = names.map((name) => cells[name]?.trim());
    return texts.find((text) => text !== undefined && text !== '' && !NOTHING.test(text));
  };
}

function vrfOf(cell: Cell): string | undefined {
  const vrf = cell('vrf');
  return vrf === undefined || /^global$/i.test(vrf) ? undefined : asTag(vrf).replaceAll(/[:/=@]/g, '-');
}

/** Role and tenant become tags. What a tag cannot contain becomes a hyphen, which is a change unless it is a blank. */
function tagsFrom(cell: Cell, more: readonly string[]): { tags: string[] | undefined; changes: string[] } {
  const [role, tenant] = [cell('role'), cell('tenant')];
  const texts = [
    ...(tagsOf(cell('tags')) ?? []),
    ...(role === undefined ? [] : [`role:${role}`]),
    ...(tenant === undefined ? [] : [`tenant:${tenant}`]),
    ...more,
  ];
  const tags = texts.map(asTag).filter((tag) => tag !== '');
  const changes = texts.flatMap((text) => {
    const tag = asTag(text);
    return tag === text.trim().replaceAll(/\s+/g, '-') ? [] : [`${text} becomes the tag ${tag}`];
  });
  return { tags: tags.length === 0 ? undefined : [...new Set(tags)], changes };
}

function asTag(text: string): string {
  return text
    .replaceAll(/[^A-Za-z0-9._:/=@-]+/g, '-')
    .slice(0, 64)
    .replace(/^[^A-Za-z0-9]+/, '')
    .replace(/[^A-Za-z0-9]+$/, '');
}

function defined<T extends object>(item: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(item).filter(([, value]) => value !== undefined)) as never;
}
