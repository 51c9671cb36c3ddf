export { isNewerRecord } from '../../../core/store/history.ts';
import { PoolError } from '../../../base/errors.ts';
import type { AddressFilter } from '../../../base/net/placement.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { Delivered } from '../../../core/store/delivered.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import { isLocated, isNewerRecord, type Recorded, type Where } from '../../../core/store/history.ts';
import { type IsAbandoned, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { FeedSubscription } from '../../../core/engine/feed.ts';
import { isPlacedEvent } from './past-filter.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/** Selects events. An event must match all fields that are set. */
export interface EventCriteria extends AddressFilter {
  /** The id of a network; see {@link Events.resolve}. */
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  /** Only the events of networks that belonged to this tenant at the time of the event. */
  readonly tenant?: string | undefined;
  readonly types?: readonly string[] | undefined;
}

/** Where a list of events begins. Without `after` and `since`, it begins with the oldest event that is kept. */
export interface EventStart {
  /** Only events after the one with this ID. */
  readonly after?: string | undefined;
  /** Milliseconds since 1970. */
  readonly since?: number | undefined;
  /** The part of the history to read, from {@link Events.where}. If undefined, all of it is read. */
  readonly where?: Where | undefined;
}

/** A predicate for the events that a caller has asked for and may see. */
export type Selects = (event: DomainEvent) => boolean;

/** Receives the events that a caller wants and may see. */
export interface EventSubscriber {
  /** The name of the listener in log messages. */
  readonly name: string;
  /** Called for each delivery, even if it has no selected event. A returned promise delays later deliveries, for this listener only. */
  receive(events: readonly Recorded[]): Promise<void> | undefined;
  /** Called when the listener has received all events so far. */
  caughtUp?(): void;
  /** As in core/engine/feed.ts. */
  ended(error?: unknown): void;
}

/** The resolved point in the history at which a list or a subscription begins. */
export interface EventPosition {
  /** The position of the delivery after which to begin. Undefined if the history is empty. */
  readonly position?: string;
  /** The ID of the last event to skip after that position, since the start may lie inside a delivery. */
  readonly after?: string;
  /** As for {@link EventStart}. */
  readonly where?: Where | undefined;
}

/** Matches network IDs. An ID is accepted even if its network was removed, so that its events can still be requested. */
const NETWORK_ID = /^(?:default|net[-_]\w+)$/;
/** The cost of testing an event, in steps of the time slicer. */
const SELECT = 2;

/** Lists past events, oldest first, and streams new ones. An event has the same ID here as in the audit log. */
export class Events {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /**
   * Replaces the network in a filter with its ID, so that the filter stays with that network even if another one gets its name.
   *
   * @param filter with a network by its id, or by its name or CIDR while it exists
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async resolve(scope: Scope, filter: EventCriteria): Promise<EventCriteria> {
    const { network: text, vrf } = filter;
    return text === undefined ? filter : { ...filter, network: await this.#networkOf(scope, text, vrf) };
  }

  /** Returns a predicate for the events that match a filter and that the caller may see. */
  selects(scope: Scope, { network, vrf, tenant, types, ...placement }: EventCriteria): Selects {
    const { visibility } = this.#core;
    const wanted = types && new Set(types);
    const location = { ...(network !== undefined && { network }), ...(vrf !== undefined && { vrf }) };
    return (event) => {
      if (wanted && !wanted.has(event.type)) return false;
      if (vrf !== undefined && (!isPoolEvent(event) || !('network' in event))) return false;
      if (!isLocated(location, event)) return false;
      if (tenant !== undefined && !visibility.canSeeEvent({ tenant }, event)) return false;
      return isPlacedEvent(event, placement) && visibility.canSeeEvent(scope, event);
    };
  }

  /** Returns the part of the history that contains all events that a caller wants and may see, so that the store can skip the rest. */
  where(scope: Scope, { network, tenant, types }: EventCriteria): Where {
    const { visibility } = this.#core;
    const within = visibility.within(scope) ?? visibility.within({ tenant });
    return { ...(network !== undefined && { network }), ...(within && { within }), ...(types && { types }) };
  }

  /** Lists the selected events from `start` up to now, oldest first. @throws PoolError `position_gone` */
  async *list(selects: Selects, start: EventStart, isAbandoned?: IsAbandoned): AsyncGenerator<Recorded> {
    const { after, position, where } = await this.begin(start);
    if (position !== undefined) await this.#core.feed.reached(position);
    const slicer = new TimeSlicer(isAbandoned);
    for await (const delivered of this.#core.history.after(position, where)) {
      for (let place = 0; place < delivered.events.length; place++) {
        const recorded = this.#recorded(delivered, place, selects, after);
        if (recorded) yield recorded;
        if (slicer.isDue(SELECT)) await slicer.pause();
      }
    }
  }

  /** Sends events to a listener until the subscription is closed. @param from if undefined, only new events are sent */
  subscribe(selects: Selects, from: EventPosition | undefined, listener: EventSubscriber): FeedSubscription {
    const { feed } = this.#core;
    return feed.subscribe(
      {
        name: listener.name,
        where: from?.where,
        receive: (delivered) => listener.receive(this.#selected(delivered, selects, from?.after)),
        ended: (error) => listener.ended(error),
        caughtUp: () => listener.caughtUp?.(),
      },
      from?.position,
    );
  }

  /** Returns the ID of the newest event, or undefined if there is none. */
  newest(): string | undefined {
    const { last } = this.#core.feed;
    return last && this.#core.history.idOf(last, last.events.length - 1);
  }

  /** Yields the events of a type, newest first, without any check of visibility. */
  ofType(type: string): AsyncIterable<Recorded> {
    return this.#core.history.search({ types: [type] });
  }

  /** Whether a text has the format of this store's event IDs. */
  isId(text: string): boolean {
    return this.#core.history.isId(text);
  }

  /** Returns the event with an ID, or undefined if the history does not have it. */
  async byId(id: string): Promise<Recorded | undefined> {
    const { history } = this.#core;
    if (!history.isId(id)) return undefined;
    try {
      for await (const delivered of history.after(history.positionBefore(id))) {
        const place = delivered.events.findIndex((_, index) => history.idOf(delivered, index) === id);
        const event = delivered.events[place];
        if (event || isNewerRecord(history.idOf(delivered, 0), id)) return event && { id, event };
      }
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'position_gone') throw error;
    }
    return undefined;
  }

  async begin({ after, since, where }: EventStart): Promise<EventPosition> {
    const { history } = this.#core;
    if (after !== undefined) return { after, position: history.positionBefore(after), where };
    if (since !== undefined) {
      const { types: _, ...networks } = where ?? {}; // an event of any type marks the time
      for await (const { id } of history.search({ ...networks, until: since - 1 })) {
        return { after: id, position: history.positionBefore(id), where };
      }
    }
    for await (const first of history.after()) {
      return { position: history.positionBefore(history.idOf(first, 0)), where };
    }
    return {};
  }

  #selected(delivered: Delivered, selects: Selects, after: string | undefined): Recorded[] {
    const selected: Recorded[] = [];
    for (let place = 0; place < delivered.events.length; place++) {
      const recorded = this.#recorded(delivered, place, selects, after);
      if (recorded) selected.push(recorded);
    }
    return selected;
  }

  /** Returns an event of a delivery with its ID, or undefined if the event is not selected. */
  #recorded(delivered: Delivered, place: number, selects: Selects, after: string | undefined): Recorded | undefined {
    const event = delivered.events[place];
    if (!event || !selects(event)) return undefined;
    const id = this.#core.history.idOf(delivered, place);
    return after === undefined || isNewerRecord(id, after) ? { id, event } : undefined;
  }

  async #networkOf(scope: Scope, text: string, vrf: string | undefined): Promise<string> {
    try {
      return (await this.#core.transactions.resolveNetwork(scope, text, vrf)).id;
    } catch (error) {
      if (error instanceof PoolError && error.code === 'network_not_found' && NETWORK_ID.test(text)) return text;
      throw error;
    }
  }
}
