import type { UseOfNetwork } from '../../client/client.ts';
import { fillLook, FillTag, FreeCount } from '../fill.tsx';
import { useLoaded } from '../live.ts';
import { idsMatching } from '../networks/matching.ts';
import { NetworkLink } from '../networks/names.tsx';
import { FORECAST_ACTION } from '../overview/forecast-action.ts';
import type { PageProps } from '../page.ts';
import { amount, hasPlenty, Pending, percent } from '../parts.tsx';
import type { TableColumn } from '../table/column.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import { type ReportedRoom, roomStatsOf } from '../../api/wording/room.ts';

type Count = Exclude<
  keyof UseOfNetwork,
  `${string}_exact` | 'allocated_outside_ranges' | 'shortage' | keyof ReportedRoom
>;

function count(name: Count, title: string): TableColumn<UseOfNetwork> {
  return {
    name,
    title,
    look: 'number medium',
    canSort: true,
    isNeededFor: (row) => row[name] !== 0 || name === 'available',
    value: (row) => (row as Partial<Record<string, number | string>>)[`${name}_exact`] ?? row[name],
    cell: (row) => amount(row[name]),
  };
}

const COLUMNS: readonly TableColumn<UseOfNetwork>[] = [
  {
    name: 'cidr',
    title: 'Network',
    canSort: true,
    value: ({ cidr }) => cidr,
    sortKey: 'name',
    cell: (row) => (
      <>
        <NetworkLink id={row.network_id} cidr={row.cidr} name={row.name} /> <FillTag shortage={row.shortage} />
      </>
    ),
  },
  { name: 'name', value: ({ name }) => name },
  { name: 'vrf', title: 'VRF', look: 'wide', canSort: true, value: ({ vrf }) => vrf },
  { name: 'tenant', title: 'Tenant', look: 'wide', canSort: true, value: ({ tenant }) => tenant },
  { name: 'total', value: ({ total, total_exact }) => total_exact ?? total },
  count('allocated', 'Used'),
  count('cooling', 'Cooling'),
  count('reserved', 'Reserved or excluded'),
  {
    ...count('available', 'Free'),
    cell: (row) => <FreeCount stats={roomStatsOf(row)} />,
  },
  count('recent_allocations', 'New in 24 h'),
  count('expiring_soon', 'Expire in 7 d'),
  {
    ...count('utilization_percent', 'Full'),
    look: 'number share',
    sortKey: 'full_percent',
    isNeededFor: (row) => row.full_percent !== 0,
    cell: (row) => !hasPlenty({ ...row, available_ips: row.available }) && percent(row.full_percent ?? 0),
  },
  { name: 'fits', value: ({ fits }) => fits },
  { name: 'full_percent', value: ({ full_percent }) => full_percent },
];
const FILTERS = [
  TEXT_FILTER,
  { name: 'vrf', title: 'VRF', example: 'default' },
  { name: 'tenant', title: 'Tenant', example: 'acme' },
  ...NETWORK_FILTERS,
] as const;

/** The utilization report, as of the moment when it is opened. */
export function Utilization({ client, route }: PageProps) {
  const { value, error } = useLoaded(undefined, () => client.jobs.report(), [client]);
  if (!value) return <Pending error={error} />;

  const load = async (request: RowsRequest) => {
    const { ofNetworks, filters } = splitFilters(request.filters);
    const ids = Object.keys(ofNetworks).length === 0 ? undefined : await idsMatching(client, ofNetworks);
    const rows = value.filter(({ network_id }) => ids?.has(network_id) ?? true);
    return pageOf(rows, COLUMNS, { ...request, filters });
  };

  return (
    <Table
      title="Utilization"
      route={route}
      live={undefined}
      version={value}
      load={load}
      columns={COLUMNS}
      filters={FILTERS}
      keyOf={({ network_id }) => network_id}
      lookOf={(row) => fillLook(row.shortage)}
      path="/api/v1/report"
      menu={[FORECAST_ACTION]}
      empty="There is no network yet."
    />
  );
}
