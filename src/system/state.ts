import type {
  AccountEvent,
  AccountSet,
  ClusterEvent,
  DismissedRecommendation,
  JobBegun,
  JobFinished,
  JobEvent,
  LeaderChanged,
  MemberChanged,
  NodeChanged,
  SystemEvent,
  WebhookAdded,
  WebhookFailed,
} from './events.ts';

export interface Webhook {
  readonly added: WebhookAdded;
  /** Id of the last event that it is known to have got. */
  readonly after: string | undefined;
  /** The events that it did not get, oldest first, by their ids. */
  readonly failed: ReadonlyMap<string, WebhookFailed>;
}

/** A background job: when it began last, and what it came to last. */
export interface Job {
  readonly begun?: JobBegun;
  readonly finished?: JobFinished;
}

/** How many failures a webhook remembers; the oldest are forgotten first. */
export const MAX_FAILED = 1000;
/** As many dismissals of recommendations. */
const MAX_DISMISSED = 1000;

/** What belongs to a site: its accounts, the nodes and members of its cluster, and who is told what happens. */
export class SystemState {
  readonly #webhooks = new Map<
    string,
    { added: WebhookAdded; after: string | undefined; failed: Map<string, WebhookFailed> }
  >();
  readonly #accounts = new Map<string, AccountSet>();
  readonly #jobs = new Map<string, Job>();
  readonly #dismissals = new Map<string, DismissedRecommendation>();
  readonly #nodes = new Map<string, NodeChanged>();
  readonly #members = new Map<string, MemberChanged>();
  #leader: LeaderChanged | undefined;

  get webhooks(): ReadonlyMap<string, Webhook> {
    return this.#webhooks;
  }

  /** By key. */
  get accounts(): ReadonlyMap<string, AccountSet> {
    return this.#accounts;
  }

  /** The background jobs that have run, by name. */
  get jobs(): ReadonlyMap<string, Job> {
    return this.#jobs;
  }

  /** By the id of the recommendation. */
  get dismissals(): ReadonlyMap<string, DismissedRecommendation> {
    return this.#dismissals;
  }

  /** The running nodes by name; the one first that has been running longest. */
  get nodes(): ReadonlyMap<string, NodeChanged> {
    return this.#nodes;
  }

  /** By id. */
  get members(): ReadonlyMap<string, MemberChanged> {
    return this.#members;
  }

  /** The name of the leading member. */
  get leader(): string | undefined {
    return this.#leader?.name;
  }

  apply(event: SystemEvent): void {
    switch (event.type) {
      case 'webhook_added':
        this.#webhooks.set(event.webhook, { added: event, after: event.after, failed: new Map() });
        return;
      case 'webhook_removed':
        this.#webhooks.delete(event.webhook);
        return;
      case 'webhook_advanced':
      case 'webhook_failed':
      case 'webhook_resent':
        this.#advance(event);
        return;
      case 'account_set':
        this.#accounts.set(event.account, event);
        return;
      case 'account_removed':
        this.#accounts.delete(event.account);
        return;
      case 'recommendation_dismissed':
        keepNewest(this.#dismissals, event.recommendation, event, MAX_DISMISSED);
        return;
      case 'job_begun':
        this.#jobs.set(event.job, { ...this.#jobs.get(event.job), begun: event });
        return;
      case 'job_finished':
        this.#jobs.set(event.job, { ...this.#jobs.get(event.job), finished: event });
        return;
      default:
        this.#applyCluster(event);
    }
  }

  /** The shortest history that leads here. */
  *snapshot(): Generator<SystemEvent> {
    for (const { added, after, failed } of [...this.#webhooks.values()]) {
      yield after === undefined ? added : { ...added, after };
      yield* failed.values();
    }
    for (const { begun, finished } of [...this.#jobs.values()]) {
      if (begun) yield begun;
      if (finished) yield finished;
    }
    yield* this.#dismissals.values();
    yield* [...this.#accounts.values(), ...this.#nodes.values(), ...this.#members.values()];
    if (this.#leader) yield this.#leader;
  }

  #advance(
    event: Exclude<SystemEvent, ClusterEvent | AccountEvent | JobEvent | DismissedRecommendation | WebhookAdded> & {
      readonly webhook: string;
    },
  ): void {
    const webhook = this.#webhooks.get(event.webhook);
    if (!webhook) return; // it was removed at the same time
    if (event.type === 'webhook_advanced') webhook.after = event.after;
    else if (event.type === 'webhook_resent') webhook.failed.delete(event.event);
    else if (event.type === 'webhook_failed') {
      keepNewest(webhook.failed, event.event, event, MAX_FAILED);
    }
  }

  #applyCluster(event: ClusterEvent): void {
    if (event.type === 'node_joined') this.#nodes.set(event.name, event);
    else if (event.type === 'node_left') this.#nodes.delete(event.name);
    else if (event.type === 'member_added') this.#members.set(event.member, event);
    else if (event.type === 'member_removed') this.#members.delete(event.member);
    else this.#leader = event as LeaderChanged;
  }
}

/** Sets an entry, and forgets the oldest one if there are more than a number. */
function keepNewest<T>(map: Map<string, T>, key: string, value: T, most: number): void {
  map.set(key, value);
  const [oldest] = map.keys();
  if (map.size > most && oldest !== undefined) map.delete(oldest);
}
