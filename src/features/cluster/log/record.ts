import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type Claim, storedClaims } from '../../../core/claim.ts';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent, Reducers } from '../../../core/store/reducers.ts';

/** One commit inside a record of the log. It takes effect entirely or not at all. */
export interface CommitUnit {
  /** The position of the state that it was decided on. */
  readonly on: number;
  readonly claims: readonly Claim[];
  /** The names of the parts of the state (aspects) that the unit changes. Other units' `same` claims are tested against them. */
  readonly changes: readonly string[];
  readonly events: readonly DomainEvent[];
}

/** Builds a unit from events that were decided on the current state. @param on the position of that state */
export function unitOf(
  events: readonly DomainEvent[],
  state: Pick<Reducers, 'requirementsOf' | 'allocatedIn'>,
  on: number,
): CommitUnit {
  const { claims, changes } = state.requirementsOf(events);
  return { on, claims: storedClaims(claims, state), changes, events };
}

/** The maximum number of units in a record. */
export const MAX_UNITS = 1000;
/** The maximum size of a record with several units. A larger unit gets a record of its own. */
export const RECORD_BYTES = 256 * 1024;
/** The maximum size of a unit in bytes. It stays below etcd's request limit of 1.5 MiB. */
const MAX_BYTES = 1_400_000;

/** A record is compressed if it has at least this many characters. Compressing a smaller record would take longer than sending it. */
const LARGE = 2048;

/** The text of a unit in a record. @throws PoolError `commit_too_large` */
export function unitText({ on, claims, changes, events }: CommitUnit): string {
  const text = JSON.stringify([on, claims, changes, events]);
  if (text.length <= MAX_BYTES / 3 || Buffer.byteLength(text) <= MAX_BYTES) return text;
  throw new PoolError(
    'commit_too_large',
    `Nothing was changed: ${events.length} changes are more than a cluster can commit at once. Split the request into smaller ones`,
    { changes: events.length },
  );
}

/**
 * Encodes units as a record. A large record is compressed, because the store copies each byte about a dozen times; 64 units shrink to a
 * tenth of their size within 40 µs.
 */
export function encodeLogRecord(units: readonly string[]): Buffer {
  const text = `[${units.join(',')}]`;
  return text.length < LARGE ? Buffer.from(text) : deflateRawSync(text, { level: 2 });
}

/** @throws Error when it is damaged */
export function parseRecord(value: Buffer): CommitUnit[] {
  const text = value[0] === 0x5b ? value : inflateRawSync(value); // no compressed text begins with a bracket
  const units = JSON.parse(text.toString()) as [
    number,
    CommitUnit['claims'],
    CommitUnit['changes'],
    CommitUnit['events'],
  ][];
  return units.map(([on, claims, changes, events]) => ({ on, claims, changes, events }));
}

/**
 * A unit's position is its record's position times this scale, plus its index in the record. Positions therefore strictly increase, and
 * stay exact for up to 8.7 trillion changes of the store.
 */
const SCALE = 1024;

export function unitPosition(record: number, place = 0): number {
  return record * SCALE + place;
}

/** The position of the record that a unit belongs to. */
export function recordPosition(unit: number): number {
  return Math.floor(unit / SCALE);
}
