import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import type { ComponentChildren } from 'preact';
import { SORT_FIELDS } from '../../api/values/network-order.ts';
import type { ListedNetwork } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import { networkTitleOf } from '../../api/wording/network-title.ts';
import { fillLook, FillTag, FreeCount } from '../fill.tsx';
import { closeOnEscape, type MenuAction } from '../menu.tsx';
import type { PageProps } from '../page.ts';
import { fullness, LocalTime, UseBar, formatLabels } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { filtersIn } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { FILTERS, networksPathOf, toQuery } from './filters.ts';
import { Pick } from './selection-bar.tsx';
import type { NetworkSelection } from './selection.ts';

type Row = ListedNetwork;

/** Returns a column that shows one field of a network. */
function field(name: keyof ListedNetwork, title: string): TableColumn<Row> {
  const value = (row: Row) => {
    const found = row[name];
    return typeof found === 'object' && found !== null ? JSON.stringify(found) : (found as string | number | undefined);
  };
  return {
    name,
    title,
    value,
    look: 'text medium',
    ...(SORT_FIELDS.some((each) => each === name) && { canSort: true }),
  };
}

/** All columns that the table of networks can show. */
export const NETWORK_LIST_COLUMNS: readonly TableColumn<Row>[] = [
  {
    ...field('cidr', 'CIDR'),
    cell: ({ id, cidr }) => (
      <a class="address" href={linkTo('networks', id)}>
        {cidr}
      </a>
    ),
  },
  {
    ...field('name', 'Network'),
    look: 'text',
    cell: (network) => (
      <span data-name={network.name && network.cidr}>
        <a href={linkTo('networks', network.id)}>{networkTitleOf(network)}</a>{' '}
        {network.kind === 'container' && <small class="tag">container</small>}{' '}
        {network.status !== 'active' && <small class="tag">{network.status}</small>}{' '}
        <FillTag shortage={network.stats?.shortage} />
      </span>
    ),
  },
  field('vrf', 'VRF'),
  field('kind', 'Kind'),
  field('status', 'Status'),
  field('account', 'Account'),
  field('environment', 'Environment'),
  field('tier', 'Tier'),
  field('region', 'Region'),
  field('site', 'Site'),
  field('platform', 'Platform'),
  field('role', 'Role'),
  field('purpose', 'Purpose'),
  field('owner', 'Owner'),
  field('vlan', 'VLAN'),
  { ...field('tags', 'Tags'), value: ({ tags }) => tags.join(', ') },
  {
    ...field('labels', 'Labels'),
    value: ({ labels }) => formatMetadata('labels', labels, ', '),
    cell: (network) => formatLabels(userLabelsOf(network)),
  },
  field('description', 'Description'),
  {
    name: 'allocated_ips',
    title: 'Use',
    look: 'medium space',
    canSort: true,
    value: ({ stats }) => stats?.allocated_ips,
    cell: ({ stats }) => stats && <UseBar stats={stats} />,
  },
  {
    name: 'available_ips',
    title: 'Free',
    look: 'number medium',
    canSort: true,
    value: ({ stats }) => stats?.available_ips,
    cell: ({ stats }) => stats && <FreeCount stats={stats} />,
  },
  {
    name: 'utilization_percent',
    title: 'Full',
    sortKey: 'full_percent',
    look: 'number share',
    canSort: true,
    value: ({ stats }) => stats?.utilization_percent,
    cell: ({ stats }) => stats && fullness(stats),
  },
  { ...field('created_at', 'Created'), cell: (row) => <LocalTime at={row.created_at} /> },
  field('gateway', 'Gateway'),
];
const USUAL = 'cidr,name,vrf,account,allocated_ips,available_ips,utilization_percent';

interface ListProps extends PageProps {
  readonly selection: NetworkSelection;
  readonly menu: readonly MenuAction[];
  readonly children: ComponentChildren;
}

/** All networks in one table. Its columns, filters, and order are in the URL. */
export function NetworkTable({ client, live, route, selection, menu, children }: ListProps) {
  const names = (route.query.get('columns') ?? USUAL).split(',');
  const pick: TableColumn<Row> = {
    name: 'pick',
    title: '',
    look: 'pick',
    value: () => '',
    cell: (network) => <Pick network={network} selection={selection} />,
  };

  const chosen = NETWORK_LIST_COLUMNS.filter(({ name }) => names.includes(name)).sort(
    (a, b) => Number(b.name === 'name') - Number(a.name === 'name'),
  );
  // A column that the user has asked for is shown even if it is empty.
  const columns = [
    pick,
    ...chosen.map((column) =>
      USUAL.split(',').includes(column.name) ? column : { ...column, isNeededFor: () => true },
    ),
  ];

  return (
    <Table
      title="Networks"
      route={route}
      live={live}
      columns={columns}
      exported={NETWORK_LIST_COLUMNS}
      filters={FILTERS}
      load={({ filters, ...place }) => client.networks.page({ ...toQuery(filters), ...place })}
      keyOf={({ id }) => id}
      lookOf={({ stats }) => fillLook(stats?.shortage)}
      path={networksPathOf(filtersIn(route.query, FILTERS))}
      empty="There is no network yet."
      menu={menu}
      tools={
        <details class="filters" onKeyDown={closeOnEscape}>
          <summary class="button">Columns</summary>
          <div>
            {NETWORK_LIST_COLUMNS.map(({ name, title }) => (
              <label class="check" key={name}>
                <input
                  type="checkbox"
                  checked={names.includes(name)}
                  onChange={() => changeQuery(route.query, { columns: toggled(names, name) })}
                />
                {title}
              </label>
            ))}
          </div>
        </details>
      }
    >
      {children}
    </Table>
  );
}

/** Toggles a column in the URL's `columns` parameter. The names keep the table's order, so the same columns give the same link. */
function toggled(names: readonly string[], name: string): string {
  const isShown = (each: string) => (each === name ? !names.includes(name) : names.includes(each));
  const next = NETWORK_LIST_COLUMNS.filter((column) => isShown(column.name)).map((column) => column.name);
  return next.join(',') === USUAL ? '' : next.join(',');
}
