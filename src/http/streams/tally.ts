import { type Change, MAX_CHANGES, MAX_LATEST } from '../../api/schemas/activity.ts';
import type { Recorded } from '../../service/history/history.ts';

/** Events, counted by network and type. It needs the same memory for any number of them. */
export class Tally {
  count = 0;
  readonly changes: Change[] = [];
  /** Whether some events are in `count` only. */
  hasMore = false;
  /** Oldest first. */
  latest: readonly Recorded[] = [];
  readonly #byNetwork = new Map<string | undefined, Change[]>();

  add(events: readonly Recorded[]): void {
    this.count += events.length;
    this.latest = [...this.latest, ...events.slice(-MAX_LATEST)].slice(-MAX_LATEST);
    for (const { event } of events) {
      const { type, network } = event;
      const ofNetwork = this.#byNetwork.get(network) ?? [];
      const known = ofNetwork.find((change) => change.type === type);
      if (known) known.count++;
      else if (this.changes.length === MAX_CHANGES) this.hasMore = true;
      else {
        const change = { type, network_id: network ?? null, count: 1 };
        this.changes.push(change);
        this.#byNetwork.set(network, [...ofNetwork, change]);
      }
    }
  }
}
