import {
  changeEntries,
  changeList,
  type EntryChanges,
  type ListChange,
  withinLimit,
} from '../../../base/collections/list-change.ts';
import { PoolError } from '../../../base/errors.ts';
import { dnsName, MAX_ALIASES } from '../../../base/net/host-name.ts';
import { MAX_FIXED_MACS, MAX_ROUTES } from '../../../base/net/list-limits.ts';
import {
  changeLabels,
  countMarks,
  type LabelsChange,
  MAX_LABELS,
  MAX_MARK_LABELS,
  userLabelsOf,
} from '../../own-labels.ts';

/** The descriptive metadata of a network or container, and the settings for its guests. api/metadata/metadata-fields.ts has the validation rules. */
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
  /** Includes ippool's marks, which only own-labels.ts reads and writes. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Maps an address to the only MAC that may use it; see decide/fixed-macs.ts. */
  readonly fixed_macs?: Readonly<Record<string, string>>;
}

/** The settings that a VM gets together with an address. */
export interface GuestMetadata {
  readonly dns_servers?: readonly string[];
  readonly domain?: string;
  readonly mtu?: number;
  readonly routes?: readonly NetworkRoute[];
  /** Whether the gateway may lie outside the network's CIDR. */
  readonly gateway_on_link?: boolean;
  /** Guests get a /32 or /128, and reach even their neighbors through the gateway. */
  readonly point_to_point?: boolean;
  readonly search_domains?: readonly string[];
  readonly ntp_servers?: readonly string[];
  readonly dhcp_lease_seconds?: number;
  readonly boot_server?: string;
  /** The network boot file for BIOS clients, and for UEFI clients unless `boot_file_uefi` is set. */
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
  /** Whether this allocation's network provides the VM's default route. */
  readonly primary?: boolean;
  /** Additional DNS names for the address, in the network's domain. */
  readonly aliases?: readonly string[];
  /** The name in the address's PTR record, which may be in any domain. */
  readonly ptr?: string;
}

type AnyMetadata = Metadata & AllocationMetadata;

export interface NetworkRoute {
  /** The destination, as a CIDR. */
  readonly to: string;
  /** The address of the next hop. */
  readonly via: string;
}

/** Returns the addresses that a network announces to its VMs: DNS, NTP, and boot servers, and the next hops of routes. */
export function announcedBy({
  dns_servers = [],
  ntp_servers = [],
  boot_server,
  routes = [],
}: Metadata = {}): readonly string[] {
  return [...dns_servers, ...ntp_servers, ...(boot_server ? [boot_server] : []), ...routes.map(({ via }) => via)];
}

/** A requested change of metadata. An undefined field stays unchanged; null or false removes it. */
export type MetadataChange = {
  readonly [Field in keyof AnyMetadata]?: AnyMetadata[Field] | null | undefined;
} & LabelsChange &
  ItemChanges;

/** Changes of single items. Each is applied after the change of its whole list. */
interface ItemChanges {
  readonly aliasChanges?: ListChange | undefined;
  /** Next hops by destination. */
  readonly routeChanges?: EntryChanges | undefined;
  readonly fixedMacChanges?: EntryChanges | undefined;
}

/**
 * Returns the metadata after a change, with its fields sorted so that equal metadata serializes to equal JSON. Marks that the change does
 * not mention are kept.
 *
 * @returns undefined when nothing is set
 */
export function changeMetadata(before: AnyMetadata | undefined, change?: MetadataChange): AnyMetadata | undefined {
  if (!before && !change) return undefined;
  const { labels, labelChanges, marks, aliasChanges, routeChanges, fixedMacChanges, ...others } = change ?? {};
  const after: Record<string, unknown> = { ...before };
  for (const [field, value] of Object.entries(others)) if (value !== undefined) after[field] = sorted(value);
  if (labels !== undefined || labelChanges || marks) {
    after.labels = sorted(labelsAfter(before, { labels, labelChanges, marks }));
  }

  if (aliasChanges) after.aliases = aliasesAfter(after, aliasChanges);
  if (routeChanges) after.routes = routesAfter(after, routeChanges);
  if (fixedMacChanges) after.fixed_macs = sorted(fixedMacsAfter(after, fixedMacChanges));

  const fields = Object.entries(after).filter(([, value]) => !isNothing(value));
  return fields.length === 0 ? undefined : Object.fromEntries(fields.sort(byName));
}

function aliasesAfter({ aliases }: AnyMetadata, changes: ListChange): string[] {
  const after = changeList(aliases, changes, (alias) => dnsName(alias) ?? alias);
  return withinLimit(after, MAX_ALIASES, 'aliases');
}

/** A list may have several routes to one destination. Those stay, unless the change names that destination. */
function routesAfter({ routes }: AnyMetadata, changes: EntryChanges): NetworkRoute[] {
  const kept = (routes ?? []).filter(({ to, via }) => changes[to] === undefined || changes[to] === via);
  const added = Object.entries(changes).flatMap(([to, via]) =>
    via === null || kept.some((route) => route.to === to) ? [] : { to, via },
  );
  return withinLimit([...kept, ...added], MAX_ROUTES, 'routes');
}

function fixedMacsAfter({ fixed_macs }: AnyMetadata, changes: EntryChanges): Record<string, string> {
  const entries = changeEntries(Object.entries(fixed_macs ?? {}), changes);
  return Object.fromEntries(withinLimit(entries, MAX_FIXED_MACS, 'fixed_macs'));
}

/** @throws PoolError `invalid_request` if the change adds too many labels or marks */
function labelsAfter(before: AnyMetadata | undefined, change: LabelsChange): Metadata['labels'] {
  const labels = changeLabels(before, change);
  if (change.labelChanges && Object.keys(userLabelsOf({ labels })).length > MAX_LABELS) {
    const text = `This change would exceed the limit of ${MAX_LABELS} labels: remove one first`;
    throw new PoolError('invalid_request', text, { field: 'labels' });
  }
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

/** The metadata filters of a list request. */
export interface MetadataQuery extends Partial<Record<(typeof TEXTS)[number], string | undefined>> {
  /** A key, or a key and a value such as `team=web`. */
  readonly label?: string | undefined;
  /** Labels that must all match. */
  readonly labels?: Metadata['labels'] | undefined;
}

const TEXTS = ['role', 'purpose', 'environment', 'site', 'account'] as const;

/** Whether the metadata matches every field of the query. */
export function hasMetadata(meta: Metadata | undefined, query: MetadataQuery): boolean {
  const { label, labels } = query;
  for (const name of TEXTS) if (query[name] !== undefined && meta?.[name] !== query[name]) return false;
  if (label === undefined && !labels) return true;
  const own = Object.entries(meta?.labels ?? {});
  for (const [name, text] of Object.entries(labels ?? {})) {
    if (!own.some(([key, value]) => key === name && value === text)) return false;
  }
  return label === undefined || own.some(([key, value]) => label === key || label === `${key}=${value}`);
}

/** Whether the query has any condition, so that {@link hasMetadata} can return false. */
export function isNarrowing(query: MetadataQuery): boolean {
  return (query.label ?? query.labels) !== undefined || TEXTS.some((name) => query[name] !== undefined);
}
