/** When a change was made, by whom, and by which request. */
export interface InstallationOrigin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** Adds a webhook: a URL to which events are delivered. */
export interface WebhookAdded extends InstallationOrigin {
  readonly type: 'webhook_added';
  /** The ID of the webhook. */
  readonly webhook: string;
  readonly url: string;
  /** The key for signing messages, which must therefore be stored in plain text. It is never shown after the webhook was added. */
  readonly secret: string;
  /** The event types to deliver. If absent, all are delivered. */
  readonly types?: readonly string[];
  /** The ID of the event after which delivery starts: the newest event when the webhook was added, or in a snapshot, the saved position. */
  readonly after?: string;
}

export interface WebhookRemoved extends InstallationOrigin {
  readonly type: 'webhook_removed';
  readonly webhook: string;
  readonly url: string;
}

/**
 * Records a webhook's delivery position. It is written only occasionally, so after a restart some messages are sent twice, but none is
 * lost.
 */
export interface WebhookAdvanced {
  readonly type: 'webhook_advanced';
  readonly at: number;
  readonly webhook: string;
  readonly after: string;
  /** The time of the event `after`, which stays the same when a restore renumbers the history. Absent in events of earlier releases. */
  readonly after_at?: number;
}

/**
 * Records that the delivery of an event was given up, after a day or at a 410 Gone (`webhook_failed`), or that the event was delivered
 * later after all (`webhook_resent`).
 */
export interface WebhookFailed {
  readonly type: 'webhook_failed' | 'webhook_resent';
  readonly at: number;
  readonly webhook: string;
  /** The ID of the event that was to be delivered. */
  readonly event: string;
  /** The error of the last attempt. */
  readonly reason?: string;
  /** The receiver responded with 410 Gone. Nothing is sent to it while this failure is remembered. */
  readonly gone?: true;
}

/** The descriptive fields of a cloud account, a project, or a hypervisor cluster. */
export interface AccountFacts {
  readonly name?: string;
  readonly provider?: string;
  readonly external_id?: string;
  readonly description?: string;
  readonly platform?: string;
  readonly tier?: string;
  readonly environment?: string;
  readonly regions?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
}

/** Creates an account, or replaces all of its fields. */
export interface AccountSet extends InstallationOrigin, AccountFacts {
  readonly type: 'account_set';
  /** The account's key, such as `aws:123456789012`. Networks refer to it in their `account` field. */
  readonly account: string;
  /** When the account was created, in milliseconds since 1970. Defaults to `at`. */
  readonly created_at?: number;
}

export interface AccountRemoved extends InstallationOrigin {
  readonly type: 'account_removed';
  readonly account: string;
}

/** A running node of ippool, or a server of the database that the nodes share. */
interface OfNode extends InstallationOrigin {
  readonly name: string;
}

export interface NodeChanged extends OfNode {
  readonly type: 'node_joined' | 'node_left';
}

export interface MemberChanged extends OfNode {
  readonly type: 'member_added' | 'member_removed';
  /** The id that the database assigned. */
  readonly member: string;
  readonly address: string;
}

/** The member with this name leads the others from now on. */
export interface LeaderChanged extends OfNode {
  readonly type: 'leader_changed';
}

/** Records that a node has begun a background job. If several nodes try this for the same due time, only one succeeds. */
export interface JobBegun {
  readonly type: 'job_begun';
  readonly at: number;
  readonly job: string;
  /** The time for which it was scheduled; milliseconds since 1970. */
  readonly due: number;
}

/** Records the result of a background job. */
export interface JobFinished extends InstallationOrigin {
  readonly type: 'job_finished';
  readonly job: string;
  /** Set if the run was a dry run, which changed nothing. */
  readonly dry_run?: true;
  readonly counts: Readonly<Record<string, number>>;
  /** Why the job failed; absent if it succeeded. */
  readonly reason?: string;
}

/** Hides a recommendation until the facts on which it is based change. */
export interface DismissedRecommendation extends InstallationOrigin {
  readonly type: 'recommendation_dismissed';
  /** The ID of the recommendation. */
  readonly recommendation: string;
  readonly reason: string;
  readonly facts: string;
}

/** A service's place among the services that have replaced each other; see server/succession/file.ts. */
export interface Succession {
  /** Identifies the service by the time of the recovery that created it, in milliseconds since 1970. It is 0 without a recovery. */
  readonly recovered_at: number;
  /** Of two services, the one with the lower rank steps down. It equals `recovered_at`, unless an operator has reinstated the service. */
  readonly rank: number;
}

export interface Recovery extends Succession {
  /** The URLs of the services that this one has replaced. */
  readonly replaced: readonly string[];
}

/** Records that this service has replaced another one, by a recovery or because it was reinstated. */
export interface ServiceRecovered extends InstallationOrigin, Recovery {
  readonly type: 'service_recovered';
  /** Set if this event was restored from a backup. The restored service keeps the rank, but makes no other service step down. */
  readonly is_copy?: true;
}

/** Sets how long the history is kept; see server/wiring/retention-setting.ts. */
export interface RetentionSet extends InstallationOrigin {
  readonly type: 'retention_set';
  readonly days: number;
}

export type WebhookEvent = WebhookAdded | WebhookRemoved | WebhookAdvanced | WebhookFailed;
export type AccountEvent = AccountSet | AccountRemoved;
export type JobEvent = JobBegun | JobFinished;
export type ClusterEvent = NodeChanged | MemberChanged | LeaderChanged;
/** The events of the installation reducer. Every type that was ever written must stay readable. */
export type InstallationEvent =
  WebhookEvent | AccountEvent | JobEvent | ClusterEvent | DismissedRecommendation | ServiceRecovered | RetentionSet;
