import {
  decideAddWebhook,
  decideRemoveWebhook,
  requireWebhook,
  type WebhookSpec,
} from '../../../core/installation/decide.ts';
import type { Webhook } from '../../../core/installation/state.ts';
import type { EventPosition, Events } from './events.ts';
import type { WebhookAdvanced, WebhookFailed } from '../../../core/installation/events.ts';
import type { Recorded } from '../../../core/store/history.ts';
import { newId } from '../../../core/engine/id.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { Webhook, WebhookSpec };

const SELF: Scope = { actor: 'ippool', requestId: 'webhook' };
const GAP =
  'events may be missing: the last delivered event is not in the history, because it is too old or a backup was restored';

/** Returns the failed delivery in which the receiver asked for no more messages, or undefined if the webhook is active. */
export function goneOf({ failed }: Webhook): WebhookFailed | undefined {
  return [...failed.values()].find(({ gone }) => gone);
}

/** The use cases of webhooks, and the stored progress of their deliveries. The sending itself is done in src/server/webhooks/. */
export class Webhooks {
  readonly #core: Core;
  readonly #events: Events;

  constructor(core: Core, events: Events) {
    this.#core = core;
    this.#events = events;
  }

  list(): Webhook[] {
    return [...this.#core.installation.webhooks.values()];
  }

  /** @param text its id or its URL. @throws PoolError `webhook_not_found` */
  get(text: string): Webhook {
    const { installation } = this.#core;
    const { webhook } = requireWebhook(installation, text);
    return installation.webhooks.get(webhook) as Webhook;
  }

  /** Adds a webhook, which receives the events from now on. @throws PoolError `webhook_exists`, `quota_exceeded` */
  async add(scope: Scope, spec: WebhookSpec): Promise<Webhook> {
    const { installation, changes, random } = this.#core;
    await changes.run(scope, (origin) =>
      decideAddWebhook(installation, newId('hook', random), spec, this.#events.newest(), origin),
    );
    return this.get(spec.url);
  }

  /** @throws PoolError `webhook_not_found` */
  async remove(scope: Scope, text: string): Promise<void> {
    await this.#core.changes.run(scope, (origin) => decideRemoveWebhook(this.#core.installation, text, origin));
  }

  /** Records that a webhook has received all events up to this one. */
  async advance(webhook: string, { id: after, event }: Recorded): Promise<void> {
    const time = event.at === undefined ? {} : { after_at: event.at };
    await this.#core.changes.run(SELF, ({ at }) => [{ type: 'webhook_advanced', at, webhook, after, ...time }]);
  }

  /** Remembers an event that a webhook did not get. */
  async fail(webhook: string, event: string, failure: Pick<WebhookFailed, 'reason' | 'gone'>): Promise<void> {
    await this.#core.changes.run(SELF, ({ at }) => [{ type: 'webhook_failed', at, webhook, event, ...failure }]);
  }

  /**
   * Returns where a webhook continues when the history no longer has its position, and records the gap as a failure. The webhook continues
   * with the oldest event that it may have missed. A restore renumbers the events, so that event is found by its time.
   */
  async resume({ added, after = '' }: Webhook): Promise<EventPosition> {
    const { webhook } = added;
    await this.fail(webhook, `gap-after-${after}`, { reason: GAP });
    for await (const { event } of this.#events.ofType('webhook_advanced')) {
      const advanced = event as WebhookAdvanced;
      if (advanced.webhook === webhook) return this.#events.begin({ since: advanced.after_at ?? added.at });
    }
    return this.#events.begin({ since: added.at });
  }

  /** Clears the recorded failure of an event after the event was resent successfully. */
  async resent(webhook: string, event: string): Promise<void> {
    await this.#core.changes.run(SELF, ({ at }) => [{ type: 'webhook_resent', at, webhook, event }]);
  }
}
