import { PoolError } from '../../base/errors.ts';

// A position is a string that says how far a store has delivered. It stays valid across restarts, except with the memory store.

/** The number of digits in `Number.MAX_SAFE_INTEGER`. */
const DIGITS = 16;

/**
 * How far the positions skip ahead when changes may have been lost, in a restore or a repair. A reader of the events that continues
 * from an earlier position is then refused, and reads the state again.
 */
export const POSITION_GAP = 1_000_000_000;

/**
 * Formats the sequence number of a record, or a revision, as a position. The width is fixed, so that positions compare as
 * plain text: `a < b` when `a` was delivered before `b`.
 */
export function formatPosition(sequence: number): string {
  return String(sequence).padStart(DIGITS, '0');
}

/** Returns the number in a position, or undefined if the text is not a valid position. */
export function parsePosition(position: string): number | undefined {
  if (!/^\d{16}$/.test(position)) return undefined;
  const sequence = Number(position);
  return Number.isSafeInteger(sequence) ? sequence : undefined;
}

/**
 * The error for a position that has expired from the history, or was never in it. It does not say which, because a tenant must not learn
 * that.
 */
export function positionGoneError(): PoolError {
  return new PoolError(
    'position_gone',
    'The history does not go back to that position: read the current state and continue from there',
  );
}
