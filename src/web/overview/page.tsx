/*
 * The overview is the console's start page. Its data has three sources: the summary (`summary.ts`), the forecast, and the latest changes
 * (`recent.ts`). `facets.tsx` narrows the summary and the forecast to a VRF, tenant, account, or label. From top to bottom, the page shows
 * the problems (`attention.tsx`), tiles with counts, and three columns of panels (`panels.tsx`).
 */

import type { ComponentChildren } from 'preact';
import { NEARLY_FULL } from '../../api/percent.ts';
import type { Summary } from '../../client/client.ts';
import { FirstSteps } from '../first-steps/first-steps.tsx';
import type { PageProps } from '../page.ts';
import { useLoaded } from '../live.ts';
import { Attention } from './attention.tsx';
import { ColumnChart } from './charts.tsx';
import { Facets, type FacetSelection, selectionIn } from './facets.tsx';
import { Hypervisors } from './hypervisors.tsx';
import { ChangesPanel, ContainersPanel, Created, FillingFirst, Fullest, Nodes } from './panels.tsx';
import { useRecent } from './recent.ts';
import { Shares } from './shares.tsx';
import { useSummary } from './summary.ts';
import { amount, counted, CurlCommand, ErrorMessage, isPlenty, percent } from '../parts.tsx';
import { linkTo, setQuery } from '../route.ts';
import { useDrawn } from '../use-drawn.ts';

/** The overview page. It waits only for the summary; the panels with history and forecasts appear when they have loaded. */
export function OverviewPage(props: PageProps) {
  const { client, live, route, can } = props;
  const selection = selectionIn(route.query);
  const key = JSON.stringify(selection);
  const { value: summary, error } = useSummary({ client, live }, selection);
  // The forecast works in days, so it is not reloaded after events.
  const forecast = useLoaded(undefined, () => client.forecast(selection), [client, key]);
  const recent = useRecent({ client, live, can });
  // The latest changes are rendered a frame later, because a slow browser needs 100 ms to format its first date.
  const isDrawn = useDrawn(summary);
  if (!summary) return <ErrorMessage error={error} />;
  const isEmpty = summary.networks === 0 && key === '{}';
  const { cluster, fullest, containers } = summary;
  // The left column has room for ten rows, and a container takes two.
  const hasRoomLeft = fullest.length + 2 * containers.length <= 10;
  return (
    <div class="overview">
      <h1 class="hidden">Overview</h1>
      <ErrorMessage error={error} />
      {key === '{}' && <FirstSteps {...props} summary={summary} />}
      {!isEmpty && (
        <>
          <div class="top">
            <Attention summary={summary} selection={selection} {...(cluster && { cluster })} />
            <span class="hint store">
              {summary.cluster_mode ? 'Cluster' : 'Single node'}, store {summary.status}
            </span>
            {can('operate') && (
              <a class="button" href={linkTo('networks', undefined, { reserve: '1' })}>
                Reserve a range
              </a>
            )}
            <Facets groups={summary.groups} selection={selection} />
          </div>
          <Tiles summary={summary} selection={selection} perMinute={recent?.perMinute} />
          <div class="panels">
            <div>
              <FillingFirst {...forecast} fullest={summary.fullest} />
              <Fullest fullest={summary.fullest} isCalm={forecast.value?.networks.length === 0} />
              {hasRoomLeft && <ContainersPanel containers={containers} />}
            </div>
            <div>
              <Created days={forecast.value?.days ?? []} />
              <Hypervisors hosts={summary.vms?.hosts ?? []} />
              <Shares summary={summary} onSelect={(by, name) => setQuery({ ...selection, [by]: name })} />
            </div>
            <div>
              {cluster && <Nodes cluster={cluster} />}
              {recent && isDrawn && <ChangesPanel changes={recent.changes} />}
              {!hasRoomLeft && <ContainersPanel containers={containers} />}
            </div>
          </div>
          <CurlCommand path={`/api/v1/summary?${new URLSearchParams([...route.query, ['vms', 'true']]).toString()}`} />
        </>
      )}
    </div>
  );
}

interface TilesProps {
  readonly summary: Summary;
  readonly selection: FacetSelection;
  /** The number of changes in each recent minute. It is undefined if the user may not read the audit log. */
  readonly perMinute: readonly number[] | undefined;
}

function Tiles({ summary, selection, perMinute }: TilesProps) {
  const { addresses, networks, levels, expiring, missing, vms, hosts } = summary;
  const nearly = levels.find((level) => level.percent === NEARLY_FULL)?.networks ?? 0;
  const { vrf = '', account = '' } = selection;
  const listOf = (filter: FacetSelection) => linkTo('allocations', undefined, { ...filter, vrf, account });
  return (
    <dl class="tiles">
      <Tile
        name="VMs"
        value={vms ? amount(vms.total) : '…'}
        note={vms ? 'with an address' : 'being counted'}
        href={linkTo('vms', undefined, { vrf })}
      />
      {hosts.total > 0 && (
        <Tile
          name="Hypervisors"
          value={amount(hosts.total)}
          note={hosts.out_of_step === 0 ? 'all in step' : `${amount(hosts.out_of_step)} not in step`}
          isBad={hosts.out_of_step > 0}
          href={linkTo('hypervisors')}
        />
      )}
      {addresses.map((family) => (
        <Space key={family.family} {...family} />
      ))}
      <Tile
        name="Nearly full"
        value={amount(nearly)}
        note={`of ${counted(networks, 'network')}`}
        isBad={nearly > 0}
        href={linkTo('networks', undefined, { view: 'table', sort: '-utilization_percent', vrf, account })}
      />
      <Tile
        name="Expire today"
        value={`${amount(expiring)}${expiring === 1000 ? '+' : ''}`}
        note="leases"
        href={listOf({ expires_within: '86400' })}
      />
      <Tile
        name="Leak suspects"
        value={amount(missing)}
        note="of missing VMs"
        isBad={missing > 0}
        href={listOf({ missing: 'true' })}
      />
      {perMinute && (
        <Tile name="Changes" look="rate" value={amount(perMinute.at(-1) ?? 0)} note="this minute">
          <ColumnChart
            points={perMinute.map((value, index) => ({ title: `${perMinute.length - 1 - index} minutes ago`, value }))}
            ticks={['15 min ago', 'now']}
            label="Changes in each of the last 15 minutes"
          />
        </Tile>
      )}
    </dl>
  );
}

function Space({ family, networks, total, allocated, cooling, reserved, available }: Summary['addresses'][number]) {
  if (isPlenty(available))
    return (
      <Tile name={`IPv${family} addresses`} value={amount(allocated)} note={`in ${counted(networks, 'network')}`} />
    );
  const capacity = allocated + cooling + available;
  const parts = [
    ['used', allocated],
    ['cooling', cooling],
    ['reserved', reserved],
    ['free', available],
  ] as const;
  return (
    <div class="space">
      <dt>IPv{family} addresses</dt>
      <dd>
        {amount(allocated)}{' '}
        <small>
          of {amount(capacity)} used, {percent(capacity === 0 ? 0 : (allocated / capacity) * 100)}
        </small>
        <span class="bar" aria-hidden="true">
          {parts.slice(0, 3).map(([name, value]) => (
            <span key={name} class={name} style={{ width: `${(value / total) * 100}%` }} />
          ))}
        </span>
        <small class="states">
          {parts.slice(1).map(([name, value]) => (
            <span key={name}>
              <i class={name} /> {amount(value)} {name}
            </span>
          ))}
        </small>
      </dd>
    </div>
  );
}

interface TileProps {
  readonly name: string;
  readonly value: string;
  readonly note: string;
  /** The link to the list of the items that the tile counts. */
  readonly href?: string;
  readonly look?: string;
  readonly isBad?: boolean;
  readonly children?: ComponentChildren;
}

function Tile({ name, value, note, href, look = '', isBad = false, children }: TileProps) {
  return (
    <div class={isBad ? 'bad' : look}>
      <dt>{href === undefined ? name : <a href={href}>{name}</a>}</dt>
      <dd>
        {value} <small>{note}</small>
        {children}
      </dd>
    </div>
  );
}
