import type { Registry } from '@prometheus-io/client';
import type { AddressCounts } from '../../../features/ipam/reports/address-counts.ts';
import type { AllocationCounters } from '../../../core/allocations/counters.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { addressLines, roomLines } from './addresses.ts';
import { samplesOf } from './histograms.ts';
import type { Requests } from './requests.ts';
import type { Metric } from './sample.ts';

export interface MetricsOptions {
  readonly requests: Requests;
  readonly counters: AllocationCounters;
  readonly addresses: AddressCounts;
  readonly version: string;
  /** Metrics of the components that http/ does not know. */
  readonly others: readonly Metric[];
}

/** Produces the response to a Prometheus scrape. Until the first scrape, the library is not loaded, and only plain counters are updated. */
export class Metrics {
  readonly #options: MetricsOptions;
  #registry: Promise<Pick<Registry, 'metrics'>> | undefined;

  constructor(options: MetricsOptions) {
    this.#options = options;
  }

  /** Returns the metrics in Prometheus's text format. A limited scope sees only its networks, since the rest reveals others' activity. */
  async text(scope: Scope): Promise<string> {
    const counts = await addressLines(await this.#options.addresses.count(scope));
    const addresses = counts + (await roomLines(await this.#options.addresses.rooms(scope)));
    if (isLimited(scope)) return addresses;
    const { requests, counters, version, others } = this.#options;
    this.#registry ??= import('./registry.ts').then(({ registryOf }) =>
      registryOf([...requestMetrics(requests), ...outcomeMetrics(counters), buildInfo(version), ...others]),
    );
    return `${addresses}\n${await (await this.#registry).metrics()}`;
  }
}

function buildInfo(version: string): Metric {
  const read = () => [{ labels: { version }, value: 1 }];
  return { name: 'ippool_build_info', help: 'The version of ippool; always 1', type: 'gauge', read };
}

function outcomeMetrics(counters: AllocationCounters): Metric[] {
  const read = () =>
    (['created', 'existing', 'exhausted', 'refused'] as const).map((outcome) => ({
      labels: { outcome },
      value: counters[outcome],
    }));
  return [
    {
      name: 'ippool_allocation_requests_total',
      help: 'Requested addresses by outcome; existing means that the owner already had the address',
      type: 'counter',
      read,
    },
  ];
}

const DURATION = 'ippool_http_request_duration_seconds';

function requestMetrics(requests: Requests): Metric[] {
  const routes = () =>
    [...requests.routes].flatMap(([route, times]) => [...times].map((time) => [route, ...time] as const));
  return [
    {
      name: DURATION,
      help: 'Time from receiving the headers of a request until its response is sent',
      type: 'histogram',
      read: () =>
        routes().flatMap(([route, status, histogram]) => {
          const [method = '', path = route] = route.split(' ');
          return samplesOf(DURATION, histogram, { method, route: path, status }, 1000);
        }),
    },
    {
      name: 'ippool_http_requests_active',
      help: 'Requests in progress',
      type: 'gauge',
      read: () => [{ value: requests.active }],
    },
    {
      name: 'ippool_http_requests_refused_total',
      help: 'Requests rejected by a rate limit or because the service was overloaded',
      type: 'counter',
      read: () => [
        { labels: { reason: 'rate_limited' }, value: requests.limited },
        { labels: { reason: 'overloaded' }, value: requests.shed },
      ],
    },
  ];
}
