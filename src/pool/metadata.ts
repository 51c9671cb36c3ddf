/**
 * What people and programs know a network or container by. Absent: not set. Nothing about addresses follows from it. Its fields, with
 * their rules, are listed in api/metadata-fields.ts.
 */
export interface Metadata {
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
  readonly labels?: Readonly<Record<string, string>>;
  /** These four are for VMs, which get them together with an address. */
  readonly dns_servers?: readonly string[];
  readonly domain?: string;
  readonly mtu?: number;
  readonly routes?: readonly Route[];
}

/** What an allocation may have of it: what only its address, and not its whole network, is for. */
export type AllocationMetadata = Pick<Metadata, 'role' | 'purpose' | 'environment' | 'labels'>;

export interface Route {
  /** A CIDR. */
  readonly to: string;
  /** An address. */
  readonly via: string;
}

/** The addresses that VMs get as their routers and DNS servers, as text. */
export function announcedBy({ dns_servers = [], routes = [] }: Metadata = {}): readonly string[] {
  return [...dns_servers, ...routes.map(({ via }) => via)];
}

/** Metadata as requested. Undefined: unchanged; null: removed. */
export type MetadataChange = { readonly [Field in keyof Metadata]?: Metadata[Field] | null | undefined };

/**
 * The metadata after a change, with its fields in one order, so that equal metadata has equal text.
 *
 * @returns undefined when nothing is set
 */
export function changeMetadata(before: Metadata | undefined, change: MetadataChange = {}): Metadata | undefined {
  const after: Record<string, unknown> = { ...before };
  for (const [field, value] of Object.entries(change)) if (value !== undefined) after[field] = sorted(value);
  const fields = Object.entries(after).filter(([, value]) => !isNothing(value));
  return fields.length === 0 ? undefined : Object.fromEntries(fields.sort(byName));
}

function sorted(value: unknown): unknown {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isRecord ? Object.fromEntries(Object.entries(value).sort(byName)) : value;
}

function isNothing(value: unknown): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0);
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
