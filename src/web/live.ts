import { useContext, useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { LiveConnection } from './connection.ts';
import { Load, type Loaded } from './load.ts';
import { type Concerns, StoreContext } from './store.ts';

export type { LiveConnection as Live, Loaded };

/**
 * Loads data from the service, and reloads it whenever a key changes and soon after each relevant change on the server.
 *
 * @param live undefined if changes on the server should not cause a reload
 * @param concerns selects the relevant changes; by default, all are relevant
 * @param pollMs for data that also changes without an event: the pause after a response, in milliseconds, or undefined for no polling
 */
export function useLoaded<T>(
  live: LiveConnection | undefined,
  read: () => Promise<T>,
  keys: readonly unknown[],
  concerns: Concerns = () => true,
  pollMs?: (value: T | undefined) => number | undefined,
): Loaded<T> {
  const store = useContext(StoreContext);
  const [state, setState] = useState<Loaded<T>>({});
  const [round, setRound] = useState(0);

  useEffect(() => {
    const pause = (state.value ?? state.error) === undefined ? undefined : pollMs?.(state.value);
    if (pause === undefined) return undefined;
    const timer = setTimeout(() => setRound((last) => last + 1), pause);
    return () => clearTimeout(timer);
  }, [state]);

  // Unlike useEffect, useLayoutEffect starts the load without waiting for the next paint.
  useLayoutEffect(() => {
    // After an error, the previous value is kept.
    const load = new Load(read, (next) =>
      setState(({ value }) => ({ ...(value !== undefined && { value }), ...next })),
    );
    const end = live && store?.follow(load, concerns);
    if (!end) load.run();
    return () => {
      end?.();
      load.stop();
    };
  }, [live, round, ...keys]);

  return state;
}
