import { useState } from 'preact/hooks';
import type { EVENT_TYPES } from '../../api/schemas/events.ts';
import type { FailedEvent, Webhook } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { counted, CurlCommand, Dialog, ErrorMessage, Field, LocalTime } from '../parts.tsx';
import { useStore } from '../store.ts';
import { TEXT_FILTER } from '../table/filter.ts';
import type { TableColumn } from '../table/column.ts';
import { pageOf } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { listOf } from '../settings/setting.ts';
import { newBrowserSecret, SecretNotice } from './secret.tsx';

interface Form {
  readonly kind: 'failed' | 'test' | 'delete';
  readonly webhook: Webhook;
}

/** The list of webhooks, with the number of events that could not be delivered to each. */
export function WebhooksTab({ client, live, route }: PageProps) {
  const [isAdding, setAdding] = useState(false);
  const [form, setForm] = useState<Form>();

  const columns: readonly TableColumn<Webhook>[] = [
    { name: 'url', title: 'URL', value: ({ url }) => url, canSort: true, look: 'text' },
    { name: 'types', title: 'Events', value: ({ types }) => types?.join(', ') ?? 'all', look: 'medium text' },
    { name: 'problem', title: 'Last problem', value: ({ problem }) => problem, look: 'medium text' },
    {
      name: 'failed',
      title: 'Not delivered',
      look: 'number',
      canSort: true as const,
      value: ({ failed }) => failed,
      cell: (webhook) =>
        webhook.failed === 0 ? (
          0
        ) : (
          <button onClick={() => setForm({ kind: 'failed', webhook })}>{webhook.failed}</button>
        ),
    },
    {
      name: 'actions',
      title: '',
      look: 'actions',
      value: () => '',
      cell: (webhook) => (
        <>
          <button onClick={() => setForm({ kind: 'test', webhook })}>Test</button>
          <button class="danger" onClick={() => setForm({ kind: 'delete', webhook })}>
            Delete
          </button>
        </>
      ),
    },
  ];

  const close = () => setForm(undefined);
  return (
    <>
      <Table
        title="Webhooks"
        route={route}
        live={live}
        columns={columns}
        filters={[TEXT_FILTER]}
        load={async (request) => pageOf(await client.webhooks.list(), columns, request)}
        keyOf={({ id }) => id}
        path="/api/v1/webhooks"
        empty="There is no webhook yet. Each gets every event as a signed message."
      >
        <button type="button" class="primary" onClick={() => setAdding(true)}>
          Add a webhook
        </button>
      </Table>
      {isAdding && <AddWebhook client={client} onClose={() => setAdding(false)} />}
      {form?.kind === 'failed' && <Failed client={client} webhook={form.webhook} onClose={close} />}
      {form?.kind === 'test' && (
        <Dialog title="Send a test message?" action="Send" onClose={close} onSubmit={() => test(client, form.webhook)}>
          <p class="text">{form.webhook.url} gets a message of the type ping.</p>
          <CurlCommand method="POST" path={`/api/v1/webhooks/${form.webhook.id}/test`} />
        </Dialog>
      )}
      {form?.kind === 'delete' && (
        <Dialog
          title="Delete the webhook?"
          action="Delete"
          isDangerous
          onClose={close}
          onSubmit={() => client.webhooks.remove(form.webhook.id)}
        >
          <p class="text">{form.webhook.url} gets nothing any more.</p>
          <CurlCommand method="DELETE" path={`/api/v1/webhooks/${form.webhook.id}`} />
        </Dialog>
      )}
    </>
  );
}

async function test(client: PageProps['client'], { id }: Webhook): Promise<void> {
  const { delivered, problem } = await client.webhooks.test(id);
  if (!delivered) throw new Error(problem ?? 'The message was not delivered');
}

interface FormProps extends Pick<PageProps, 'client'> {
  readonly onClose: () => void;
}

function AddWebhook({ client, onClose }: FormProps) {
  const store = useStore();
  const [secret] = useState(() => newBrowserSecret('whsec_'));
  const [url, setUrl] = useState('');
  const [types, setTypes] = useState('');
  const chosen = listOf(types) as (typeof EVENT_TYPES)[number][];
  const body = { url: url.trim(), ...(chosen.length > 0 && { types: chosen }) };

  const notice = <SecretNotice value={secret} hint="The receiver checks the signatures with it." />;
  const add = async () => {
    await client.webhooks.add({ ...body, secret });
    store.showSecret('The secret of the webhook', notice);
  };

  return (
    <Dialog title="Add a webhook" action="Add" onClose={onClose} onSubmit={add}>
      <Field label="URL" value={url} onInput={setUrl} placeholder="https://example.com/hook" isRequired />
      <Field label="Events" value={types} onInput={setTypes} placeholder="all, or ip_allocated, ip_released" />
      {notice}
      <CurlCommand method="POST" path="/api/v1/webhooks" body={body} />
    </Dialog>
  );
}

/** Lists the events that the service has given up delivering to a webhook, and offers to send them again. */
function Failed({ client, webhook, onClose }: FormProps & { readonly webhook: Webhook }) {
  const { value = [], error } = useLoaded<FailedEvent[]>(undefined, () => client.webhooks.failed(webhook.id), [
    webhook,
  ]);
  const resend = async () => {
    const { left, problem } = await client.webhooks.resend(webhook.id);
    if (left > 0) throw new Error(`${counted(left, 'event')} could not be sent: ${problem ?? 'try again later'}`);
  };
  return (
    <Dialog title="Events that were not delivered" action="Send them again" onClose={onClose} onSubmit={resend}>
      <ErrorMessage error={error} />
      <ul class="changes preview">
        {value.map(({ id, failed_at, reason }) => (
          <li key={id}>
            <LocalTime at={failed_at} /> <code>{id}</code> <small class="text">{reason}</small>
          </li>
        ))}
      </ul>
      <CurlCommand method="POST" path={`/api/v1/webhooks/${webhook.id}/resend`} />
    </Dialog>
  );
}
