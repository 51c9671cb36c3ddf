import type { JobBegun } from './events.ts';
import type { InstallationState } from './state.ts';

/** Decides to begin a job, unless a node has already begun it for this due time or a later one. @param due milliseconds since 1970 */
export function decideBeginJob({ jobs }: InstallationState, job: string, due: number, at: number): JobBegun[] {
  const last = jobs.get(job)?.begun?.due ?? -Infinity;
  return last >= due ? [] : [{ type: 'job_begun', at, job, due }];
}
