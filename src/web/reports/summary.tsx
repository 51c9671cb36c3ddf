import { useLoaded } from '../live.ts';
import { Facets, selectionIn } from '../overview/facets.tsx';
import { FullestTable } from '../overview/fullest.tsx';
import { Panel } from '../overview/panels.tsx';
import { useSummary } from '../overview/summary.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, ErrorMessage, Pending } from '../parts.tsx';
import { setQuery } from '../route.ts';
import { Hypervisors } from './hypervisors.tsx';
import { ContainersPanel, Created, FillingFirst, Nodes } from './panels.tsx';
import { Shares } from './shares.tsx';
import { SummaryTiles } from './tiles.tsx';

/** The counts and charts of the site as it is now. The page updates live. */
export function SummaryTab({ client, live, route }: PageProps) {
  const selection = selectionIn(route.query);
  const { value: summary, error } = useSummary({ client, live }, selection);
  const forecast = useLoaded(undefined, () => client.forecast(selection), [client, JSON.stringify(selection)]);
  if (!summary) return <Pending error={error} />;

  const { cluster, fullest, containers } = summary;
  return (
    <>
      <div class="tools">
        <h1>Summary</h1>
        <span class="hint">
          {summary.cluster_mode ? 'Cluster' : 'Single node'}, store {summary.status}
        </span>
      </div>
      <ErrorMessage error={error} />
      <Facets groups={summary.groups} selection={selection} />
      <SummaryTiles summary={summary} selection={selection} />
      <div class="panels">
        <div>
          {cluster && <Nodes cluster={cluster} />}
          <FillingFirst {...forecast} fullest={fullest} />
          {fullest.length > 0 && (
            <Panel title="Fullest networks" note="now" look="fullest">
              <FullestTable fullest={fullest} />
            </Panel>
          )}
          <ContainersPanel containers={containers} />
        </div>
        <div>
          <Created days={forecast.value?.days ?? []} />
          <Hypervisors hosts={summary.vms?.hosts ?? []} />
          <Shares summary={summary} onSelect={(by, name) => setQuery({ ...selection, [by]: name })} />
        </div>
      </div>
      <CurlCommand path={`/api/v1/summary?${new URLSearchParams({ ...selection, vms: 'true' }).toString()}`} />
    </>
  );
}
