const ROUND_TICKS = 60;
/** The ticks of additional rounds. After a power cut, the successor may boot a little later than this machine. */
const EARLY_ROUNDS: readonly number[] = [1, 2, 5, 10, 20, 40];
const ISOLATED_TICKS = 2;

export function isRound(tick: number): boolean {
  return EARLY_ROUNDS.includes(tick) || tick % ROUND_TICKS === 0;
}

/**
 * Decides at which ticks a running service asks for a successor. Its link may come up long after its start, so it asks often until it
 * hears a remote host or another node. The early rounds then begin again.
 */
export class SuccessionRounds {
  readonly #candidates: () => readonly string[];
  #tick = 0;
  #hasHeard = false;

  /** @param candidates returns the URLs at which a successor would answer */
  constructor(candidates: () => readonly string[]) {
    this.#candidates = candidates;
  }

  /** Whether the service knows other machines, and has heard none of them since its start. */
  get isIsolated(): boolean {
    return !this.#hasHeard && this.#candidates().length > 0;
  }

  /** Notes a request from an IP address. Only a candidate counts, because a guest on this machine needs no link. */
  hear(address: string): void {
    const prefix = `https://${address.includes(':') ? `[${address}]` : address}:`;
    if (this.#hasHeard || !this.#candidates().some((url) => url.startsWith(prefix))) return;
    this.#hasHeard = true;
    this.#tick = 0;
  }

  /** Counts a tick. @returns whether a round is due */
  next(): boolean {
    this.#tick++;
    return isRound(this.#tick) || (this.isIsolated && this.#tick % ISOLATED_TICKS === 0);
  }
}
