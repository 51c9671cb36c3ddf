import type { StateSummary } from '../../migration/checksum.ts';
import { plural } from '../../plural.ts';

/** Formats the counts and checksums of a store. Two stores that print the same lines have the same content. */
export function summaryFactsOf(summary: StateSummary): (readonly [string, string])[] {
  const { networks, reservations, allocations, remembered: cooling, allocationsSum, othersSum, ...others } = summary;
  const addresses = plural(cooling, 'cooling address', 'cooling addresses');
  return [
    ['Networks', `${networks}, with ${plural(reservations, 'reservation')} and ${addresses}`],
    ...Object.entries(others).map(([kind, count]) => [titleOf(kind), String(count)] as const),
    ['Checksum', othersSum],
    ['Allocations', String(allocations)],
    ['Checksum', allocationsSum],
  ];
}

const titleOf = (kind: string) => `${kind.slice(0, 1).toUpperCase()}${kind.slice(1)}`;
