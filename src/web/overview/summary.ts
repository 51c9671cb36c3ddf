import { useState } from 'preact/hooks';
import type { Summary } from '../../client/client.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import type { FacetSelection } from './facets.tsx';

/** The polling interval, in milliseconds. The page polls because many problems begin and end without an event, such as a silent agent. */
const POLL_MS = 10_000;
/** The polling interval in a cluster, in milliseconds, so that a lost quorum shows soon. */
const CLUSTER_MS = 4000;
/** A request that takes this many seconds is reported as an outage, because one to a hung service fails only after minutes. */
const SILENCE_S = 20;
/** The polling interval while the service counts the VMs of a large site for the first time, in milliseconds. */
const COUNTING_MS = 2000;

/** The summary of the selected networks, with the members of the cluster if there is one. */
export function useSummary(
  { client, live }: Pick<PageProps, 'client' | 'live'>,
  selection: FacetSelection,
): Loaded<Summary> {
  const [silence, setSilence] = useState<Error>();
  const load = async () => {
    const timer = setTimeout(
      () => setSilence(new Error(`The service has not answered for ${SILENCE_S} seconds`)),
      SILENCE_S * 1000,
    );
    try {
      const summary = await client.summary({ ...selection, include: 'cluster', vms: true });
      setSilence(undefined);
      return summary;
    } finally {
      clearTimeout(timer);
    }
  };

  const loaded = useLoaded(live, load, [client, JSON.stringify(selection)], undefined, (value) => {
    if (value && !value.vms) return COUNTING_MS;
    return value?.cluster_mode ? CLUSTER_MS : POLL_MS;
  });
  return { ...loaded, error: loaded.error ?? silence };
}
