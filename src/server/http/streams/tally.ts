import { type Change, MAX_CHANGES, MAX_LATEST } from '../../../api/schemas/activity.ts';
import type { Recorded } from '../../../features/ipam/history/history.ts';

/** Counts events by network and type. Its memory is bounded, however many events it counts. */
export class EventTally {
  count = 0;
  readonly changes: Change[] = [];
  /** Whether `changes` is full, so that some events are included only in `count`. */
  hasMore = false;
  /** The most recent events, oldest first. */
  latest: readonly Recorded[] = [];
  readonly #byNetwork = new Map<string | undefined, Change[]>();

  add(events: readonly Recorded[]): void {
    this.count += events.length;
    this.latest = [...this.latest, ...events.slice(-MAX_LATEST)].slice(-MAX_LATEST);
    for (const { event } of events) {
      const { type, network } = event;
      const ofNetwork = this.#byNetwork.get(network) ?? [];
      const known = ofNetwork.find((change) => change.type === type);
      if (known) {
        known.count++;
      } else if (this.changes.length === MAX_CHANGES) {
        this.hasMore = true;
      } else {
        const change = { type, network_id: network ?? null, count: 1 };
        this.changes.push(change);
        this.#byNetwork.set(network, [...ofNetwork, change]);
      }
    }
  }
}
