import type { OperationId } from '../../../api/endpoints.ts';
import type { Activity } from '../../../api/schemas/activity.ts';
import { EVENT_TYPES } from '../../../api/schemas/events.ts';
import type { Events } from '../../../features/ipam/history/events.ts';
import type { FeedSubscription } from '../../../core/engine/feed.ts';
import { hasSameRights, type Scope } from '../../../core/engine/scope/scope.ts';
import { canCall } from '../access.ts';
import type { CallerIds } from '../caller-ids.ts';
import type { EventStream } from './event-stream.ts';
import { EventViews } from '../../event-view.ts';
import { type OpenStreams, RETRY_MS } from './open-streams.ts';
import { EventTally } from './tally.ts';

/** The minimum time between two messages, in milliseconds. */
const EVERY_MS = 500;
/** After a quiet period, a message waits this many milliseconds for more events, to distinguish a single change from a burst. */
const GATHER_MS = 100;

/**
 * Maps event types to the operation that shows their result. A caller learns of a type only if it may call that operation or list events.
 */
const SHOWN_BY: readonly (readonly [types: RegExp, OperationId])[] = [
  [/^ip_/, 'GET /api/v1/allocations'],
  [/^(?:networks?|container)_/, 'GET /api/v1/networks'],
  [/^reservation_/, 'GET /api/v1/networks/{network}/reservations'],
  [/^account_/, 'GET /api/v1/accounts'],
  [/^recommendation_/, 'GET /api/v1/recommendations'],
  [/^plan_/, 'GET /api/v1/plans'],
  [/^renumbering_/, 'GET /api/v1/renumberings'],
  [/^provider_(?:synced|removed)$/, 'GET /api/v1/discovery/resources'],
  [/^(?:drift|link|vrf)_/, 'GET /api/v1/drift'],
  [/^(?:proposals?|call|freeze)_/, 'GET /api/v1/proposals'],
  [/^policy_/, 'GET /api/v1/policies'],
  [/^(?:node|member|leader)_/, 'GET /api/v1/cluster/status'],
];

/** Streams whose callers have the same rights. They get the same messages, and the timing depends only on events that they may see. */
interface Audience {
  readonly scope: Scope;
  readonly streams: Set<EventStream>;
  readonly subscription: FeedSubscription;
  tally: EventTally;
  timer?: NodeJS.Timeout | undefined;
  /** When the last message was sent, by `performance.now()`. */
  sent: number;
}

/**
 * Manages the activity streams, which summarize changes. Each event is only counted, once for each audience, so the amount of data that
 * is encoded and written does not grow with the rate of changes.
 *
 *     feed ──► tally of each audience ──► streams      every 500 ms at most
 */
export class ActivityStreams {
  readonly #events: Events;
  readonly #callerIds: CallerIds;
  readonly #open: OpenStreams;
  readonly #views = new EventViews();
  readonly #audiences = new Set<Audience>();

  constructor(events: Events, callerIds: CallerIds, open: OpenStreams) {
    this.#events = events;
    this.#callerIds = callerIds;
    this.#open = open;
  }

  /** Opens a stream that summarizes future changes. See {@link OpenStreams.add} for `caller` and the errors. */
  open(scope: Scope, caller?: string): EventStream {
    const stream = this.#open.add(caller);
    stream.send(`retry: ${RETRY_MS}\n\n`);
    const audience = [...this.#audiences].find((each) => hasSameRights(each.scope, scope)) ?? this.#subscribe(scope);
    audience.streams.add(stream);
    return stream.once('close', () => {
      audience.streams.delete(stream);
      if (audience.streams.size === 0) this.#close(audience);
    });
  }

  #subscribe(scope: Scope): Audience {
    const types = EVENT_TYPES.filter((type) => canLearnOf(scope, type));
    const subscription = this.#events.subscribe(this.#events.selects(scope, { types }), undefined, {
      name: 'activity streams',
      receive: (events) => {
        if (events.length === 0) return;
        audience.tally.add(events);
        audience.timer ??= setTimeout(
          () => this.#send(audience),
          Math.max(GATHER_MS, audience.sent + EVERY_MS - performance.now()),
        );
      },
      ended: () => {
        this.#close(audience);
        for (const stream of audience.streams) stream.end();
      },
    });
    const audience: Audience = { scope, streams: new Set(), subscription, tally: new EventTally(), sent: -Infinity };
    this.#audiences.add(audience);
    return audience;
  }

  #send(audience: Audience): void {
    const { scope, streams, tally } = audience;
    audience.tally = new EventTally();
    audience.timer = undefined;
    audience.sent = performance.now();
    const activity: Activity = { count: tally.count, changes: tally.changes, has_more: tally.hasMore };
    if (canCall(scope, 'GET /api/v1/events')) {
      activity.latest = tally.latest.map(({ id, event }) =>
        this.#views.view({ id: this.#callerIds.show(scope, id), event }),
      );
    }
    const bytes = Buffer.from(`data: ${JSON.stringify(activity)}\n\n`);
    for (const stream of streams) stream.send(bytes);
  }

  #close(audience: Audience): void {
    clearTimeout(audience.timer);
    audience.subscription.close();
    this.#audiences.delete(audience);
  }
}

function canLearnOf(scope: Scope, type: string): boolean {
  const [, operation = 'GET /api/v1/events'] = SHOWN_BY.find(([types]) => types.test(type)) ?? [];
  return canCall(scope, operation) || canCall(scope, 'GET /api/v1/events');
}
