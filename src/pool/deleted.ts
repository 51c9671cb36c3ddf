import type { ContainerRemoved, Restorable, NetworkRemoved, PoolEvent } from './events.ts';

/** The removal of a network or container that can be restored. */
export type Deletion = (NetworkRemoved | ContainerRemoved) & { readonly kept: Restorable };

/**
 * Networks and containers that were deleted and can be restored. Their addresses and names are free: all that is left of them is
 * in the event that removed them.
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

  /** Those that can be restored at a time, the first deleted first. @param now milliseconds since 1970 */
  at(now: number): Deletion[] {
    return [...this.#byId.values()].filter(({ kept }) => kept.until > now);
  }

  /** One of {@link at}. */
  find(id: string, now: number): Deletion | undefined {
    const deletion = this.#byId.get(id);
    return deletion && deletion.kept.until > now ? deletion : undefined;
  }

  /** Forgets those whose time has ended, up to the first that has not. @param now milliseconds since 1970 */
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
