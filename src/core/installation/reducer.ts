import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import type { AccountSet, InstallationEvent } from './events.ts';
import { InstallationState } from './state.ts';

/** For each event type, the noun under which a snapshot summary counts it, if any. */
const KINDS: Readonly<Record<InstallationEvent['type'], string | undefined>> = {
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
  service_recovered: undefined,
  retention_set: undefined,
};
/** The event types that only record the service's own progress, instead of a requested change. The audit log omits them. */
export const HOUSEKEEPING_TYPES: readonly string[] = [
  'webhook_advanced',
  'webhook_failed',
  'webhook_resent',
  'job_begun',
  'job_finished',
  'service_recovered',
  'retention_set',
  'host_reported',
  'guests_reported',
  'run_began',
  'reporter_set',
  'named_hosts_heard',
  'host_resumed',
];
// The aspects (see ../claim.ts) on which decisions depend.
const WEBHOOKS = 'webhooks';
const ACCOUNTS = 'accounts';
const JOBS = 'jobs';
const ADVICE = 'advice';
const CLUSTER = 'cluster';
const RETENTION = 'retention';
/** The housekeeping events that several nodes may decide at once. */
const CONTESTED: readonly string[] = ['job_begun', 'retention_set'];

/** Whether an event belongs to this family. */
export function isInstallationEvent(event: { readonly type: string }): event is InstallationEvent {
  return Object.hasOwn(KINDS, event.type);
}

function aspectOf({ type }: InstallationEvent): string {
  if (type.startsWith('webhook')) return WEBHOOKS;
  if (type.startsWith('job')) return JOBS;
  if (type === 'recommendation_dismissed') return ADVICE;
  if (type === 'retention_set') return RETENTION;
  return type.startsWith('account') ? ACCOUNTS : CLUSTER;
}

/** Returns an account's export record. It omits the time of the last change, because an import itself counts as a change. */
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

/** The reducer for webhooks, accounts, jobs, dismissed recommendations, and cluster membership; see {@link ../store/reducers.ts}. */
export class InstallationReducer {
  readonly name = 'site';
  readonly types = Object.keys(KINDS) as InstallationEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly installation: InstallationState;

  constructor(installation = new InstallationState()) {
    this.installation = installation;
  }

  /**
   * If several nodes see the same change of the cluster, or begin the same job, these claims let only one of them record it. Other
   * housekeeping events, such as a webhook's progress, cannot conflict and claim nothing.
   */
  requirementsOf(events: readonly InstallationEvent[]): Requirements {
    const decided = events.filter(({ type }) => CONTESTED.includes(type) || !HOUSEKEEPING_TYPES.includes(type));
    const aspects = [...new Set(decided.map(aspectOf))];
    return { claims: aspects.map((aspect) => ['same', aspect] as const), changes: aspects };
  }

  /** No event can be invalid: an event about an unknown object is ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: InstallationEvent): void {
    this.installation.apply(event);
  }

  snapshot(): Iterable<InstallationEvent> {
    return [...this.installation.snapshot()];
  }

  /**
   * Exports only the accounts. A user who may export networks must not learn the secrets of webhooks, so only a backup contains webhooks.
   */
  export({ isPartial = false }: { readonly isPartial?: boolean }): Readonly<Record<string, Iterable<object>>> {
    const accounts = isPartial ? [] : [...this.installation.accounts.values()];
    if (accounts.length === 0) return {};
    return { accounts: accounts.sort((a, b) => (a.account < b.account ? -1 : 1)).map(accountRecord) };
  }

  get offline() {
    const { installation } = this;
    return {
      empty: () => new InstallationReducer(),
      isEmpty: () => installation.webhooks.size + installation.accounts.size === 0,
      kindOf: ({ type }: InstallationEvent) => KINDS[type],
      // In another store, event IDs are different, and so are the nodes.
      afterMove: (event: InstallationEvent) => {
        if (['account_set', 'service_recovered', 'retention_set'].includes(event.type)) return event;
        if (event.type !== 'webhook_added') return undefined;
        const { after: _, ...rest } = event;
        return rest;
      },
      afterRestore: (): InstallationEvent[] =>
        installation.recovery ? [{ ...installation.recovery, is_copy: true }] : [],
    };
  }
}
