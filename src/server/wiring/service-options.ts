import type { Config } from '../../config/config.ts';
import { scheduleOf, type Schedules } from '../../config/schedule.ts';
import { PoolError } from '../../base/errors.ts';
import { DEFAULT_SCHEDULES } from '../../features/ipam/reports/jobs.ts';
import { RuleSwitches, type UseCasesOptions } from '../use-cases.ts';
import type { ReplicatedStore } from '../../features/cluster/replicated-store.ts';

/**
 * The maximum number of allocations in one commit of a cluster, for work that can be split, such as ending leases or importing. Even with
 * long texts, the events that end this many leases fit into one etcd request.
 */
const CLUSTER_COMMIT = 250;

/** Returns the options of the use cases that come from the settings. @param cluster undefined on a single node */
export function serviceOptions(
  { defaultGateway, deletedRetention, checks, networkNames, schedules, oidc, thresholds, timeLimits }: Config,
  cluster: ReplicatedStore | undefined,
) {
  return {
    defaultGateway: defaultGateway === 'none' ? undefined : defaultGateway,
    ...(cluster && {
      atOnce: CLUSTER_COMMIT,
      timeoutMs: timeLimits.transactionMs,
      replicas: () => cluster.replicas,
    }),
    takeoverMs: timeLimits.takeoverMs,
    thresholds,
    hasSignIn: oidc !== undefined,
    keepDeletedMs: deletedRetention * 1000,
    schedules: jobSchedules(schedules),
    checks: { switches: new RuleSwitches(checks), names: networkNames },
  } satisfies Partial<UseCasesOptions>;
}

/** @throws PoolError `usage` for a job that does not exist */
function jobSchedules(configured: Config['schedules']): Schedules {
  if (configured === 'off') return new Map();
  const names = Object.keys(DEFAULT_SCHEDULES);
  const unknown = [...configured.keys()].find((name) => !names.includes(name));
  if (unknown !== undefined) {
    const text = `--jobs names the unknown job ${unknown}; the jobs are ${names.join(', ')}`;
    throw new PoolError('usage', text, { field: '--jobs' });
  }
  const usual = Object.entries(DEFAULT_SCHEDULES).map(([name, text]) => [name, scheduleOf(text)] as const);
  return new Map([...usual, ...configured]);
}
