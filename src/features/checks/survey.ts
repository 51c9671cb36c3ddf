import { bisect } from '../../base/collections/bisect.ts';
import type { Span } from '../../base/collections/span.ts';
import { factMaskOf, type RecordCursor } from '../../core/pool/table/record-cursor.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { MAX_NOTED, type NamedSpan, type NameHashes, ownSpanOf } from './name-hashes.ts';

/** The number of allocations in a full part. Smaller parts are cheaper to reread after a change, but take more memory in total. */
const PART = MAX_NOTED;
/** A part with fewer allocations is merged into a neighbor when that neighbor is reread. */
const SMALL = PART / 2;
/** After this many units of work, about a millisecond, a step ends at the next boundary between parts. */
const STEP = 4000;

const LEASE = factMaskOf('expires_at');
/** The attributes that identify the user of an address that has no VM. */
const OWNER = factMaskOf('hostname', 'description', 'host');

/**
 * Predicates for an allocation without an owner or without a lease. They take the record's attribute bits instead of the cursor, because V8
 * would otherwise inline the record parser into each predicate.
 */
export const LACKS = {
  withoutOwner: (facts: number, hasVm: boolean) => (facts & OWNER) === 0 && !hasVm,
  withoutLease: (facts: number) => (facts & LEASE) === 0,
} as const;
export type Lack = keyof typeof LACKS;

/** The counts and name hashes of the allocations that begin in a span. They do not depend on the time or on the caller. */
export interface SurveyPart extends NamedSpan, Readonly<Record<Lack, number>> {
  readonly count: number;
}

/** A span of the network, with the cached result of reading it. */
interface Entry extends Span {
  /** Undefined if the span must be read. */
  part: SurveyPart | undefined;
  hasChanged: boolean;
}

/** Caches a summary of each network's allocations in parts, so that a check rereads only the parts that changed since the last check. */
export class Surveys {
  readonly #hashes: NameHashes;
  /** A WeakMap, so that a survey is freed together with its network. A split, merge, or move creates new network objects. */
  readonly #surveys = new WeakMap<Network, Survey>();

  constructor(hashes: NameHashes) {
    this.#hashes = hashes;
  }

  /** Whether a survey of the network is cached. */
  has(network: Network): boolean {
    return this.#surveys.has(network);
  }

  /**
   * Returns the parts of a network in order. They include every change before the call, and may include later ones. Several callers may
   * interleave, and each may stop at any step. After each step, the generator yields the units of work done.
   */
  partsOf(network: Network): Generator<number, SurveyPart[], void> {
    const known = this.#surveys.get(network);
    const survey = known ?? new Survey(network, this.#hashes);
    // Small networks are not cached: they are quick to read, and a site may have 100,000 of them.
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
  /** The CIDR and the DNS domain for which the entries were computed. If either changes, the whole network is reread. */
  #cidrText = '';
  #domain: string | undefined;

  constructor(network: Network, hashes: NameHashes) {
    this.#network = network;
    this.#hashes = hashes;
  }

  /** Marks the part that contains `offset` as changed. Call it when an allocation that begins there is added, replaced, or removed. */
  noteChange(offset: bigint): void {
    const entries = this.#entries;
    const entry = entries[bisect(entries, ({ last }) => last >= offset)] ?? entries.at(-1);
    if (entry) entry.hasChanged = true;
  }

  *parts(): Generator<number, SurveyPart[], void> {
    // Reread only the entries that have changed so far. Later changes wait for the next call, so this call ends even under constant writes.
    for (const entry of this.#entries) if (entry.hasChanged) entry.part = undefined;
    for (let at = this.#findUnread(0); at >= 0; at = this.#findUnread(at)) yield this.#readAround(at);
    return this.#entries.map(({ part }) => part as SurveyPart);
  }

  /** Returns the index of an entry that must be read, preferably at or after `from`, or -1 if there is none. */
  #findUnread(from: number): number {
    const { cidrText, settings, assignable } = this.#network;
    if (cidrText !== this.#cidrText || settings.meta?.domain !== this.#domain) {
      this.#cidrText = cidrText;
      this.#domain = settings.meta?.domain;
      this.#entries = [entryOf(assignable.space)];
    }
    const entries = this.#entries;
    for (let at = from; at < entries.length; at++) if (!entries[at]?.part) return at;
    return entries.findIndex(({ part }) => !part); // wrap around: a merge by any caller may have moved an unread entry before `from`
  }

  /** Reads an entry together with its small or unread neighbors, as far as one step gets. Returns the units of work done. */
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

  /** Reads a span and returns the entries that cover it. If the span is too large for one step, the last entry is left unread. */
  #read({ first, last }: Span): { read: Entry[]; work: number } {
    const network = this.#network;
    const read: Entry[] = [];
    let work = 0;
    const note = this.#hashes.noter(network);

    let count = 0;
    let withoutOwner = 0;
    let withoutLease = 0;
    const endAt = (end: bigint) => {
      const part = { network, first, last: end, hashes: this.#hashes.take(), count, withoutOwner, withoutLease };
      read.push(entryOf(part, part));
      first = end + 1n;
      count = 0;
      withoutOwner = 0;
      withoutLease = 0;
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

function entryOf({ first, last }: Span, part?: SurveyPart): Entry {
  return { first, last, part, hasChanged: false };
}
