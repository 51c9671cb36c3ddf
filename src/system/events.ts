/** When a change was made, by whom, and by which request. */
export interface Origin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** A program outside that is to learn what happens. */
export interface WebhookAdded extends Origin {
  readonly type: 'webhook_added';
  /** Its id. */
  readonly webhook: string;
  readonly url: string;
  /** With which its messages are signed, so it is needed as it is. Never shown after the webhook was added. */
  readonly secret: string;
  /** Types of events; absent: all. */
  readonly types?: readonly string[];
  /** Id of the last event that it has got, or before which it was added; absent: nothing had happened. */
  readonly after?: string;
}

export interface WebhookRemoved extends Origin {
  readonly type: 'webhook_removed';
  readonly webhook: string;
  readonly url: string;
}

/** How far a webhook has got, now and then: after a restart, some messages come twice, and none is missing. */
export interface WebhookAdvanced {
  readonly type: 'webhook_advanced';
  readonly at: number;
  readonly webhook: string;
  readonly after: string;
  /** The time of that event, which stays the same when a restore renumbers the history. Absent in events of earlier releases. */
  readonly after_at?: number;
}

/** An event that could not be delivered for a day, or that has been after all. */
export interface WebhookFailed {
  readonly type: 'webhook_failed' | 'webhook_resent';
  readonly at: number;
  readonly webhook: string;
  /** Its id. */
  readonly event: string;
  /** What went wrong last. */
  readonly reason?: string;
  /** The receiver responded with 410 Gone. Nothing is sent to it while this failure is remembered. */
  readonly gone?: true;
}

/** What is known about a cloud account, a project, or a hypervisor cluster. Absent: not set. */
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

/** With all that is known: it replaces what was known before. */
export interface AccountSet extends Origin, AccountFacts {
  readonly type: 'account_set';
  /** Its key, such as `aws:123456789012`, which networks have as `account`. */
  readonly account: string;
  /** When it was first set; milliseconds since 1970. Absent: at `at`. */
  readonly created_at?: number;
}

export interface AccountRemoved extends Origin {
  readonly type: 'account_removed';
  readonly account: string;
}

/** A running node of ippool, or a server of the database that the nodes share. */
interface OfNode extends Origin {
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

/** A background job that a node begins. Of several nodes that do so for the same time, one succeeds. */
export interface JobBegun {
  readonly type: 'job_begun';
  readonly at: number;
  readonly job: string;
  /** The time for which it was scheduled; milliseconds since 1970. */
  readonly due: number;
}

/** What a background job came to. */
export interface JobFinished extends Origin {
  readonly type: 'job_finished';
  readonly job: string;
  /** It has changed nothing. */
  readonly dry_run?: true;
  readonly counts: Readonly<Record<string, number>>;
  /** Why it failed; absent: it has succeeded. */
  readonly reason?: string;
}

/** Silences a recommendation until what it depends on changes. */
export interface DismissedRecommendation extends Origin {
  readonly type: 'recommendation_dismissed';
  /** Its id. */
  readonly recommendation: string;
  readonly reason: string;
  readonly facts: string;
}

export type WebhookEvent = WebhookAdded | WebhookRemoved | WebhookAdvanced | WebhookFailed;
export type AccountEvent = AccountSet | AccountRemoved;
export type JobEvent = JobBegun | JobFinished;
export type ClusterEvent = NodeChanged | MemberChanged | LeaderChanged;
/** Every type of this family that was ever written stays readable. */
export type SystemEvent = WebhookEvent | AccountEvent | JobEvent | ClusterEvent | DismissedRecommendation;
