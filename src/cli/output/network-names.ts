// The API refers to a network by its ID or CIDR. On a terminal, people read its name and VLAN instead.
import { shellWord } from '../../base/shell-quote.ts';
import type { Client, Network } from '../../client/client.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { fullTitleOf, networkTitleOf } from '../../api/wording/network-title.ts';

type Known = Pick<Network, 'id' | 'name' | 'vlan' | 'cidr' | 'vrf'>;

/** Matches a generated ID, unless it is part of a path, a host name, or another ID such as `resize:net-56l6vyoo`. */
const NETWORK_ID = /(?<![\w/:.-])net-[\w-]+(?![\w/-]|[.:]\w)/;

/** A larger site keeps its IDs and CIDRs: loading it would slow every command, and a part of it cannot show that a name is unique. */
const MAX_NAMED = 2000;

export function hasNetworkId(text: string): boolean {
  return NETWORK_ID.test(text);
}

export class NetworkNamer {
  readonly #byId: ReadonlyMap<string, Known>;
  /** The number of networks with each name. Names are unique only within a VRF. */
  readonly #uses = new Map<string, number>();
  readonly #typed: readonly unknown[];

  /** @param typed the arguments of the command, which a message may quote */
  constructor(networks: readonly Known[], typed: readonly unknown[] = []) {
    this.#byId = new Map(networks.map((network) => [network.id, network]));
    for (const { name } of networks) this.#uses.set(name, (this.#uses.get(name) ?? 0) + 1);
    this.#typed = typed;
  }

  /** Knows no names if the request fails, because a command must not fail for the sake of a name. */
  static async load(client: Client | undefined, typed?: readonly unknown[]): Promise<NetworkNamer> {
    const page = await client?.networks.page({ limit: MAX_NAMED }).catch(() => undefined);
    return new NetworkNamer(page && page.next === undefined ? page.rows : [], typed);
  }

  find(id: string): Known | undefined {
    return this.#byId.get(id);
  }

  /** @param fallback the text for a network that is deleted, or hidden from this token */
  describe(id: string, fallback = id): string {
    const network = this.find(id);
    if (!network) return fallback;
    const needsVrf = network.vrf !== DEFAULT_VRF && (network.name === '' || this.#uses.get(network.name) !== 1);
    return `${fullTitleOf(network)}${needsVrf ? ` in ${network.vrf}` : ''}`;
  }

  /** Like {@link describe}, for a table that has a column for the CIDR. */
  title(id: string, fallback = id): string {
    const network = this.find(id);
    return network ? networkTitleOf(network) : fallback;
  }

  /** Replaces the IDs in a message. It may advise a command, so an ID stays unless the name would find the same network. */
  inMessage(message: string): string {
    const text = message.replaceAll(/\b(net-[\w-]+) \((\S+)\)/g, (both, id: string, name: string) =>
      this.#nameFor(id) === name ? id : both,
    );
    const words = text.split(/\.?(?:[^\w.-]+|$)/);
    return text.replaceAll(new RegExp(NETWORK_ID, 'g'), (id) => {
      const name = this.#nameFor(id);
      // A message with both tells them apart: "The name lab is already used by network net-56l6vyoo".
      return words.includes(name) ? id : name;
    });
  }

  #nameFor(id: string): string {
    const name = this.find(id)?.name;
    return name && this.#uses.get(name) === 1 && shellWord(name) === name && !this.#typed.includes(id) ? name : id;
  }
}
