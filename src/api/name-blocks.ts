import { KeyedHash } from '../collections/keyed-hash.ts';
import { hex32 } from '../net/hex.ts';

/** 64 neighbors share a block, because VMs that start together usually get adjacent addresses. */
const NEIGHBOR_BITS = 6n;
/** The limit of blocks in a network. It is prime, so that addresses with a regular stride are spread too. */
const BLOCKS = 509n;

/** The DNS names of some addresses in one VRF. */
export class NameBlock {
  readonly vrf: string;
  readonly #names = new Map<string, string>();
  #digest: string | undefined;

  constructor(vrf: string) {
    this.vrf = vrf;
  }

  /** By address. */
  get names(): ReadonlyMap<string, string> {
    return this.#names;
  }

  /** 16 hexadecimal digits that depend only on the VRF, the addresses, and their names. */
  get digest(): string {
    if (this.#digest === undefined) {
      const text = [this.vrf, ...Array.from(this.#names, ([ip, name]) => `${ip} ${name}`).sort()].join('\n');
      this.#digest = [1, 2].map((seed) => hex32(new KeyedHash(seed).of(text))).join('');
    }
    return this.#digest;
  }

  /** Whether reading {@link digest} takes no time. */
  get hasDigest(): boolean {
    return this.#digest !== undefined;
  }

  /** @returns whether the name has changed */
  set(ip: string, name: string | undefined): boolean {
    if (this.#names.get(ip) === name) return false;
    if (name === undefined) this.#names.delete(ip);
    else this.#names.set(ip, name);
    this.#digest = undefined;
    return true;
  }
}

/**
 * The DNS names of one network, in blocks. The service and an agent divide them alike, and compare the digests of the blocks to find what
 * the agent lacks. A position in the history could not tell that, because positions repeat after a restore or a repair. If two releases
 * divide or hash differently, the agent merely gets all names.
 */
export class NameBlocks {
  readonly #vrf: string;
  readonly #blocks = new Map<number, NameBlock>();

  constructor(vrf: string) {
    this.#vrf = vrf;
  }

  /** The blocks that have names. */
  get all(): NameBlock[] {
    return [...this.#blocks.values()].filter(({ names }) => names.size > 0);
  }

  blockOf(address: bigint): NameBlock {
    const number = Number((address >> NEIGHBOR_BITS) % BLOCKS);
    let block = this.#blocks.get(number);
    if (!block) this.#blocks.set(number, (block = new NameBlock(this.#vrf)));
    return block;
  }
}
