/**
 * How many rounds of upkeep an attempt lasts while the agent is connected; together, they take about a minute. By then, the feed is assumed
 * to have shown whether the service stored the VM.
 */
const ROUNDS = 30;

/**
 * Tracks the VMs whose first request for addresses has not been answered. The service may have stored such a VM anyway, so the agent keeps
 * its empty record. Without the record, the agent would assume that a user had created the VM, and would never release it.
 */
export class UnansweredStarts {
  /** The rounds that are left, by the ID of the VM. */
  readonly #left = new Map<string, number>();

  has(id: string): boolean {
    return this.#left.has(id);
  }

  add(id: string): void {
    this.#left.set(id, ROUNDS);
  }

  delete(id: string): boolean {
    return this.#left.delete(id);
  }

  /** Counts down all attempts. Call it once in each round of upkeep. @returns the IDs of the VMs whose attempts have expired */
  countRound(isConnected: boolean): string[] {
    for (const [id, left] of this.#left) this.#left.set(id, isConnected ? left - 1 : ROUNDS);
    return [...this.#left].flatMap(([id, left]) => (left > 0 ? [] : id));
  }
}
