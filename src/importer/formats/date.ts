// Dates as spreadsheets write them.

export const DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const;

/** The user's settings for reading the dates of a file. */
export interface DateStyle {
  readonly order?: (typeof DATE_ORDERS)[number] | undefined;
  /** The time zone offset for times that do not state one: `Z`, or an offset such as `+01:00`. */
  readonly offset?: string | undefined;
}

/** Why a date has more than one meaning, with the flag that settles it. */
export interface Ambiguity {
  readonly ambiguity: string;
}

const MONTHS: readonly string[] =
  'january february march april may june july august september october november december'.split(' ');
const DATE = /^(\d{1,4}|[a-z]{3,9})[-/., ]+(\d{1,2}|[a-z]{3,9})[-/., ]+(\d{1,4})(?:(?:T|,? +)(\d.*))?$/i;
const TIME = /^(\d{1,2}):(\d\d)(:\d\d(?:\.\d+)?)? ?([ap]m)? ?(z|utc|gmt|[+-]\d\d(?::?\d\d)?)?$/i;

/** Rewrites a date or a time in the form of RFC 3339. Any other text is returned as it is. */
export function dateIn(text: string, style: DateStyle): string | Ambiguity {
  const [, first, second = '', third = '', time] = (text.length < 64 && DATE.exec(text.replaceAll(/\s/g, ' '))) || [];
  if (first === undefined) return text;
  const days = new Set(
    ordersOf(text, first, third, style).flatMap((order) => {
      const part = (letter: string) => [first, second, third][order.indexOf(letter)] ?? '';
      return dayOf(part('y'), part('m'), part('d')) ?? [];
    }),
  );
  const [day, other] = days;
  if (day === undefined) return text;
  if (other !== undefined) return { ambiguity: `may mean ${day} or ${other}: add --date-order dmy, mdy, or ymd` };
  return time === undefined ? day : (timeOf(day, time, style) ?? text);
}

function ordersOf(text: string, first: string, third: string, { order }: DateStyle): readonly string[] {
  if (/^\d{4}$/.test(first)) return ['ymd'];
  if (/^[a-z]/i.test(first)) return ['mdy'];
  if (order !== undefined && !(order === 'ymd' && third.length === 4)) return [order];
  // Dates with dots, or with the month's name in the middle, begin with the day.
  return /^\d+(?:\.|\W+[a-z])/i.test(text) ? ['dmy'] : DATE_ORDERS;
}

function dayOf(year: string, month: string, day: string): string | undefined {
  const number = Number(month) || MONTHS.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
  const text = `${year.length === 2 ? '20' : ''}${year}-${String(number).padStart(2, '0')}-${day.padStart(2, '0')}`;
  const at = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  return !Number.isNaN(at) && new Date(at).toISOString().startsWith(text) ? text : undefined;
}

function timeOf(day: string, text: string, style: DateStyle): string | Ambiguity | undefined {
  const [, hour, minutes, seconds = ':00', half, zone = style.offset] = TIME.exec(text) ?? [];
  if (minutes === undefined) return undefined;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0);
  const time = `${String(hours).padStart(2, '0')}:${minutes}${seconds}`;
  if (zone === undefined) {
    // Spreadsheets add midnight to a plain date.
    return /^[0:.]+$/.test(time) ? day : { ambiguity: 'has no time zone: add --utc-offset, such as Z or +01:00' };
  }
  const offset = /^[+-]/.test(zone) ? `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}` : 'Z';
  return `${day}T${time}${offset}`;
}
