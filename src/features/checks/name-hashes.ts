import {
  ENTRY_WORDS,
  type HashList,
  isMostlyKnown,
  keyAt,
  RepeatedHashes,
} from '../../base/collections/repeated-hashes.ts';
import type { Span } from '../../base/collections/span.ts';
import type { Allocation } from '../../core/pool/allocation/allocation.ts';
import { factMaskOf, type RecordCursor } from '../../core/pool/table/record-cursor.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { NUMBER_OF, WIDE } from '../../core/pool/table/record-format.ts';

const HOSTNAME = factMaskOf('hostname');
/** The number by which a cursor finds the VM's ID. */
const VM_ID = 0;
const DOT = 0x2e;
const HAS_DOT = 0x100;
/** The bit in which lowercase and uppercase ASCII letters differ. */
const CASE = 0x20;
/** The maximum number of names that can be hashed between two calls of {@link NameHashes.take}. */
export const MAX_NOTED = 128;
/** Comparing this many hashes counts as one unit of work for the time slicer. */
const COMPARED = 8;
/** The maximum number of cached searches. Each costs memory, because it may keep all the hashes that it compared, even outdated ones. */
const MAX_VIEWS = 4;
/** A search of fewer spans is not cached, because starting from scratch takes only a millisecond or two. */
const MIN_SPANS = 256;

/** The hashes of the names of the allocations that begin in a span. */
export interface NamedSpan extends Span {
  readonly network: Network;
  readonly hashes: HashList;
}

/** Returns the fully qualified DNS name of an allocation's VM in lower case, or undefined if it has no VM or no host name. */
export function dnsNameOf(
  { settings }: Network,
  { vm_id, attributes: { hostname } }: Pick<Allocation, 'vm_id' | 'attributes'>,
): string | undefined {
  if (hostname === undefined || vm_id === '') return undefined;
  const domain = settings.meta?.domain;
  return (domain === undefined || hostname.includes('.') ? hostname : `${hostname}.${domain}`).toLowerCase();
}

/** Trims the start of a span to exclude an allocated range that begins before the span. */
export function ownSpanOf(network: Network, { first, last }: Span): Span {
  const range = network.byOffset(first);
  return { first: range && range.offset < first ? range.last + 1n : first, last };
}

/** Finds the allocations whose DNS name may belong to several VMs of a VRF. It compares hashes, which take only 12 bytes for each name. */
export class NameHashes {
  readonly #seed: number;
  readonly #encoder = new TextEncoder();
  /** The hash of the most recent name. */
  readonly #hash = new Int32Array(2);
  /** The hashes collected since the last {@link take}. `#length` is the number of words in use. */
  readonly #noted = new Int32Array(ENTRY_WORDS * MAX_NOTED);
  #length = 0;
  /** The cached search of each view, least recently used first. */
  readonly #searches = new Map<string, RepeatedHashes>();

  /** @param seed should be secret, so that clients cannot choose names that collide */
  constructor(seed: number) {
    this.#seed = seed;
  }

  /** Returns a function that hashes the name of one of the network's allocations, and collects the hash for {@link take}. */
  noter(network: Network): (cursor: RecordCursor) => void {
    const hash = this.#hash;
    const hasName = this.#hasher(network);
    const hashId = (bytes: Uint8Array, from: number, until: number) => exactHashOf(this.#seed, bytes, from, until);
    return (cursor) => {
      if (!hasName(cursor)) return;
      this.#noted[this.#length++] = hash[0] as number;
      this.#noted[this.#length++] = hash[1] as number;
      this.#noted[this.#length++] = cursor.scan(VM_ID, hashId) ?? 0;
    };
  }

  /** Returns the hashes collected since the previous call. */
  take(): HashList {
    const hashes = this.#noted.slice(0, this.#length);
    this.#length = 0;
    return hashes;
  }

  /**
   * Yields, in order, the allocations whose hash several VMs have in the spans. In between, it yields the units of work done, so that
   * the caller can pause.
   *
   * @param view a cache key, which should be the same for calls with mostly the same spans; it affects only the speed
   * @param passing how many of the spans are rebuilt for every call, even if nothing changes; a cached search cannot reuse those
   */
  *repeated(
    spans: readonly NamedSpan[],
    view: string,
    passing: number,
  ): Generator<readonly [Network, Allocation] | number, void, void> {
    const isWorthKeeping = spans.length >= MIN_SPANS && isMostlyKnown(passing, spans.length);
    const search = this.#searchOf(view, isWorthKeeping).find(spans.map(({ hashes }) => hashes));
    let compared = search.next();
    for (; !compared.done; compared = search.next()) yield compared.value / COMPARED;
    const { keys, lists } = compared.value;
    for (const span of spans) {
      yield 1;
      if (!lists.has(span.hashes)) continue;
      const { network } = span;
      const hasName = this.#hasher(network);
      const isRepeated = (cursor: RecordCursor) => hasName(cursor) && keys.has(keyAt(this.#hash, 0));
      for (const step of network.scan(isRepeated, ownSpanOf(network, span))) {
        yield typeof step === 'number' ? step : [network, step];
      }
    }
  }

  #searchOf(view: string, isWorthKeeping: boolean): RepeatedHashes {
    const searches = this.#searches;
    const search = searches.get(view) ?? new RepeatedHashes();
    searches.delete(view);
    if (isWorthKeeping) searches.set(view, search);
    for (const old of [...searches.keys()].slice(0, -MAX_VIEWS)) searches.delete(old);
    return search;
  }

  /**
   * Returns a function that hashes a record's VRF and {@link dnsNameOf} into `#hash`, if possible without creating a string. The function
   * returns false if the record has no name.
   */
  #hasher(network: Network): (cursor: RecordCursor) => boolean {
    const hash = this.#hash;
    const encode = (text: string) => this.#encoder.encode(text.toLowerCase()).map((byte) => byte & 0x7f);
    const domain = network.settings.meta?.domain;
    const suffix = domain === undefined ? undefined : encode(`.${domain}`);
    let seed = this.#seed;
    for (let at = 0; at < network.vrf.length; at++) seed = Math.imul(seed ^ network.vrf.charCodeAt(at), 0x01000193);
    const isAscii = (bytes: Uint8Array, from: number, until: number) => {
      hash[0] = hash[1] = seed;
      const kinds = mix(hash, bytes, from, until);
      if (suffix && (kinds & HAS_DOT) === 0) mix(hash, suffix, 0, suffix.length);
      return (kinds & 0x80) === 0;
    };
    return (cursor) => {
      const { facts } = cursor;
      if ((facts & HOSTNAME) === 0 || !cursor.hasVm) return false;
      if ((facts & WIDE) === 0 && cursor.scan(NUMBER_OF.hostname, isAscii) === true) return true;
      const name = encode(dnsNameOf(network, cursor.read()) ?? '');
      hash[0] = hash[1] = seed;
      mix(hash, name, 0, name.length);
      return true;
    };
  }
}

/** Unlike names, the IDs of two VMs may differ only in case. */
function exactHashOf(seed: number, bytes: Uint8Array, from: number, until: number): number {
  let hash = seed;
  for (let at = from; at < until; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0xc2b2ae35);
    hash ^= hash >>> 15;
  }
  return hash;
}

/**
 * Feeds bytes into two multiplicative hashes, ignoring case.
 *
 * @returns the bitwise OR of the bytes, in which a dot counts as {@link HAS_DOT}
 */
function mix(hash: Int32Array, bytes: Uint8Array, from: number, until: number): number {
  let low = hash[0] as number;
  let high = hash[1] as number;
  let kinds = 0;
  for (let at = from; at < until; at++) {
    const byte = bytes[at] as number;
    kinds |= byte === DOT ? HAS_DOT : byte;
    low = Math.imul(low ^ (byte | CASE), 0x9e3779b1);
    low ^= low >>> 15;
    high = Math.imul(high ^ (byte | CASE), 0x85ebca6b);
    high ^= high >>> 13;
  }
  hash[0] = low;
  hash[1] = high;
  return kinds;
}
