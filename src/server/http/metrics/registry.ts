import client from '@prometheus-io/client';
import type { Metric, Sample } from './sample.ts';
import { sleep } from '../../../base/timing/retry.ts';

/** Returns no samples for a metric that cannot be read, so that the other metrics are still reported. */
async function valuesOf(read: Metric['read']): Promise<readonly Sample[]> {
  try {
    return await read();
  } catch {
    return [];
  }
}

/** The library's default metrics that are removed. */
const REMOVED = [
  // These are gauges, but the suffix `_total` is reserved for counters.
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
  // Sampling these would double the cost of the metrics, and the event loop's lag already shows an overload.
  'nodejs_eventloop_utilization_summary',
  'nodejs_eventloop_utilization_histogram',
] as const;

/** The longest interval of a timer, about 24 days. The library has no other way to stop sampling the event loop's utilization. */
const NEVER_MS = 2 ** 31 - 1;

/** How long to wait for the first measurement of the event loop's delay. Before that, the minimum is reported as 292 years. */
const MEASURED_MS = 25;

/** Creates a registry with the given metrics and the default metrics of this process, such as its memory. */
export async function registryOf(metrics: readonly Metric[]): Promise<Pick<client.Registry, 'metrics'>> {
  const ofProcess = new client.Registry();
  client.collectDefaultMetrics({ register: ofProcess, eventLoopUtilizationTimeout: NEVER_MS });
  // The library never stops observing garbage collections, which keeps `ofProcess` alive. So that registry must not refer to the service.
  const registry = client.Registry.merge([ofProcess]);
  for (const name of REMOVED) registry.removeSingleMetric(name);
  await sleep(MEASURED_MS);
  for (const { name, help, type, read } of metrics) {
    // The registry only calls `get`. The library's own counters and histograms can be increased, but cannot be set at scrape time.
    const collected = { name, get: async () => ({ name, help, type, values: await valuesOf(read) }) };
    registry.registerMetric(collected as unknown as client.Gauge);
  }
  return registry;
}
