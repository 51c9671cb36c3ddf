import { Bitset } from './bitset.ts';
import type { Offsets } from './offsets.ts';

/** A set of offsets in a small space (at most 2^32), with one bit for each offset. */
export class DenseOffsets implements Offsets {
  readonly #bits: Bitset;
  readonly #low: bigint;
  readonly #end: bigint;

  constructor(low: bigint, size: bigint, bits = new Bitset(Number(size))) {
    this.#bits = bits;
    this.#low = low;
    this.#end = low + size;
  }

  copy(): DenseOffsets {
    return new DenseOffsets(this.#low, this.#end - this.#low, this.#bits.copy());
  }

  get count(): bigint {
    return BigInt(this.#bits.count);
  }

  has(offset: bigint): boolean {
    return this.#bits.has(this.#position(offset));
  }

  share(first: bigint, last: bigint): number {
    return this.#bits.countWithin(this.#position(first), this.#position(last)) / Number(last - first + 1n);
  }

  add(first: bigint, last: bigint): void {
    this.#bits.addRange(this.#position(first), this.#position(last));
  }

  /** Adds the members of another set that lie within this space. @returns false, with no change, if the sets' words are not aligned */
  addAligned(other: DenseOffsets): boolean {
    if ((other.#low - this.#low) % 32n !== 0n) return false;
    this.#bits.addShifted(other.#bits, this.#position(other.#low));
    return true;
  }

  delete(first: bigint, last: bigint): void {
    this.#bits.deleteRange(this.#position(first), this.#position(last));
  }

  next(from: bigint): bigint | undefined {
    const position = this.#bits.next(this.#position(from));
    return position === undefined ? undefined : this.#low + BigInt(position);
  }

  nextRun(from: bigint, count: bigint): bigint | undefined {
    const position = this.#bits.nextRun(this.#position(from), Number(count));
    return position === undefined ? undefined : this.#low + BigInt(position);
  }

  gap(from: bigint, until = this.#end): bigint {
    if (from < this.#low || from >= this.#end) return from;
    return this.#low + BigInt(this.#bits.nextAbsent(this.#position(from), this.#position(until)));
  }

  /** Converts an offset to a bit position. Far outside the space, the result is rounded but still out of bounds. */
  #position(offset: bigint): number {
    return Number(offset - this.#low);
  }
}
