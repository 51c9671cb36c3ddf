import type { AddressSpace } from '../pool/address-space.ts';
import type { TokenTable } from '../access/token-table.ts';
import type { TenantTable } from '../access/tenant-table.ts';
import type { InstallationState } from '../installation/state.ts';
import type { Roster } from '../roster/roster.ts';
import type { ReadOnlyStore } from '../store/store.ts';
import type { History } from '../store/history.ts';
import type { Feed } from './feed.ts';
import type { Clock } from './time/clock.ts';
import type { Visibility } from './scope/visibility.ts';
import type { Quotas } from './limits/quotas.ts';
import type { Realms } from './scope/realms.ts';

/**
 * The state and the services that do not commit. The checks of policies.ts take these instead of the `Core`, because they run inside a
 * transaction.
 */
export interface CoreState {
  readonly pool: AddressSpace;
  readonly tokens: TokenTable;
  readonly tenants: TenantTable;
  readonly installation: InstallationState;
  readonly roster: Roster;
  readonly store: ReadOnlyStore;
  readonly history: History;
  readonly feed: Feed;
  /** Returns the position of the last delivery that was applied. It changes with each commit. */
  readonly position: () => string;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly visibility: Visibility;
  readonly quotas: Quotas;
  readonly realms: Realms;
}
