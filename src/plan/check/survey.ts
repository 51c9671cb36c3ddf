import type { Span } from '../../collections/span.ts';
import { factsOf, type RecordCursor } from '../../pool/table/record-cursor.ts';
import type { Network } from '../../pool/network.ts';
import { MAX_NOTED, type NamedSpan, type NameHashes, ownSpanOf } from './name-hashes.ts';

/** Allocations of a full part. Fewer make a change cheaper, and the parts larger in all. */
const PART = MAX_NOTED;
/** A part with fewer is joined to a neighbor that is read. */
const SMALL = PART / 2;
/** Glances after which a step ends with the next part: about a millisecond. */
const STEP = 4000;

const LEASE = factsOf('expires_at');
/** What tells who uses an address without a VM. */
const OWNER = factsOf('hostname', 'description', 'host');

/** What an allocation can lack. They get the facts, because V8 would compile the parser of records into each. */
export const LACKS = {
  withoutOwner: (facts: number, hasVm: boolean) => (facts & OWNER) === 0 && !hasVm,
  withoutLease: (facts: number) => (facts & LEASE) === 0,
} as const;
export type Lack = keyof typeof LACKS;

/** What the rules need to know of the allocations that begin in a span. Nothing in it depends on the time or on the caller. */
export interface Part extends NamedSpan, Readonly<Record<Lack, number>> {
  readonly count: number;
}

/** A span, and what it had when it was read. */
interface Entry extends Span {
  /** Undefined: it has to be read. */
  part: Part | undefined;
  hasChanged: boolean;
}

/** Remembers the allocations of networks in parts, so that a check reads only the parts that have changed since the last one. */
export class Surveys {
  readonly #hashes: NameHashes;
  /** Weak, so that a survey ends with its network. A split, merge, or move makes new networks. */
  readonly #surveys = new WeakMap<Network, Survey>();

  constructor(hashes: NameHashes) {
    this.#hashes = hashes;
  }

  /** Whether something is remembered of a network. */
  has(network: Network): boolean {
    return this.#surveys.has(network);
  }

  /**
   * The parts of a network in order, with every change before the call and perhaps later ones. Several callers may take turns, and
   * each may stop at any step.
   *
   * @returns between its steps, the work done, in glances
   */
  partsOf(network: Network): Generator<number, Part[], void> {
    const known = this.#surveys.get(network);
    const survey = known ?? new Survey(network, this.#hashes);
    // A small network is read in no time, and a site may have 100,000.
    if (!known && network.count >= SMALL) {
      this.#surveys.set(network, survey);
      network.watch((offset) => survey.noteChange(offset));
    }
    return survey.parts();
  }
}

/**
 * The parts of one network. Their spans cover it without gaps.
 *
 *     entries   | 0–129: 128 | 130–4000: 128, changed | 4001–4100: to be read | 4101–65535: 70 |
 */
class Survey {
  readonly #network: Network;
  readonly #hashes: NameHashes;
  #entries: Entry[] = [];
  /** The CIDR that the spans cover, and the domain that is in the hashes. */
  #cidrText = '';
  #domain: string | undefined;

  constructor(network: Network, hashes: NameHashes) {
    this.#network = network;
    this.#hashes = hashes;
  }

  /** Call it when the allocation that begins at an offset is added, replaced, or removed. */
  noteChange(offset: bigint): void {
    const entries = this.#entries;
    let [low, high] = [0, entries.length - 1];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((entries[middle] as Entry).last < offset) low = middle + 1;
      else high = middle;
    }
    const entry = entries[low];
    if (entry) entry.hasChanged = true;
  }

  *parts(): Generator<number, Part[], void> {
    // Later changes are left to the next call, so that this one ends however many arrive.
    for (const entry of this.#entries) if (entry.hasChanged) entry.part = undefined;
    for (let at = this.#findUnread(0); at >= 0; at = this.#findUnread(at)) yield this.#readAround(at);
    return this.#entries.map(({ part }) => part as Part);
  }

  /** The index of an entry that has to be read, if possible from an index on; -1: there is none. */
  #findUnread(from: number): number {
    const { cidrText, settings, assignable } = this.#network;
    if (cidrText !== this.#cidrText || settings.meta?.domain !== this.#domain) {
      [this.#cidrText, this.#domain] = [cidrText, settings.meta?.domain];
      this.#entries = [entryOf(assignable.space)];
    }
    const entries = this.#entries;
    for (let at = from; at < entries.length; at++) if (!entries[at]?.part) return at;
    return entries.findIndex(({ part }) => !part); // entries move when they are joined, also by another caller
  }

  /** Reads an entry with its small and unread neighbors, or the beginning of them. @returns the work, in glances */
  #readAround(at: number): number {
    const entries = this.#entries;
    const isSmall = (entry: Entry | undefined) => entry !== undefined && (entry.part?.count ?? 0) < SMALL;
    const from = isSmall(entries[at - 1]) ? at - 1 : at;
    let to = at;
    while (isSmall(entries[to + 1])) to++;
    const { read, work } = this.#read({ first: (entries[from] as Entry).first, last: (entries[to] as Entry).last });
    entries.splice(from, to - from + 1, ...read);
    return work;
  }

  /** Entries that cover a span. The last one is unread if there is more than a step can do. */
  #read({ first, last }: Span): { read: Entry[]; work: number } {
    const network = this.#network;
    const read: Entry[] = [];
    let work = 0;
    const note = this.#hashes.noter(network);
    let [count, withoutOwner, withoutLease] = [0, 0, 0];
    const endAt = (end: bigint) => {
      const part = { network, first, last: end, hashes: this.#hashes.take(), count, withoutOwner, withoutLease };
      read.push(entryOf(part, part));
      [first, count, withoutOwner, withoutLease] = [end + 1n, 0, 0, 0];
    };
    const isStepOver = (cursor: RecordCursor) => {
      const { facts, hasVm } = cursor;
      if (LACKS.withoutOwner(facts, hasVm)) withoutOwner++;
      if (LACKS.withoutLease(facts)) withoutLease++;
      note(cursor);
      if (++count === PART && cursor.last < last) endAt(cursor.last);
      return count === 0 && work >= STEP;
    };
    for (const step of network.scan(isStepOver, ownSpanOf(network, { first, last }))) {
      if (typeof step !== 'number') return { read: [...read, entryOf({ first, last })], work };
      work += step;
    }
    endAt(last);
    return { read, work };
  }
}

function entryOf({ first, last }: Span, part?: Part): Entry {
  return { first, last, part, hasChanged: false };
}
