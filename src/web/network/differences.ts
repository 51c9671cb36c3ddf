import { fieldWordsOf } from '../../api/wording/field-labels.ts';

type Facts = Readonly<Record<string, unknown>>;

/** A setting before and after a change, as text. */
export interface SettingDifference {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** The fields of an event that are not settings. */
const OTHERS: ReadonlySet<string> = new Set([
  'network',
  'vrf',
  'created_at',
  'updated_at',
  'restored',
  'changed',
  'before',
  // The fields of an allocation's events:
  'ip',
  'requested',
  'selected',
  'ttl',
  'from',
  'allocated_at',
  'was_cooling_until',
  'pool',
]);
/** The settings that an update event includes only if it changes them. */
const IF_CHANGED: ReadonlySet<string> = new Set(['cidr', 'gateway']);

/**
 * Returns the settings that an update of a network or an allocation has changed.
 *
 * @param before the details of the previous audit entry that records all settings
 * @param after the details of the update's own entry
 */
export function settingDifferencesOf(before: Facts, after: Facts): SettingDifference[] {
  const old = flat(before);
  const next = flat(after);
  return [...new Set([...Object.keys(old), ...Object.keys(next)])]
    .filter((name) => !OTHERS.has(name) && !(IF_CHANGED.has(name) && next[name] === undefined))
    .map((name) => ({
      name: name.replaceAll('_', ' '),
      before: formatSetting(old[name]),
      after: formatSetting(next[name]),
    }))
    .filter((difference) => difference.before !== difference.after);
}

/** Merges a network's metadata, which events keep in a nested object, into its other settings. */
function flat({ meta, ...facts }: Facts): Facts {
  return { ...facts, ...(meta as Facts | undefined) };
}

/** A setting as text; `none` if it is not set. */
export function formatSetting(value: unknown): string {
  return settingWordsOf(value) || 'none';
}

/** Returns a value as the console's pages and forms show it, or an empty text if it is not set. */
export function settingWordsOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return value.map(itemWordsOf).join(', ');
  return Object.entries(value)
    .map(([key, each]) => `${key}=${settingWordsOf(each)}`)
    .join(', ');
}

/** Words one item of a list, such as a route or a pool. */
function itemWordsOf(item: unknown): string {
  if (typeof item !== 'object' || item === null || Array.isArray(item)) return settingWordsOf(item);
  const { to, via, name, ...facts } = item as Facts;
  if (to !== undefined) return `${settingWordsOf(to)} via ${settingWordsOf(via)}`;

  const details = Object.entries(facts).map(([key, each]) => `${fieldWordsOf(key)} ${settingWordsOf(each)}`);
  return `${settingWordsOf(name)} (${details.join(', ')})`.trim();
}
