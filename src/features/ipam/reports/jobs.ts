import { isExpired } from '../../../core/pool/decide/network.ts';
import { PoolError } from '../../../base/errors.ts';
import { decideBeginJob } from '../../../core/installation/decide-job.ts';
import type { JobFinished } from '../../../core/installation/events.ts';
import type { JobState } from '../../../core/installation/state.ts';
import type { Networks } from '../networks/networks.ts';
import type { Reports } from './reports.ts';
import { requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Verification } from './verification.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The jobs and their default schedules, as cron expressions in UTC. The times are the same as in DotMac. */
export const DEFAULT_SCHEDULES = {
  expired_allocations: '0 */4 * * *',
  expired_reservations: '15 */2 * * *',
  utilization_report: '0 6 * * *',
  ip_conflicts: '30 2 * * *',
} as const;
export type JobName = keyof typeof DEFAULT_SCHEDULES;
export const JOB_NAMES = Object.keys(DEFAULT_SCHEDULES) as readonly JobName[];

export interface JobSchedule {
  readonly text: string;
  /** Returns the first scheduled time after `after`. Both are in milliseconds since 1970. */
  readonly next: (after: number) => number | undefined;
}

export interface JobStatus {
  readonly name: JobName;
  /** Undefined if the job runs only on request. */
  readonly schedule: string | undefined;
  readonly next: number | undefined;
  readonly last: JobState['finished'];
}

export interface JobsOptions {
  readonly networks: Networks;
  readonly reports: Reports;
  readonly verification: Verification;
  /** If absent, jobs run only on request. */
  readonly schedules?: ReadonlyMap<string, JobSchedule | undefined> | undefined;
}

type Counts = Readonly<Record<string, number>>;

const SELF: Scope = { actor: 'ippool', requestId: 'job' };

/** Runs maintenance jobs on a schedule or on request. In a cluster, only one node performs each scheduled run. */
export class Jobs {
  readonly #core: Core;
  readonly #options: JobsOptions;
  /** When each job runs next; milliseconds since 1970. */
  readonly #due = new Map<JobName, number | undefined>();

  constructor(core: Core, options: JobsOptions) {
    this.#core = core;
    this.#options = options;
  }

  /** @throws PoolError `forbidden` for a limited scope, because the counts cover the whole site */
  list(scope: Scope): JobStatus[] {
    requireWholeSite(scope, 'jobs');
    const { installation, transactions } = this.#core;
    const { schedules } = this.#options;
    return JOB_NAMES.map((name) => {
      const schedule = schedules?.get(name);
      const next = schedule?.next(transactions.now());
      return { name, schedule: schedule?.text, next, last: installation.jobs.get(name)?.finished };
    });
  }

  /** Runs a job now. @throws PoolError `forbidden` as {@link list} */
  async run(scope: Scope, job: JobName, isDryRun: boolean): Promise<JobFinished> {
    requireWholeSite(scope, 'jobs');
    const finish = async (outcome: Pick<JobFinished, 'counts' | 'reason'>) => {
      const [finished] = await this.#core.changes.run(scope, (origin): JobFinished[] => [
        { type: 'job_finished', job, ...(isDryRun && { dry_run: true }), ...outcome, ...origin },
      ]);
      if (!finished) throw new PoolError('internal', 'A job without an outcome');
      return finished;
    };
    let counts: Counts;
    try {
      counts = await this.#work(scope, job, isDryRun);
    } catch (error) {
      if (error instanceof PoolError) return finish({ counts: {}, reason: error.message });
      await finish({ counts: {}, reason: 'internal error' });
      throw error; // the caller logs it
    }
    return finish({ counts });
  }

  /** Runs the jobs that have become due since the last call, unless another node runs them. Runs missed during downtime are skipped. */
  async runDue(): Promise<void> {
    const { transactions, changes, installation } = this.#core;
    const { schedules } = this.#options;
    const now = transactions.now();
    for (const job of JOB_NAMES) {
      const due = this.#due.get(job);
      if (due !== undefined && due > now) continue;
      const [begun] =
        due === undefined ? [] : await changes.run(SELF, ({ at }) => decideBeginJob(installation, job, due, at));
      // Advance the schedule only after the commit, so that the job stays due if the store fails.
      this.#due.set(job, schedules?.get(job)?.next(now));
      if (begun) await this.run(SELF, job, false);
    }
  }

  async #work(scope: Scope, job: JobName, isDryRun: boolean): Promise<Counts> {
    const { networks, reports, verification } = this.#options;
    switch (job) {
      case 'expired_allocations':
      case 'expired_reservations': {
        const expired = this.#expired(scope)[job];
        if (!isDryRun && expired > 0) await networks.sweep(scope);
        return { [job]: expired, total_cleaned: isDryRun ? 0 : expired };
      }
      case 'utilization_report': {
        const sums = { networks: 0, total: 0, allocated: 0, available: 0, recent_allocations: 0, expiring_soon: 0 };
        for await (const { total, allocated, available, recent, expiring } of reports.utilization(scope)) {
          sums.networks++;
          sums.total += Number(total);
          sums.allocated += Number(allocated);
          sums.available += Number(available);
          sums.recent_allocations += recent;
          sums.expiring_soon += expiring;
        }
        return sums;
      }
      case 'ip_conflicts':
        return (await verification.run(scope)).bySeverity;
    }
  }

  /** Counts the leases and reservations that have expired but are not released yet. A working store releases them within a second. */
  #expired(scope: Scope): Readonly<Record<'expired_allocations' | 'expired_reservations', number>> {
    const { transactions, visibility } = this.#core;
    const now = transactions.now();
    let expired_allocations = 0;
    let expired_reservations = 0;
    for (const network of visibility.expiring(scope, now)) {
      const { leases, reservations } = network;
      if (isExpired(network, now)) expired_reservations++;
      expired_allocations += leases.expired(now, Infinity).length;
      for (const { expires_at = Infinity } of reservations.values()) if (expires_at <= now) expired_reservations++;
    }
    return { expired_allocations, expired_reservations };
  }
}
