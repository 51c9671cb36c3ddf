const UNITS = ['M', 'B', 'T'] as const;

/**
 * Numbers of addresses: exact up to six digits, then short; `/64` has 18,446,744,073,709,551,616.
 *
 * It writes what `Intl.NumberFormat` does in English. The first use of that loads its data, which takes as long as to draw a page.
 */
export function amount(value: number | string): string {
  const number = Number(value);
  if (number < 1_000_000) return String(Number(number.toFixed(3))).replace(/(?<=\d)(?=\d{3}(?:\.|$))/, ',');
  for (const [index, unit] of UNITS.entries()) {
    const tenths = Math.round(number / 10 ** (5 + 3 * index));
    if (tenths < 10_000) return `${tenths / 10}${unit}`;
  }
  return `2^${Math.round(Math.log2(number))}`;
}
