import { Cron } from 'croner';

/** When a background job runs. */
export interface Schedule {
  /** The cron expression. */
  readonly text: string;
  /** The first time after a time; milliseconds since 1970. Undefined: never. */
  readonly next: (after: number) => number | undefined;
}

/** By the names of jobs; undefined: it is off. */
export type Schedules = ReadonlyMap<string, Schedule | undefined>;

export const SCHEDULES_RULE =
  "must be off, or jobs with cron schedules, such as 'utilization_report=0 6 * * 1; ip_conflicts=off'";

/** The schedules of jobs, as cron expressions in UTC, separated by semicolons; or off, for all. Undefined: the text is invalid. */
export function parseSchedules(text: string): Schedules | 'off' | undefined {
  if (text.trim() === 'off') return 'off';
  const schedules = new Map<string, Schedule | undefined>();
  for (const part of text.split(';')) {
    const [, name, expression = ''] = /^\s*(\w+)\s*=\s*(.+?)\s*$/.exec(part) ?? [];
    if (name === undefined) return undefined;
    try {
      schedules.set(name, expression === 'off' ? undefined : scheduleOf(expression));
    } catch {
      return undefined;
    }
  }
  return schedules;
}

/** @throws TypeError for an invalid expression */
export function scheduleOf(text: string): Schedule {
  // `timezone: 'UTC'` would load the data of all time zones, which takes several MiB.
  const cron = new Cron(text, { utcOffset: 0, paused: true, mode: '5-part' });
  return { text, next: (after) => cron.nextRun(new Date(after))?.getTime() };
}
