import type { DiscoveredResource } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { formatLabels, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { ADDRESS_SEARCH, filtersIn, NETWORK_FILTERS, searchQuery, type TableFilter } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { PROVIDER_FILTER } from './filters.ts';

type Row = DiscoveredResource;

const FILTERS: readonly TableFilter[] = [
  ADDRESS_SEARCH,
  PROVIDER_FILTER,
  ...NETWORK_FILTERS.filter(({ name }) => ['account', 'region', 'label', 'within', 'containing'].includes(name)),
  { name: 'kind', title: 'Kind', options: ['network', 'subnet', 'address', 'vm'] },
  { name: 'status', title: 'Status', options: ['active', 'stale'] },
  { name: 'network', title: 'In the network', example: 'vpc-0a1b2c3d' },
];

const addressesOf = ({ resource: { cidrs, ip } }: Row) => cidrs?.join(' ') ?? ip;

const COLUMNS: readonly TableColumn<Row>[] = [
  {
    name: 'id',
    title: 'Resource',
    look: 'text',
    value: ({ resource }) => resource.id,
    cell: (row) => <Facts row={row} />,
  },
  { name: 'name', value: ({ resource }) => resource.name },
  { name: 'kind', title: 'Kind', look: 'medium', value: ({ resource }) => resource.kind },
  {
    name: 'addresses',
    title: 'Addresses',
    value: addressesOf,
    cell: (row) =>
      addressesOf(row)
        ?.split(' ')
        .map((each) => <div class="address">{each}</div>),
  },
  { name: 'provider', title: 'Provider', look: 'wide text', value: ({ provider }) => provider },
  { name: 'account', title: 'Account', look: 'medium text', value: ({ account }) => account },
  { name: 'region', title: 'Region', look: 'medium text', value: ({ region }) => region },
  { name: 'status', value: ({ status }) => status },
  {
    name: 'last_seen',
    title: 'Last seen',
    look: 'wide',
    value: ({ last_seen }) => last_seen,
    cell: ({ last_seen }) => <LocalTime at={last_seen} />,
  },
  { name: 'tags', value: ({ resource }) => formatLabels(resource.tags) },
  { name: 'key', value: ({ key }) => key },
];

/** Shows the name of a resource, which expands to the other details that its provider has reported. */
function Facts({ row: { key, provider, status, first_seen, resource } }: { readonly row: Row }) {
  const { name, tags, cidrs: _, ip: __, ...rest } = resource;
  const network = resource.kind === 'network' ? resource.id : resource.network;
  const facts = Object.entries({ ...rest, tags: formatLabels(tags), key }).filter(([, value]) => value !== '');

  return (
    <details>
      <summary>
        {name ?? resource.hostname ?? resource.id} {status === 'stale' && <small class="tag warning">stale</small>}
      </summary>
      <dl class="facts">
        {facts.map(([fact, value]) => (
          <div key={fact}>
            <dt>{fieldLabelOf(fact)}</dt>
            <dd>{[value].flat().join(', ')}</dd>
          </div>
        ))}
        <div>
          <dt>First seen</dt>
          <dd>
            <LocalTime at={first_seen} />
          </dd>
        </div>
      </dl>
      {network !== undefined && (
        <a href={linkTo('discovery', 'resources', { provider, network })}>All in its network</a>
      )}
    </details>
  );
}

/** The list of the resources that providers have reported. */
export function Resources({ client, live, route }: PageProps) {
  const search = new URLSearchParams(searchQuery(filtersIn(route.query, FILTERS))).toString();
  return (
    <Table
      title="Resources"
      route={route}
      live={live}
      columns={COLUMNS}
      filters={FILTERS}
      load={({ filters, cursor, limit }) => client.discovery.page({ ...searchQuery(filters), cursor, limit })}
      keyOf={({ key }) => key}
      concerns={({ type }) => type.startsWith('provider_')}
      path={`/api/v1/discovery/resources${route.query.size === 0 ? '' : `?${search}`}`}
      empty="No provider has reported anything yet."
    />
  );
}
