/** The percentage from which `ippool status` and the console call a network nearly full. The summary counts networks at this level. */
export const NEARLY_FULL = 80;

/** Formats a percentage with one decimal and without the % sign. Only exactly 0 becomes 0.0, and only exactly 100 becomes 100.0. */
export function roundPercent(value: number): string {
  const text = value.toFixed(1);
  if (text === '0.0' && value > 0) return '<0.1';
  return text === '100.0' && value < 100 ? '>99.9' : text;
}

/** Computes a network's utilization from its counts. The report's own percentage is rounded, which can make it look full or empty. */
export function utilizationOf(
  counts: Readonly<Record<'allocated' | 'available' | 'cooling', number | string>> & {
    readonly allocated_outside_ranges?: number;
  },
): number {
  const allocated = Number(counts.allocated) - (counts.allocated_outside_ranges ?? 0);
  return allocated === 0 ? 0 : (allocated / (allocated + Number(counts.available) + Number(counts.cooling))) * 100;
}
