import {
  FailedEvent,
  FailedEventList,
  NewWebhook,
  Resent,
  Webhook,
  WebhookList,
  WebhookRequest,
  WebhookTest,
} from '../schemas/webhooks.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { header, path, TEXT } from './parameter.ts';

const webhook = path('webhook', 'the id of the webhook', TEXT);

/** Webhooks, which send each event to an external URL as a signed message. */
export const WEBHOOK_OPERATIONS = {
  '/api/v1/webhooks': {
    get: {
      summary: 'List webhooks, without their secrets',
      permission: 'admin',
      rateClass: 'read',
      responses: { 200: WebhookList },
      lines: Webhook,
      errors: [400, 503],
    },
    post: {
      summary: 'Create a webhook, which sends new events to a URL',
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: WebhookRequest,
      responses: { 201: NewWebhook },
      errors: [400, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/webhooks/{webhook}': {
    delete: {
      summary: 'Delete a webhook',
      permission: 'admin',
      rateClass: 'network',
      parameters: [webhook, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/webhooks/{webhook}/test': {
    post: {
      summary: 'Send a test message of type ping',
      catchesUp: true,
      permission: 'admin',
      rateClass: 'network',
      parameters: [
        webhook,
        header('Idempotency-Key', 'a repeated request with the same key sends the same webhook-id'),
        ACTOR,
      ],
      responses: { 200: WebhookTest },
      errors: [400, 403, 404, 503],
    },
  },
  '/api/v1/webhooks/{webhook}/failed': {
    get: {
      summary: 'List the events that could not be delivered to a webhook within a day, oldest first',
      permission: 'admin',
      rateClass: 'read',
      parameters: [webhook],
      responses: { 200: FailedEventList },
      lines: FailedEvent,
      errors: [400, 404, 503],
    },
  },
  '/api/v1/webhooks/{webhook}/resend': {
    post: {
      summary: 'Resend the undelivered events, stopping at the first failure',
      catchesUp: true,
      permission: 'admin',
      rateClass: 'network',
      parameters: [webhook, ACTOR],
      responses: { 200: Resent },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
