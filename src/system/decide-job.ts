import type { JobBegun } from './events.ts';
import type { SystemState } from './state.ts';

/** Begins a job, unless another node has done so for the same time. @param due milliseconds since 1970 */
export function decideBeginJob({ jobs }: SystemState, job: string, due: number, at: number): JobBegun[] {
  const last = jobs.get(job)?.begun?.due ?? -Infinity;
  return last >= due ? [] : [{ type: 'job_begun', at, job, due }];
}
