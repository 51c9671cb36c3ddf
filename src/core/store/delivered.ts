import type { DomainEvent } from './reducers.ts';
import { formatPosition } from './position.ts';

/**
 * Where a delivery comes from: read back from storage, committed by this process, or committed by another node. A commit
 * of this process whose caller has already got an error counts as another node's.
 */
export type DeliverySource = 'replay' | 'own' | 'other';

/** Events that became durable together, in their order. */
export interface Delivered {
  /**
   * The position of the last of these events: opaque text whose plain string comparison is the order of delivery.
   * It never goes back, and live deliveries have strictly increasing positions. See {@link ./position.ts}.
   */
  readonly position: string;
  readonly source: DeliverySource;
  readonly events: readonly DomainEvent[];
}

/** Receives every delivery, in order. Must not throw. */
export type Deliver = (delivered: Delivered) => void;

/** A `Delivered` that formats its position only on demand: startup may deliver a million of them, and never reads their positions. */
export class Delivery implements Delivered {
  readonly #sequence: number;
  readonly source: DeliverySource;
  readonly events: readonly DomainEvent[];
  #position: string | undefined;

  constructor(sequence: number, source: DeliverySource, events: readonly DomainEvent[]) {
    this.#sequence = sequence;
    this.source = source;
    this.events = events;
  }

  get position(): string {
    return (this.#position ??= formatPosition(this.#sequence));
  }
}
