type Facts = Readonly<Record<string, unknown>>;

/** A setting before and after a change, as text. */
export interface Difference {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** Fields of an event that are no settings. */
const OTHERS: ReadonlySet<string> = new Set([
  ...['network', 'vrf', 'created_at', 'updated_at', 'restored', 'changed', 'before'],
  // of an allocation
  ...['ip', 'requested', 'selected', 'ttl', 'from', 'allocated_at', 'was_cooling_until', 'pool'],
]);
/** An update has these only if it changes them. */
const IF_CHANGED: ReadonlySet<string> = new Set(['cidr', 'gateway']);

/**
 * What an update of a network or of an allocation has changed.
 *
 * @param before the details of the audit entry before it, with all settings
 * @param after its own
 */
export function differencesOf(before: Facts, after: Facts): Difference[] {
  const [old, next] = [flat(before), flat(after)];
  return [...new Set([...Object.keys(old), ...Object.keys(next)])]
    .filter((name) => !OTHERS.has(name) && !(IF_CHANGED.has(name) && next[name] === undefined))
    .map((name) => ({ name: name.replaceAll('_', ' '), before: textOf(old[name]), after: textOf(next[name]) }))
    .filter((difference) => difference.before !== difference.after);
}

/** The metadata of a network is in an object of its own. */
function flat({ meta, ...facts }: Facts): Facts {
  return { ...facts, ...(meta as Facts | undefined) };
}

/** A setting as text; `none` if it is not set. */
export function textOf(value: unknown): string {
  if (value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0))
    return 'none';
  if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value.join(', ');
  return typeof value === 'string' ? value : JSON.stringify(value);
}
