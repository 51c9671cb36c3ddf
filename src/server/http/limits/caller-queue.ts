/** A queue in which callers take turns, and the items of each caller keep their order. */
export class CallerQueue<Item extends { readonly caller: string }> {
  readonly #byCaller = new Map<string, Set<Item>>();

  /** Whether a caller has an item in the queue. */
  has(caller: string): boolean {
    return this.#byCaller.has(caller);
  }

  /** Appends an item to its caller's items. */
  add(item: Item): void {
    this.#byCaller.getOrInsertComputed(item.caller, () => new Set()).add(item);
  }

  /** Removes an item, and moves its caller to the end of the rotation. @returns whether the item was in the queue */
  delete(item: Item): boolean {
    const items = this.#byCaller.get(item.caller);
    if (!items?.delete(item)) return false;
    this.#byCaller.delete(item.caller);
    if (items.size > 0) this.#byCaller.set(item.caller, items);
    return true;
  }

  /** Yields the oldest item of each caller. If that item is deleted during the iteration, its caller gets another turn. */
  *heads(): Generator<Item, void, void> {
    for (const [first] of this.#byCaller.values()) if (first) yield first;
  }
}
