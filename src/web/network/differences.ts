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
  if (value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0)) {
    return 'none';
  }
  if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value.join(', ');
  return typeof value === 'string' ? value : JSON.stringify(value);
}
