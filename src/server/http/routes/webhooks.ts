import { randomUUID } from 'node:crypto';
import type { WEBHOOK_OPERATIONS } from '../../../api/operations/webhooks.ts';
import { isEventType } from '../../../api/schemas/events.ts';
import type { Webhook as WebhookResponse } from '../../../api/schemas/webhooks.ts';
import { parseWebhookUrl } from '../../webhooks/target.ts';
import type { Events } from '../../../features/ipam/history/events.ts';
import type { Webhook, Webhooks } from '../../../features/ipam/history/webhooks.ts';
import { newWebhookSecret } from '../../../base/process/secret.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { idPartOf } from '../requests/idempotency-key.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import type { Deliveries } from '../../webhooks/deliveries.ts';

interface Services {
  readonly webhooks: Webhooks;
  readonly events: Events;
}

/** The handlers of webhooks. */
export function webhookHandlers(
  { webhooks, events }: Services,
  deliveries: Deliveries,
): Handlers<typeof WEBHOOK_OPERATIONS> {
  const view = (webhook: Webhook): WebhookResponse => {
    const { added, failed } = webhook;
    return {
      id: added.webhook,
      url: added.url,
      types: added.types ? [...added.types] : null,
      created_at: new Date(added.at).toISOString(),
      created_by: added.actor,
      failed: failed.size,
      problem: deliveries.problemOf(webhook) ?? null,
    };
  };

  const problemOf = (sending: Promise<void>) =>
    sending.then(
      () => null,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );

  /** Finds the event whose delivery failed. After a migration, its ID may refer to another record, such as a later or unpublished one. */
  const failedEvent = async (id: string, failedAt: number) => {
    const found = await events.byId(id);
    return found && isEventType(found.event.type) && (found.event.at ?? 0) <= failedAt ? found : undefined;
  };

  return {
    'GET /api/v1/webhooks': async (ctx) => {
      await respondAll(ctx, webhooks.list().map(view));
    },

    'POST /api/v1/webhooks': async (ctx, { body: { url, secret: requested, types } }) => {
      const secret = requested ?? newWebhookSecret();
      const webhook = await webhooks.add(scopeOf(ctx), {
        url: parseWebhookUrl(url),
        secret,
        types: types ?? undefined,
      });
      respondJson(ctx, 201, { ...view(webhook), secret });
    },

    'DELETE /api/v1/webhooks/{webhook}': async (ctx, { params }) => {
      await webhooks.remove(scopeOf(ctx), params.webhook);
      respondEmpty(ctx);
    },

    'POST /api/v1/webhooks/{webhook}/test': async (ctx, { params }) => {
      const id = `ping-${idPartOf(ctx) ?? randomUUID()}`;
      const problem = await problemOf(deliveries.ping(webhooks.get(params.webhook), id, scopeOf(ctx).actor));
      respondJson(ctx, 200, { delivered: problem === null, problem });
    },

    'GET /api/v1/webhooks/{webhook}/failed': async (ctx, { params }) => {
      const { failed } = webhooks.get(params.webhook);
      const all = [...failed.values()].map(({ event: id, at, reason = '' }) => ({
        id,
        failed_at: new Date(at).toISOString(),
        reason,
      }));
      await respondAll(ctx, all);
    },

    'POST /api/v1/webhooks/{webhook}/resend': async (ctx, { params }) => {
      const webhook = webhooks.get(params.webhook);
      let problem: string | null = null;
      let sent = 0;
      for (const [id, failure] of [...webhook.failed]) {
        const event = await failedEvent(id, failure.at);
        problem = event ? await problemOf(deliveries.send(webhook, event)) : null; // no event: it is no longer stored
        if (problem !== null) break;
        if (event) sent++;
        await webhooks.resent(webhook.added.webhook, id);
      }
      respondJson(ctx, 200, { sent, left: webhook.failed.size, problem });
    },
  };
}
