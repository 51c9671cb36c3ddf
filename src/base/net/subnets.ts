import type { Range } from './range.ts';

/** Offsets from the origin of a network, inclusive. With the origin 0, they are addresses. */
type Span = Pick<Range, 'first' | 'last'>;

/** The prefix lengths that a VM's subnet may have. */
export const SUBNET_LENGTHS = { shortest: 24, longest: 31 } as const;

/**
 * Divides an IPv4 network with `subnet_length` into one subnet for each VM.
 *
 *     /30   network  gateway  VM  broadcast
 *     /29   network  gateway  VM  unused …  broadcast
 *     /31   gateway  VM
 *
 * An allocation is only the VM's address, and stands for its whole subnet, because no other address in it is ever assignable. So events,
 * stores, and everything that looks up an address treat it like any other allocation.
 */
export class Subnets {
  readonly length: number;
  /** The number of addresses in each subnet. */
  readonly size: bigint;
  readonly #origin: bigint;
  /** The position of the VM's address in its subnet. */
  readonly #position: bigint;

  /** @param origin the address of offset 0 */
  constructor(length: number, origin: bigint) {
    this.length = length;
    this.size = 1n << BigInt(32 - length);
    this.#origin = origin;
    this.#position = length === 31 ? 1n : 2n;
  }

  /** The first offset of the subnet that includes an offset. */
  startAt(offset: bigint): bigint {
    return offset - ((this.#origin + offset) & (this.size - 1n));
  }

  /** The VM's offset in the subnet that includes an offset. */
  vmAt(offset: bigint): bigint {
    return this.startAt(offset) + this.#position;
  }

  /** The gateway's offset in the subnet that includes an offset. */
  gatewayAt(offset: bigint): bigint {
    return this.vmAt(offset) - 1n;
  }

  /** The first VM offset at or after `from`. */
  nextVm(from: bigint): bigint {
    return this.vmAt(from - this.#position + this.size - 1n);
  }

  /** Whether a span is exactly the address of one VM. */
  isVm({ first, last }: Span): boolean {
    return first === last && first === this.vmAt(first);
  }

  /** The number of VMs' addresses in a span. */
  countIn({ first, last }: Span): bigint {
    return (this.nextVm(last + 1n) - this.nextVm(first)) / this.size;
  }

  /** Extends a span to all subnets that it touches. */
  around<S extends Span>(span: S): S {
    return { ...span, first: this.startAt(span.first), last: this.startAt(span.last) + this.size - 1n };
  }

  /** Reduces a span to the subnets that lie entirely inside it. The list is empty if there are none. */
  inside({ first, last }: Span): Span[] {
    const span = { first: this.startAt(first + this.size - 1n), last: this.startAt(last + 1n) - 1n };
    return span.first <= span.last ? [span] : [];
  }
}

/** Returns undefined for an ordinary network, which has no subnet length. @param origin the address of offset 0 */
export function subnetsOf(length: number | undefined, origin: bigint): Subnets | undefined {
  return length === undefined ? undefined : new Subnets(length, origin);
}
