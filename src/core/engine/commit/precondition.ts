import type { PoolError } from '../../../base/errors.ts';
import type { PoolEvent } from '../../pool/events/events.ts';

/**
 * Compares the current state of an object with the one that its caller has read. It runs within the decision to change the object,
 * so that no other change comes in between.
 *
 * @returns the error to throw, or undefined if the caller has read the current state
 */
export type Precondition<T> = (current: T) => PoolError | undefined;

/**
 * Decides a change that has a precondition. If the precondition fails but the change is already in effect, the request succeeds, because it
 * is taken as the retry of a request whose response was lost (RFC 9110, section 13.1.1).
 *
 * @throws PoolError the refusal, which takes precedence over any error of `decide`
 */
export function decideIf(refusal: PoolError | undefined, decide: () => PoolEvent[]): PoolEvent[] {
  if (!refusal) return decide();
  if (isDone(decide)) return [];
  throw refusal;
}

/** Returns `current` if it meets the precondition. @throws PoolError the refusal */
export function required<T>(current: T, precondition: Precondition<T> | undefined): T {
  const refusal = precondition?.(current);
  if (refusal) throw refusal;
  return current;
}

function isDone(decide: () => PoolEvent[]): boolean {
  try {
    return decide().length === 0;
  } catch {
    return false;
  }
}
