import type { EventCriteria, Events, EventStart, Selects } from '../../../features/ipam/history/events.ts';
import type { FeedSubscription } from '../../../core/engine/feed.ts';
import type { Recorded } from '../../../features/ipam/history/history.ts';
import { hasSameLimits, isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { isNewerRecord } from '../../../features/ipam/history/events.ts';
import type { CallerIds } from '../caller-ids.ts';
import type { EventStream } from './event-stream.ts';
import { EventViews, isPublished, published } from '../../event-view.ts';
import { type OpenStreams, RETRY_MS } from './open-streams.ts';

/** Streams that get the same events, which are encoded and filtered once for all of them. */
interface Group {
  readonly scope: Scope;
  readonly filter: string;
  readonly selects: Selects;
  readonly streams: Set<EventStream>;
  /** The last event that these streams got while catching up. It becomes undefined once the feed has passed that event. */
  after: string | undefined;
}

/** Under load, events are written in batches, at most once in this many milliseconds. */
const TOGETHER_MS = 50;

/**
 * All event streams of this node. Each begins with its own reader, which may read the history, and joins the others when it has
 * caught up:
 *
 *     history, ring ──► own reader ──► stream      until it has caught up
 *     feed ──► pending ──► groups ──► streams      every 50 ms at most
 */
export class EventStreams {
  readonly #events: Events;
  readonly #callerIds: CallerIds;
  readonly #views = new EventViews();
  readonly #open: OpenStreams;
  readonly #all = new Set<EventStream>();
  #groups: Group[] = [];
  #pending: Recorded[] = [];
  #subscription: FeedSubscription | undefined;
  #timer: NodeJS.Timeout | undefined;
  #flushed = 0;

  constructor(events: Events, callerIds: CallerIds, open: OpenStreams) {
    this.#events = events;
    this.#callerIds = callerIds;
    this.#open = open;
  }

  /**
   * Opens a stream.
   *
   * @param filter must name its network by ID, because streams with equal filters are grouped
   * @param start undefined for new events only
   * @param caller the key for the limit on streams per caller; if undefined, only the node's limit applies
   * @throws PoolError `position_gone`, `overloaded`, `rate_limited`
   */
  async open(
    scope: Scope,
    filter: EventCriteria,
    start: EventStart | undefined,
    caller?: string,
  ): Promise<EventStream> {
    const selects = published(this.#events.selects(scope, filter));
    const from = start && (await this.#events.begin(start));
    const stream = this.#add(caller);

    // Sends the current position first, so that a client that is disconnected before its first event knows where to resume.
    const newest = from ? undefined : this.#events.newest();
    stream.send(
      `retry: ${RETRY_MS}\n${newest === undefined ? '' : `id: ${this.#callerIds.showPosition(scope, newest)}\n`}\n`,
    );

    await new Promise<void>((resolve, reject) => {
      const own = this.#events.subscribe(selects, from, {
        name: 'event stream',
        receive: (events) => {
          resolve();
          return events.length === 0
            ? undefined
            : stream.pass(events.map((event) => this.#encode(scope, event)).join(''));
        },
        caughtUp: () => {
          own.close();
          if (!stream.destroyed) this.#join({ scope, filter: serializeFilter(filter), selects }, stream);
          resolve();
        },
        ended: (error) => {
          if (error === undefined) stream.end();
          else stream.destroy();
          if (error instanceof Error) reject(error);
          else resolve();
        },
      });
      stream.once('close', () => own.close());
    });
    return stream;
  }

  /** Moves a stream that has caught up to the shared subscription. */
  #join(view: Pick<Group, 'scope' | 'filter' | 'selects'>, stream: EventStream): void {
    this.#subscription ??= this.#events.subscribe(isPublished, undefined, {
      name: 'event streams',
      receive: (events) => this.#receive(events),
      ended: (error) => {
        for (const each of this.#all) {
          if (error === undefined) each.end();
          else each.destroy();
        }
      },
    });
    this.#groups.push({ ...view, streams: new Set([stream]), after: this.#events.newest() });
  }

  #receive(events: readonly Recorded[]): undefined {
    for (const event of events) this.#pending.push(event);
    this.#timer ??= setTimeout(() => this.#flush(), Math.max(0, this.#flushed + TOGETHER_MS - performance.now()));
  }

  #flush(): void {
    this.#timer = undefined;
    this.#flushed = performance.now();
    const events = this.#pending;
    this.#pending = [];
    const texts: string[] = [];
    for (const group of this.#groups) {
      let text = '';
      for (const [index, recorded] of events.entries()) {
        if (group.after !== undefined && !isNewerRecord(recorded.id, group.after)) continue;
        group.after = undefined;
        if (!group.selects(recorded.event)) continue;
        if (isLimited(group.scope)) text += this.#encode(group.scope, recorded);
        else text += texts[index] ??= this.#encode(group.scope, recorded);
      }
      if (text === '') continue;
      const bytes = Buffer.from(text);
      for (const stream of group.streams) stream.send(bytes);
    }
    this.#merge();
  }

  /** Merges the groups that will get the same events from now on, and drops empty groups. */
  #merge(): void {
    const groups: Group[] = [];
    for (const group of this.#groups) {
      const same = groups.find((other) => isSame(other, group));
      if (same) for (const stream of group.streams) same.streams.add(stream);
      else if (group.streams.size > 0) groups.push(group);
    }
    this.#groups = groups;
  }

  #add(caller: string | undefined): EventStream {
    const stream = this.#open.add(caller);
    this.#all.add(stream);
    return stream.once('close', () => {
      this.#all.delete(stream);
      for (const group of this.#groups) group.streams.delete(stream);
      if (this.#all.size > 0) return;
      this.#subscription?.close();
      this.#subscription = undefined;
      this.#groups = [];
    });
  }

  #encode(scope: Scope, recorded: Recorded): string {
    const id = this.#callerIds.show(scope, recorded.id);
    return `id: ${id}\ndata: ${JSON.stringify(this.#views.view({ id, event: recorded.event }))}\n\n`;
  }
}

function isSame(a: Group, b: Group): boolean {
  if (a.after !== undefined || b.after !== undefined || a.filter !== b.filter) return false;
  return hasSameLimits(a.scope, b.scope);
}

/** Serializes a filter, so that filters can be compared as strings. */
function serializeFilter(filter: EventCriteria): string {
  return JSON.stringify(filter, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
}
