import type { CallBegun, CallEnded } from '../proposals/events.ts';
import { begunCallsOf, type Proposal, proposalEventsOf } from '../proposals/proposal.ts';

/** A call to a provider that was begun, and its outcome. */
export interface CallAttempt extends Pick<CallBegun, 'call' | 'operation' | 'undoes' | 'at'> {
  /** Also `unknown` while no outcome has been recorded. */
  readonly outcome: CallEnded['outcome'];
  readonly reason: string | undefined;
}

/** Returns the attempts of a proposal, oldest first. */
export function attemptsOf(proposal: Proposal): CallAttempt[] {
  const ends = proposalEventsOf(proposal, 'call_ended');
  return begunCallsOf(proposal).map((begun) => {
    const end = ends.find(({ call }) => call === begun.call);
    return { ...begun, outcome: end?.outcome ?? 'unknown', reason: end?.reason };
  });
}

/** Whether an attempt has changed the provider, or may have changed it. */
export function mayHaveEffect({ outcome }: CallAttempt): boolean {
  return outcome === 'ok' || outcome === 'unknown';
}

/** Whether the provider may have been changed. Until then, a proposal can end as if it had never been approved. */
export function mayHaveChanged(proposal: Proposal): boolean {
  return attemptsOf(proposal).some(mayHaveEffect);
}

/** Counts the recorded intents and outcomes. A read of the provider is valid only while this count is unchanged. */
export function countCallEvents({ events }: Proposal): number {
  return events.filter(({ type }) => type === 'call_begun' || type === 'call_ended').length;
}
