import type { Origin } from '../events/events.ts';

/** The actor of an event that was generated for a snapshot, when the original actor is unknown. */
export const SNAPSHOT_ACTOR = 'snapshot';
const NOBODY: ReadonlySet<string> = new Set(['', 'anonymous', 'ippool', SNAPSHOT_ACTOR]);

/**
 * Returns the creator of a network or container: the actor of the event that added it, which snapshots preserve. Returns undefined for an
 * anonymous or internal actor.
 */
export function creatorOf({ actor }: Pick<Origin, 'actor'>): string | undefined {
  return NOBODY.has(actor) ? undefined : actor;
}
