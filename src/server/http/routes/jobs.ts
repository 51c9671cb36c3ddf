import type { Job, JobResult, UseOfNetwork } from '../../../api/schemas/jobs.ts';
import type { JOB_OPERATIONS } from '../../../api/operations/jobs.ts';
import { roundedCounts } from '../../../base/net/count.ts';
import type { JobStatus, Jobs } from '../../../features/ipam/reports/jobs.ts';
import type { NetworkReport, Reports } from '../../../features/ipam/reports/reports.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { pageRequestOf, respondAll, respondList, toSlices } from '../pagination.ts';
import { respondJson } from '../respond.ts';
import { viewFullness, viewRoom } from '../views/stats-view.ts';

interface Services {
  readonly jobs: Jobs;
  readonly reports: Reports;
}

/** The handlers of background jobs and reports. */
export function jobHandlers({ jobs, reports }: Services): Handlers<typeof JOB_OPERATIONS> {
  return {
    'GET /api/v1/jobs': async (ctx) => {
      await respondAll(ctx, jobs.list(scopeOf(ctx)).map(viewJob));
    },

    'POST /api/v1/jobs/{job}/run': async (ctx, { params, body }) => {
      respondJson(ctx, 200, viewResult(await jobs.run(scopeOf(ctx), params.job, body?.dry_run ?? true)));
    },

    'GET /api/v1/report': async (ctx, { query }) => {
      const rows = reports.utilization(scopeOf(ctx), query);
      await respondList(ctx, pageRequestOf(ctx, undefined), toSlices(rows), viewReport);
    },
  };
}

function viewJob({ name, schedule, next, last }: JobStatus): Job {
  const next_run = next === undefined ? null : new Date(next).toISOString();
  return { name, schedule: schedule ?? null, next_run, last: last ? viewResult(last) : null };
}

function viewResult({ job, at, actor, dry_run, counts, reason }: NonNullable<JobStatus['last']>): JobResult {
  return { job, ended_at: new Date(at).toISOString(), actor, dry_run: dry_run ?? false, counts, error: reason ?? null };
}

function viewReport(report: NetworkReport): UseOfNetwork {
  const { network, tenant = '', recent, expiring, total, allocated, available, cooling, reserved, used } = report;
  const { id, vrf, cidrText, settings } = network;
  const capacity = Number(report.capacity);
  return {
    network_id: id,
    vrf,
    cidr: cidrText,
    name: settings.name ?? '',
    tenant,
    ...roundedCounts({ total, allocated, available, cooling, reserved }),
    ...(used < allocated && { allocated_outside_ranges: Number(allocated - used) }),
    utilization_percent: capacity === 0 ? 0 : Math.round((10_000 * Number(used)) / capacity) / 100,
    recent_allocations: recent,
    expiring_soon: expiring,
    ...viewRoom(report.room),
    ...viewFullness(report.room),
  };
}
