import type { Past } from '../../core/store/history.ts';
import { parsePosition, POSITION_GAP } from '../../core/store/position.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';

/** The number of events to collect before writing them as one batch. */
const BATCH = 5000;

/**
 * Prepares a history for another store. Its records get numbers that the source never had, so no reader continues from a wrong place.
 *
 * @param position the source's position
 * @param count the number of events that `read` will pass
 * @param read passes the events of each commit to `add`, oldest first
 */
export function pastOf(
  position: string,
  count: number,
  read: (add: (events: readonly DomainEvent[]) => Promise<void>) => Promise<void>,
): Past {
  return {
    last: (parsePosition(position) ?? 0) + count + POSITION_GAP,
    count,
    read: async (receive) => {
      let batch: { readonly events: readonly DomainEvent[] }[] = [];
      let size = 0;
      await read(async (events) => {
        batch.push({ events });
        size += events.length;
        if (size < BATCH) return;

        await receive(batch);
        batch = [];
        size = 0;
      });
      if (batch.length > 0) await receive(batch);
    },
  };
}
