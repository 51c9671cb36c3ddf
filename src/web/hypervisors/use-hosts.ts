import type { Client, Host } from '../../client/client.ts';
import { type Live, useLoaded } from '../live.ts';
import { useSession } from '../store.ts';

/** The hypervisors with an agent. Empty until they have loaded, and for a token that may not list them. */
export function useHosts(client: Client, live?: Live): readonly Host[] {
  const { is_limited } = useSession();
  const { value = [] } = useLoaded(
    live,
    async () => (is_limited ? [] : client.hosts.list()),
    [client],
    ({ type }) => type.startsWith('host_'),
  );
  return value;
}
