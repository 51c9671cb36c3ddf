import type { Severity } from '../kind.ts';
import type { Origin } from '../records/events.ts';

/** How many different people must approve; the index is their number. */
export const APPROVALS = ['none', 'one', 'two'] as const;

/** Which proposals a policy is about. Absent: any. */
export interface PolicyMatch {
  readonly provider?: string;
  readonly account?: string;
  /** Of the drift that a proposal comes from. */
  readonly severity?: Severity;
  /** Of its action. */
  readonly kind?: string;
  /** Addresses, both inclusive. Sizes of prefixes are powers of two, and so exact also beyond 2^53. */
  readonly min_size?: number;
  readonly max_size?: number;
}

/** What a policy sets; at least one of them. */
export interface PolicyEffects {
  readonly approvals?: (typeof APPROVALS)[number];
  /** From the making of a proposal to its expiry. */
  readonly expires_seconds?: number;
  /** The provider's ids of subnets that may be deleted although they lack our mark or are not empty. */
  readonly may_delete?: readonly string[];
}

export interface Policy extends PolicyMatch, PolicyEffects {
  readonly name: string;
}

/** It replaces the policy with that name. */
export interface PolicySet extends Origin, Policy {
  readonly type: 'policy_set';
}

export interface PolicyRemoved extends Origin {
  readonly type: 'policy_removed';
  readonly name: string;
}

/** What the policies require of a proposal. */
export interface Terms {
  /** How many different people must approve it. */
  readonly required: 0 | 1 | 2;
  /** The name of the policy that says so; absent: none matches. */
  readonly policy?: string;
  /** Its execution does not begin after this; milliseconds since 1970. */
  readonly expires_at: number;
}

/** A change of the policies, in the same commit, has made the terms of proposals stricter that have not begun. */
export interface ProposalsTightened extends Origin {
  readonly type: 'proposals_tightened';
  /** By the ids of the proposals. */
  readonly terms: Readonly<Record<string, Terms>>;
}

export type PolicyEvent = PolicySet | PolicyRemoved | ProposalsTightened;
