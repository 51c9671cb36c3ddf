import { hash } from 'node:crypto';
import type { EventPosition, Events } from '../../features/ipam/history/events.ts';
import type { FeedSubscription } from '../../core/engine/feed.ts';
import { type Recorded, resourceOf } from '../../features/ipam/history/history.ts';
import { goneOf, type Webhook, type Webhooks } from '../../features/ipam/history/webhooks.ts';
import type { Event } from '../../api/schemas/events.ts';
import { PoolError } from '../../base/errors.ts';
import { EventViews, published } from '../event-view.ts';
import { WebhookDelivery } from './delivery.ts';
import type { WebhookSender } from './sender.ts';

export interface DeliveriesOptions {
  readonly webhooks: Webhooks;
  readonly events: Events;
  readonly sender: WebhookSender;
  /** Whether this node is the one in its cluster that delivers webhooks. */
  readonly isLeader: () => boolean;
  readonly log: { warn(facts: object, message: string): void; info(facts: object, message: string): void };
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Returns a uniformly random number in [0, 1). */
  readonly random: () => number;
}

/** One webhook that this node delivers to. */
interface Running {
  readonly delivery: WebhookDelivery;
  readonly subscription: FeedSubscription;
  /** The ID of the last event that was saved as the webhook's progress. */
  saved: string | undefined;
}

const POLL_INTERVAL_MS = 500;
/**
 * Limits the messages of all webhooks together to 500 a second, and to fewer when this process is busy: 140 at 10% utilization, and 30 at
 * 20%. A message costs as much as three allocations. While many VMs start, the events wait in the history.
 */
const MAX_PER_TURN = 50;
/** The length of the turn to which {@link MAX_PER_TURN} applies. */
const TURN_MS = 100;
/** Progress is saved once in this many polls, if it has changed. After a crash, the events since the last save are sent again. */
const SAVE_TURNS = 20;

/**
 * Builds a message ID that is unique across services. Receivers drop a message whose ID they have seen, and every service numbers its
 * events from 1. The webhook's ID distinguishes services, and the time and request ID distinguish two that were restored from one backup.
 */
function messageIdOf(webhook: string, { id, timestamp, request_id }: Event): string {
  return `${id}_${hash('sha256', `${webhook} ${timestamp} ${request_id}`).slice(0, 16)}`;
}

/** Delivers events to all webhooks while this node is the leader. */
export class Deliveries {
  readonly #options: DeliveriesOptions;
  readonly #running = new Map<string, Running>();
  /** The webhooks whose last delivered event is no longer in the history. */
  readonly #lost = new Set<string>();
  readonly #views = new EventViews();
  #timer: NodeJS.Timeout | undefined;
  #polling: Promise<void> | undefined;
  /** The error of the last poll, or undefined if it succeeded. */
  #pollError: string | undefined;
  #turn = 0;
  #since = 0;
  /** How many more messages may be sent in the current interval of `TURN_MS`. */
  #left = 0;
  #load = performance.eventLoopUtilization();

  constructor(options: DeliveriesOptions) {
    this.#options = options;
  }

  start(): void {
    const poll = () => {
      this.#polling ??= this.#poll()
        .then(
          () => void (this.#pollError = undefined),
          (error: unknown) => this.#pollFailed(error),
        )
        .finally(() => (this.#polling = undefined));
    };
    this.#timer = setInterval(poll, POLL_INTERVAL_MS).unref();
  }

  /** Stops sending, and saves the progress of each webhook. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#polling;
    const running = [...this.#running];
    for (const [id] of running) this.#stop(id);
    const warn = (webhook: string, err: unknown) =>
      this.#options.log.warn(
        { err, webhook },
        'could not save the progress of a webhook; it will get some events again',
      );
    await Promise.all(running.map(([id, each]) => this.#save(id, each).catch((error: unknown) => warn(id, error))));
  }

  /** Returns why a webhook is paused, or why its last message failed. Only the node that delivers the messages knows the latter. */
  problemOf(webhook: Webhook): string | undefined {
    const { webhook: id } = webhook.added;
    if (goneOf(webhook)) {
      return `paused because it responded with 410: continue with ippool webhook resend ${id}, or remove it`;
    }
    return this.#running.get(id)?.delivery.problem;
  }

  /** Sends one event. @throws Error with the reason */
  send({ added: { webhook, url, secret } }: Webhook, event: Recorded): Promise<void> {
    const view = this.#views.view(event);
    return this.#options.sender.send(url, secret, { id: messageIdOf(webhook, view), body: JSON.stringify(view) });
  }

  /** Sends a test message. @throws Error with the reason */
  ping({ added: { url, secret } }: Webhook, id: string, user: string): Promise<void> {
    const timestamp = new Date(this.#options.now()).toISOString();
    return this.#options.sender.send(url, secret, { id, body: JSON.stringify({ id, type: 'ping', timestamp, user }) });
  }

  async #poll(): Promise<void> {
    const { webhooks, isLeader } = this.#options;
    const ids = new Set(isLeader() ? webhooks.list().map(({ added }) => added.webhook) : []);
    for (const [id, running] of this.#running) {
      if (ids.has(id) && !running.delivery.isClosed) continue;
      if (ids.has(id)) await this.#save(id, running);
      this.#stop(id);
    }
    for (const webhook of webhooks.list()) {
      const { webhook: id } = webhook.added;
      if (ids.has(id) && !this.#running.has(id) && !goneOf(webhook)) await this.#begin(webhook);
    }
    if (++this.#turn % SAVE_TURNS !== 0) return;
    for (const [id, running] of this.#running) await this.#save(id, running);
  }

  /** Logs an error once, however many polls in a row end with it. */
  #pollFailed(err: unknown): void {
    if (this.#pollError === String(err)) return;
    this.#pollError = String(err);
    this.#options.log.warn({ err }, 'could not start webhook deliveries or save their progress; will retry');
  }

  async #begin(webhook: Webhook): Promise<void> {
    const { events, webhooks, log, now, random } = this.#options;
    const { webhook: id, types } = webhook.added;
    const receiver = resourceOf(webhook.added);
    const wanted = types && new Set(types);
    const from = await this.#positionOf(webhook);

    const delivery = new WebhookDelivery({
      wants: ({ event }) => wanted?.has(event.type) ?? true,
      send: async (event) => {
        await this.#pace();
        await this.send(webhook, event);
      },
      giveUp: async (event, failure) => {
        const message = failure.gone
          ? 'paused a webhook that responded with 410 Gone'
          : 'could not deliver an event to a webhook within a day';
        log.warn({ webhook: id, receiver, event: event.id, reason: failure.reason }, message);
        await webhooks.fail(id, event.id, failure);
      },
      now,
      random,
    });

    // Subscribes to all types, so that the position of a webhook that wants only rare events still advances and stays in the history.
    const subscription = events.subscribe(
      published(() => true),
      from,
      {
        name: `webhook ${id}`,
        receive: (found) => (delivery.isClosed ? undefined : delivery.add(found)),
        ended: (error) => {
          if (error === undefined) return;
          this.#stop(id); // the next poll begins again
          if (error instanceof PoolError && error.code === 'position_gone') this.#lost.add(id);
        },
      },
    );

    this.#running.set(id, { delivery, subscription, saved: webhook.after });
  }

  async #positionOf(webhook: Webhook): Promise<EventPosition> {
    const { events, webhooks, log } = this.#options;
    const { added, after } = webhook;
    // After a migration, the saved ID may be in the format of the previous store.
    const isForeign = after !== undefined && !events.isId(after);
    if (!isForeign && !this.#lost.has(added.webhook)) return events.begin({ after });
    const from = await webhooks.resume(webhook);
    this.#lost.delete(added.webhook);
    log.warn(
      { webhook: added.webhook, receiver: resourceOf(added) },
      'a webhook may have missed events: its last delivered event is not in the history',
    );
    return from;
  }

  /** Waits until another message may be sent. */
  async #pace(): Promise<void> {
    for (;;) {
      const left = this.#since + TURN_MS - performance.now();
      if (left <= 0) this.#beginTurn();
      if (this.#left > 0) break;
      await new Promise((resolve) => setTimeout(resolve, left));
    }
    this.#left--;
  }

  #beginTurn(): void {
    const load = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(load, this.#load);
    this.#load = load;
    this.#since = performance.now();
    this.#left = Math.max(1, Math.round(MAX_PER_TURN * (1 - utilization) ** 12));
  }

  #stop(id: string): void {
    const running = this.#running.get(id);
    running?.subscription.close();
    running?.delivery.close();
    this.#running.delete(id);
  }

  async #save(id: string, running: Running): Promise<void> {
    const { after } = running.delivery;
    if (after === undefined || after.id === running.saved) return;
    await this.#options.webhooks.advance(id, after);
    running.saved = after.id;
  }
}
