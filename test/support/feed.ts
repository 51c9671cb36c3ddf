import { Feed } from '../../src/core/engine/feed.ts';
import type { Store } from '../../src/core/store/store.ts';

/** The feed of a store. Whoever opens the store publishes what it delivers. */
export function feedOf(store: Store): Feed {
  return new Feed({ history: store.history, barrier: () => store.barrier(), log: { warn: () => undefined } });
}
