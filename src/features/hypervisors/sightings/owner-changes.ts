import type { AgentSighting, Observed } from '../../observed/observed.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { Feed } from '../../../core/engine/feed.ts';

/** At least this many recent changes are remembered. */
const GENERATION = 32_768;
/** The maximum number of evicted sightings kept for each host. In a cluster, the host may never report to this node and collect them. */
const MAX_EVICTED = 256;

/**
 * Remembers when addresses have lost or changed their owners, which the pool does not store. A report that was under way at that
 * time may still show the previous owner.
 */
export class OwnerChanges {
  readonly #feed: Feed;
  readonly #observed: Observed;
  /** By host; see {@link takeEvicted}. */
  readonly #evicted = new Map<string, AgentSighting[]>();
  #recent = new Map<string, number>();
  #older = new Map<string, number>();
  #since: number | undefined;

  constructor(feed: Feed, observed: Observed) {
    this.#observed = observed;
    this.#feed = feed;
  }

  /** The time at which tracking started, in milliseconds since 1970. Earlier changes are unknown. */
  get since(): number {
    return this.#since ?? Infinity;
  }

  /** Subscribes to the feed on the first call, so that a site without sightings does not pay for a listener. */
  follow(now: number): void {
    if (this.#since !== undefined) return;
    this.#since = now;
    this.#feed.subscribe({
      name: 'sightings',
      receive: ({ events }) => {
        for (const event of events) if (isPoolEvent(event)) this.#note(event);
      },
    });
  }

  /** The time of the last change, or 0 if none is known; milliseconds since 1970. */
  lastAt(vrf: string, ip: string): number {
    const key = `${vrf} ${ip}`;
    return this.#recent.get(key) ?? this.#older.get(key) ?? 0;
  }

  /** Returns and clears a host's sightings at addresses that have lost their owners. Those devices may still be using the addresses. */
  takeEvicted(host: string): AgentSighting[] {
    return this.#evicted.get(host)?.splice(0) ?? [];
  }

  #note(event: PoolEvent): void {
    // Updates and removed reservations count as changes of owner too: an update may have changed the MAC, and a reservation may have been a
    // hold.
    const { type } = event;
    if (type !== 'ip_released' && type !== 'ip_adopted' && type !== 'ip_updated' && type !== 'reservation_removed') {
      return;
    }

    if (this.#recent.size >= GENERATION) {
      this.#older = this.#recent;
      this.#recent = new Map<string, number>();
    }
    const vrf = event.vrf ?? DEFAULT_VRF;
    const ip = type === 'reservation_removed' ? event.range : event.ip;
    this.#recent.set(`${vrf} ${ip}`, event.at);

    if (type === 'ip_updated') return;
    for (const sighting of this.#observed.sightedAt(vrf, ip)) {
      const { host } = sighting.resource.tags;
      this.#evicted.set(host, [...(this.#evicted.get(host) ?? []).slice(1 - MAX_EVICTED), sighting]);
    }
  }
}
