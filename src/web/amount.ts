const UNITS = ['M', 'B', 'T'] as const;

/**
 * Formats a number of addresses: exactly up to six digits, then abbreviated, and beyond trillions as IPv6 prefixes, such as `3 × /64`. The
 * first two forms match `Intl.NumberFormat` in English, which is avoided because its first use takes as long as rendering a page.
 */
export function amount(value: number | string): string {
  const number = Number(value);
  if (number < 1_000_000) return String(Number(number.toFixed(3))).replace(/(?<=\d)(?=\d{3}(?:\.|$))/, ',');
  for (const [index, unit] of UNITS.entries()) {
    const tenths = Math.round(number / 10 ** (5 + 3 * index));
    if (tenths < 10_000) return `${tenths / 10}${unit}`;
  }
  const bits = 16 * Math.floor(Math.log2(number) / 16);
  return `${amount(Math.round(number / 2 ** bits))} × /${128 - bits}`;
}

/** Whether a number of addresses is too large ever to run out, as in an IPv6 /64. Such a count or percentage tells the user nothing. */
export function isPlenty(addresses: number | string): boolean {
  return Number(addresses) > 2 ** 31;
}
