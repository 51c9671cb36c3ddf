import { useState } from 'preact/hooks';
import type { Provider } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Menu } from '../menu.tsx';
import type { PageProps } from '../page.ts';
import { amount, counted, ErrorMessage, LocalTime, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { TEXT_FILTER } from '../table/filter.ts';
import { LocalTable } from '../table/table.tsx';
import { FreezeProvider, Freezes, UnfreezeProvider } from './freeze.tsx';
import { CancelSync, RemoveProvider, StartSync, TestProvider } from './provider-actions.tsx';
import { ProviderForm } from './provider-form.tsx';
import { SyncState } from './sync-state.tsx';
import { isSyncing, useProviders } from './use-providers.ts';

const FORMS = {
  Test: TestProvider,
  Sync: StartSync,
  'Cancel sync': CancelSync,
  Freeze: FreezeProvider,
  Unfreeze: UnfreezeProvider,
  Edit: ProviderForm,
  Remove: RemoveProvider,
} as const;
type Action = keyof typeof FORMS;

const COLUMNS: readonly TableColumn<Provider>[] = [
  {
    name: 'name',
    title: 'Provider',
    look: 'text',
    canSort: true,
    value: ({ name }) => name,
    cell: ({ name }) => <a href={linkTo('discovery', 'jobs', { provider: name })}>{name}</a>,
  },
  { name: 'type', title: 'Type', look: 'medium', canSort: true, value: ({ type }) => type },
  {
    name: 'accounts',
    title: 'Accounts',
    look: 'medium text',
    value: ({ accounts }) => accounts.join(' '),
    cell: ({ accounts }) => (accounts.length <= 1 ? accounts[0] : counted(accounts.length, 'account')),
  },
  {
    name: 'resources',
    title: 'Resources',
    look: 'medium',
    canSort: true,
    value: ({ resources }) => resources,
    cell: ({ name, resources }) => (
      <a href={linkTo('discovery', 'resources', { provider: name })}>{amount(resources)}</a>
    ),
  },
  {
    name: 'status',
    title: 'Last sync',
    canSort: true,
    value: ({ sync_state }) => sync_state.last?.status,
    cell: ({ sync_state: { last } }) => (last ? <SyncState sync={last} /> : <span class="hint">never</span>),
  },
  timeColumn('last_success_at', 'Last full sync', () => 'never'),
  timeColumn('next_at', 'Next sync', ({ type }) => (type === 'push' ? 'when pushed' : 'on request')),
];
const FILTERS = [
  TEXT_FILTER,
  { name: 'type', title: 'Type', example: 'aws' },
  { name: 'account', title: 'Account', example: 'aws:123456789012' },
] as const;

function timeColumn(
  name: 'last_success_at' | 'next_at',
  title: string,
  otherwise: (row: Provider) => string,
): TableColumn<Provider> {
  return {
    name,
    title,
    look: 'wide',
    value: ({ sync_state }) => sync_state[name],
    cell: (row) => {
      const at = row.sync_state[name];
      return at === null ? <span class="hint">{otherwise(row)}</span> : <LocalTime at={at} />;
    },
  };
}

/** Lists the providers that ippool reads, each with the state of its syncs. */
export function ProvidersTab(props: PageProps) {
  const { client, live, route, can } = props;
  const { value, error, reload } = useProviders(props);
  const [form, setForm] = useState<{ readonly action: Action; readonly provider: Provider }>();
  const [formForAll, setFormForAll] = useState<'Freeze' | 'Unfreeze'>();
  const frozen = useLoaded(
    live,
    () => client.providers.freezes(),
    [client],
    ({ type }) => /^(?:freeze_|proposal_ended)/.test(type),
  );
  if (!value) return <Pending error={error} />;

  const isAdmin = can('admin');
  const { value: freezes = [] } = frozen;
  /** Returns the action that the user may take on a provider's freeze, if any. A null name stands for all providers. */
  const switchOf = (name: string | null) => {
    const isFrozen = freezes.some(({ provider }) => provider === name);
    if (isFrozen) return can('admin') ? 'Unfreeze' : undefined;
    return can('operate') && !freezes.some(({ provider }) => provider === null) ? 'Freeze' : undefined;
  };
  const forAll = switchOf(null);
  const FormForAll = formForAll && FORMS[formForAll];

  const actions: TableColumn<Provider> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (provider) => (
      <Menu
        title="Actions"
        actions={actionsFor(provider, isAdmin, switchOf(provider.name)).map((action) => [
          action,
          () => setForm({ action, provider }),
          action === 'Remove' ? 'danger' : undefined,
        ])}
      />
    ),
  };

  const close = () => {
    setForm(undefined);
    changeQuery(route.query, { add: '' });
    reload();
  };
  const Form = form && FORMS[form.action];

  return (
    <>
      <LocalTable
        title="Providers"
        route={route}
        rows={value}
        columns={[...COLUMNS, actions]}
        filters={FILTERS}
        keyOf={({ name }) => name}
        note={
          <>
            <ErrorMessage error={error ?? frozen.error} />
            <Freezes freezes={freezes} />
          </>
        }
        path="/api/v1/providers"
        empty="There is no provider yet. Add a cloud or a hypervisor, and ippool compares what it has with the plan. It changes nothing there without a proposal."
        menu={[forAll && (value.length > 0 || forAll === 'Unfreeze') && [`${forAll} all`, () => setFormForAll(forAll)]]}
      >
        {isAdmin && (
          <button type="button" class="primary" onClick={() => changeQuery(route.query, { add: '1' })}>
            Add a provider
          </button>
        )}
      </LocalTable>
      {route.query.has('add') && <ProviderForm client={client} taken={value.map(({ name }) => name)} onClose={close} />}
      {FormForAll && <FormForAll client={client} onClose={() => setFormForAll(undefined)} />}
      {Form && <Form client={client} provider={form.provider} onClose={close} />}
    </>
  );
}

function actionsFor(provider: Provider, isAdmin: boolean, freezing: Action | undefined): Action[] {
  // A push provider sends its data to the server, so there is nothing to test or sync.
  if (provider.type === 'push') return isAdmin ? ['Remove'] : [];
  const operating: Action[] = ['Test', isSyncing(provider) ? 'Cancel sync' : 'Sync', ...(freezing ? [freezing] : [])];
  return isAdmin ? [...operating, 'Edit', 'Remove'] : operating;
}
