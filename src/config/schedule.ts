import { Cron } from 'croner';

/** When a background job runs. */
export interface ScheduleSetting {
  /** The cron expression. */
  readonly text: string;
  /** Returns the next run after a given time, in milliseconds since 1970, or undefined if there is none. */
  readonly next: (after: number) => number | undefined;
}

/** The schedules by job name. A value of undefined means that the job is off. */
export type Schedules = ReadonlyMap<string, ScheduleSetting | undefined>;

export const SCHEDULES_RULE =
  "must be off, or jobs with cron schedules, such as 'utilization_report=0 6 * * 1; ip_conflicts=off'";

/** Parses `job=cron` pairs in UTC, separated by semicolons, or `off` for all jobs. Returns undefined if the text is invalid. */
export function parseSchedules(text: string): Schedules | 'off' | undefined {
  if (text.trim() === 'off') return 'off';
  const schedules = new Map<string, ScheduleSetting | undefined>();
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
export function scheduleOf(text: string): ScheduleSetting {
  // `timezone: 'UTC'` would load the data of all time zones, which takes several MiB.
  const cron = new Cron(text, { utcOffset: 0, paused: true, mode: '5-part' });
  return { text, next: (after) => cron.nextRun(new Date(after))?.getTime() };
}
