import { useEffect, useState } from 'preact/hooks';
import { type Attention, attentionOf, findStrandedVms, withoutConflicts } from '../../client/attention.ts';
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
  const withVms = summary.vms?.hosts.filter(({ vms }) => vms > 0) ?? [];
  const namesOf = (wanted: 'dead' | null) =>
    withVms.flatMap(({ name, status }) => (status === wanted ? [name] : [])).sort();
  const [dead, withoutAgent] = [namesOf('dead'), namesOf(null)];
  const hasAgents = summary.hosts.total > 0 || dead.length > 0;

  const [round, setRound] = useState(0);
  const loaded = useLoaded(
    live,
    async () => (hasAgents ? client.hosts.list() : []),
    [client, hasAgents, summary.hosts.out_of_step, round],
    ({ type }) => type.startsWith('host_'),
  );
  useEffect(() => {
    if (!hasAgents) return undefined;
    const timer = setTimeout(() => setRound((last) => last + 1), POLL_MS);
    return () => clearTimeout(timer);
  }, [loaded]);
  const hosts = loaded.value ?? [];

  // Listing a host's VMs is slow on a large site, so it is repeated only when the suspect hosts or the number of agents change.
  const suspects = hosts.filter(({ name, status }) => status !== 'dead' || dead.includes(name));
  const key = JSON.stringify([dead, withoutAgent, suspects.length]);
  const stranded = useLoaded(
    undefined,
    async () => ({ key, found: await findStrandedVms(client, suspects, () => Promise.resolve(withoutAgent)) }),
    [client, key],
  );
  const error = loaded.error ?? stranded.error;
  return {
    value: attentionOf({ summary: withoutConflicts(summary), hosts, stranded: stranded.value?.found ?? [] }),
    error,
    isPending: error !== undefined || (hasAgents && (hosts.length === 0 || stranded.value?.key !== key)),
  };
}
