const UNITS = ['M', 'B', 'T'] as const;

/**
 * Numbers of addresses: exact up to six digits, then short, and beyond trillions as IPv6 prefixes, such as `3 × /64`.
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
  const bits = 16 * Math.floor(Math.log2(number) / 16);
  return `${amount(Math.round(number / 2 ** bits))} × /${128 - bits}`;
}

/** Whether so many addresses never run out, as in an IPv6 /64. Their number, or a percentage of it, tells a reader nothing. */
export function isPlenty(addresses: number | string): boolean {
  return Number(addresses) > 2 ** 31;
}

/** A number of free addresses. */
export function freeAmount(addresses: number | string): string {
  return isPlenty(addresses) ? 'plenty' : amount(addresses);
}
