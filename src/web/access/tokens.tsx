import { useEffect, useState } from 'preact/hooks';
import { TOKEN_ROLES } from '../../core/access/roles.ts';
import type { Token } from '../../client/client.ts';
import { HOUR_SECONDS } from '../../base/time-units.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Field, LocalTime } from '../parts.tsx';
import { setQuery } from '../route.ts';
import { signIn } from '../session.ts';
import { NETWORK_FILTERS, splitFilters, TEXT_FILTER } from '../table/filter.ts';
import type { TableColumn } from '../table/column.ts';
import { pageOf } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { LimitFields, listOf, NO_LIMITS, quotasOf } from './limits.tsx';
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

type Form =
  | { readonly kind: 'create'; readonly isFirst: boolean }
  | { readonly kind: 'rotate' | 'revoke'; readonly token: Token }
  | { readonly kind: 'show'; readonly name: string; readonly secret: string };

/** The list of tokens, with dialogs to create, rotate, and revoke them. A secret is shown only once. */
export function TokensTab({ client, live, route }: PageProps) {
  const [form, setForm] = useState<Form>();

  const columns: readonly TableColumn<Token>[] = [
    { name: 'name', title: 'Name', value: ({ name }) => name, canSort: true, look: 'text' },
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

  // If another dialog has replaced this one, as after a rotation, closing this one leaves the new dialog open.
  const close = () => setForm((now) => (now === form ? undefined : now));
  const create = async () => setForm({ kind: 'create', isFirst: (await client.tokens.list()).length === 0 });

  // The command palette opens the dialog by linking to `?add=1`.
  useEffect(() => {
    if (!route.query.has('add')) return;
    setQuery({});
    void create();
  }, [route.query.has('add')]);
  const rotate = async ({ id, name }: Token, seconds: number) => {
    const { secret } = await client.tokens.rotate(id, seconds);
    setForm({ kind: 'show', name, secret });
  };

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
            There is no token yet, so everybody who reaches this service may do everything. The first token is an admin.
          </p>
        }
      >
        <button type="button" class="primary" onClick={() => void create()}>
          Create a token
        </button>
      </Table>
      {form?.kind === 'create' && <CreateToken client={client} isFirst={form.isFirst} onClose={close} />}
      {form?.kind === 'rotate' && (
        <Rotate token={form.token} onClose={close} onSubmit={(seconds) => rotate(form.token, seconds)} />
      )}
      {form?.kind === 'show' && (
        <Dialog
          title={`The new secret of ${form.name}`}
          action="Done"
          onClose={close}
          onSubmit={() => Promise.resolve()}
        >
          <SecretNotice value={form.secret} hint={STORED} />
        </Dialog>
      )}
      {form?.kind === 'revoke' && (
        <Dialog
          title={`Revoke ${form.token.name}?`}
          action="Revoke"
          isDangerous
          onClose={close}
          onSubmit={() => client.tokens.revoke(form.token.id)}
        >
          <p>Every program that uses it is refused at once. What it has allocated stays.</p>
          <CurlCommand method="DELETE" path={`/api/v1/tokens/${form.token.id}`} />
        </Dialog>
      )}
    </>
  );
}

const STORED = 'The service stores only its hash, so nobody can read it later.';

interface CreateProps extends Pick<PageProps, 'client'> {
  readonly isFirst: boolean;
  readonly onClose: () => void;
}

function CreateToken({ client, isFirst, onClose }: CreateProps) {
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
    ...(expires !== '' && { expires_at: expires }),
    ...quotasOf(limits),
  };
  const create = async () => {
    await client.tokens.create({ ...body, secret });
    // The first token turns authentication on, so this page has to sign in with it.
    if (!isFirst) return;
    await signIn(secret);
    location.reload();
  };

  return (
    <Dialog title="Create a token" action="Create" onClose={onClose} onSubmit={create}>
      <Field label="Name" value={name} onInput={setName} placeholder="hv-7" isRequired />
      <label class="field">
        <span>Role</span>
        <select value={role} onChange={({ currentTarget }) => setRole(currentTarget.value)}>
          {TOKEN_ROLES.map((each) => (
            <option key={each} value={each}>
              {each}: {MAY[each]}
            </option>
          ))}
        </select>
      </label>
      <details class="command">
        <summary>Limits</summary>
        <div class="pairs">
          <Field label="Tenant" value={tenant} onInput={setTenant} placeholder="all" />
          <Field label="Networks" value={networks} onInput={setNetworks} placeholder="all, or web, 10.1.0.0/24" />
          <Field label="Expires on" value={expires} onInput={setExpires} placeholder="never, or 2027-01-31" />
        </div>
        <LimitFields value={limits} onChange={setLimits} />
      </details>
      <SecretNotice value={secret} hint={STORED} />
      {isFirst && <p>From then on, every request needs a token, also those of hooks on the same machine.</p>}
      <CurlCommand method="POST" path="/api/v1/tokens" body={body} />
    </Dialog>
  );
}

interface RotateProps {
  readonly token: Token;
  readonly onClose: () => void;
  readonly onSubmit: (seconds: number) => Promise<void>;
}

function Rotate({ token, onClose, onSubmit }: RotateProps) {
  const [hours, setHours] = useState('0');
  const seconds = Number(hours) * HOUR_SECONDS;
  return (
    <Dialog
      title={`Replace the secret of ${token.name}`}
      action="Replace"
      onClose={onClose}
      onSubmit={() => onSubmit(seconds)}
    >
      <Field label="Hours for which the old one is still accepted" value={hours} onInput={setHours} />
      <CurlCommand method="POST" path={`/api/v1/tokens/${token.id}/rotate`} body={{ grace_seconds: seconds }} />
    </Dialog>
  );
}
