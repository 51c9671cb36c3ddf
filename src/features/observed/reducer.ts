import { NOTHING_CLAIMED, type Requirements } from '../../core/claim.ts';
import type { ProviderEvent } from './events.ts';
import { Observed } from './observed.ts';
import { observedSnapshotOf } from './snapshot.ts';

/** Whether each type of event appears in the audit log. The details of a sync are too numerous for it. */
const IS_AUDITED: Readonly<Record<ProviderEvent['type'], boolean>> = {
  provider_set: true,
  provider_removed: true,
  provider_synced: true,
  sync_recorded: false,
  resources_observed: false,
  resources_seen: false,
  resources_missed: false,
  resources_forgotten: false,
  listing_advanced: false,
  listings_completed: false,
};
const TIMES = ['at', 'began_at', 'listed_at', 'first_seen', 'stale_since'] as const;

/** The event types that hold the details of a sync, which the audit log leaves out. */
export const SYNC_DETAIL_TYPES: readonly string[] = Object.entries(IS_AUDITED).flatMap(([type, isAudited]) =>
  isAudited ? [] : type,
);

/** The event family of providers and of what they report; see core/store/reducers.ts. */
export class ProviderReducer {
  readonly name = 'provider';
  readonly types = Object.keys(IS_AUDITED) as ProviderEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly observed: Observed;

  constructor(observed = new Observed()) {
    this.observed = observed;
  }

  /**
   * Each provider's events claim a separate aspect of the state (see claim.ts), so a sync delays neither other providers' syncs nor any
   * allocation.
   */
  requirementsOf(events: readonly ProviderEvent[]): Requirements {
    const changes = [...new Set(events.map(({ provider }) => `provider/${provider}`))];
    return { claims: changes.map((aspect) => ['same', aspect]), changes };
  }

  /** No event can violate the state, because events about unknown providers or resources are ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: ProviderEvent): void {
    this.observed.apply(event);
  }

  snapshot(): Iterable<ProviderEvent> {
    return observedSnapshotOf(this.observed);
  }

  /** Exports omit providers, because permission to export networks must not reveal their settings. Backups include them. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { observed } = this;
    return {
      empty: () => new ProviderReducer(),
      isEmpty: () => observed.sources.size === 0,
      kindOf: ({ type }: ProviderEvent) => (type === 'provider_set' ? 'providers' : undefined),
      notAfter,
    };
  }
}

function notAfter(event: ProviderEvent, time: number): ProviderEvent {
  const times: Partial<Record<(typeof TIMES)[number], number>> = event;
  const late = TIMES.filter((name) => (times[name] ?? 0) > time);
  return late.length === 0 ? event : { ...event, ...Object.fromEntries(late.map((name) => [name, time])) };
}
