import type { ContainerRemoved, Restorable, NetworkRemoved, PoolEvent } from '../events/events.ts';

/** The removal of a network or container that can be restored. */
export type Deletion = (NetworkRemoved | ContainerRemoved) & { readonly kept: Restorable };

/**
 * The deleted networks and containers that can still be restored. Their addresses and names are free for reuse, and their data is kept
 * only in the event that removed them.
 */
export class DeletedBlocks {
  readonly #byId = new Map<string, Deletion>();

  apply(event: PoolEvent): void {
    switch (event.type) {
      case 'network_removed':
      case 'container_removed':
        if (isDeletion(event) && event.kept.events.length > 0) this.#byId.set(event.network, event);
        else this.#byId.delete(event.network);
        return;
      case 'network_added':
      case 'container_added':
        this.#byId.delete(event.network);
    }
  }

  /** Returns the deletions that can still be restored, oldest first. @param now milliseconds since 1970 */
  at(now: number): Deletion[] {
    return [...this.#byId.values()].filter(({ kept }) => kept.until > now);
  }

  /** Returns the deletion of this network or container, if it can still be restored. */
  find(id: string, now: number): Deletion | undefined {
    const deletion = this.#byId.get(id);
    return deletion && deletion.kept.until > now ? deletion : undefined;
  }

  /** Forgets expired deletions, oldest first, and stops at the first that has not expired. @param now milliseconds since 1970 */
  advance(now: number): void {
    for (const [id, { kept }] of this.#byId) {
      if (kept.until > now) return;
      this.#byId.delete(id);
    }
  }
}

export function isDeletion(event: PoolEvent): event is Deletion {
  return (event.type === 'network_removed' || event.type === 'container_removed') && event.kept !== undefined;
}
