import type { CallBegun, CallEnded } from '../proposals/events.ts';
import { callsOf, eventsOf, type Proposal } from '../proposals/proposal.ts';

/** A call that was begun, with what is known of it. */
export interface Attempt extends Pick<CallBegun, 'call' | 'operation' | 'undoes' | 'at'> {
  /** `unknown` also while none is recorded. */
  readonly outcome: CallEnded['outcome'];
  readonly reason: string | undefined;
}

/** In their order. */
export function attemptsOf(proposal: Proposal): Attempt[] {
  const ends = eventsOf(proposal, 'call_ended');
  return callsOf(proposal).map((begun) => {
    const end = ends.find(({ call }) => call === begun.call);
    return { ...begun, outcome: end?.outcome ?? 'unknown', reason: end?.reason };
  });
}

/** Whether it has changed the provider, or may have. */
export function mayHaveEffect({ outcome }: Attempt): boolean {
  return outcome === 'ok' || outcome === 'unknown';
}

/** Whether the provider may have been changed. Until then, a proposal can end as if it had never been approved. */
export function mayHaveChanged(proposal: Proposal): boolean {
  return attemptsOf(proposal).some(mayHaveEffect);
}

/** Rises with each intent and each outcome. What was read of a provider is valid for one count. */
export function countCallEvents({ events }: Proposal): number {
  return events.filter(({ type }) => type === 'call_begun' || type === 'call_ended').length;
}
