import { isReshape } from '../../../core/pool/events/reshape-event.ts';
import type { UseOfStep } from '../plan/use-over-time.ts';
import type { History, Within } from '../../../core/store/history.ts';

/** A change after which the earlier use of a network says nothing about its future. */
export interface TrendBreak {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** `reshaped`: a split or merge moved allocations into or out of the network. `deleted`: the network was deleted, and later restored. */
  readonly kind: 'reshaped' | 'deleted';
}

/** Returns the trend breaks since a time, by network ID. @param since milliseconds since 1970 */
export async function trendBreaksSince(
  history: Pick<History, 'search'>,
  since: number,
  within: Within | undefined,
): Promise<Map<string, TrendBreak[]>> {
  const breaks = new Map<string, TrendBreak[]>();
  const add = (network: string, found: TrendBreak) => breaks.getOrInsert(network, []).push(found);
  const types = ['networks_reshaped', 'network_removed'];
  for await (const { event } of history.search({ types, since, ...(within && { within }) })) {
    const { network = '', at = since } = event;
    if (!isReshape(event)) add(network, { at, kind: 'deleted' });
    else for (const { network, moved = 0 } of event.parts) if (moved !== 0) add(network, { at, kind: 'reshaped' });
  }
  return breaks;
}

/** Returns the days since the last break, which are the only days that a trend may be based on. */
export function daysOfTrend(days: readonly UseOfStep[], breaks: readonly TrendBreak[] = []): readonly UseOfStep[] {
  let first = 0;
  for (const { at, kind } of breaks) {
    const day = days.findLastIndex((each) => each.at <= at);
    if (kind === 'reshaped') {
      first = Math.max(first, day);
    }
    // A network that is restored on the day of its deletion has no gap in its daily levels.
    else if (days[day]?.allocated === 0) {
      const restored = days.findIndex(({ allocated }, index) => index > day && allocated > 0);
      first = Math.max(first, day, restored);
    }
  }
  return days.slice(first);
}
