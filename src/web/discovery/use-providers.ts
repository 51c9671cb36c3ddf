import { useState } from 'preact/hooks';
import type { Provider } from '../../client/client.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';

/** The polling interval while a sync is running, in milliseconds. */
const RUNNING_MS = 1000;
/** The polling interval while no sync is running, in milliseconds. */
const IDLE_MS = 10_000;

/** Whether a provider is being read right now. */
export function isSyncing({ sync_state }: Provider): boolean {
  return sync_state.last?.status === 'running';
}

/** The providers with the state of their syncs. It polls, because neither the start nor the progress of a sync is an event. */
export function useProviders({ client, live }: PageProps): Loaded<Provider[]> & { readonly reload: () => void } {
  const [round, setRound] = useState(0);
  const reload = () => setRound((last) => last + 1);
  const loaded = useLoaded(
    live,
    () => client.providers.list(),
    [client, round],
    ({ type }) => type.startsWith('provider_'),
    (providers) => (providers?.some(isSyncing) ? RUNNING_MS : IDLE_MS),
  );
  return { ...loaded, reload };
}
