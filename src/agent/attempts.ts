/** After this many rounds of upkeep with a working connection (one minute), the feed is assumed to have shown a request's outcome. */
const ROUNDS = 30;

/**
 * The VMs that have asked for their first addresses, and have got no answer yet. The service may have stored such a VM, so its record is
 * kept although it is empty. Without the record, the agent would take the VM for one that a user has entered, and never release it.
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

  /** Call it once in each round of upkeep. @returns the VMs whose outcome is known by now */
  countRound(isConnected: boolean): string[] {
    for (const [id, left] of this.#left) this.#left.set(id, isConnected ? left - 1 : ROUNDS);
    return [...this.#left].flatMap(([id, left]) => (left > 0 ? [] : id));
  }
}
