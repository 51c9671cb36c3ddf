import type { Sync } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { ErrorMessage, LocalTime, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { syncChangesText, SyncState } from './sync-state.tsx';
import { useProviders } from './use-providers.ts';

const COLUMNS: readonly TableColumn<Sync>[] = [
  {
    name: 'provider',
    title: 'Provider',
    look: 'text',
    value: ({ provider }) => provider,
    cell: ({ provider }) => <a href={linkTo('discovery', 'jobs', { provider })}>{provider}</a>,
  },
  { name: 'sync', title: 'Sync', look: 'medium', value: ({ sync }) => sync },
  {
    name: 'began_at',
    title: 'Began',
    look: 'medium',
    canSort: true,
    value: ({ began_at }) => began_at,
    cell: ({ began_at }) => <LocalTime at={began_at} />,
  },
  { name: 'ended_at', value: ({ ended_at }) => ended_at },
  { name: 'requested_by', title: 'By', look: 'wide text', value: ({ requested_by }) => requested_by },
  {
    name: 'status',
    title: 'Result',
    canSort: true,
    value: ({ status }) => status,
    cell: (sync) => <SyncState sync={sync} />,
  },
  { name: 'counts', title: 'Resources', look: 'medium', value: syncChangesText },
  { name: 'problems', value: ({ problems }) => problems.map(({ message }) => message).join('; ') },
];
const STATUS = {
  name: 'status',
  title: 'Result',
  options: ['running', 'succeeded', 'partial', 'failed', 'cancelled'],
} as const;

/** Lists the last sync of each provider, or the recent syncs of the selected provider. */
export function SyncsTab(props: PageProps) {
  const { client, route } = props;
  const { value: providers, error } = useProviders(props);
  if (!providers) return <Pending error={error} />;

  const provider = route.query.get('provider');
  const load = async (request: RowsRequest) => {
    const syncs =
      provider === null
        ? providers.flatMap(({ sync_state }) => sync_state.last ?? [])
        : await client.providers.syncs(provider);
    return pageOf(syncs, COLUMNS, request);
  };

  return (
    <Table
      title="Jobs"
      route={route}
      live={undefined}
      version={providers}
      columns={COLUMNS}
      filters={[{ name: 'provider', title: 'Provider', options: providers.map(({ name }) => name) }, STATUS]}
      load={load}
      keyOf={(sync) => `${sync.provider} ${sync.sync}`}
      note={
        <>
          <ErrorMessage error={error} />
          {provider === null && providers.length > 0 && (
            <p class="hint">The last sync of each provider. Choose one to see its earlier syncs.</p>
          )}
        </>
      }
      path={provider === null ? '/api/v1/providers' : `/api/v1/providers/${encodeURIComponent(provider)}/syncs`}
      empty={
        <>
          There was no sync yet. It begins when you <a href={linkTo('discovery')}>add a provider</a>.
        </>
      }
    />
  );
}
