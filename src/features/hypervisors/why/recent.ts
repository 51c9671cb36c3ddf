import { LRUCache } from 'lru-cache';
import type { Core } from '../../../core/engine/core.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';

/** A scope with more networks or more allocations than this reuses a result. */
const LARGE = { networks: 1000, allocations: 5000 } as const;
/** For how long it does; milliseconds. */
const REUSE_MS = 10_000;
/** The number of scopes whose last result is kept. */
const MAX_KEPT = 100;

/** Keeps the last result of a search for each large scope, so that consoles that poll do not repeat it. A small scope always searches. */
export class RecentResults<T> {
  readonly #core: Pick<Core, 'visibility' | 'now'>;
  readonly #search: (scope: Scope) => Promise<T>;
  readonly #kept = new LRUCache<string, { readonly result: Promise<T>; readonly at: number }>({ max: MAX_KEPT });

  constructor(core: Pick<Core, 'visibility' | 'now'>, search: (scope: Scope) => Promise<T>) {
    this.#core = core;
    this.#search = search;
  }

  of(scope: Scope): Promise<T> {
    const { visibility, now } = this.#core;
    const key = JSON.stringify([scope.tenant, scope.host, scope.networks && [...scope.networks]]);
    const last = this.#kept.get(key);
    if (last && Math.abs(now() - last.at) < REUSE_MS) return last.result;
    this.#kept.delete(key);
    const networks = visibility.ordered(scope);
    const isLarge =
      networks.length > LARGE.networks || networks.reduce((sum, { count }) => sum + count, 0) > LARGE.allocations;
    if (!isLarge) return this.#search(scope);
    // Other requests share the result, so the search goes on if this client leaves.
    const result = this.#search({ ...scope, isAbandoned: undefined });
    result.catch(() => this.#kept.delete(key));
    this.#kept.set(key, { result, at: now() });
    return result;
  }
}
