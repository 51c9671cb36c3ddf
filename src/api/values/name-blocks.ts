import { KeyedHash } from '../../base/collections/keyed-hash.ts';
import { hex32 } from '../../base/net/hex.ts';

/** Each aligned run of 64 addresses shares a block, because VMs that start together usually get adjacent addresses. */
const NEIGHBOR_BITS = 6n;
/** The maximum number of blocks in a network. It is prime, so that addresses at regular intervals are also spread over the blocks. */
const BLOCKS = 509n;

/** The host name and the aliases of an address, as a feed sends them. An address with neither has no entry in a block. */
export interface NamedAddress {
  readonly vrf: string;
  readonly ip: string;
  readonly name: string | null;
  readonly aliases?: readonly string[];
}

/** The DNS names of some addresses in one VRF. */
export class NameBlock {
  readonly vrf: string;
  readonly #names = new Map<string, NamedAddress>();
  #digest: string | undefined;

  constructor(vrf: string) {
    this.vrf = vrf;
  }

  /** The names in this block, keyed by address. */
  get names(): ReadonlyMap<string, NamedAddress> {
    return this.#names;
  }

  /** 16 hexadecimal digits that depend only on the VRF, the addresses, and their names. */
  get digest(): string {
    if (this.#digest === undefined) {
      const text = [this.vrf, ...Array.from(this.#names.values(), lineOf).sort()].join('\n');
      this.#digest = [1, 2].map((seed) => hex32(new KeyedHash(seed).of(text))).join('');
    }
    return this.#digest;
  }

  /** Whether {@link digest} is cached, so that reading it takes no time. */
  get hasDigest(): boolean {
    return this.#digest !== undefined;
  }

  /** Returns an entry without names if the block has none for the address. */
  get(ip: string): NamedAddress {
    return this.#names.get(ip) ?? { vrf: this.vrf, ip, name: null };
  }

  /** @returns whether the names have changed */
  set(ip: string, name: string | undefined, aliases?: readonly string[]): boolean {
    const entry = { vrf: this.vrf, ip, name: name ?? null };
    const former = this.get(ip);
    if (former.name === entry.name && former.aliases?.join() === aliases?.join()) return false;
    if (aliases) this.#names.set(ip, { ...entry, aliases });
    else if (name !== undefined) this.#names.set(ip, entry);
    else this.#names.delete(ip);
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

/**
 * Formats an entry for the digest. Aliases follow a tab, which no name contains. An entry without aliases has no tab, so that an agent that
 * does not support aliases still computes the same digest for a block without any.
 */
function lineOf({ ip, name, aliases }: NamedAddress): string {
  return `${ip} ${name ?? ''}${aliases ? `\t${aliases.join()}` : ''}`;
}
