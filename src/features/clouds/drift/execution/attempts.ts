import type { CallBegun, CallEnded } from '../proposals/events.ts';
import { begunCallsOf, type Proposal, proposalEventsOf } from '../proposals/proposal.ts';

/** A call to a provider that was begun, and its outcome. */
export interface CallAttempt extends Pick<CallBegun, 'call' | 'operation' | 'undoes' | 'at'> {
  /** How the call ended. It is also `unknown` while no outcome has been recorded. */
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

/** Whether any call of a proposal may have changed the provider. If none has, the proposal can end as if it had never been approved. */
export function mayHaveChanged(proposal: Proposal): boolean {
  return attemptsOf(proposal).some(mayHaveEffect);
}

/** Counts a proposal's `call_begun` and `call_ended` events. If this count changes after the provider was read, that read is outdated. */
export function countCallEvents({ events }: Proposal): number {
  return events.filter(({ type }) => type === 'call_begun' || type === 'call_ended').length;
}
