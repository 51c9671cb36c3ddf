import client from 'prom-client';
import type { Metric, Sample } from './sample.ts';
import { sleep } from '../../retry.ts';

/** What cannot be read is absent, and does not hide the rest. */
async function valuesOf(read: Metric['read']): Promise<readonly Sample[]> {
  try {
    return await read();
  } catch {
    return [];
  }
}

/** Gauges of prom-client whose names are those of counters. */
const MISNAMED = [
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
] as const;

/** Until the delay of the event loop has been measured once; before, its minimum is 292 years. Milliseconds. */
const MEASURED_MS = 25;

/** A registry with metrics of this process, such as its memory, and further ones. */
export async function registryOf(metrics: readonly Metric[]): Promise<Pick<client.Registry, 'metrics'>> {
  const ofProcess = new client.Registry();
  client.collectDefaultMetrics({ register: ofProcess });
  // prom-client observes garbage collections for good, which keeps that registry alive. It must not refer to the service.
  const registry = client.Registry.merge([ofProcess]);
  for (const name of MISNAMED) registry.removeSingleMetric(name);
  await sleep(MEASURED_MS);
  for (const { name, help, type, read } of metrics) {
    // The registry only calls `get`. A counter or a histogram of prom-client can be added to, but not set when it is read.
    const collected = { name, get: async () => ({ name, help, type, values: await valuesOf(read) }) };
    registry.registerMetric(collected as unknown as client.Gauge);
  }
  return registry;
}
