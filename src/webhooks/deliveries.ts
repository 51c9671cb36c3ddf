import type { Events } from '../service/history/events.ts';
import type { Subscription } from '../service/core/feed.ts';
import { type Recorded, resourceOf } from '../service/history/history.ts';
import type { Webhook, Webhooks } from '../service/history/webhooks.ts';
import { PoolError } from '../errors.ts';
import { published } from '../http/streams/event-streams.ts';
import { EventViews } from '../http/views/event-view.ts';
import { Delivery } from './delivery.ts';
import type { Sender } from './sender.ts';

export interface DeliveriesOptions {
  readonly webhooks: Webhooks;
  readonly events: Events;
  readonly sender: Sender;
  /** Whether this node is the one of its cluster that delivers. */
  readonly isLeader: () => boolean;
  readonly log: { warn(facts: object, message: string): void; info(facts: object, message: string): void };
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

/** One webhook that this node delivers to. */
interface Running {
  readonly delivery: Delivery;
  readonly subscription: Subscription;
  /** What was remembered last. */
  saved: string | undefined;
}

const POLL_INTERVAL_MS = 500;
/**
 * At most 500 messages a second, of all webhooks together, and fewer the busier this process is: 140 if it works a tenth of the time,
 * 35 with a fifth. One costs as much as three allocations. While many VMs start, they wait in the history.
 */
const [MAX_PER_TURN, TURN_MS] = [50, 100] as const;
/** How often the progress is remembered, if there is any; in so many looks. What came after it comes again after a crash. */
const SAVE_TURNS = 20;

/** Delivers events to all webhooks while it is the turn of this node. */
export class Deliveries {
  readonly #options: DeliveriesOptions;
  readonly #running = new Map<string, Running>();
  readonly #views = new EventViews();
  #timer: NodeJS.Timeout | undefined;
  #polling: Promise<void> | undefined;
  #turn = 0;
  #since = 0;
  /** Messages that may still be sent in this turn. */
  #left = 0;
  #load = performance.eventLoopUtilization();

  constructor(options: DeliveriesOptions) {
    this.#options = options;
  }

  start(): void {
    const poll = () => {
      this.#polling ??= this.#poll()
        .catch(() => undefined) // the store is away: the next look tries again
        .finally(() => (this.#polling = undefined));
    };
    this.#timer = setInterval(poll, POLL_INTERVAL_MS).unref();
  }

  /** Stops sending, and remembers how far it has got. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#polling;
    const running = [...this.#running];
    for (const [id] of running) this.#stop(id);
    await Promise.all(running.map(([id, each]) => this.#save(id, each).catch(() => undefined)));
  }

  /** Why the last message to a webhook failed; undefined: it did not, or another node sends them. */
  problemOf(webhook: string): string | undefined {
    return this.#running.get(webhook)?.delivery.problem;
  }

  /** Sends one event. @throws Error with the reason */
  send({ added: { url, secret } }: Webhook, event: Recorded): Promise<void> {
    return this.#options.sender.send(url, secret, { id: event.id, body: JSON.stringify(this.#views.view(event)) });
  }

  /** Sends a message that is no event. @throws Error with the reason */
  ping({ added: { url, secret } }: Webhook, id: string, user: string): Promise<void> {
    const timestamp = new Date(this.#options.now()).toISOString();
    return this.#options.sender.send(url, secret, { id, body: JSON.stringify({ id, type: 'ping', timestamp, user }) });
  }

  async #poll(): Promise<void> {
    const { webhooks, isLeader } = this.#options;
    const wanted = isLeader() ? webhooks.list() : [];
    const ids = new Set(wanted.map(({ added }) => added.webhook));
    for (const id of this.#running.keys()) if (!ids.has(id)) this.#stop(id);
    for (const webhook of wanted) if (!this.#running.has(webhook.added.webhook)) await this.#begin(webhook);
    if (++this.#turn % SAVE_TURNS !== 0) return;
    for (const [id, running] of this.#running) await this.#save(id, running);
  }

  async #begin(webhook: Webhook): Promise<void> {
    const { events, webhooks, log, now, random } = this.#options;
    const { webhook: id, types } = webhook.added;
    const receiver = resourceOf(webhook.added);
    const wanted = types && new Set(types);
    // The id may be that of another store, from which everything was moved to this one.
    const isForeign = webhook.after !== undefined && !events.isId(webhook.after);
    const from = await events.begin({ after: isForeign ? events.newest() : webhook.after });
    const delivery = new Delivery({
      send: async (event) => {
        await this.#pace();
        await this.send(webhook, event);
      },
      giveUp: async (event, reason) => {
        log.warn(
          { webhook: id, receiver, event: event.id, reason },
          'could not deliver an event to a webhook within a day',
        );
        await webhooks.fail(id, event.id, reason);
      },
      now,
      random,
    });
    const subscription = events.subscribe(
      published(({ type }) => wanted?.has(type) ?? true),
      from,
      {
        name: `webhook ${id}`,
        receive: (found) => delivery.add(found),
        ended: (error) => {
          if (error === undefined) return;
          this.#stop(id);
          if (!(error instanceof PoolError) || error.code !== 'position_gone') return; // it begins again
          log.warn(
            { webhook: id, receiver },
            'a webhook missed events: the events after its last delivery are no longer in the history',
          );
          const newest = events.newest();
          if (newest !== undefined) void webhooks.advance(id, newest).catch(() => undefined);
        },
      },
    );
    this.#running.set(id, { delivery, subscription, saved: webhook.after });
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
    if (after === undefined || after === running.saved) return;
    await this.#options.webhooks.advance(id, after);
    running.saved = after;
  }
}
