import { Job, JobList, JobRequest, JobResult, UseOfNetwork, UtilizationReport } from '../schemas/jobs.ts';
import { ACTOR, CHANGE, type Operations, PLACEMENT_PARAMETERS } from './operation.ts';
import { oneOf, path } from './parameter.ts';

const JOB = oneOf('expired_allocations', 'expired_reservations', 'utilization_report', 'ip_conflicts');

/** Background jobs, and what they report. */
export const JOB_OPERATIONS = {
  '/api/v1/jobs': {
    get: {
      summary: 'List background jobs with their schedules and last results',
      permission: 'admin',
      rateClass: 'read',
      responses: { 200: JobList },
      lines: Job,
      errors: [400, 403, 503],
    },
  },
  '/api/v1/jobs/{job}/run': {
    post: {
      summary: 'Run a background job now; a dry run unless dry_run is false',
      permission: 'admin',
      rateClass: 'bulk',
      parameters: [path('job', 'the name of the job', JOB), ACTOR],
      body: JobRequest,
      isBodyOptional: true,
      responses: { 200: JobResult },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/report': {
    get: {
      summary: 'Report the utilization of each network',
      permission: 'read',
      rateClass: 'read',
      parameters: PLACEMENT_PARAMETERS,
      responses: { 200: UtilizationReport },
      lines: UseOfNetwork,
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
