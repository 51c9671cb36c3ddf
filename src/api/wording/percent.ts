/** The percentage of allocated addresses from which a network is nearly full. The summary counts networks at this level. */
export const NEARLY_FULL = 80;

/** Formats a percentage with one decimal and without the % sign. Only exactly 0 becomes 0.0, and only exactly 100 becomes 100.0. */
export function roundPercent(value: number): string {
  const text = value.toFixed(1);
  if (text === '0.0' && value > 0) return '<0.1';
  return text === '100.0' && value < 100 ? '>99.9' : text;
}
