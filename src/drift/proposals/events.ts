import type { Destruction, ProviderAction } from '../action.ts';
import type { ControlEvent } from '../execution/control-events.ts';
import type { Severity } from '../kind.ts';
import type { ProviderSpec } from '../observed/events.ts';
import type { RealizationEvent } from '../realizations/events.ts';
import type { Origin } from '../records/events.ts';
import type { PolicyEvent, Terms } from './policy-events.ts';

/** What a proposal would do. */
export type Action = ProviderAction | Destruction;

/** What decides which cloud a provider reaches. */
export type Target = Pick<ProviderSpec, 'provider_type' | 'settings'>;

interface OfProposal extends Origin {
  /** Its id. */
  readonly proposal: string;
}

/** Its terms are those of the time when it was made; in the state and in a snapshot, as they have been tightened since. */
export interface ProposalMade<A extends Action = Action> extends OfProposal, Terms {
  readonly type: 'proposal_made';
  readonly action: A;
  /** The provider as it was then. The action is not carried out against another one with that name. */
  readonly target?: Target;
  /** What it does, in words. */
  readonly description: string;
  /** The calls that it will send. */
  readonly calls: readonly { readonly operation: string; readonly detail: string }[];
  /** A UUID, from which the idempotency tokens of its calls follow. */
  readonly token: string;
  /** Who is behind the actor, and so cannot approve it: issuer and subject. Absent: no person. */
  readonly people?: readonly string[];
  /** The id and the severity of the drift, or the name of the plan, that it comes from. */
  readonly drift?: string;
  readonly severity?: Severity;
  readonly plan?: string;
  readonly reason?: string;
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
  /** The provider's id of the subnet that it deletes again, because its creation cannot be completed. */
  readonly undoes?: string;
}

export interface CallEnded extends OfProposal, Pick<CallBegun, 'call' | 'provider' | 'operation'> {
  readonly type: 'call_ended';
  /** `throttled`, `refused`, and `unsent` (its node was fenced) had no effect; `unknown` may have had one. */
  readonly outcome: 'ok' | 'throttled' | 'refused' | 'unsent' | 'unknown';
  /** The provider's id of the request. */
  readonly provider_request_id?: string;
  readonly reason?: string;
}

/** Proposals that have ended leave the state. */
interface ProposalsForgotten extends Origin {
  readonly type: 'proposals_forgotten';
  readonly proposals: readonly string[];
}

/** Every type of this family that was ever written stays readable. */
export type ProposalEvent =
  | ControlEvent
  | PolicyEvent
  | ProposalsForgotten
  | ProposalMade
  | ProposalApproved
  | ProposalCommented
  | ProposalEnded
  | CallBegun
  | CallEnded
  | RealizationEvent;
