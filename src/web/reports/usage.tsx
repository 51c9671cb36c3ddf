import type { UseOfGroup } from '../../client/client.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { useLoaded } from '../live.ts';
import { userLabelGroupsOf } from '../overview/facets.tsx';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dropdown, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { siteUses } from '../session.ts';
import { useSession } from '../store.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { LineChart, type LineGroup } from './lines.tsx';
import { ContainersPanel } from './panels.tsx';
import { Shares } from './shares.tsx';

const GROUPINGS = {
  account: 'Account',
  tenant: 'Tenant',
  vrf: 'VRF',
  environment: 'Environment',
  region: 'Region',
  site: 'Site',
  role: 'Role',
} as const;
const PERIODS = { 7: '7 days', 30: '30 days', 90: '90 days', 365: 'year' } as const;
/** How many groups get their own line. The remaining groups share one more line. */
const LINES = 5;

/** Charts of the address space. A name in a legend leads to its networks. */
export function UsageTab({ client, route }: PageProps) {
  const session = useSession();
  const by = route.query.get('by') ?? (siteUses(session, 'account') ? 'account' : 'site');
  const days = Object.keys(PERIODS).find((each) => each === route.query.get('days')) ?? '30';
  const query = {
    by,
    step: 'day',
    from: new Date(new Date().getTime() - Number(days) * DAY_MS).toISOString().slice(0, 10),
  } as const;
  const usage = useLoaded(undefined, async () => groupsOf(await client.usage(query), by), [client, by, days]);
  const { value: summary, error } = useLoaded(undefined, () => client.summary(), [client]);

  const keys = summary ? userLabelGroupsOf(summary.groups).flatMap(({ name }) => name?.split('=', 1) ?? []) : [];
  const used = Object.entries(GROUPINGS).filter(([name]) => name === by || siteUses(session, name));
  const groupings = Object.fromEntries<string>([
    ...used,
    ...keys.map((key) => [`label:${key}`, `Label ${key}`] as const),
  ]);

  return (
    <>
      <div class="tools">
        <h1>Usage over time</h1>
        <Dropdown<string>
          label="Group by"
          value={by}
          options={groupings}
          onChange={(next) => changeQuery(route.query, { by: next })}
        />
        <Dropdown<string>
          label="Last"
          value={days}
          options={PERIODS}
          onChange={(next) => changeQuery(route.query, { days: next })}
        />
      </div>
      <div class="usage">
        {usage.value && usage.error === undefined ? (
          <>
            <LineChart title="Addresses in use" groups={usage.value} count="allocated" />
            <LineChart title="Allocations per day" groups={usage.value} count="added" />
          </>
        ) : (
          <Pending error={usage.error} />
        )}
        {summary ? (
          <>
            <ContainersPanel containers={summary.containers} />
            <Shares summary={summary} onSelect={(group, name) => (location.hash = linkOf(group, name))} />
          </>
        ) : (
          <Pending error={error} />
        )}
        {usage.value && usage.error === undefined && (
          <LineChart title="New networks per day" groups={usage.value} count="created" />
        )}
      </div>
      <CurlCommand path={`/api/v1/usage?${new URLSearchParams(query).toString()}`} />
    </>
  );
}

function groupsOf(all: readonly UseOfGroup[], by: string): LineGroup[] {
  const first = all.slice(0, LINES).map(({ name, steps }) => ({
    name: name ?? (all.length === 1 ? 'all networks' : `no ${by.replace('label:', '')}`),
    href: name === null ? undefined : linkOf(by, name),
    steps,
  }));
  const rest = all.slice(LINES);
  if (rest.length === 0) return first;
  return [...first, { name: 'others', href: undefined, steps: rest.flatMap(({ steps }) => steps) }];
}

function linkOf(by: string, name: string): string {
  if (by === 'tenant') return linkTo('reports', 'utilization', { tenant: name });
  const filter = by.startsWith('label:') ? { label: `${by.replace('label:', '')}=${name}` } : { [by]: name };
  return linkTo('networks', undefined, { view: 'table', ...filter });
}
