import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import type { Logger } from 'pino';
import type { Config } from '../../config/config.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import { PoolError } from '../../base/errors.ts';
import { packageVersion } from '../../base/process/version.ts';
import { anonymous } from '../http/access.ts';
import type { AppOptions } from '../http/app-options.ts';
import { createMetricsHandler } from '../http/metrics/app.ts';
import { Metrics } from '../http/metrics/metrics.ts';
import type { Requests } from '../http/metrics/requests.ts';
import type { Metric } from '../http/metrics/sample.ts';
import type { SummarySources } from '../http/site-summary.ts';
import { listen, type RunningServer } from '../http/server/server.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import { ExhaustionDates } from '../../features/ipam/reports/exhaustion-dates.ts';
import type { ChangeCounts } from '../../features/ipam/reports/change-counts.ts';
import type { SearchOrigin } from '../../core/engine/commit/search-origin.ts';
import type { BackgroundTasks, UseCases } from '../use-cases.ts';
import type { Batches } from '../../core/store/batches.ts';
import type { OpenableStore } from './stores.ts';
import { clusterMetrics } from './cluster-metrics.ts';
import { hostMetrics } from './host-metrics.ts';
import { problemMetric } from './problem-metric.ts';
import { siteDnsMetrics } from './site-dns-metrics.ts';
import { folderMetrics, storeMetrics } from './store-metrics.ts';

interface Parts extends Pick<OpenableStore, 'store'>, Pick<SummarySources, 'health' | 'refusedAgents'> {
  readonly cluster: OpenableStore['cluster'] | undefined;
  readonly node: OpenableStore['node'] | undefined;
  readonly config: Config;
  readonly log: { warn(message: string): void };
  readonly requests: Requests | undefined;
  readonly pool: AddressSpace;
  readonly cases: UseCases & BackgroundTasks;
  readonly changes: ChangeCounts;
  readonly batches: Batches;
  /** The metrics of provider calls and syncs. */
  readonly reach: { readonly metrics: readonly Metric[] };
  readonly searchOrigin: SearchOrigin | undefined;
  readonly dns: AppOptions['dns'];
}

/** Returns the metrics for GET /metrics, or undefined if metrics are off. */
export function metricsOf(parts: Parts): Metrics | undefined {
  const { config, requests, cases, pool, changes, batches, store, cluster, node, searchOrigin } = parts;
  if (config.metrics === 'off' || !requests) return undefined;

  const kind = kindOf(config);
  return new Metrics({
    requests,
    counters: cases.counters,
    addresses: cases.addressCounts,
    version: packageVersion(),
    others: [
      ...poolMetrics(pool, changes),
      fullDateMetric(new ExhaustionDates(cases.usage, () => Date.now())),
      ...storeMetrics(kind, store, batches, cases.gate),
      ...(kind === 'journal' ? folderMetrics(resolve(config.data)) : []),
      ...(cluster && node
        ? clusterMetrics({
            store: cluster,
            cluster: node.cluster,
            conflicts: () => searchOrigin?.conflicts ?? 0,
            waitMs: config.timeLimits.scrapeMs,
            clock: () => performance.now(),
          })
        : []),
      ...parts.reach.metrics,
      problemMetric({ ...parts, useCases: cases, cluster: node?.cluster }, config.timeLimits.scrapeMs, () =>
        performance.now(),
      ),
      driftMetric(cases),
      proposalMetric(cases),
      unattendedMetric(cases),
      ...hostMetrics(cases.hosts),
      ...siteDnsMetrics(parts.dns),
      certificateMetric(config),
    ],
  });
}

/** Returns the kind of store. A read-only node has its own kind, so that being unwritable does not raise an alert. */
function kindOf(config: Config): string {
  if (config.memory) return 'memory';
  if (!clusterBackend(config)) return 'journal';
  if (config.readsOnly) return 'postgres-read';
  return config.postgres === undefined ? 'etcd' : 'postgres';
}

/** Reports the drift as of the last sync or the last request for drift. A scrape never starts a new diff. */
function driftMetric({ drifts }: UseCases): Metric {
  const read = async () =>
    Object.entries((await drifts.countLast())?.by_kind ?? {}).map(([kind, value]) => ({
      labels: { kind },
      value,
    }));
  return {
    name: 'ippool_drift',
    help: 'Differences between ippool and what providers or agents see, excluding ignored drift',
    type: 'gauge',
    read,
  };
}

function proposalMetric({ proposalCleanup }: BackgroundTasks): Metric {
  return {
    name: 'ippool_proposals',
    help: 'Proposals by status, including ended proposals that are still retained',
    type: 'gauge',
    read: () => [...proposalCleanup.count()].map(([status, value]) => ({ labels: { status }, value })),
  };
}

function unattendedMetric({ executor }: BackgroundTasks): Metric {
  return {
    name: 'ippool_proposals_unattended',
    help: 'Partially executed proposals that have had neither a comment since nor a later completed proposal for the same subnet',
    type: 'gauge',
    read: () => [{ value: executor.countUnattended() }],
  };
}

function poolMetrics(pool: AddressSpace, { byType }: ChangeCounts): Metric[] {
  return [
    {
      name: 'ippool_leak_suspects',
      help: 'Addresses of VMs that were not in the last list of live VMs (ippool reconcile)',
      type: 'gauge',
      read: () => [{ value: Number(pool.missing) }],
    },
    {
      name: 'ippool_audit_entries_total',
      help: 'Changes by audit log action; in a cluster, the changes of all nodes',
      type: 'counter',
      read: () => [...byType].map(([type, value]) => ({ labels: { type }, value })),
    },
  ];
}

function fullDateMetric(dates: ExhaustionDates): Metric {
  return {
    name: 'ippool_network_full_timestamp_seconds',
    help: 'Forecast time at which a network will be full, for the 100 networks that fill up first, in Unix seconds',
    type: 'gauge',
    read: () =>
      dates.current.map(({ network: { id, vrf, cidrText }, at }) => ({
        labels: { network: id, vrf, cidr: cidrText },
        value: Math.round(at / 1000),
      })),
  };
}

function certificateMetric({ tls, etcdTls }: Config): Metric {
  return {
    name: 'ippool_certificate_expiry_timestamp_seconds',
    help: "Expiry time of this service's server certificate or its client certificate for etcd, in Unix seconds",
    type: 'gauge',
    read: () =>
      Object.entries({ api: tls?.current.cert, etcd: etcdTls?.cert }).flatMap(([certificate, pem]) =>
        pem ? [{ labels: { certificate }, value: Date.parse(new X509Certificate(pem).validTo) / 1000 }] : [],
      ),
  };
}

/** Serves GET /metrics on a separate port, if the settings name one. No token is needed if only this machine can connect. */
export async function listenForScrapes(
  { metrics: port }: Config,
  options: AppOptions,
  log: Logger,
): Promise<RunningServer | undefined> {
  if (port === undefined || port === 'off') return undefined;
  const handler = createMetricsHandler(port.isLocal ? { ...options, identify: anonymous } : options);
  const tls = port.tls && { certificate: port.tls, log };
  const server = await listen(handler, port.host, port.port, { tls }).catch((error: unknown) => {
    if (!(error instanceof PoolError)) throw error;
    const text = error.message.replaceAll(/--(?:port|host)\b/g, '--metrics-port');
    throw new PoolError(error.code, text, error.details, error.cause);
  });
  log.info({ metrics: `${server.url}/metrics` }, `serving metrics at ${server.url}/metrics`);
  return server;
}
