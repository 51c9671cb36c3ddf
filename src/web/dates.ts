/**
 * Writes times as the reader's language does. `toLocaleString` makes a formatter for each; this makes one, with the first.
 *
 * @returns throws a RangeError for an invalid date
 */
export function timeFormat(options: Intl.DateTimeFormatOptions): (date: Date) => string {
  let format: Intl.DateTimeFormat | undefined;
  return (date) => (format ??= new Intl.DateTimeFormat([], options)).format(date);
}

/**
 * A day of the API, such as `2026-01-31`, as `Jan 31`. These are days in UTC, so the reader's time zone does not shift them.
 *
 * It writes what `Intl.DateTimeFormat` does in English. The first use of that takes longer than drawing the overview.
 */
export function formatDayOfYear(day: string): string {
  const date = new Date(day);
  const [, , month] = date.toUTCString().split(' ');
  return `${month ?? ''} ${date.getUTCDate()}`;
}

/** The same with its year: `Jan 31, 2026`. */
export function formatDay(day: string): string {
  return `${formatDayOfYear(day)}, ${new Date(day).getUTCFullYear()}`;
}
