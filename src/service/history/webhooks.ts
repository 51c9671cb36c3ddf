import { decideAddWebhook, decideRemoveWebhook, requireWebhook, type WebhookSpec } from '../../system/decide.ts';
import type { SystemState, Webhook } from '../../system/state.ts';
import type { Events } from './events.ts';
import { newId } from '../core/id.ts';
import type { Scope } from '../core/scope.ts';
import type { SerialChanges } from '../core/serial-changes.ts';

export type { Webhook, WebhookSpec };

export interface WebhooksOptions {
  readonly system: SystemState;
  readonly events: Events;
  readonly changes: SerialChanges;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

const SELF: Scope = { actor: 'ippool', requestId: 'webhook' };

/** The use cases of webhooks, and what their deliveries have to remember. Sending is not done here. */
export class Webhooks {
  readonly #options: WebhooksOptions;

  constructor(options: WebhooksOptions) {
    this.#options = options;
  }

  list(): Webhook[] {
    return [...this.#options.system.webhooks.values()];
  }

  /** @param text its id or its URL. @throws PoolError `webhook_not_found` */
  get(text: string): Webhook {
    const { system } = this.#options;
    const { webhook } = requireWebhook(system, text);
    return system.webhooks.get(webhook) as Webhook;
  }

  /** It gets everything that happens from now on. @throws PoolError `webhook_exists` */
  async add(scope: Scope, spec: WebhookSpec): Promise<Webhook> {
    const { system, events, changes, random } = this.#options;
    await changes.run(scope, (origin) =>
      decideAddWebhook(system, newId('hook', random), spec, events.newest(), origin),
    );
    return this.get(spec.url);
  }

  /** @throws PoolError `webhook_not_found` */
  async remove(scope: Scope, text: string): Promise<void> {
    await this.#options.changes.run(scope, (origin) => decideRemoveWebhook(this.#options.system, text, origin));
  }

  /** Remembers that a webhook has got everything up to an event. */
  async advance(webhook: string, after: string): Promise<void> {
    await this.#options.changes.run(SELF, ({ at }) => [{ type: 'webhook_advanced', at, webhook, after }]);
  }

  /** Remembers an event that a webhook did not get. @param reason what went wrong last */
  async fail(webhook: string, event: string, reason: string): Promise<void> {
    await this.#options.changes.run(SELF, ({ at }) => [{ type: 'webhook_failed', at, webhook, event, reason }]);
  }

  /** Forgets a failure: the webhook has got the event after all. */
  async resent(webhook: string, event: string): Promise<void> {
    await this.#options.changes.run(SELF, ({ at }) => [{ type: 'webhook_resent', at, webhook, event }]);
  }
}
