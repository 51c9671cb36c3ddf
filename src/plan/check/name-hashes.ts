import type { Allocation } from '../../pool/allocation.ts';
import { factsOf, type Glance } from '../../pool/glance.ts';
import type { Network } from '../../pool/network.ts';
import { NUMBER_OF } from '../../pool/record-format.ts';

const HOSTNAME = factsOf('hostname');
const DOT = 0x2e;
const HAS_DOT = 0x100;
/** The bit by which letters of ASCII differ from their capitals. */
const CASE = 0x20;
/** Names whose allocations are looked at again if one of them is repeated. */
const PART = 1024;
/** 16 MiB for each of the two sets. */
const MOST_BITS = 2 ** 27;

/** Some names, and where their allocations are. */
interface Part {
  /** Two words for each name. */
  readonly hashes: Int32Array;
  length: number;
  readonly places: { readonly network: Network; readonly span: { first: bigint; last: bigint } }[];
}

/** The whole DNS name of a VM, in lower case; undefined: it has none. */
export function nameOf({ settings }: Network, { vm_id, attributes: { hostname } }: Allocation): string | undefined {
  if (hostname === undefined || vm_id === '') return undefined;
  const domain = settings.meta?.domain;
  return (domain === undefined || hostname.includes('.') ? hostname : `${hostname}.${domain}`).toLowerCase();
}

/** Finds the allocations whose DNS name may occur twice in a VRF, by hashes: 8 bytes for each name. */
export class NameHashes {
  readonly #seed: number;
  readonly #parts: Part[] = [];
  readonly #encoder = new TextEncoder();
  /** Of the name that was hashed last. */
  readonly #hash = new Int32Array(2);

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** Returns what notes the allocations of a network. Call that with all of them, in the order of their addresses. */
  noter(network: Network): (glance: Glance) => void {
    const [hash, hasName] = [this.#hash, this.#hasher(network)];
    let part: Part | undefined;
    return (glance) => {
      if (!hasName(glance)) return;
      if (!part || part.length === 2 * PART) part = this.#continue(network, glance.read().offset);
      part.hashes[part.length++] = hash[0] as number;
      part.hashes[part.length++] = hash[1] as number;
    };
  }

  /** The allocations whose hash was noted more than once, in order; between them, about how many names were looked at. */
  *repeated(): Generator<readonly [Network, Allocation] | number, void, void> {
    const words = Math.min(MOST_BITS / 32, 2 ** Math.ceil(Math.log2(PART * this.#parts.length + 1)));
    const [once, again] = [new Int32Array(words), new Int32Array(words)];
    for (const part of this.#parts) {
      setBits(part, once, again);
      yield PART;
    }
    // One name in thirty shares its bit with another one.
    const firstParts = new Map<number, Part>();
    const [repeated, parts] = [new Set<number>(), new Set<Part>()];
    for (const part of this.#parts) {
      for (const key of keysWithBit(part, again)) {
        const first = firstParts.get(key);
        if (first) {
          repeated.add(key);
          parts.add(first).add(part);
        } else firstParts.set(key, part);
      }
      yield PART;
    }
    for (const { network, span } of this.#parts.flatMap((part) => (parts.has(part) ? part.places : []))) {
      const hasName = this.#hasher(network);
      for (const step of network.sift((glance) => hasName(glance) && repeated.has(keyAt(this.#hash, 0)), span))
        yield typeof step === 'number' ? step : [network, step];
    }
  }

  /** The part for the names of a network from an offset on. */
  #continue(network: Network, first: bigint): Part {
    let part = this.#parts.at(-1);
    const before = part?.places.at(-1);
    if (before?.network === network) before.span.last = first - 1n;
    if (!part || part.length === 2 * PART)
      this.#parts.push((part = { hashes: new Int32Array(2 * PART), length: 0, places: [] }));
    part.places.push({ network, span: { first, last: network.assignable.space.last } });
    return part;
  }

  /** Returns what hashes the VRF and {@link nameOf}, if possible without a text, and tells whether there is a name. */
  #hasher(network: Network): (glance: Glance) => boolean {
    const hash = this.#hash;
    const encode = (text: string) => this.#encoder.encode(text.toLowerCase()).map((byte) => byte & 0x7f);
    const domain = network.settings.meta?.domain;
    const suffix = encode(domain === undefined ? '' : `.${domain}`);
    let seed = this.#seed;
    for (let at = 0; at < network.vrf.length; at++) seed = Math.imul(seed ^ network.vrf.charCodeAt(at), 0x01000193);
    const isAscii = (bytes: Uint8Array, from: number, until: number) => {
      hash[0] = hash[1] = seed;
      const kinds = mix(hash, bytes, from, until);
      if ((kinds & HAS_DOT) === 0) mix(hash, suffix, 0, suffix.length);
      return (kinds & 0x80) === 0;
    };
    return (glance) => {
      if ((glance.facts & HOSTNAME) === 0 || !glance.hasVm) return false;
      if (!glance.isWide && glance.scan(NUMBER_OF.hostname, isAscii) === true) return true;
      const name = encode(nameOf(network, glance.read()) ?? '');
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

/** Sets the bit of each hash in one set of 2^n bits, and in another one if it was set already. */
function setBits({ hashes, length }: Part, once: Int32Array, again: Int32Array): void {
  for (let at = 0; at < length; at += 2) {
    const hash = hashes[at] as number;
    const word = (hash >>> 5) & (once.length - 1);
    if ((once[word] as number) & (1 << hash)) (again[word] as number) |= 1 << hash;
    (once[word] as number) |= 1 << hash;
  }
}

function keysWithBit({ hashes, length }: Part, bits: Int32Array): number[] {
  const keys = [];
  for (let at = 0; at < length; at += 2) {
    const hash = hashes[at] as number;
    if ((bits[(hash >>> 5) & (bits.length - 1)] as number) & (1 << hash)) keys.push(keyAt(hashes, at));
  }
  return keys;
}

/** 52 bits of a hash, as one number. */
function keyAt(hashes: Int32Array, at: number): number {
  return ((hashes[at + 1] as number) >>> 12) * 2 ** 32 + ((hashes[at] as number) >>> 0);
}
