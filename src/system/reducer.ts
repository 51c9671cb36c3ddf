import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import type { AccountSet, SystemEvent } from './events.ts';
import { SystemState } from './state.ts';

/** The kind under which a summary counts an event of a snapshot. */
const KINDS: Readonly<Record<SystemEvent['type'], string | undefined>> = {
  webhook_added: 'webhooks',
  webhook_removed: undefined,
  webhook_advanced: undefined,
  webhook_failed: undefined,
  webhook_resent: undefined,
  account_set: 'accounts',
  account_removed: undefined,
  recommendation_dismissed: undefined,
  job_begun: undefined,
  job_finished: undefined,
  node_joined: undefined,
  node_left: undefined,
  member_added: undefined,
  member_removed: undefined,
  leader_changed: undefined,
};
/** They say how far the service has got with its own work: nobody has to know. */
const UPKEEP: ReadonlySet<string> = new Set([
  'webhook_advanced',
  'webhook_failed',
  'webhook_resent',
  'job_begun',
  'job_finished',
  'host_reported',
  'guests_reported',
]);
/** The aspects of the state that decisions depend on. */
const [WEBHOOKS, ACCOUNTS, JOBS, ADVICE, CLUSTER] = ['webhooks', 'accounts', 'jobs', 'advice', 'cluster'] as const;

/** Whether an event belongs to this family. */
export function isSystemEvent(event: { readonly type: string }): event is SystemEvent {
  return Object.hasOwn(KINDS, event.type);
}

/** Whether an event changes nothing that anybody has asked for, so that the audit log leaves it out. */
export function isHousekeeping({ type }: { readonly type: string }): boolean {
  return UPKEEP.has(type);
}

function aspectOf({ type }: SystemEvent): string {
  if (type.startsWith('webhook')) return WEBHOOKS;
  if (type.startsWith('job')) return JOBS;
  if (type === 'recommendation_dismissed') return ADVICE;
  return type.startsWith('account') ? ACCOUNTS : CLUSTER;
}

/** Without the time of the last change, which an import is. */
function accountRecord({
  type: _,
  account: key,
  at,
  created_at = at,
  actor: __,
  request_id: ___,
  ...facts
}: AccountSet) {
  return { key, ...facts, created_at: new Date(created_at).toISOString() };
}

/** The event family of what runs at a site; see {@link ../store/reducers.ts}. */
export class SystemReducer {
  readonly name = 'site';
  readonly types = Object.keys(KINDS) as SystemEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly system: SystemState;

  constructor(system = new SystemState()) {
    this.system = system;
  }

  /**
   * Of several nodes that see the same change of the cluster, or begin the same job, one records it. The progress of a webhook
   * contradicts nothing.
   */
  requirementsOf(events: readonly SystemEvent[]): Requirements {
    const decided = events.filter((event) => event.type === 'job_begun' || !isHousekeeping(event));
    const aspects = [...new Set(decided.map(aspectOf))];
    return { claims: aspects.map((aspect) => ['same', aspect] as const), changes: aspects };
  }

  /** Nothing contradicts the state: what is unknown is ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: SystemEvent): void {
    this.system.apply(event);
  }

  snapshot(): Iterable<SystemEvent> {
    return [...this.system.snapshot()];
  }

  /** The accounts. Whoever may export networks must not learn the secrets of webhooks: only a backup has them. */
  export({ isPartial = false }: { readonly isPartial?: boolean }): Readonly<Record<string, Iterable<object>>> {
    const accounts = isPartial ? [] : [...this.system.accounts.values()];
    if (accounts.length === 0) return {}; // earlier releases do not know this section
    return { accounts: accounts.sort((a, b) => (a.account < b.account ? -1 : 1)).map(accountRecord) };
  }

  get offline() {
    const { system } = this;
    return {
      empty: () => new SystemReducer(),
      isEmpty: () => system.webhooks.size + system.accounts.size === 0,
      kindOf: ({ type }: SystemEvent) => KINDS[type],
      afterReplay: (event: SystemEvent) => event,
      // The ids of events differ in another store, and other nodes run there.
      afterMove: (event: SystemEvent) => {
        if (event.type === 'account_set') return event;
        if (event.type !== 'webhook_added') return undefined;
        const { after: _, ...rest } = event;
        return rest;
      },
      notAfter: (event: SystemEvent, time: number) => (event.at <= time ? event : { ...event, at: time }),
    };
  }
}
