import { useContext, useLayoutEffect, useState } from 'preact/hooks';
import type { Connection } from './connection.ts';
import { Load, type Loaded } from './load.ts';
import { type Concerns, StoreContext } from './store.ts';

export type { Connection as Live, Loaded };

/**
 * What the service says now: loaded at first, whenever a key changes, and soon after a change that concerns it.
 *
 * @param live undefined: no change concerns it
 * @param concerns undefined: every change does
 */
export function useLoaded<T>(
  live: Connection | undefined,
  read: () => Promise<T>,
  keys: readonly unknown[],
  concerns: Concerns = () => true,
): Loaded<T> {
  const store = useContext(StoreContext);
  const [state, setState] = useState<Loaded<T>>({});
  // Unlike useEffect, it does not wait for the next paint.
  useLayoutEffect(() => {
    // With an error, the value before stays.
    const load = new Load(read, (next) =>
      setState(({ value }) => ({ ...(value !== undefined && { value }), ...next })),
    );
    const end = live && store?.follow(load, concerns);
    if (!end) load.run();
    return () => {
      end?.();
      load.stop();
    };
  }, [live, ...keys]);
  return state;
}
