/**
 * While nothing changes, a pass runs once every (guests / GUESTS_PER_POLL) polls, so that an idle agent uses about the same CPU time in a
 * cluster of any size.
 */
const GUESTS_PER_POLL = 2;
/** The longest pause before a refused request is repeated, in polls. */
const MAX_PAUSE = 32;

/** Decides which polls need a pass, and when a guest that was refused is tried again. */
export class PollSchedule {
  #polls = 0;
  #due = 0;
  #state: string | undefined;
  /** The last failed request of each guest, by VMID. */
  readonly #failures = new Map<
    string,
    { readonly request: string; readonly error: Error; readonly pause: number; readonly due: number }
  >();

  /** Call it at each poll. @param state a fingerprint that changes whenever anything that a pass reads changes */
  isPassDue(state: string): boolean {
    const isChanged = state !== this.#state;
    this.#state = state;
    if (++this.#polls < this.#due && !isChanged) return false;
    // A change gets a second pass, which sees what was half done during the first, such as a pid file that was still empty.
    this.#due = isChanged ? 0 : Infinity;
    return true;
  }

  /** Asks for a pass after at most this many polls. */
  passWithin(polls: number): void {
    this.#due = Math.min(this.#due, this.#polls + polls);
  }

  /** Call it after each pass. @param waiting the VMIDs that have needed a request in this pass */
  passed(guests: number, waiting: ReadonlySet<string>): void {
    this.passWithin(Math.max(2, guests / GUESTS_PER_POLL));
    for (const [vmid, { due }] of this.#failures) {
      if (waiting.has(vmid)) this.passWithin(due - this.#polls);
      else this.#failures.delete(vmid);
    }
  }

  retryNow(): void {
    this.#failures.clear();
  }

  /**
   * Sends a request, unless the same request has failed recently, because the service logs and stores each refusal.
   *
   * @throws the request's last error
   */
  async attempt(vmid: string, request: string, send: () => Promise<void>): Promise<void> {
    const last = this.#failures.get(vmid);
    const isRepeated = last?.request === request;
    if (isRepeated && this.#polls < last.due) throw last.error;
    this.#failures.delete(vmid);
    try {
      await send();
    } catch (error) {
      const pause = isRepeated ? Math.min(2 * last.pause, MAX_PAUSE) : 1;
      this.#failures.set(vmid, { request, error: error as Error, pause, due: this.#polls + pause });
      throw error;
    }
  }
}
