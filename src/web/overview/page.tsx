/*
 * The overview is the console's start page. It answers three questions: is anything wrong (`problems.tsx`), how full is the site
 * (`fullest.tsx`), and what has changed (`latest.tsx`)? `facets.tsx` narrows the summary and the forecast to a VRF, tenant, account, or
 * label. The other counts and charts are in reports/summary.tsx.
 */

import type { Summary } from '../../client/client.ts';
import { FirstSteps, isNewSite } from '../first-steps/first-steps.tsx';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, ErrorMessage } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { Facets, selectionIn } from './facets.tsx';
import { Capacity } from './fullest.tsx';
import { ChangesPanel } from './latest.tsx';
import { Problems } from './problems.tsx';
import { useRecent } from './recent.ts';
import { useSummary } from './summary.ts';

/** The overview page. It waits only for the summary; the forecast and the changes appear when they have loaded. */
export function OverviewPage(props: PageProps) {
  const { client, live, route, can } = props;
  const selection = selectionIn(route.query);
  const key = JSON.stringify(selection);
  const { value: summary, error } = useSummary({ client, live }, selection);
  // The forecast works in days, so it is not reloaded after events.
  const forecast = useLoaded(undefined, () => client.forecast(selection), [client, key]);
  const recent = useRecent({ client, live, can });
  if (!summary) return <ErrorMessage error={error} />;

  const isNew = key === '{}' && isNewSite(summary);
  return (
    <div class="overview">
      {key === '{}' && <FirstSteps {...props} summary={summary} />}
      {!isNew && (
        <>
          <header>
            <div>
              <h1>Overview</h1>
              <p class="hint">{describeSite(summary)}</p>
            </div>
            <a href={linkTo('reports', 'summary', selection)}>More in Reports</a>
          </header>
          <Facets groups={summary.groups} selection={selection} />
        </>
      )}
      <Problems {...props} summary={summary} error={error} selection={selection} isQuiet={isNew} />
      {!isNew && (
        <div class="answers">
          <Capacity summary={summary} selection={selection} forecast={forecast} />
          {recent && <ChangesPanel changes={recent} />}
        </div>
      )}
    </div>
  );
}

function describeSite({ vms, hosts, networks }: Summary): string {
  // The summary counts only the hypervisors that run an agent.
  const noun = vms?.hosts.some(({ status }) => status === null) ? 'agent' : 'hypervisor';
  return [
    ...(vms ? [counted(vms.total, 'VM')] : []),
    ...(hosts.total > 0 ? [counted(hosts.total, noun)] : []),
    counted(networks, 'network'),
  ].join(' · ');
}
