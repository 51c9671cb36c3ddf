import type { PoolEvent } from '../../pool/events.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import type { Delivered } from '../../store/delivered.ts';
import type { Reducers } from '../../store/reducers.ts';
import type { SearchOrigin } from './search-origin.ts';

/** Applies what the store delivers. Nothing else in a running service changes the state. */
export class Applier {
  readonly #reducers: Pick<Reducers, 'apply'>;
  readonly #searchOrigin: SearchOrigin | undefined;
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

  apply({ source, events }: Delivered): void {
    const origin = this.#searchOrigin;
    for (const event of events) {
      if (isPoolEvent(event)) this.#isEmpty = false;
      this.#reducers.apply(origin && source === 'other' && isPoolEvent(event) ? origin.adopt(event) : event);
      if (origin && isPoolEvent(event)) for (const id of addedBy(event)) origin.move(id);
    }
  }
}

/** Networks in which nobody has searched yet. */
function addedBy(event: PoolEvent): readonly string[] {
  if (event.type === 'networks_reshaped') return event.parts.map(({ network }) => network);
  return event.type === 'network_added' ? [event.network] : NONE;
}

const NONE: readonly string[] = [];
