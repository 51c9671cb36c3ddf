import type { ProviderAction } from '../action.ts';
import type { Severity } from '../kind.ts';
import type { Origin } from '../records/events.ts';

/** What a proposal would do. */
export type Action = ProviderAction;

interface OfProposal extends Origin {
  /** Its id. */
  readonly proposal: string;
}

/** It records what the policies required when it was made. */
export interface ProposalMade extends OfProposal {
  readonly type: 'proposal_made';
  readonly action: Action;
  /** What it does, in words. */
  readonly description: string;
  /** The calls that it will send. */
  readonly calls: readonly { readonly operation: string; readonly detail: string }[];
  /** A UUID, from which the idempotency tokens of its calls follow. */
  readonly token: string;
  /** How many different people must approve it. */
  readonly required: 0 | 1 | 2;
  /** The name of the policy that says so; absent: none matches. */
  readonly policy?: string;
  /** Who is behind the actor, and so cannot approve it: issuer and subject. Absent: no person. */
  readonly person?: string;
  /** The id and the severity of the drift, or the name of the plan, that it comes from. */
  readonly drift?: string;
  readonly severity?: Severity;
  readonly plan?: string;
  readonly reason?: string;
  /** Its execution does not begin after this; milliseconds since 1970. */
  readonly expires_at: number;
}

export interface ProposalApproved extends OfProposal {
  readonly type: 'proposal_approved';
  readonly person: string;
}

export interface ProposalCommented extends OfProposal {
  readonly type: 'proposal_commented';
  readonly text: string;
}

/** `failed`: nothing is left of it at the provider. `half_done`: something is, or may be, and needs an operator. */
export type Ending = 'done' | 'failed' | 'half_done' | 'rejected' | 'withdrawn' | 'expired';

export interface ProposalEnded extends OfProposal {
  readonly type: 'proposal_ended';
  readonly status: Ending;
  readonly reason?: string;
  /** The provider's id of the subnet, as it was read back. */
  readonly subnet?: string;
}

/** The intent to send a call. It is durable before the call is sent. */
export interface CallBegun extends OfProposal {
  readonly type: 'call_begun';
  /** Counts the calls of the proposal from 1. Each number is recorded once, which fences a node that comes late. */
  readonly call: number;
  readonly provider: string;
  readonly operation: string;
}

export interface CallEnded extends OfProposal, Pick<CallBegun, 'call' | 'provider' | 'operation'> {
  readonly type: 'call_ended';
  /** `throttled` and `refused` had no effect; `unknown` may have had one. */
  readonly outcome: 'ok' | 'throttled' | 'refused' | 'unknown';
  /** The provider's id of the request. */
  readonly provider_request_id?: string;
  readonly reason?: string;
}

/** Every type of this family that was ever written stays readable. */
export type ProposalEvent = ProposalMade | ProposalApproved | ProposalCommented | ProposalEnded | CallBegun | CallEnded;
