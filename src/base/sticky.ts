import { DAY_SECONDS } from './time-units.ts';

/** A day, so that a VM that is stopped overnight or moved to another host gets its address back. */
export const STICKY_SECONDS = DAY_SECONDS;

/** Returns the sticky period of a new network. `lowest` gets none, because it is chosen to reuse a released address at once. */
export function defaultStickySeconds(strategy: string | undefined): number {
  return strategy === 'lowest' ? 0 : STICKY_SECONDS;
}
