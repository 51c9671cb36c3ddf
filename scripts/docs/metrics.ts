import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clusterMetrics } from '../../src/server/wiring/cluster-metrics.ts';
import { start } from '../../src/server/wiring/compose.ts';
import { loadConfig } from '../../src/config/load.ts';
import { code, codeList, page, sentence, table } from './markdown.ts';

interface Definition {
  readonly name: string;
  readonly type: string;
  readonly help: string;
}

/** Labels appear only in samples, which an idle service lacks. A test compares them with those of a busy cluster. */
const DETAILS: Readonly<Record<string, { readonly labels?: readonly string[]; readonly note?: string }>> = {
  ippool_addresses: {
    labels: ['network', 'vrf', 'cidr', 'family', 'state'],
    note: '`state` is `allocated`, `free`, `cooling`, or `reserved` (the gateway, exclusions, and reservations). `free` disregards devices and quotas. With more than 1,000 networks, the label `tenant` replaces those of the network; with more than 1,000 tenants, there is one total.',
  },
  ippool_allocated_outside_ranges: { labels: ['network', 'vrf', 'cidr', 'family'] },
  ippool_fits: {
    labels: ['network', 'vrf', 'cidr', 'family', 'pool', 'limit'],
    note: 'A series without `pool` is for requests that name none. `limit` is [`limited_by`](reports.md#room). With more than 1,000 networks, only shortages are listed, up to 1,000.',
  },
  ippool_fits_ratio: {
    labels: ['network', 'vrf', 'cidr', 'family', 'pool'],
    note: 'Absent where a network is [meant to be full](health-checks.md#is-anything-wrong).',
  },
  ippool_pool_addresses: {
    labels: ['network', 'vrf', 'cidr', 'family', 'pool', 'default', 'state'],
    note: '`state` is `allocated`, `free`, or `cooling`. The addresses outside all pools are the pool `(outside)`. `default` is `true` where a request without a pool gets its address. Absent with more than 1,000 networks.',
  },
  ippool_allocation_requests_total: {
    labels: ['outcome'],
    note: '`outcome` is `created`, `existing`, `exhausted`, or `refused`.',
  },
  ippool_audit_entries_total: { labels: ['type'] },
  ippool_build_info: { labels: ['version'] },
  ippool_certificate_expiry_timestamp_seconds: { labels: ['certificate'], note: '`certificate` is `api` or `etcd`.' },
  ippool_cluster_database_bytes: { labels: ['member'] },
  ippool_cluster_database_quota_bytes: { labels: ['member'] },
  ippool_cluster_member_up: { labels: ['member'] },
  ippool_dns_failed_names: { labels: ['zone'] },
  ippool_dns_lag_seconds: { labels: ['zone'], note: 'Only the node that sends the updates has `ippool_dns_*`.' },
  ippool_drift: {
    labels: ['kind'],
    note: 'Updated by each sync, each unexpected sighting, and each request for drift; absent before the first.',
  },
  ippool_host_in_step: { labels: ['host'], note: 'Absent for a host that is offline or declared dead.' },
  ippool_host_online: { labels: ['host'], note: 'Absent for a host that is declared dead.' },
  ippool_http_request_duration_seconds: { labels: ['method', 'route', 'status'] },
  ippool_http_requests_refused_total: { labels: ['reason'], note: '`reason` is `rate_limited` or `overloaded`.' },
  ippool_network_full_timestamp_seconds: {
    labels: ['network', 'vrf', 'cidr'],
    note: 'The [forecast](reports.md#forecast) is computed hourly, and is absent from the first scrape.',
  },
  ippool_problems: {
    labels: ['code', 'severity'],
    note: 'A [code](health-checks.md#is-anything-wrong) without a problem is absent. Counted at most every 30 seconds. With more than 5,000 allocations, `vms_on_*` can lag by ten seconds per 1,000.',
  },
  ippool_proposals: { labels: ['status'] },
  ippool_provider_call_duration_seconds: { labels: ['provider', 'operation'] },
  ippool_provider_calls_total: { labels: ['provider', 'operation', 'outcome'] },
  ippool_provider_lag_seconds: { labels: ['provider'] },
  ippool_provider_resources: { labels: ['provider'] },
  ippool_store_writable: {
    labels: ['store'],
    note: '`store` is `journal`, `memory`, `etcd`, `postgres`, or `postgres-read`, which is always 0.',
  },
};

const EXAMPLE = `\`\`\`
$ curl http://127.0.0.1:8080/metrics
ippool_addresses{network="default",vrf="default",cidr="172.16.0.0/24",family="4",state="allocated"} 3
\`\`\``;

export async function metricsPage(): Promise<string> {
  // A metric uses the cluster only when it is read, so its definition needs none.
  const ofCluster = clusterMetrics({} as Parameters<typeof clusterMetrics>[0]);
  const definitions = [...definitionsIn(await scrapeNewService()), ...ofCluster];
  const unknown = Object.keys(DETAILS).find((name) => !definitions.some((metric) => metric.name === name));
  if (unknown !== undefined) throw new Error(`There is no metric ${unknown}: remove it from scripts/docs/metrics.ts`);
  return page(
    'Metrics',
    '[Monitoring](../operate/monitoring.md) explains how to scrape these metrics.',
    EXAMPLE,
    'Only cluster nodes have `ippool_cluster_*`, and only nodes with a data folder have `ippool_journal_bytes` and `ippool_data_disk_*`. The usual `process_*` and `nodejs_*` metrics are collected from the first scrape on.',
    table(['metric', 'labels', 'type', 'meaning'], definitions.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(row)),
  );
}

function row({ name, type, help }: Definition): string[] {
  const { labels = [], note } = DETAILS[name] ?? {};
  return [code(name), codeList(labels), type, note === undefined ? sentence(help) : `${sentence(help)} ${note}`];
}

function definitionsIn(scrape: string): Definition[] {
  const found = scrape.matchAll(/^# HELP (ippool_\w+) (.*)\n# TYPE \1 (\w+)$/gm);
  return Array.from(found, ([, name = '', help = '', type = '']) => ({ name, help, type }));
}

async function scrapeNewService(): Promise<string> {
  const data = await mkdtemp(join(tmpdir(), 'ippool-docs-'));
  try {
    const service = await start(loadConfig({ data, port: '0', 'log-level': 'error' }, undefined, {}), (error) => {
      throw error;
    });
    try {
      return await (await fetch(`${service.url}/metrics`)).text();
    } finally {
      await service.stop();
    }
  } finally {
    await rm(data, { recursive: true, force: true });
  }
}
