import type { Histogram } from '../../../base/collections/histogram.ts';
import type { Sample } from './sample.ts';

/** Converts a histogram to Prometheus samples with cumulative buckets. @param unit the divisor for the bounds and the sum */
export function samplesOf(
  name: string,
  { bounds, counts, sum }: Histogram,
  labels: Readonly<Record<string, string | number>> = {},
  unit = 1,
): Sample[] {
  let count = 0;
  const buckets = [...bounds.map((bound) => bound / unit), '+Inf'].map((le, index) => {
    count += counts[index] ?? 0;
    return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: count };
  });
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels, value: sum / unit },
    { metricName: `${name}_count`, labels, value: count },
  ];
}
