import type { ProviderAction } from '../action.ts';
import type { Destruction } from '../../../../core/engine/ports/approvals.ts';
import type { ControlEvent } from '../execution/control-events.ts';
import type { DriftSeverity } from '../../../observed/kind.ts';
import type { ProviderSpec } from '../../../observed/events.ts';
import type { RealizationEvent } from '../realizations/events.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { PolicyEvent, PolicyTerms } from './policy-events.ts';

/** What a proposal would do. */
export type Action = ProviderAction | Destruction;

/** The parts of a provider's spec that determine which cloud it connects to. */
export type ProviderTarget = Pick<ProviderSpec, 'provider_type' | 'settings'>;

interface OfProposal extends DriftOrigin {
  /** The ID of the proposal. */
  readonly proposal: string;
}

/**
 * Creates a proposal. In the log, this event keeps its original `PolicyTerms`. The copy in the state and in snapshots includes the stricter
 * terms of any later `proposals_tightened` event.
 */
export interface ProposalMade<A extends Action = Action> extends OfProposal, PolicyTerms {
  readonly type: 'proposal_made';
  readonly action: A;
  /** The provider's type and settings when the proposal was made. The action is not carried out if they have changed. */
  readonly target?: ProviderTarget;
  /** A description of the action, for people. */
  readonly description: string;
  /** The calls to the provider that the action will send. */
  readonly calls: readonly { readonly operation: string; readonly detail: string }[];
  /** A UUID from which the idempotency tokens of the calls are derived. */
  readonly token: string;
  /** The users (issuer and subject) on whose behalf the actor made the proposal, and who therefore cannot approve it. Absent if none. */
  readonly people?: readonly string[];
  /** Where the proposal comes from: the ID and severity of a drift, or the name of a plan. */
  readonly drift?: string;
  readonly severity?: DriftSeverity;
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

/** How a proposal ended. After `failed`, no change remains at the provider. After `half_done`, one may, and an operator must check. */
export type ProposalEnding = 'done' | 'failed' | 'half_done' | 'rejected' | 'withdrawn' | 'expired';

export interface ProposalEnded extends OfProposal {
  readonly type: 'proposal_ended';
  readonly status: ProposalEnding;
  readonly reason?: string;
  /** The provider's id of the subnet, as it was read back. */
  readonly subnet?: string;
}

/** The intent to send a call. It is durable before the call is sent. */
export interface CallBegun extends OfProposal {
  readonly type: 'call_begun';
  /**
   * The number of the call within its proposal, from 1. Each number is recorded only once, so two nodes cannot both begin the same call.
   */
  readonly call: number;
  readonly provider: string;
  readonly operation: string;
  /** Set if this call undoes a creation that cannot be completed: the provider's ID of the subnet to delete. */
  readonly undoes?: string;
}

export interface CallEnded extends OfProposal, Pick<CallBegun, 'call' | 'provider' | 'operation'> {
  readonly type: 'call_ended';
  /**
   * The call had no effect if it was `throttled`, `refused`, or `unsent` (stopped after its intent was stored, for example by a freeze).
   * If the outcome is `unknown`, the call may have had an effect.
   */
  readonly outcome: 'ok' | 'throttled' | 'refused' | 'unsent' | 'unknown';
  /** The provider's id of the request. */
  readonly provider_request_id?: string;
  readonly reason?: string;
}

/** Removes ended proposals from the state. */
interface ProposalsForgotten extends DriftOrigin {
  readonly type: 'proposals_forgotten';
  readonly proposals: readonly string[];
}

/** The events of the family `proposal`. Every event type that was ever written must stay readable. */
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
