import type { MetadataField } from './metadata-fields.ts';

// Metadata as text, in flags and in the columns of tables.

/**
 * Parses the text of a field, or returns undefined if it does not fit the field's kind. The service validates the rest. Callers parse
 * fields of the kind `flag` themselves.
 */
export function parseMetadata({ kind }: MetadataField, text: string): unknown {
  if (kind === 'whole') return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
  if (kind === 'text' || kind === 'domain' || kind === 'address' || kind === 'file') return text;
  const items = itemsOf(text);
  if (kind === 'addresses' || kind === 'domains') return items;
  const pairs = items.map((item) => [item.slice(0, item.indexOf('=')), item.slice(item.indexOf('=') + 1)] as const);
  if (items.some((item) => !item.includes('='))) return undefined;
  if (kind === 'macs' && new Map(pairs).size < pairs.length) return undefined;
  return kind === 'labels' || kind === 'macs' ? Object.fromEntries(pairs) : pairs.map(([to, via]) => ({ to, via }));
}

/** Parses a list such as `team=web,old-`, in which `old-` removes an entry, as in kubectl. Returns undefined for other text. */
export function parseEntryChanges(text: string): Record<string, string | null> | undefined {
  const items = itemsOf(text).map((item) => /^([^=]*)(?:=(.*)|-)$/s.exec(item));
  if (!items.every((item) => item !== null)) return undefined;
  return Object.fromEntries(items.map(([, key = '', value = null]) => [key, value]));
}

/** Formats a value so that {@link parseMetadata} can parse it again. @param between the separator of list items */
export function formatMetadata(kind: MetadataField['kind'], value: unknown, between = ','): string {
  if (value === undefined || value === null) return '';
  if (kind === 'labels' || kind === 'macs') return pairsOf(Object.entries(value as Record<string, string>), between);
  if (kind === 'routes') {
    return pairsOf(
      (value as { to: string; via: string }[]).map(({ to, via }) => [to, via] as const),
      between,
    );
  }
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : (value as string[]).join(between);
}

function pairsOf(pairs: readonly (readonly [string, string])[], between: string): string {
  return pairs.map(([key, value]) => `${key}=${value.replaceAll(/[\\,]|\s(?=\s*$)/g, String.raw`\$&`)}`).join(between);
}

/** Splits a text at commas, and trims the items. A backslash escapes a comma or a space, so that it stays part of the item. */
function itemsOf(text: string): string[] {
  const items = text.match(/(?:[^\\,]|\\.)+/gs) ?? [];
  return items
    .map((item) => item.replaceAll(/^\s+|(?<!\\)\s+$/g, '').replaceAll(/\\(.)/gs, '$1'))
    .filter((item) => item !== '');
}
