/*
 * This folder holds the stored state that is about the installation instead of addresses. `InstallationState`, below, contains webhooks,
 * accounts, background jobs, dismissed recommendations, the cluster's nodes and members, the history's retention, and the last recovery.
 * The `decide…` files produce the events of events.ts, and reducer.ts connects the state to the stores. Hypervisors have their own state
 * and reducer in hosts/.
 */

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
  RetentionSet,
  ServiceRecovered,
  InstallationEvent,
  WebhookAdded,
  WebhookFailed,
} from './events.ts';

export interface Webhook {
  readonly added: WebhookAdded;
  /** The ID of the event after which delivery resumes, if there is one. */
  readonly after: string | undefined;
  /** The events that could not be delivered, by event ID, oldest first. */
  readonly failed: ReadonlyMap<string, WebhookFailed>;
}

/** The last start and the last result of a background job. */
export interface JobState {
  readonly begun?: JobBegun;
  readonly finished?: JobFinished;
}

/** How many failures a webhook remembers; the oldest are forgotten first. */
export const MAX_FAILED = 1000;
/** How many dismissed recommendations are remembered; the oldest are forgotten first. */
const MAX_DISMISSED = 1000;

/** The state of an installation: its webhooks, accounts, jobs, dismissed recommendations, and cluster nodes and members. */
export class InstallationState {
  readonly #webhooks = new Map<
    string,
    { added: WebhookAdded; after: string | undefined; failed: Map<string, WebhookFailed> }
  >();
  readonly #accounts = new Map<string, AccountSet>();
  readonly #jobs = new Map<string, JobState>();
  readonly #dismissals = new Map<string, DismissedRecommendation>();
  readonly #nodes = new Map<string, NodeChanged>();
  readonly #members = new Map<string, MemberChanged>();
  #leader: LeaderChanged | undefined;
  #recovery: ServiceRecovered | undefined;
  #retention: RetentionSet | undefined;

  get webhooks(): ReadonlyMap<string, Webhook> {
    return this.#webhooks;
  }

  /** The accounts, by key. */
  get accounts(): ReadonlyMap<string, AccountSet> {
    return this.#accounts;
  }

  /** The background jobs that have run, by name. */
  get jobs(): ReadonlyMap<string, JobState> {
    return this.#jobs;
  }

  /** The dismissed recommendations, by their ID. */
  get dismissals(): ReadonlyMap<string, DismissedRecommendation> {
    return this.#dismissals;
  }

  /** The running nodes by name, with the longest-running node first. */
  get nodes(): ReadonlyMap<string, NodeChanged> {
    return this.#nodes;
  }

  /** The members of the cluster's database, by ID. */
  get members(): ReadonlyMap<string, MemberChanged> {
    return this.#members;
  }

  /** The name of the leading member. */
  get leader(): string | undefined {
    return this.#leader?.name;
  }

  /** The recovery with the highest rank. */
  get recovery(): ServiceRecovered | undefined {
    return this.#recovery;
  }

  get retention(): RetentionSet | undefined {
    return this.#retention;
  }

  apply(event: InstallationEvent): void {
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
      case 'service_recovered':
        if (event.rank >= (this.#recovery?.rank ?? 0)) this.#recovery = event;
        return;
      case 'retention_set':
        this.#retention = event;
        return;
      default:
        this.#applyCluster(event);
    }
  }

  /** Yields the shortest list of events that rebuilds this state. */
  *snapshot(): Generator<InstallationEvent> {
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
    if (this.#recovery) yield this.#recovery;
    if (this.#retention) yield this.#retention;
  }

  #advance(
    event: Exclude<
      InstallationEvent,
      ClusterEvent | AccountEvent | JobEvent | DismissedRecommendation | WebhookAdded
    > & {
      readonly webhook: string;
    },
  ): void {
    const webhook = this.#webhooks.get(event.webhook);
    if (!webhook) return; // it was removed at the same time
    if (event.type === 'webhook_advanced') {
      webhook.after = event.after;
    } else if (event.type === 'webhook_resent') {
      webhook.failed.delete(event.event);
    } else if (event.type === 'webhook_failed') {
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

/** Sets an entry, and removes the oldest entry if the map then has more than `most`. */
function keepNewest<T>(map: Map<string, T>, key: string, value: T, most: number): void {
  map.set(key, value);
  const [oldest] = map.keys();
  if (map.size > most && oldest !== undefined) map.delete(oldest);
}
