import { hash } from 'node:crypto';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';

/** Counts and checksums for comparing the states of two stores. Event families other than the pool's may add further counts. */
export interface StateSummary {
  readonly networks: number;
  readonly reservations: number;
  readonly allocations: number;
  /** Released addresses that are cooling, or sticky. */
  readonly remembered: number;
  /** Checksum over all allocations with their attributes. */
  readonly allocationsSum: string;
  /** Checksum over everything else. */
  readonly othersSum: string;
}

const LANES = 8;

/** The kind of event that has a checksum of its own. */
const ALLOCATIONS = 'allocations';

/**
 * Counts and checksums of a state. A checksum is the sum of the SHA-256 of its parts, 32 bits at a time: it does not depend
 * on their order, in which two stores may differ.
 */
export function stateSummaryOf(reducers: Reducers): StateSummary {
  const allocations = new Sum();
  const others = new Sum();
  const counts: Record<string, number> = { networks: 0, reservations: 0, remembered: 0, [ALLOCATIONS]: 0 };
  for (const event of reducers.snapshot().events) {
    const part = reducers.afterMove(event);
    if (part === undefined) continue;
    const kind = reducers.kindOf(event);
    if (kind !== undefined) counts[kind] = (counts[kind] ?? 0) + 1;
    (kind === ALLOCATIONS ? allocations : others).add(part);
  }
  const { networks = 0, reservations = 0, remembered = 0, [ALLOCATIONS]: count = 0, ...rest } = counts;
  const sums = { allocationsSum: allocations.hex, othersSum: others.hex };
  return { networks, reservations, remembered, allocations: count, ...rest, ...sums };
}

class Sum {
  readonly #lanes = new Uint32Array(LANES);
  /** Reused, because a new buffer for each event takes longer than its hash. */
  readonly #digest = Buffer.alloc(4 * LANES);

  #names: readonly string[] = [];
  #sortedNames: readonly string[] = [];

  add(event: DomainEvent): void {
    const text = JSON.stringify(this.#sortedNamesOf(event).map((name) => [name, event[name as keyof DomainEvent]]));
    this.#digest.write(hash('sha256', text), 'hex');
    for (let i = 0; i < LANES; i++) this.#lanes[i] = ((this.#lanes[i] ?? 0) + this.#digest.readUInt32BE(4 * i)) >>> 0;
  }

  get hex(): string {
    return [...this.#lanes].map((lane) => lane.toString(16).padStart(8, '0')).join('');
  }

  /** Most events have the same fields as the one before, and sorting them takes longer than the hash. */
  #sortedNamesOf(event: DomainEvent): readonly string[] {
    const names = Object.keys(event);
    if (names.length !== this.#names.length || names.some((name, index) => name !== this.#names[index])) {
      this.#names = names;
      this.#sortedNames = names.toSorted();
    }
    return this.#sortedNames;
  }
}
