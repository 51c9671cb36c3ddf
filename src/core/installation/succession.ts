import type { ServiceRecovered, Succession } from './events.ts';

/** The succession of a service that no recovery has created. */
export const ORIGINAL: Succession = { recovered_at: 0, rank: 0 };

/** Whether a service must step down for another one. The nodes of a cluster may differ in rank for a while, but are one service. */
export function isReplacedBy(own: Succession, other: Succession): boolean {
  return other.recovered_at !== own.recovered_at && other.rank > own.rank;
}

/** Whether a recovery should replace the stored one: it has a higher rank, or the same rank while the stored one is a restored copy. */
export function isLaterRecovery(recovery: Succession, stored: ServiceRecovered | undefined): boolean {
  const { rank, is_copy = false } = stored ?? { rank: ORIGINAL.rank };
  return recovery.rank > rank || (recovery.rank === rank && is_copy);
}
