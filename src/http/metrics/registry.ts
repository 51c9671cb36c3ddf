import { createRequire } from 'node:module';
import type client from 'prom-client';
import type { Metric, Sample } from './sample.ts';
import { sleep } from '../../retry.ts';
import { nextSlice } from '../../time-slicer.ts';

/**
 * The modules of prom-client's default metrics, loaded one in each turn of the event loop. Its entry point would block hooks for over
 * 50 ms, mostly because its CPU metrics load the API of OpenTelemetry. {@link cpuMetrics} replaces those.
 */
const COLLECTORS = [
  'processStartTime',
  'osMemoryHeap',
  'processOpenFileDescriptors',
  'processMaxFileDescriptors',
  'eventLoopLag',
  'processResources',
  'processHandles',
  'processRequests',
  'heapSizeAndUsed',
  'heapSpacesSizeAndUsed',
  'version',
  'gc',
] as const;

type Collector = (registry: client.Registry, config: { eventLoopMonitoringPrecision: number }) => void;

async function processRegistry(): Promise<client.Registry> {
  const require = createRequire(import.meta.url);
  const registry = new (require('prom-client/lib/registry.js') as typeof client.Registry)();
  for (const name of COLLECTORS) {
    await nextSlice();
    (require(`prom-client/lib/metrics/${name}.js`) as Collector)(registry, { eventLoopMonitoringPrecision: 10 });
  }
  return registry;
}

function cpuMetrics(): Metric[] {
  const counter = (name: string, whose: string, microseconds: (used: NodeJS.CpuUsage) => number): Metric => ({
    name,
    help: `Seconds of ${whose} CPU time`,
    type: 'counter',
    read: () => [{ value: microseconds(process.cpuUsage()) / 1e6 }],
  });
  return [
    counter('process_cpu_user_seconds_total', 'user', ({ user }) => user),
    counter('process_cpu_system_seconds_total', 'system', ({ system }) => system),
    counter('process_cpu_seconds_total', 'user and system', ({ user, system }) => user + system),
  ];
}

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
  const registry = await processRegistry();
  for (const name of MISNAMED) registry.removeSingleMetric(name);
  await sleep(MEASURED_MS);
  for (const { name, help, type, read } of [...cpuMetrics(), ...metrics]) {
    // The registry only calls `get`. A counter or a histogram of prom-client can be added to, but not set when it is read.
    const collected = { name, get: async () => ({ name, help, type, values: await valuesOf(read) }) };
    registry.registerMetric(collected as unknown as client.Gauge);
  }
  return registry;
}
