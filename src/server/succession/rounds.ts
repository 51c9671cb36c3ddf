// Decides when a service asks for a successor. A tick is about a second; see ticks.ts.

const ROUND_TICKS = 60;
/** The ticks of additional rounds. After a power cut, the successor may boot a little later than this machine. */
const EARLY_ROUNDS: readonly number[] = [1, 2, 5, 10, 20, 40];
const SILENT_TICKS = 2;
/** The maximum number of silent machines that are asked at one tick. If there are more, they take turns. */
const MAX_SILENT = 200;

/** Whether all candidates, and the services that this one has replaced, are due at a tick. */
export function isRound(tick: number): boolean {
  return EARLY_ROUNDS.includes(tick) || tick % ROUND_TICKS === 0;
}

/**
 * Returns the URLs of the silent machines that are due at a tick. They are asked often, because a link to them can come up at any time, and
 * two services give out the same addresses until this one has noticed.
 */
export function silentDueAt(tick: number, silent: () => readonly string[]): readonly string[] {
  if (tick % SILENT_TICKS !== 0) return [];
  const urls = silent();
  const turns = Math.ceil(urls.length / MAX_SILENT);
  return urls.filter((_, index) => index % turns === (tick / SILENT_TICKS) % turns);
}
