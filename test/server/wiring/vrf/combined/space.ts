import assert from 'node:assert/strict';
import { type Family, formatAddress } from '../../../../../src/base/net/address.ts';

/** A range of addresses, by their numbers in a {@link Space}. */
export interface Block {
  readonly first: number;
  readonly size: number;
}

export const SIZE = 32;
/** The whole space, its halves, and its quarters. */
export const BLOCKS: readonly Block[] = [32, 16, 8].flatMap((size) =>
  Array.from({ length: SIZE / size }, (_, index) => ({ first: index * size, size })),
);

export function numbersIn({ first, size }: Block): number[] {
  const numbers: number[] = [];
  for (let n = first; n < first + size; n++) numbers.push(n);
  return numbers;
}

export const has = ({ first, size }: Block, n: number) => n >= first && n < first + size;
export const overlap = (a: Block, b: Block) => has(a, b.first) || has(b, a.first);

/** The 32 addresses that a sequence uses in each VRF. The model knows them by their numbers. */
export class Space {
  readonly family: Family;
  readonly #bits: number;
  readonly #ips: readonly string[];

  constructor(family: Family) {
    this.family = family;
    this.#bits = family === 4 ? 32 : 128;
    const base = family === 4 ? 10n << 24n : 0xfdn << 120n;
    this.#ips = Array.from({ length: SIZE }, (_, n) => formatAddress(family, base + BigInt(n)));
  }

  ip(n: number): string {
    return this.#ips[n] ?? assert.fail(`${n} is outside the space`);
  }

  number(ip: string): number {
    const n = this.#ips.indexOf(ip);
    return n < 0 ? assert.fail(`${ip} is outside the space`) : n;
  }

  length(size: number): number {
    return this.#bits - Math.log2(size);
  }

  cidr({ first, size }: Block): string {
    return `${this.ip(first)}/${this.length(size)}`;
  }

  range({ first, size }: Block): string {
    return `${this.ip(first)}-${this.ip(first + size - 1)}`;
  }

  /** @param text an address, a range, or a CIDR */
  block(text: string): Block {
    const [address = '', length] = text.split('/');
    const [first = 0, last = first] = address.split('-').map((ip) => this.number(ip));
    return { first, size: length === undefined ? last - first + 1 : 2 ** (this.#bits - Number(length)) };
  }

  /** The addresses of an event, a tenure, or a row of an export. */
  blockOf({ ip, end_ip = ip }: { readonly ip: string; readonly end_ip?: string | undefined }): Block {
    const first = this.number(ip);
    return { first, size: this.number(end_ip) - first + 1 };
  }

  /** The addresses of a network that a host can have. IPv6 has no broadcast address. */
  hosts({ first, size }: Block): Block {
    return { first: first + 1, size: size - (this.family === 4 ? 2 : 1) };
  }
}
