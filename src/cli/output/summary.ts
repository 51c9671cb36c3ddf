import { capitalize } from '../../base/capitalize.ts';
import type { StateSummary } from '../../server/migration/checksum.ts';
import { plural } from '../../base/plural.ts';
import type { Output } from './output.ts';

/** The number of hexadecimal digits of a checksum that a terminal shows. */
const DIGITS = 12;

/** Formats the counts and checksums of a store. Two stores that print the same lines have the same content. */
export function summaryFactsOf(summary: StateSummary, { stdout }: Output): (readonly [string, string])[] {
  const { networks, reservations, allocations, remembered, allocationsSum, othersSum, ...others } = summary;
  const countsOf = (released: string) => [
    [
      'Networks',
      `${networks}, with ${plural(reservations, 'reservation')} and ${plural(remembered, `${released} address`, `${released} addresses`)}`,
    ] as const,
    ...Object.entries(others).map(([kind, count]) => [capitalize(kind), String(count)] as const),
  ];
  const allocated = ['Allocations', String(allocations)] as const;
  // Scripts rely on the words and the order of these lines.
  if (stdout.isTTY !== true) {
    return [...countsOf('cooling'), ['Checksum', othersSum], allocated, ['Checksum', allocationsSum]];
  }
  const sums = `${allocationsSum.slice(0, DIGITS)} (allocations), ${othersSum.slice(0, DIGITS)} (everything else)`;
  return [...countsOf('cooling or sticky'), allocated, ['Checksums', sums]];
}
