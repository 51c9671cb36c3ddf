import type { Static } from 'typebox';
import * as Type from 'typebox';
import { EVENT_TYPES } from './events.ts';
import { Time } from './networks.ts';
import { nullable } from '../schema.ts';

// Webhooks, which send each event to an external URL as a signed message.

const SECRET_RULE = 'whsec_ followed by 24 to 64 bytes in base64; default: a generated secret';

export const WebhookRequest = Type.Object(
  {
    url: Type.String({
      pattern: '^https?://[!-~]{1,2000}$',
      description: 'an http or https URL of at most 2,000 characters',
    }),
    secret: Type.Optional(nullable(Type.String({ pattern: '^whsec_[A-Za-z0-9+/]{32,86}={0,2}$' }), SECRET_RULE)),
    types: Type.Optional(
      nullable(
        Type.Array(Type.Enum([...EVENT_TYPES]), { minItems: 1, maxItems: 100 }),
        `a list of at most 100 event types; default: all of ${EVENT_TYPES.join(', ')}`,
      ),
    ),
  },
  { description: 'a JSON object such as {"url":"https://example.com/hook","types":["ip_allocated"]}' },
);
export type WebhookRequest = Static<typeof WebhookRequest>;

const fields = {
  id: Type.String(),
  url: Type.String(),
  types: nullable(Type.Array(Type.String()), 'null for all types'),
  created_at: Time,
  created_by: Type.String(),
  failed: Type.Integer({ description: 'the number of events that could not be delivered within a day' }),
  problem: nullable(
    Type.String(),
    'why the last delivery failed; null if it succeeded, or if another node of the cluster sends the events',
  ),
} as const;
export const Webhook = Type.Object(fields);
export type Webhook = Static<typeof Webhook>;
export const WebhookList = Type.Array(Webhook);

export const NewWebhook = Type.Object({
  ...fields,
  secret: Type.String({ description: 'the key with which the receiver verifies signatures; it is never shown again' }),
});
export type NewWebhook = Static<typeof NewWebhook>;

export const WebhookTest = Type.Object({
  delivered: Type.Boolean(),
  problem: nullable(Type.String()),
});
export type WebhookTest = Static<typeof WebhookTest>;

export const FailedEvent = Type.Object({
  id: Type.String({ description: 'the event ID, or gap-after-ID if the events after that ID are not in the history' }),
  failed_at: Time,
  reason: Type.String(),
});
export type FailedEvent = Static<typeof FailedEvent>;
export const FailedEventList = Type.Array(FailedEvent);

export const Resent = Type.Object({
  sent: Type.Integer(),
  left: Type.Integer({
    description: 'the number of events still undelivered, counting from the first that failed again',
  }),
  problem: nullable(Type.String()),
});
export type Resent = Static<typeof Resent>;
