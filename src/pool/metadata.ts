import { PoolError } from '../errors.ts';
import { changeLabels, countMarks, type LabelsChange, MAX_MARK_LABELS } from '../marks.ts';

/** What describes a network or container, and what its guests get. Absent: not set. The rules are in api/metadata-fields.ts. */
export interface Metadata extends GuestMetadata {
  readonly role?: string;
  readonly purpose?: string;
  readonly environment?: string;
  readonly tier?: string;
  readonly region?: string;
  readonly site?: string;
  readonly platform?: string;
  readonly owner?: string;
  readonly account?: string;
  readonly vlan?: number;
  /** Includes ippool's marks, which only marks.ts reads and writes. */
  readonly labels?: Readonly<Record<string, string>>;
  /** By address, the only MAC that may use it; see decide/fixed-macs.ts. */
  readonly fixed_macs?: Readonly<Record<string, string>>;
}

/** The settings that a VM gets together with an address. */
export interface GuestMetadata {
  readonly dns_servers?: readonly string[];
  readonly domain?: string;
  readonly mtu?: number;
  readonly routes?: readonly Route[];
  /** The gateway may lie outside the network. */
  readonly gateway_on_link?: boolean;
  /** Guests get a /32 or /128, and reach even their neighbors through the gateway. */
  readonly point_to_point?: boolean;
  readonly search_domains?: readonly string[];
  readonly ntp_servers?: readonly string[];
  readonly dhcp_lease_seconds?: number;
  readonly boot_server?: string;
  /** For BIOS, and for UEFI unless `boot_file_uefi` is set. */
  readonly boot_file?: string;
  readonly boot_file_uefi?: string;
}

const GUEST_FIELDS = [
  'dns_servers',
  'domain',
  'mtu',
  'routes',
  'gateway_on_link',
  'point_to_point',
  'search_domains',
  'ntp_servers',
  'dhcp_lease_seconds',
  'boot_server',
  'boot_file',
  'boot_file_uefi',
] as const satisfies readonly (keyof GuestMetadata)[];

export function guestMetadataOf(meta: Metadata = {}): GuestMetadata {
  const picked: Record<string, unknown> = {};
  for (const name of GUEST_FIELDS) if (meta[name] !== undefined) picked[name] = meta[name];
  return picked;
}

/** The metadata of one allocation. */
export interface AllocationMetadata extends Pick<Metadata, 'role' | 'purpose' | 'environment' | 'labels'> {
  /** Its network gives the VM its default route. */
  readonly primary?: boolean;
  /** Further DNS names in the domain of its network. */
  readonly aliases?: readonly string[];
  /** The name in its PTR record, which may be in any domain. */
  readonly ptr?: string;
}

type AnyMetadata = Metadata & AllocationMetadata;

export interface Route {
  /** A CIDR. */
  readonly to: string;
  /** An address. */
  readonly via: string;
}

/** The addresses that VMs get as their routers and servers, as text. */
export function announcedBy({
  dns_servers = [],
  ntp_servers = [],
  boot_server,
  routes = [],
}: Metadata = {}): readonly string[] {
  return [...dns_servers, ...ntp_servers, ...(boot_server ? [boot_server] : []), ...routes.map(({ via }) => via)];
}

/** Metadata as requested. Undefined: unchanged; null or false: removed. */
export type MetadataChange = {
  readonly [Field in keyof AnyMetadata]?: AnyMetadata[Field] | null | undefined;
} & LabelsChange;

/**
 * The metadata after a change, with its fields in one order, so that equal metadata has equal text.
 * It keeps the marks that the change does not name.
 *
 * @returns undefined when nothing is set
 */
export function changeMetadata(before: AnyMetadata | undefined, change?: MetadataChange): AnyMetadata | undefined {
  if (!before && !change) return undefined;
  const { labels, marks, ...others } = change ?? {};
  const after: Record<string, unknown> = { ...before };
  for (const [field, value] of Object.entries(others)) if (value !== undefined) after[field] = sorted(value);
  if (labels !== undefined || marks) after.labels = sorted(labelsAfter(before, { labels, marks }));
  const fields = Object.entries(after).filter(([, value]) => !isNothing(value));
  return fields.length === 0 ? undefined : Object.fromEntries(fields.sort(byName));
}

/** @throws PoolError `invalid_request` if the change adds too many marks */
function labelsAfter(before: AnyMetadata | undefined, change: LabelsChange): Metadata['labels'] {
  const labels = changeLabels(before, change);
  const count = countMarks({ labels });
  if (count <= MAX_MARK_LABELS || count <= countMarks(before)) return labels;
  const message = `This change would exceed the limit of ${MAX_MARK_LABELS} marks, the labels that ippool sets itself: remove an unused mark by giving its label an empty value`;
  throw new PoolError('invalid_request', message, { field: 'labels' });
}

function sorted(value: unknown): unknown {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isRecord ? Object.fromEntries(Object.entries(value).sort(byName)) : value;
}

function isNothing(value: unknown): boolean {
  return (
    value === null || value === false || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)
  );
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}

/** What a list is filtered by. */
export interface MetadataQuery extends Partial<Record<(typeof TEXTS)[number], string | undefined>> {
  /** A key, or a key and a value such as `team=web`. */
  readonly label?: string | undefined;
  /** All of them. */
  readonly labels?: Metadata['labels'] | undefined;
}

const TEXTS = ['role', 'purpose', 'environment', 'site', 'account'] as const;

/** Whether metadata match every member of a filter. */
export function hasMetadata(meta: Metadata | undefined, query: MetadataQuery): boolean {
  const { label, labels } = query;
  for (const name of TEXTS) if (query[name] !== undefined && meta?.[name] !== query[name]) return false;
  if (label === undefined && !labels) return true;
  const own = Object.entries(meta?.labels ?? {});
  for (const [name, text] of Object.entries(labels ?? {}))
    if (!own.some(([key, value]) => key === name && value === text)) return false;
  return label === undefined || own.some(([key, value]) => label === key || label === `${key}=${value}`);
}

/** Whether {@link hasMetadata} can be false. */
export function isNarrowing(query: MetadataQuery): boolean {
  return (query.label ?? query.labels) !== undefined || TEXTS.some((name) => query[name] !== undefined);
}
