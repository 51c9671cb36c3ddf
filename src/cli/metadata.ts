import { METADATA_FIELDS, type MetadataField } from '../api/metadata-fields.ts';
import type { Flag } from './parse/flag.ts';
import { type Input, flagError } from './parse/input.ts';

// Metadata as text: in flags, in columns of CSV files, and for people.

/** Values by name, as the API has them. */
export type Metadata = Readonly<Record<string, unknown>>;

const FIELDS: readonly (readonly [string, MetadataField])[] = Object.entries(METADATA_FIELDS);

export const METADATA_FLAGS: readonly Flag[] = FIELDS.map(([name, { help, choices }]) => ({
  name: flagOf(name),
  kind: 'text',
  allowsEmpty: true,
  help,
  ...(choices && { choices: [...choices, 'none'] }),
}));

/** Those of an allocation. */
export const ALLOCATION_METADATA_FLAGS: readonly Flag[] = METADATA_FLAGS.filter(({ name }) =>
  ['role', 'purpose', 'environment', 'labels'].includes(name),
);

/** What the flags set. @throws PoolError `usage` */
export function metadataIn(input: Input): Metadata {
  const set = FIELDS.flatMap(([name, field]) => {
    const text = input.clearable(flagOf(name));
    if (text === undefined) return [];
    const value = text === null ? null : parseMetadata(field, text);
    if (value === undefined) throw flagError(flagOf(name), `must be ${field.rule}, not ${text}`);
    return [[name, value] as const];
  });
  return Object.fromEntries(set);
}

/** For people: each field that is set, with its name. */
export function metadataFacts(network: object): [string, string][] {
  const values = network as Metadata;
  return FIELDS.map(([name, { kind }]) => [NAMES[name] ?? capital(name), formatMetadata(kind, values[name], ', ')]);
}

/** Undefined: the text is not of this kind. The service checks the rest. */
export function parseMetadata({ kind }: MetadataField, text: string): unknown {
  if (kind === 'whole') return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
  if (kind === 'text' || kind === 'domain') return text;
  const items = itemsOf(text);
  if (kind === 'addresses') return items;
  const pairs = items.map((item) => [item.slice(0, item.indexOf('=')), item.slice(item.indexOf('=') + 1)] as const);
  if (items.some((item) => !item.includes('='))) return undefined;
  return kind === 'labels' ? Object.fromEntries(pairs) : pairs.map(([to, via]) => ({ to, via }));
}

/** The text that {@link parseMetadata} takes back. @param between the items of a list */
export function formatMetadata(kind: MetadataField['kind'], value: unknown, between = ','): string {
  if (value === undefined || value === null) return '';
  if (kind === 'labels') return pairsOf(Object.entries(value as Record<string, string>), between);
  if (kind === 'routes')
    return pairsOf(
      (value as { to: string; via: string }[]).map(({ to, via }) => [to, via] as const),
      between,
    );
  return typeof value === 'string' || typeof value === 'number' ? String(value) : (value as string[]).join(between);
}

const NAMES: Readonly<Record<string, string>> = { vlan: 'VLAN', mtu: 'MTU', dns_servers: 'DNS servers' };

function pairsOf(pairs: readonly (readonly [string, string])[], between: string): string {
  return pairs.map(([key, value]) => `${key}=${value.replaceAll(/[\\,]|\s(?=\s*$)/g, String.raw`\$&`)}`).join(between);
}

/** Separated by commas, and blanks around them; a backslash before one makes it a part of the item. */
function itemsOf(text: string): string[] {
  const items = text.match(/(?:[^\\,]|\\.)+/gs) ?? [];
  return items
    .map((item) => item.replaceAll(/^\s+|(?<!\\)\s+$/g, '').replaceAll(/\\(.)/gs, '$1'))
    .filter((item) => item !== '');
}

function flagOf(name: string): string {
  return name.replaceAll('_', '-');
}

function capital(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}
