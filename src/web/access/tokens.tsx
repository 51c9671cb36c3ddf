import { useState } from 'preact/hooks';
import { TOKEN_ROLES } from '../../core/access/roles.ts';
import type { Token } from '../../client/client.ts';
import { HOUR_SECONDS } from '../../base/time-units.ts';
import { typedTimeOf } from '../dates.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Dropdown, Field, LocalTime, mayHaveSucceeded } from '../parts.tsx';
import { isKnownUser } from '../session.ts';
import { creationBodyOf, type FormSetting, listOf } from '../settings/setting.ts';
import { SettingField } from '../settings/setting-field.tsx';
import { useStore } from '../store.ts';
import { NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import type { TableColumn } from '../table/column.ts';
import { pageOf } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { LimitFields, NO_LIMITS, quotasOf } from './limits.tsx';
import { tokensMatching } from './reach.ts';
import { newBrowserSecret, SecretNotice } from './secret.tsx';

const MAY: Readonly<Record<(typeof TOKEN_ROLES)[number], string>> = {
  viewer: 'reads networks and allocations',
  auditor: 'reads who did what, and nothing else',
  allocator: 'allocates and releases addresses: for hooks',
  operator: 'also changes networks',
  admin: 'also gives access',
  backup: 'downloads backups, and nothing else',
};

/** The list of tokens, with dialogs to create, rotate, and revoke them. A secret is shown only once. */
export function TokensTab({ client, live, route }: PageProps) {
  const [form, setForm] = useState<{ readonly kind: 'rotate' | 'revoke'; readonly token: Token }>();

  const columns: readonly TableColumn<Token>[] = [
    {
      name: 'name',
      title: 'Name',
      look: 'text',
      canSort: true,
      value: ({ name }) => name,
      cell: ({ name, expires_at }) => (
        <>
          {name}{' '}
          {expires_at !== null && new Date(expires_at) <= new Date() && <small class="pill alarm">Expired</small>}
        </>
      ),
    },
    { name: 'role', title: 'Role', value: ({ role }) => role, canSort: true },
    { name: 'tenant', title: 'Tenant', value: ({ tenant }) => tenant, canSort: true, look: 'medium text' },
    {
      name: 'networks',
      title: 'Networks',
      look: 'medium',
      value: ({ networks }) => (networks === null ? 'all' : networks.join(' ')),
      cell: ({ networks }) => (networks === null ? 'all' : networks.length),
    },
    { name: 'addresses', title: 'Quota', value: ({ addresses }) => addresses, look: 'wide' },
    { name: 'created_by', title: 'Created by', value: (token) => token.created_by, look: 'wide text' },
    {
      name: 'expires_at',
      title: 'Expires',
      look: 'medium',
      canSort: true as const,
      value: (token) => token.expires_at,
      cell: (token) => (token.expires_at === null ? 'never' : <LocalTime at={token.expires_at} />),
    },
    {
      name: 'actions',
      title: '',
      look: 'actions',
      value: () => '',
      cell: (token) => (
        <>
          <button onClick={() => setForm({ kind: 'rotate', token })}>Replace</button>
          <button class="danger" onClick={() => setForm({ kind: 'revoke', token })}>
            Revoke
          </button>
        </>
      ),
    },
  ];

  const close = () => setForm(undefined);
  return (
    <>
      <Table
        title="Tokens"
        route={route}
        live={live}
        columns={columns}
        filters={[TEXT_FILTER, ...NETWORK_FILTERS]}
        load={async (request) => {
          const { ofNetworks, filters } = splitFilters(request.filters);
          return pageOf(await tokensMatching(client, ofNetworks), columns, { ...request, filters });
        }}
        keyOf={({ id }) => id}
        concerns={({ type }) => type.startsWith('token')}
        path="/api/v1/tokens"
        version={client}
        empty={
          <p class="caution">
            There is no token yet, so everybody who can open this page may do everything. The first token is an admin.
          </p>
        }
      >
        <button type="button" class="primary" onClick={() => changeQuery(route.query, { add: '1' })}>
          Create a token
        </button>
      </Table>
      {route.query.has('add') && <CreateToken client={client} onClose={() => changeQuery(route.query, { add: '' })} />}
      {form?.kind === 'rotate' && <Rotate client={client} token={form.token} onClose={close} />}
      {form?.kind === 'revoke' && (
        <Dialog
          title={`Revoke ${form.token.name}?`}
          action="Revoke"
          isDangerous
          onClose={close}
          onSubmit={() => client.tokens.revoke(form.token.id)}
        >
          <p>
            Every program that uses it is refused at once. What it has allocated stays, and so do the tokens that it has
            created.
          </p>
          <CurlCommand method="DELETE" path={`/api/v1/tokens/${form.token.id}`} />
        </Dialog>
      )}
    </>
  );
}

const STORED = 'The service stores only its hash, so nobody can read it later.';
const UNCONFIRMED =
  'The service did not answer, but may have replaced the secret. Keep both until you know which one works.';

interface FormProps extends Pick<PageProps, 'client'> {
  readonly onClose: () => void;
}

function CreateToken({ client, onClose }: FormProps) {
  const store = useStore();
  // Only a service without tokens lets a user in who has not signed in.
  const isFirst = !isKnownUser(store.session?.actor ?? null);
  const [secret] = useState(() => newBrowserSecret('ipp_'));
  const [name, setName] = useState('');
  const [role, setRole] = useState<string>(isFirst ? 'admin' : 'allocator');
  const [tenant, setTenant] = useState('');
  const [networks, setNetworks] = useState('');
  const [expires, setExpires] = useState('');
  const [limits, setLimits] = useState(NO_LIMITS);

  const body = {
    name: name.trim(),
    role,
    ...(tenant.trim() !== '' && { tenant: tenant.trim() }),
    ...(listOf(networks).length > 0 && { networks: listOf(networks) }),
    ...(expires !== '' && { expires_at: typedTimeOf(expires, 'end') }),
    ...quotasOf(limits),
  };
  const show = (hint: string) =>
    store.showSecret(`The secret of ${body.name}`, <SecretNotice value={secret} hint={hint} />);
  const create = async () => {
    try {
      await client.tokens.create({ ...body, secret });
    } catch (error) {
      // If the first token exists although its response was lost, the sign-in page replaces this form.
      if (isFirst && mayHaveSucceeded(error)) show('The service did not answer, but may have created the token.');
      throw error;
    }

    show(STORED);
    // The first token turns authentication on, so this page has to sign in with it.
    if (isFirst) await store.signInWith(secret);
  };

  return (
    <Dialog title="Create a token" action="Create" onClose={onClose} onSubmit={create}>
      <Field label="Name" value={name} onInput={setName} placeholder="hv-7" isRequired />
      <Dropdown
        label="Role"
        value={role}
        options={Object.fromEntries(TOKEN_ROLES.map((each) => [each, `${each}: ${MAY[each]}`]))}
        onChange={setRole}
      />
      <details class="command">
        <summary>Limits</summary>
        <div class="pairs">
          <Field label="Tenant" value={tenant} onInput={setTenant} placeholder="all" />
          <Field label="Networks" value={networks} onInput={setNetworks} placeholder="all, or web, 10.1.0.0/24" />
          <Field
            name="expires_at"
            label="Expires on"
            value={expires}
            onInput={setExpires}
            placeholder="never, or 2027-01-31"
          />
        </div>
        <LimitFields value={limits} onChange={setLimits} />
      </details>
      <SecretNotice value={secret} hint={STORED} />
      {isFirst && <p>From then on, every request needs a token, also those of hooks on the same machine.</p>}
      <CurlCommand method="POST" path="/api/v1/tokens" body={body} />
    </Dialog>
  );
}

const GRACE: FormSetting = {
  name: 'grace_seconds',
  label: 'Hours for which the old one is still accepted',
  kind: 'duration',
  unit: HOUR_SECONDS,
};

function Rotate({ client, token: { id, name }, onClose }: FormProps & { readonly token: Token }) {
  const store = useStore();
  const [secret] = useState(() => newBrowserSecret('ipp_'));
  const [grace, setGrace] = useState('0');
  const body = creationBodyOf([GRACE], { grace_seconds: grace });

  const rotate = async () => {
    const isOwn = name === store.session?.actor;
    const adopt = async (value: string, hint: string) => {
      store.showSecret(`The new secret of ${name}`, <SecretNotice value={value} hint={hint} />);
      if (isOwn) await store.signInWith(value);
    };

    try {
      const rotated = await client.tokens.rotate(id, body.grace_seconds as number | undefined, secret);
      await adopt(rotated.secret, STORED);
    } catch (error) {
      // If the user's own secret was replaced although the response was lost, the session is over, and only the new secret admits them.
      if (isOwn && mayHaveSucceeded(error)) await adopt(secret, UNCONFIRMED);
      throw error;
    }
  };

  return (
    <Dialog title={`Replace the secret of ${name}`} action="Replace" onClose={onClose} onSubmit={rotate}>
      <SettingField setting={GRACE} text={grace} onInput={setGrace} />
      <SecretNotice value={secret} hint={STORED} />
      <CurlCommand method="POST" path={`/api/v1/tokens/${id}/rotate`} body={body} />
    </Dialog>
  );
}
