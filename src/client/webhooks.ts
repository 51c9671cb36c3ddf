import type { FailedEvent, NewWebhook, Resent, Webhook, WebhookRequest, WebhookTest } from '../api/schemas/webhooks.ts';
import type { Transport } from './transport.ts';

/** Webhooks, which send each event to another program as a signed message. A webhook is selected by its ID or its URL. */
export class WebhooksClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Webhook[]> {
    return this.#transport.json('GET /api/v1/webhooks');
  }

  /** Adds a webhook. Its secret is returned only in this response. With your own `secret`, it is safe to repeat. */
  add(request: WebhookRequest): Promise<NewWebhook> {
    return this.#transport.json('POST /api/v1/webhooks', { body: request, isRepeatable: Boolean(request.secret) });
  }

  async remove(webhook: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/webhooks/{webhook}', { params: { webhook } });
  }

  /** Sends a message of the type `ping`. */
  test(webhook: string): Promise<WebhookTest> {
    return this.#transport.json('POST /api/v1/webhooks/{webhook}/test', { params: { webhook } });
  }

  /** Lists the events that could not be delivered to a webhook within a day. */
  failed(webhook: string): Promise<FailedEvent[]> {
    return this.#transport.json('GET /api/v1/webhooks/{webhook}/failed', { params: { webhook } });
  }

  /** Sends a webhook's failed events again. */
  resend(webhook: string): Promise<Resent> {
    return this.#transport.json('POST /api/v1/webhooks/{webhook}/resend', { params: { webhook } });
  }
}
