import { Histogram } from '../../base/collections/histogram.ts';
import type { Config } from '../../config/config.ts';
import { environment } from '../../config/environment.ts';
import { AGENTS } from '../../features/observed/agents.ts';
import type { Observed } from '../../features/observed/observed.ts';
import { lastSuccess, type ProviderSource } from '../../features/observed/source.ts';
import { samplesOf } from '../http/metrics/histograms.ts';
import type { Metric } from '../http/metrics/sample.ts';
import type { SpanTracer } from './spans.ts';
import type { CallOutcome } from '../../features/clouds/provider/calls.ts';
import type { ProviderAccess } from '../../features/clouds/service/discovery/connections.ts';

/** The statistics of the calls to one operation of one provider. */
interface Measured {
  readonly labels: { readonly provider: string; readonly operation: string };
  readonly outcomes: Map<CallOutcome, number>;
  /** The durations of the calls, in milliseconds. */
  readonly times: Histogram;
}

const BOUNDS_MS: readonly number[] = [10, 50, 100, 250, 500, 1000, 2500, 10_000, 30_000];
const DURATION = 'ippool_provider_call_duration_seconds';

/** Returns the options for calling providers, and the metrics of calls and syncs. @param now milliseconds since 1970 */
export function providerAccess(
  config: Pick<Config, 'secrets'>,
  observed: Observed,
  spans: SpanTracer | undefined,
  now: () => number,
) {
  const measured = new Map<string, Measured>();
  const observe: ProviderAccess['observe'] = (provider, operation) => {
    const began = performance.now();
    return (outcome) => {
      const key = `${provider} ${operation}`;
      const calls = measured.get(key) ?? {
        labels: { provider, operation },
        outcomes: new Map<CallOutcome, number>(),
        times: new Histogram(BOUNDS_MS),
      };
      measured.set(key, calls);
      calls.outcomes.set(outcome, (calls.outcomes.get(outcome) ?? 0) + 1);
      calls.times.add(performance.now() - began);
      spans?.addCall(provider, operation, outcome, began);
    };
  };
  const calls = () => [...measured.values()].filter(({ labels }) => observed.sources.has(labels.provider));
  const access: ProviderAccess = { secrets: config.secrets, environment: environment(), observe };
  return { access, metrics: [...callMetrics(calls), ...syncMetrics(observed, now)] };
}

function callMetrics(calls: () => readonly Measured[]): Metric[] {
  return [
    {
      name: 'ippool_provider_calls_total',
      help: 'Requests from this node to providers by outcome: ok, throttled, denied, gone, transient, or aborted',
      type: 'counter',
      read: () =>
        calls().flatMap(({ labels, outcomes }) =>
          [...outcomes].map(([outcome, value]) => ({ labels: { ...labels, outcome }, value })),
        ),
    },
    {
      name: DURATION,
      help: 'Duration of a request to a provider, excluding waits between attempts',
      type: 'histogram',
      read: () => calls().flatMap(({ labels, times }) => samplesOf(DURATION, times, labels, 1000)),
    },
  ];
}

function syncMetrics({ sources }: Observed, now: () => number): Metric[] {
  // Leave out the source for the agents' reports. It never syncs, so its lag would grow forever.
  const ofEach = (read: (source: ProviderSource) => number) => () =>
    [...sources]
      .filter(([provider]) => provider !== AGENTS)
      .map(([provider, source]) => ({ labels: { provider }, value: read(source) }));
  return [
    {
      name: 'ippool_provider_lag_seconds',
      help: "Time since the start of a provider's last complete sync, or since it was set up if there has been none",
      type: 'gauge',
      read: ofEach((source) => Math.max(0, now() - (lastSuccess(source)?.began_at ?? source.spec.at)) / 1000),
    },
    {
      name: 'ippool_provider_resources',
      help: 'Resources that a provider has reported, including stale ones',
      type: 'gauge',
      read: ofEach(({ listings }) => [...listings.values()].reduce((sum, { sightings }) => sum + sightings.size, 0)),
    },
  ];
}
