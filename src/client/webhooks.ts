import type { FailedEvent, NewWebhook, Resent, Webhook, WebhookRequest, WebhookTest } from '../api/schemas/webhooks.ts';
import type { Transport } from './transport.ts';

const PATH = '/api/v1/webhooks';

/** Programs outside that get each event as a signed message. A webhook is named by its id or its URL. */
export class WebhooksClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Webhook[]> {
    return this.#transport.json('GET', PATH);
  }

  /** The secret is in this response only. */
  add(request: WebhookRequest): Promise<NewWebhook> {
    return this.#transport.json('POST', PATH, { body: request });
  }

  async remove(webhook: string): Promise<void> {
    await this.#transport.json('DELETE', pathOf(webhook));
  }

  /** Sends a message of the type `ping`. */
  test(webhook: string): Promise<WebhookTest> {
    return this.#transport.json('POST', `${pathOf(webhook)}/test`);
  }

  /** The events that it did not get within a day. */
  failed(webhook: string): Promise<FailedEvent[]> {
    return this.#transport.json('GET', `${pathOf(webhook)}/failed`);
  }

  /** Sends those again. */
  resend(webhook: string): Promise<Resent> {
    return this.#transport.json('POST', `${pathOf(webhook)}/resend`);
  }
}

function pathOf(webhook: string): string {
  return `${PATH}/${encodeURIComponent(webhook)}`;
}
