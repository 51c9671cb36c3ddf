import type { Requirements } from '../claim.ts';
import { ClaimedPool } from './rules/claimed-pool.ts';
import type { LimitsOf } from './rules/claim-keys.ts';
import { requirementsOf } from './rules/claims.ts';
import { notAfter } from './repair/clock-set.ts';
import { SNAPSHOT_ACTOR } from './network/creator.ts';
import { isDeletion } from './network/deleted.ts';
import type { PoolEvent } from './events/events.ts';
import { exportOf, type PoolExportFilter } from './snapshot/export.ts';
import { violation } from './rules/invariants.ts';
import { PoolOverlay } from './overlay/pool-overlay.ts';
import { AddressSpace } from './address-space.ts';
import { ofBrokenCommit, overrule } from './repair/salvage.ts';
import { coolingAt } from './space/network-pools.ts';
import { snapshotOf } from './snapshot/snapshot.ts';
import { PoolTolerance } from './contradictions/tolerance.ts';

/** For each event type, the noun under which a snapshot summary counts it, if any. The compiler checks that every type is listed. */
const KINDS: Readonly<Record<PoolEvent['type'], string | undefined>> = {
  network_added: 'networks',
  network_updated: undefined,
  network_removed: undefined,
  networks_reshaped: undefined,
  container_added: 'containers',
  container_updated: undefined,
  container_removed: undefined,
  reservation_added: 'reservations',
  reservation_removed: undefined,
  ip_allocated: 'allocations',
  ip_updated: undefined,
  ip_adopted: undefined,
  ip_released: undefined,
  ip_remembered: 'remembered',
  cursor_moved: undefined,
  time_told: undefined,
};

/** Whether an event belongs to the pool. */
export function isPoolEvent(event: { readonly type: string }): event is PoolEvent {
  return Object.hasOwn(KINDS, event.type);
}

/** The reducer for the events of networks and addresses. Its state is an {@link AddressSpace}. */
export class PoolReducer {
  readonly name = 'pool';
  readonly types = Object.keys(KINDS) as PoolEvent['type'][];
  readonly pool: AddressSpace;
  readonly claimed: ClaimedPool;

  readonly #limitsOf: LimitsOf | undefined;

  constructor(pool = new AddressSpace(), limitsOf?: LimitsOf) {
    this.pool = pool;
    this.#limitsOf = limitsOf;
    this.claimed = new ClaimedPool(pool);
  }

  requirementsOf(events: readonly PoolEvent[]): Requirements {
    return requirementsOf(this.pool, events, this.#limitsOf);
  }

  violation(event: PoolEvent): string | undefined {
    return violation(this.pool, event);
  }

  overlay(): PoolOverlay {
    return new PoolOverlay(this.pool);
  }

  apply(event: PoolEvent): void {
    this.pool.apply(event);
  }

  snapshot(): Iterable<PoolEvent> {
    return snapshotOf(this.pool);
  }

  export(filter: PoolExportFilter) {
    return exportOf(this.pool, filter);
  }

  tolerance(): PoolTolerance {
    return new PoolTolerance(this.pool);
  }

  get offline(): PoolOffline {
    return new PoolOffline(this.pool);
  }
}

/** The reducer's methods for offline commands; see {@link ../store/reducers.ts}. */
class PoolOffline {
  readonly #pool: AddressSpace;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  empty(): PoolReducer {
    return new PoolReducer();
  }

  isEmpty(): boolean {
    return [...this.#pool.networks, ...this.#pool.tree.containers].length === 0;
  }

  kindOf({ type }: PoolEvent): string | undefined {
    return KINDS[type];
  }

  /**
   * Normalizes a snapshot event so that two replays of one history can be compared. Cool-downs and restorable deletions are left out,
   * because they end without an event. The latest event time, and each network's timestamps and creator, are ignored because snapshots of
   * earlier releases lack them.
   */
  afterReplay(event: PoolEvent): PoolEvent | undefined {
    if (event.type === 'ip_remembered' || event.type === 'time_told' || isDeletion(event)) return undefined;
    const isBlock = event.type === 'network_added' || event.type === 'container_added';
    return isBlock ? { ...event, at: 0, updated_at: 0, actor: SNAPSHOT_ACTOR } : event;
  }

  /**
   * Normalizes a snapshot event so that a state can be compared with its copy in another store. Search cursors are left out, because each
   * node of a cluster has its own, and so is `requested`, which affects only the cursor.
   */
  afterMove(event: PoolEvent): PoolEvent | undefined {
    if (event.type === 'cursor_moved') return undefined;
    if (event.type !== 'ip_allocated') return event;
    const { requested: _, ...rest } = event;
    return rest;
  }

  notAfter(event: PoolEvent, time: number): PoolEvent {
    const network = event.type === 'time_told' ? undefined : this.#pool.find(event.network);
    const offset = event.type === 'ip_remembered' ? network?.offsetOf(event.ip) : undefined;
    return notAfter(event, time, network && offset !== undefined ? coolingAt(network, offset) : undefined);
  }

  overrule(event: PoolEvent): PoolEvent[] {
    return overrule(this.#pool, event);
  }

  ofBrokenCommit(events: readonly PoolEvent[]): (PoolEvent | undefined)[] {
    return ofBrokenCommit(this.#pool, events);
  }
}
