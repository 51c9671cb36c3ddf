import { type NameBlock, NameBlocks, type NamedAddress } from '../../../api/values/name-blocks.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, parseCidr } from '../../../base/net/cidr.ts';
import { DnsDomains } from '../../../base/net/host-name.ts';
import { addressKeyOf, type VrfAddress } from './record.ts';
import type { SavedNetworks } from './state-folder.ts';

type SavedNames = Pick<SavedNetworks, 'names' | 'aliased'>;

export interface NamedNetwork {
  readonly vrf: string;
  readonly cidr: string;
  readonly domain?: string | undefined;
}

/** The DNS names of the networks that this host serves, divided into the same blocks as in the service. */
export class ServedNames {
  readonly #networks = new Map<
    string,
    Omit<NamedNetwork, 'cidr'> & { readonly cidr: Cidr; readonly blocks: NameBlocks }
  >();

  constructor(networks: readonly NamedNetwork[], names: Iterable<NamedAddress>) {
    for (const { vrf, cidr: text, domain } of networks) {
      const cidr = parseCidr(text);
      if (cidr) this.#networks.set(`${vrf} ${text}`, { vrf, cidr, domain, blocks: new NameBlocks(vrf) });
    }
    for (const each of names) this.set(each);
  }

  get digests(): string[] {
    return this.#blocks.map(({ digest }) => digest);
  }

  *[Symbol.iterator](): Generator<NamedAddress, void, void> {
    for (const { names } of this.#blocks) yield* names.values();
  }

  get(place: VrfAddress): NamedAddress | undefined {
    return this.#blockOf(place)?.names.get(place.ip);
  }

  /** Returns the addresses that have the DNS name which a host name would get in one of some networks of a VRF. */
  holdersOf(hostname: string, vrf: string, networks: readonly Pick<NamedNetwork, 'domain'>[]): string[] {
    const domains = new DnsDomains();
    const wanted = networks.flatMap(({ domain }) => domains.qualify(hostname, { domain }) ?? []);
    const [label = ''] = hostname.toLowerCase().split('.');
    const holders: string[] = [];
    for (const { domain, blocks } of [...this.#networks.values()].filter((each) => each.vrf === vrf)) {
      for (const { ip, name } of blocks.all.flatMap(({ names }) => [...names.values()])) {
        if (name?.toLowerCase().startsWith(label) && wanted.includes(domains.qualify(name, { domain }) ?? '')) {
          holders.push(ip);
        }
      }
    }
    return holders;
  }

  /** Sets the names of an address, unless it is outside the networks. @returns whether they have changed */
  set(address: NamedAddress): boolean {
    return this.#blockOf(address)?.set(address.ip, address.name ?? undefined, address.aliases) ?? false;
  }

  /** Returns the names in the format of the state folder. */
  toSaved(): SavedNames {
    const all = [...this];
    return {
      names: all.flatMap((each) => (each.name === null ? [] : [[addressKeyOf(each), each.name] as const])),
      aliased: all.filter(({ aliases }) => aliases),
    };
  }

  /** Returns the named addresses of all blocks whose digest is not among these. */
  outside(digests: ReadonlySet<string>): VrfAddress[] {
    const others = this.#blocks.filter(({ digest }) => !digests.has(digest));
    return others.flatMap(({ vrf, names }) => Array.from(names.keys(), (ip) => ({ vrf, ip })));
  }

  get #blocks(): NameBlock[] {
    return [...this.#networks.values()].flatMap(({ blocks }) => blocks.all);
  }

  #blockOf(place: VrfAddress): NameBlock | undefined {
    const address = parseAddress(place.ip);
    if (!address) return undefined;
    for (const { vrf, cidr, blocks } of this.#networks.values()) {
      if (vrf === place.vrf && contains(cidr, address)) return blocks.blockOf(address.value);
    }
    return undefined;
  }
}
