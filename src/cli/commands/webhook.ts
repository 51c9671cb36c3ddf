import { newWebhookSecret } from '../../base/process/secret.ts';
import { withOwnSecret } from '../actions/own-secret.ts';
import type { FailedEvent, Webhook } from '../../api/schemas/webhooks.ts';
import { minuteOf } from '../views/allocation.ts';
import type { Command } from '../command.ts';
import { defined } from '../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { listing } from '../listing.ts';

const WEBHOOKS: ListLayout<Webhook> = {
  none: 'No webhooks found.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'ID', rank: 1, cell: ({ id }) => id },
    { name: 'url', head: 'URL', rank: 2, shrinksTo: 24, cell: ({ url }) => url },
    { name: 'types', head: 'Events', rank: 4, shrinksTo: 12, cell: ({ types }) => types?.join(',') ?? 'all' },
    { name: 'failed', head: 'Failed', rank: 3, right: true, cell: ({ failed }) => String(failed) },
    { name: 'problem', head: 'Problem', rank: 3, shrinksTo: 16, cell: ({ problem }) => problem ?? '' },
    { name: 'created_by', head: 'Created by', rank: 5, cell: ({ created_by }) => created_by },
  ],
};

const FAILED: ListLayout<FailedEvent> = {
  none: 'It has got every event.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'Event', rank: 1, cell: ({ id }) => id },
    {
      name: 'failed_at',
      head: 'Given up',
      rank: 2,
      cell: ({ failed_at }) => minuteOf(failed_at),
      exact: ({ failed_at }) => failed_at,
    },
    { name: 'reason', head: 'Reason', rank: 3, shrinksTo: 20, cell: ({ reason }) => reason },
  ],
};

export const webhookAdd: Command = {
  words: 'webhook add',
  aliases: ['webhook create'],
  group: 'Service',
  operand: '<url>',
  help: 'Send future events to a URL as signed messages',
  flags: [
    { name: 'event', kind: 'list', help: 'Only these types, such as ip_allocated,ip_released (default: all)' },
    {
      name: 'secret',
      kind: 'text',
      help: 'Signing secret: whsec_ and 24 to 64 bytes in base64 (default: generated, shown once)',
    },
  ],
  examples: ['webhook add https://example.com/hook --event ip_allocated,ip_released'],
  run: async ({ input, out, client }) => {
    const request = defined({ url: input.operand ?? '', types: input.list('event') });
    const given = input.text('secret');

    const { webhooks } = await client();
    const add = (secret: string) => webhooks.add({ ...request, secret } as Parameters<typeof webhooks.add>[0]);
    const webhook = await (given === undefined ? withOwnSecret(out, newWebhookSecret(), add) : add(given));
    await out.value(webhook, `Webhook ${webhook.id} added successfully`, [
      ['URL', webhook.url],
      ['Events', webhook.types?.join(', ') ?? 'all'],
      ['Secret', webhook.secret],
    ]);
    return 0;
  },
};

export const webhookList: Command = {
  words: 'webhook list',
  aliases: ['webhook ls', 'webhooks'],
  group: 'Service',
  help: 'List webhooks and their last delivery error',
  ...listing(WEBHOOKS, (client) => client.webhooks.list()),
};

export const webhookRemove: Command = {
  words: 'webhook delete',
  aliases: ['webhook rm', 'webhook remove'],
  group: 'Service',
  operand: '<webhook>...',
  help: 'Delete webhooks by ID or URL',
  flags: [IGNORE_FLAG],
  examples: ['webhook delete https://example.com/hook'],
  run: async (context) => {
    const { webhooks } = await context.client();
    return removeEach(context, ['Webhook', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => webhooks.remove(name) }))),
    );
  },
};

export const webhookTest: Command = {
  words: 'webhook test',
  group: 'Service',
  operand: '<webhook>',
  help: 'Send a ping to a webhook; exit code 1 if it fails',
  flags: [],
  examples: ['webhook test https://example.com/hook'],
  run: async ({ input, out, client }) => {
    const name = input.operand ?? '';
    const result = await (await client()).webhooks.test(name);
    await out.value(
      result,
      result.delivered ? `${name} has confirmed the message` : `${name} failed: ${result.problem ?? ''}`,
      [],
    );
    return result.delivered ? 0 : 1;
  },
};

export const webhookFailed: Command = {
  words: 'webhook failed',
  group: 'Service',
  operand: '<webhook>',
  help: 'List the events that could not be delivered within a day',
  flags: viewFlags(FAILED.columns),
  examples: ['webhook failed https://example.com/hook'],
  run: async ({ input, out, client }) => {
    await out.list(await (await client()).webhooks.failed(input.operand ?? ''), FAILED);
    return 0;
  },
};

export const webhookResend: Command = {
  words: 'webhook resend',
  group: 'Service',
  operand: '<webhook>',
  help: 'Resend the failed events; exit code 1 if any remain',
  flags: [],
  examples: ['webhook resend https://example.com/hook'],
  run: async ({ input, out, client }) => {
    const result = await (await client()).webhooks.resend(input.operand ?? '');
    const { sent, left, problem } = result;
    await out.value(result, `${sent} sent, ${left} left${problem === null ? '' : `: ${problem}`}`, []);
    return left === 0 ? 0 : 1;
  },
};
