import type { JobBegun } from './events.ts';
import type { SystemState } from './state.ts';

/** Decides to begin a job, unless a node has already begun it for this due time or a later one. @param due milliseconds since 1970 */
export function decideBeginJob({ jobs }: SystemState, job: string, due: number, at: number): JobBegun[] {
  const last = jobs.get(job)?.begun?.due ?? -Infinity;
  return last >= due ? [] : [{ type: 'job_begun', at, job, due }];
}
