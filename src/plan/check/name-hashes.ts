import { type HashList, isMostlyKnown, keyAt, RepeatedHashes } from '../../collections/repeated-hashes.ts';
import type { Span } from '../../collections/span.ts';
import type { Allocation } from '../../pool/allocation.ts';
import { factsOf, type RecordCursor } from '../../pool/table/record-cursor.ts';
import type { Network } from '../../pool/network.ts';
import { NUMBER_OF, WIDE } from '../../pool/table/record-format.ts';

const HOSTNAME = factsOf('hostname');
const DOT = 0x2e;
const HAS_DOT = 0x100;
/** The bit by which letters of ASCII differ from their capitals. */
const CASE = 0x20;
/** Names that can be noted before their hashes have to be taken. */
export const MAX_NOTED = 128;
/** Hashes that are compared in the time of a glance. */
const COMPARED = 8;
/** Searches that are remembered. Each may keep as many replaced hashes alive as it has compared. */
const MAX_VIEWS = 4;
/** With fewer spans, to begin anew takes a millisecond or two. */
const MIN_SPANS = 256;

/** The hashes of the names of the allocations that begin in a span. */
export interface NamedSpan extends Span {
  readonly network: Network;
  readonly hashes: HashList;
}

/** The whole DNS name of a VM, in lower case; undefined: it has none. */
export function nameOf({ settings }: Network, { vm_id, attributes: { hostname } }: Allocation): string | undefined {
  if (hostname === undefined || vm_id === '') return undefined;
  const domain = settings.meta?.domain;
  return (domain === undefined || hostname.includes('.') ? hostname : `${hostname}.${domain}`).toLowerCase();
}

/** A span without the rest of a range that begins before it. */
export function ownSpanOf(network: Network, { first, last }: Span): Span {
  const range = network.byOffset(first);
  return { first: range && range.offset < first ? range.last + 1n : first, last };
}

/** Finds the allocations whose DNS name may occur twice in a VRF, by hashes: 8 bytes for each name. */
export class NameHashes {
  readonly #seed: number;
  readonly #encoder = new TextEncoder();
  /** Of the name that was hashed last. */
  readonly #hash = new Int32Array(2);
  /** The hashes since the last {@link take}, and how many words of it they fill. */
  readonly #noted = new Int32Array(2 * MAX_NOTED);
  #length = 0;
  /** By view, the least recently used first. */
  readonly #searches = new Map<string, RepeatedHashes>();

  /** @param seed if it is secret, clients cannot choose names that collide */
  constructor(seed: number) {
    this.#seed = seed;
  }

  /** Returns what notes the name of an allocation of a network, for {@link take}. */
  noter(network: Network): (cursor: RecordCursor) => void {
    const [hash, hasName] = [this.#hash, this.#hasher(network)];
    return (cursor) => {
      if (!hasName(cursor)) return;
      this.#noted[this.#length++] = hash[0] as number;
      this.#noted[this.#length++] = hash[1] as number;
    };
  }

  /** The hashes that were noted since the previous call. */
  take(): HashList {
    const hashes = this.#noted.slice(0, this.#length);
    this.#length = 0;
    return hashes;
  }

  /**
   * The allocations whose hash occurs more than once in some spans, in order; between them, the work done, in glances.
   *
   * @param view the same for calls with mostly the same spans; only the speed depends on it
   * @param passing how many of the spans the next call will have anew, even if nothing changes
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
      for (const step of network.scan(isRepeated, ownSpanOf(network, span)))
        yield typeof step === 'number' ? step : [network, step];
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

  /** Returns what hashes the VRF and {@link nameOf}, if possible without a text, and tells whether there is a name. */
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
      const name = encode(nameOf(network, cursor.read()) ?? '');
      hash[0] = hash[1] = seed;
      mix(hash, name, 0, name.length);
      return true;
    };
  }
}

/** Continues two multiplicative hashes with letters in any case. @returns the union of the bytes, and {@link HAS_DOT} */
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
