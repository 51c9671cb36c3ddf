import { within } from '../../base/timing/retry.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import type { Metric, Sample } from '../http/metrics/sample.ts';
import { summarizeSite, type SummarySources } from '../http/site-summary.ts';
import { viewHost } from '../http/views/host-view.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'metrics' };
/** How long a count of the problems is reused; milliseconds. */
const REUSE_MS = 30_000;
/** Scrapes never stop, so they reuse a large site's count of VMs longer than people do; milliseconds per allocation. */
const VM_REUSE_MS = 10;

interface ProblemSources extends SummarySources {
  readonly pool: AddressSpace;
  readonly log: { warn(message: string): void };
}

/**
 * The gauge of the problems that `ippool status` lists. If a count fails, the previous one stays, so that no alert ends by mistake.
 *
 * @param waitMs how long a scrape waits for a new count. It then gets the previous one, so that it finishes even if the database hangs.
 * @param clock a monotonic clock, in milliseconds
 */
export function problemMetric(sources: ProblemSources, waitMs: number, clock: () => number): Metric {
  let samples: Sample[] = [];
  let dueAt = -Infinity;

  const recount = async () => {
    dueAt = Infinity; // only one count runs at a time
    samples = await countProblems(sources).catch((error: unknown) => {
      sources.log.warn(`could not update ippool_problems: ${String(error)}`);
      return samples;
    });
    dueAt = clock() + REUSE_MS;
    return samples;
  };
  const isDue = () => clock() >= dueAt && sources.health.summary.status !== 'loading';

  return {
    name: 'ippool_problems',
    help: 'Problems that ippool status lists',
    type: 'gauge',
    read: () => (isDue() ? within(waitMs, recount, () => samples) : samples),
  };
}

async function countProblems(sources: ProblemSources): Promise<Sample[]> {
  const { causesOf, strandedHostsIn } = await import('../../client/attention.ts');
  const hosts = sources.useCases.hosts.list(SELF).map(viewHost);

  // Counting VMs reads every allocation, and can find a problem only if some host lacks an agent.
  const living = new Set(hosts.flatMap(({ name, status }) => (status === 'dead' ? [] : name)));
  const vms = hosts.length > 0 && [...sources.pool.hosts()].some((name) => !living.has(name));
  const summary = await summarizeSite(sources, SELF, { include: 'cluster', vms, vmReuseMs: VM_REUSE_MS });

  const samples = new Map<string, Sample>();
  for (const { kind: code, severity } of causesOf({
    health: summary,
    summary,
    hosts,
    stranded: strandedHostsIn(summary),
  })) {
    const key = code + severity;
    samples.set(key, { labels: { code, severity }, value: (samples.get(key)?.value ?? 0) + 1 });
  }
  return [...samples.values()];
}
