import { useState } from 'preact/hooks';
import { TIERS } from '../../api/metadata/metadata-fields.ts';
import type { Account, AccountRequest, Client } from '../../client/client.ts';
import { listOf } from '../settings/setting.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Dropdown, ErrorMessage, Field, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { NETWORK_FILTERS, TEXT_FILTER } from '../table/filter.ts';
import { LocalTable } from '../table/table.tsx';

const TEXTS = [
  ['name', 'Name', 'shop'],
  ['external_id', 'External id', '123456789012'],
  ['platform', 'Platform', 'kvm'],
  ['environment', 'Environment', 'production'],
  ['regions', 'Regions', 'eu-west-1, us-east-1'],
  ['description', 'Description', ''],
] as const;

function field(
  name: Exclude<keyof Account, 'regions' | 'labels'>,
  title: string,
  look = 'wide text',
): TableColumn<Account> {
  return { name, title, look, canSort: true, value: (account) => account[name] };
}

const COLUMNS: readonly TableColumn<Account>[] = [
  field('key', 'Account', 'text'),
  field('name', 'Name', 'medium text'),
  field('platform', 'Platform'),
  field('environment', 'Environment'),
  field('tier', 'Tier'),
  { name: 'regions', title: 'Regions', look: 'wide text', value: ({ regions }) => regions.join(', ') },
  { name: 'external_id', value: ({ external_id }) => external_id },
  { name: 'description', value: ({ description }) => description },
  {
    name: 'links',
    title: '',
    look: 'medium',
    value: () => '',
    cell: ({ key: account }) => (
      <span class="links">
        <a href={linkTo('networks', undefined, { account })}>Networks</a>
        <a href={linkTo('discovery', 'resources', { account })}>Resources</a>
        <a href={linkTo('drift', undefined, { account })}>Drift</a>
      </span>
    ),
  },
];
const FILTERS = [
  TEXT_FILTER,
  ...NETWORK_FILTERS.filter(({ name }) => ['platform', 'environment', 'tier', 'region'].includes(name)),
] as const;

/** Cloud accounts, projects, and hypervisor clusters. */
export function AccountsTab({ client, live, route, can }: PageProps) {
  const { value, error } = useLoaded(
    live,
    () => client.accounts.list(),
    [client],
    ({ type }) => type.startsWith('account_'),
  );
  const [form, setForm] = useState<{ readonly action: 'set' | 'forget'; readonly account?: Account }>();
  if (!value) return <Pending error={error} />;

  const isAdmin = can('admin');
  const actions: TableColumn<Account> = {
    name: 'actions',
    title: '',
    look: 'actions wrapping',
    value: () => '',
    cell: (account) => (
      <>
        <button onClick={() => setForm({ action: 'set', account })}>Edit</button>
        <button class="danger" onClick={() => setForm({ action: 'forget', account })}>
          Forget
        </button>
      </>
    ),
  };

  const close = () => setForm(undefined);
  const key = form?.account?.key ?? '';
  return (
    <>
      <LocalTable
        title="Accounts"
        route={route}
        rows={value}
        columns={isAdmin ? [...COLUMNS, actions] : COLUMNS}
        filters={FILTERS}
        keyOf={(account) => account.key}
        note={<ErrorMessage error={error} />}
        path="/api/v1/accounts"
        empty="There is no account yet. A sync adds those that it finds."
      >
        {isAdmin && (
          <button type="button" class="primary" onClick={() => setForm({ action: 'set' })}>
            Add an account
          </button>
        )}
      </LocalTable>
      {form?.action === 'set' && <AccountForm client={client} account={form.account} all={value} onClose={close} />}
      {form?.action === 'forget' && (
        <Dialog
          title={`Forget ${key}?`}
          action="Forget"
          isDangerous
          onClose={close}
          onSubmit={() => client.accounts.remove(key)}
        >
          <p>Its networks keep the key. A sync that finds the account adds it again.</p>
          <CurlCommand method="DELETE" path={`/api/v1/accounts/${key}`} />
        </Dialog>
      )}
    </>
  );
}

interface FormProps {
  readonly client: Client;
  /** The account to edit, or undefined to add one. */
  readonly account: Account | undefined;
  readonly all: readonly Account[];
  readonly onClose: () => void;
}

function AccountForm({ client, account, all, onClose }: FormProps) {
  const { created_at: _, updated_at: __, labels, ...facts } = account ?? {};
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>(() =>
    Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, [value].flat().join(', ')])),
  );
  const set = (name: string) => (value: string) => setTexts({ ...texts, [name]: value });

  const { key = '', regions = '', tier = '' } = texts;
  const filled = Object.entries(texts).filter(([, value]) => value.trim() !== '');
  const body: AccountRequest = {
    ...Object.fromEntries(filled),
    key: key.trim(),
    regions: listOf(regions),
    ...(labels && { labels }),
  };

  // The API would silently replace an existing account with the same key.
  const refuseTaken = () =>
    !account && all.some((each) => each.key === body.key)
      ? Promise.reject(new Error(`The account ${body.key} already exists: edit it`))
      : Promise.resolve();

  return (
    <Dialog
      title={account ? `Edit ${key}` : 'Add an account'}
      action="Save"
      input={JSON.stringify(body)}
      dryRun={refuseTaken}
      onClose={onClose}
      onSubmit={() => client.accounts.set(body)}
    >
      {!account && <Field label="Key" value={key} onInput={set('key')} placeholder="aws:123456789012" isRequired />}
      <div class="pairs">
        {TEXTS.map(([name, label, example]) => (
          <Field key={name} label={label} value={texts[name] ?? ''} onInput={set(name)} placeholder={example} />
        ))}
        <Dropdown<string>
          label="Tier"
          value={tier}
          options={{ '': 'none', ...Object.fromEntries(TIERS.map((each) => [each, each])) }}
          onChange={set('tier')}
        />
      </div>
      <CurlCommand method="POST" path="/api/v1/accounts" body={body} />
    </Dialog>
  );
}
