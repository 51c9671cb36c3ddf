import { type Attention, causesOf, strandedHostsIn } from '../../client/attention.ts';
import type { Summary } from '../../client/client.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';

/** The polling interval for the hosts, in milliseconds. The reports of agents cause no events. */
const POLL_MS = 10_000;

/** Finds what needs attention, as `ippool status` does. The value may be incomplete while `isPending` is set. */
export function useAttention(
  { client, live }: Pick<PageProps, 'client' | 'live'>,
  summary: Summary,
): Loaded<Attention[]> & { readonly isPending: boolean } {
  const hasAgents = summary.hosts.total > 0;
  const loaded = useLoaded(
    live,
    async () => (hasAgents ? client.hosts.list() : []),
    [client, hasAgents, summary.hosts.out_of_step],
    ({ type }) => type.startsWith('host_'),
    () => (hasAgents ? POLL_MS : undefined),
  );
  const { value: hosts = [], error } = loaded;
  const causes = causesOf({ health: summary, summary, hosts, stranded: strandedHostsIn(summary) });
  return {
    value: causes,
    error,
    isPending: error !== undefined || (hasAgents && (hosts.length === 0 || !summary.vms)),
  };
}
