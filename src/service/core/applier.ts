import type { Steps } from '../../collections/steps.ts';
import type { PoolEvent } from '../../pool/events.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import type { Backlog } from '../../store/backlog.ts';
import type { Deliver, Delivered, Source } from '../../store/delivered.ts';
import type { DomainEvent, Reducers } from '../../store/reducers.ts';
import type { SearchOrigin } from './search-origin.ts';

/** The cost of applying an event; see {@link Steps}. */
const APPLY = 40;

/** The callbacks that are told of each delivery. */
export interface Receivers {
  /** Called as soon as it has been applied, perhaps before an earlier one in other networks. */
  readonly applied?: Deliver;
  /** Called in the order of the store, when it and all earlier ones have been applied. */
  readonly publish: Deliver;
}

/**
 * Applies what the store delivers. Nothing else in a running service changes the state.
 *
 * A large commit is applied in slices once it is durable. Allocations in other networks do not wait for that, because the order of
 * the two makes no difference to the state. Other commits, such as that of a token, are applied after it, and all are published in
 * the order of the store:
 *
 *     stored     import  hook A  token  hook B
 *     applied    slice   hook A  slice  hook B  last slice  token
 *     published                                 import      hook A, token, hook B
 */
export class Applier {
  readonly #reducers: Pick<Reducers, 'apply'>;
  readonly #searchOrigin: SearchOrigin | undefined;
  /** See {@link applyInSlices}. */
  readonly #large = new WeakMap<readonly DomainEvent[], () => void>();
  /** How many deliveries are not completely applied. */
  #deferred = 0;
  #isEmpty = true;

  /** @param searchOrigin when other nodes share the store: where this node searches */
  constructor(reducers: Pick<Reducers, 'apply'>, searchOrigin?: SearchOrigin) {
    this.#reducers = reducers;
    this.#searchOrigin = searchOrigin;
  }

  /** Whether there has never been a network. A new data folder may already have tokens. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /**
   * Marks a list of events, by its identity, before it is committed. From then until the store's backlog is empty, the caller must keep the mutex,
   * and keep other changes out of the networks of these events.
   *
   * @returns a promise that resolves if the events are applied in the backlog
   */
  applyInSlices(events: readonly DomainEvent[]): Promise<void> {
    return new Promise((resolve) => this.#large.set(events, resolve));
  }

  /** Returns the callback for opening a store. @param backlog the store's backlog, if it has one */
  deliverTo(receivers: Receivers, backlog: Backlog | undefined): Deliver {
    return (delivered) => {
      const { events } = delivered;
      if (backlog && (this.#large.has(events) || (this.#deferred > 0 && !events.every(isPoolEvent)))) {
        this.#deferred++;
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
    // Only the events of the pool are sliced: nothing keeps readers from tokens, hosts, or proposals meanwhile.
    for (const event of delivered.events) {
      if (isPoolEvent(event)) yield APPLY;
      this.#applyEvent(event, delivered.source);
    }
    this.#deferred--;
    applied?.(delivered);
    publish(delivered);
    this.#large.get(delivered.events)?.();
  }

  #applyEvent(event: DomainEvent, source: Source): void {
    const origin = this.#searchOrigin;
    if (isPoolEvent(event)) this.#isEmpty = false;
    this.#reducers.apply(origin && source === 'other' && isPoolEvent(event) ? origin.adopt(event) : event);
    if (origin && isPoolEvent(event)) for (const id of addedBy(event)) origin.move(id);
  }
}

/** Networks in which nobody has searched yet. */
function addedBy(event: PoolEvent): readonly string[] {
  if (event.type === 'networks_reshaped') return event.parts.map(({ network }) => network);
  return event.type === 'network_added' ? [event.network] : NONE;
}

const NONE: readonly string[] = [];
