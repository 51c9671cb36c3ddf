import type { DriftSeverity } from '../../../observed/kind.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';

/** The names for the number of people who must approve a proposal. The index of each name is that number. */
export const APPROVALS = ['none', 'one', 'two'] as const;

/** Selects the proposals that a policy applies to. An absent field matches every proposal. */
export interface PolicyMatch {
  readonly provider?: string;
  readonly account?: string;
  /** The severity of the drift that the proposal comes from. */
  readonly severity?: DriftSeverity;
  /** The kind of the proposal's action. */
  readonly kind?: string;
  /** Inclusive bounds on the number of addresses. Prefix sizes are powers of two, so a number represents them exactly even above 2^53. */
  readonly min_size?: number;
  readonly max_size?: number;
}

/** The effects of a policy. A policy must set at least one. */
export interface PolicyEffects {
  readonly approvals?: (typeof APPROVALS)[number];
  /** The time from the creation of a proposal until it expires. */
  readonly expires_seconds?: number;
  /** The provider's ids of subnets that may be deleted although they lack our mark or are not empty. */
  readonly may_delete?: readonly string[];
}

export interface Policy extends PolicyMatch, PolicyEffects {
  readonly name: string;
}

/** Adds a policy, or replaces the policy with the same name. */
export interface PolicySet extends DriftOrigin, Policy {
  readonly type: 'policy_set';
}

export interface PolicyRemoved extends DriftOrigin {
  readonly type: 'policy_removed';
  readonly name: string;
}

/** What the policies require of a proposal. */
export interface PolicyTerms {
  /** How many different people must approve it. */
  readonly required: 0 | 1 | 2;
  /** The name of the policy that sets `required`. Absent if the default applies. */
  readonly policy?: string;
  /** The proposal expires if its execution has not begun by this time, in milliseconds since 1970. */
  readonly expires_at: number;
}

/** Makes the terms of proposals that have not begun stricter. It is committed together with the change of policy that causes it. */
export interface ProposalsTightened extends DriftOrigin {
  readonly type: 'proposals_tightened';
  /** The new terms, by proposal ID. */
  readonly terms: Readonly<Record<string, PolicyTerms>>;
}

export type PolicyEvent = PolicySet | PolicyRemoved | ProposalsTightened;
