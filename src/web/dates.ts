/**
 * Returns a function that formats times in the user's locale, and throws a RangeError for an invalid date. It creates one formatter on
 * first use, whereas `toLocaleString` creates one for every call.
 */
export function timeFormat(options: Intl.DateTimeFormatOptions): (date: Date) => string {
  let format: Intl.DateTimeFormat | undefined;
  return (date) => (format ??= new Intl.DateTimeFormat([], options)).format(date);
}

/**
 * Formats an API date such as `2026-01-31` as `Jan 31`. These dates are in UTC, so the user's time zone does not shift them. The output
 * matches `Intl.DateTimeFormat` in English, which is avoided because its first use takes longer than rendering the overview.
 */
export function formatDayOfYear(day: string): string {
  const date = new Date(day);
  const [, , month] = date.toUTCString().split(' ');
  return `${month ?? ''} ${date.getUTCDate()}`;
}

/**
 * Converts a typed day or time for the API, which would read it as UTC. A day, such as `2026-01-31`, is the user's whole day, and a time
 * without a zone is local. Any other text stays as it is, for the API to read or refuse.
 *
 * @param edge whether a day stands for its first or its last moment
 */
export function typedTimeOf(text: string, edge: 'start' | 'end'): string {
  const [, day, time] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?))?$/.exec(text.trim()) ?? [];
  if (day === undefined) return text;

  const date = new Date(`${day}T${time ?? (edge === 'start' ? '00:00' : '23:59:59.999')}`);
  // `Date` would turn 31 February into a day in March.
  return date.toLocaleDateString('sv') === day ? date.toISOString() : text;
}

/** Formats an API date with its year, such as `Jan 31, 2026`. */
export function formatDay(day: string): string {
  return `${formatDayOfYear(day)}, ${new Date(day).getUTCFullYear()}`;
}
