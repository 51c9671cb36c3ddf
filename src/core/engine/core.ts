import type { CoreState } from './state.ts';
import type { Transactions } from './commit/transactions.ts';
import type { SerialChanges } from './commit/serial-changes.ts';
import type { DecisionChecks } from './commit/checks.ts';
import type { Obstacles } from '../pool/network/obstacles.ts';
import type { Rooms } from './limits/rooms.ts';

/** The state, services, and settings that all use cases share. A use case takes the core first, and then whatever else it needs. */
export interface Core extends CoreState {
  readonly transactions: Transactions;
  readonly changes: SerialChanges;
  readonly checks: DecisionChecks;
  /** The devices and static addresses at unallocated addresses, which the allocator avoids. They are not part of the stored state. */
  readonly obstacles: Obstacles;
  readonly rooms: Rooms;
  /** Returns {@link Transactions.now}, in milliseconds since 1970. */
  readonly now: () => number;
  /** The maximum number of allocations in one commit of work that need not be atomic. It respects the store's own limit. */
  readonly batch: number;
  /** How long deleted networks can be restored, in milliseconds. If undefined, they cannot be restored. */
  readonly keepDeletedMs: number | undefined;
  /** The gateway for networks that are added without one. If undefined, such networks have no gateway. */
  readonly defaultGateway: 'first' | 'last' | undefined;
}
