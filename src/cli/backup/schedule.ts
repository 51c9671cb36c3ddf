import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../base/timing/retry.ts';
import { HOUR_MS } from '../../base/time-units.ts';

/** The delay after the first failure. Each further failure doubles it, up to an hour. */
const RETRY_MS = 60_000;
const LONGEST_RETRY_MS = HOUR_MS;
/** How often the clock is checked. One long timer would be unreliable, because it may stop while the machine is suspended. */
const POLL_INTERVAL_MS = 30_000;

export interface BackupSchedule {
  /** Milliseconds between the beginnings of two runs. */
  readonly every: number;
  /** When the last run began, in this process or an earlier one, in milliseconds since 1970. Undefined if there has been no run. */
  readonly last: number | undefined;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Called with a failure, and with the milliseconds until the next attempt. */
  readonly failed: (error: unknown, retry: number) => void;
}

/** Repeats a task until the process ends. A failed run is retried with backoff; the delay is at most `every`. */
export async function repeat(task: () => Promise<void>, { every, last, now, failed }: BackupSchedule): Promise<never> {
  let due = last === undefined || last > now() ? now() : last + every;
  for (let failures = 0; ;) {
    for (let left = due - now(); left > 0; left = due - now()) await sleep(Math.min(POLL_INTERVAL_MS, left));
    const began = now();
    try {
      await task();
      failures = 0;
      due = began + every;
    } catch (error) {
      const retry = backoffMs(++failures, RETRY_MS, Math.min(LONGEST_RETRY_MS, every));
      failed(error, retry);
      due = now() + retry;
    }
  }
}
