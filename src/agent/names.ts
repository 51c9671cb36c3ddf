import { type NameBlock, NameBlocks } from '../api/name-blocks.ts';
import { parseAddress } from '../net/address.ts';
import { type Cidr, contains, parseCidr } from '../net/cidr.ts';
import type { Place } from './record.ts';

/** The DNS names of the networks that this host serves, in the same blocks as the service has them. */
export class Names {
  readonly #networks = new Map<string, { readonly vrf: string; readonly cidr: Cidr; readonly blocks: NameBlocks }>();

  constructor(networks: readonly { readonly vrf: string; readonly cidr: string }[], names: Iterable<[Place, string]>) {
    for (const { vrf, cidr: text } of networks) {
      const cidr = parseCidr(text);
      if (cidr) this.#networks.set(`${vrf} ${text}`, { vrf, cidr, blocks: new NameBlocks(vrf) });
    }
    for (const [place, name] of names) this.set(place, name);
  }

  get digests(): string[] {
    return this.#blocks.map(({ digest }) => digest);
  }

  *[Symbol.iterator](): Generator<[Place, string], void, void> {
    for (const { vrf, names } of this.#blocks) for (const [ip, name] of names) yield [{ vrf, ip }, name];
  }

  get(place: Place): string | undefined {
    return this.#blockOf(place)?.names.get(place.ip);
  }

  /** Ignores an address outside the networks. @returns whether the name has changed */
  set(place: Place, name: string | undefined): boolean {
    return this.#blockOf(place)?.set(place.ip, name) ?? false;
  }

  /** The addresses in all blocks that have none of these digests. */
  outside(digests: ReadonlySet<string>): Place[] {
    const others = this.#blocks.filter(({ digest }) => !digests.has(digest));
    return others.flatMap(({ vrf, names }) => Array.from(names.keys(), (ip) => ({ vrf, ip })));
  }

  get #blocks(): NameBlock[] {
    return [...this.#networks.values()].flatMap(({ blocks }) => blocks.all);
  }

  #blockOf(place: Place): NameBlock | undefined {
    const address = parseAddress(place.ip);
    if (!address) return undefined;
    for (const { vrf, cidr, blocks } of this.#networks.values())
      if (vrf === place.vrf && contains(cidr, address)) return blocks.blockOf(address.value);
    return undefined;
  }
}
