import type { Steps } from '../../../base/collections/steps.ts';
import type { PoolEvent } from '../../pool/events/events.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import type { Backlog } from '../../store/backlog.ts';
import type { Deliver, Delivered, DeliverySource } from '../../store/delivered.ts';
import type { DomainEvent, Reducers } from '../../store/reducers.ts';
import type { Doubts } from './doubts.ts';
import type { SearchOrigin } from './search-origin.ts';

/** The cost of applying an event; see {@link Steps}. */
const APPLY = 40;

/** The callbacks that are called for each delivery, which is a batch of committed events from the store. */
export interface Receivers {
  /** Called as soon as the delivery has been applied. */
  readonly applied?: Deliver;
  /** Called after `applied`, once the history contains the delivery too. */
  readonly publish: Deliver;
}

/** Applies the store's deliveries to the state, in the store's order. Nothing else in a running service changes the state. */
export class Applier {
  readonly #reducers: Pick<Reducers, 'apply'>;
  readonly #searchOrigin: SearchOrigin | undefined;
  readonly #doubts: Doubts | undefined;
  /** The event lists that were marked by {@link applyInSlices}. */
  readonly #large = new WeakSet<readonly DomainEvent[]>();
  #isEmpty = true;

  /** @param searchOrigin where this node searches for free addresses, if other nodes share the store */
  constructor(reducers: Pick<Reducers, 'apply'>, searchOrigin?: SearchOrigin, doubts?: Doubts) {
    this.#reducers = reducers;
    this.#searchOrigin = searchOrigin;
    this.#doubts = doubts;
  }

  /**
   * Whether no event of the pool has been applied, so that there has never been a network. Tokens do not count, because a new data folder
   * may already have some.
   */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /**
   * Marks a list of events, before it is committed, to be applied in time slices. The gate lets no other commit pass until the store's
   * backlog is empty again.
   */
  applyInSlices(events: readonly DomainEvent[]): void {
    this.#large.add(events);
  }

  /** Returns the callback for opening a store. @param backlog the store's backlog, if it has one */
  deliverTo(receivers: Receivers, backlog: Backlog | undefined): Deliver {
    return (delivered) => {
      if (backlog && this.#large.has(delivered.events)) {
        backlog.add(this.#applyStepwise(delivered, receivers));
        return;
      }

      this.apply(delivered);
      receivers.applied?.(delivered);
      if (backlog?.pending) backlog.after(() => receivers.publish(delivered));
      else receivers.publish(delivered);
    };
  }

  /** Applies a delivery at once. */
  apply({ source, events }: Delivered): void {
    for (const event of events) this.#applyEvent(event, source);
  }

  *#applyStepwise(delivered: Delivered, { applied, publish }: Receivers): Steps {
    // Only the events of the pool are sliced, because the readers of tokens, hosts, and proposals do not wait for the backlog.
    for (const event of delivered.events) {
      if (isPoolEvent(event)) yield APPLY;
      this.#applyEvent(event, delivered.source);
    }

    applied?.(delivered);
    publish(delivered);
  }

  #applyEvent(event: DomainEvent, source: DeliverySource): void {
    const origin = this.#searchOrigin;
    if (isPoolEvent(event)) this.#isEmpty = false;
    this.#reducers.apply(origin && source === 'other' && isPoolEvent(event) ? origin.adopt(event) : event);
    if (origin && isPoolEvent(event)) for (const id of addedBy(event)) origin.move(id);
    if (source !== 'replay') this.#doubts?.notice(event);
  }
}

/** The IDs of the networks that an event adds. No node has searched in them yet. */
function addedBy(event: PoolEvent): readonly string[] {
  if (event.type === 'networks_reshaped') return event.parts.map(({ network }) => network);
  return event.type === 'network_added' ? [event.network] : NONE;
}

const NONE: readonly string[] = [];
