import { bisect } from '../../../base/collections/bisect.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { sortStepwise } from '../../../base/collections/stepwise-sort.ts';
import { type Address, parseAddress } from '../../../base/net/address.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { AGENTS } from '../../observed/agents.ts';
import type { Observation, ObservedAddress } from '../../observed/resource.ts';
import { isObservedIn } from '../../observed/routing-domain.ts';
import type { SightingOptions } from './options.ts';

/** The cost of indexing one address, in the units of {@link Steps}. */
const INDEX = 4;

type Report = Observation<ObservedAddress>;

interface Entry<T> extends Address {
  readonly observation: T;
  /** The first report from the same subnet of the same provider. Either both belong to a network's VRF, or neither does. */
  readonly peer: T;
}

/** Sorts reported addresses on first use, so that a pass over many networks reads the reports only once. */
export class ReportedAddresses<T extends Report = Report> {
  readonly #options: SightingOptions;
  readonly #list: () => Iterable<T>;
  #index: { readonly version: number; readonly sorted: readonly Entry<T>[] } | undefined;

  constructor(options: SightingOptions, list: () => Iterable<T>) {
    this.#options = options;
    this.#list = list;
  }

  /** Returns a lookup of the reports about a network's addresses. It does not follow later changes. */
  *lookup(): Steps<(network: Network) => Entry<T>[]> {
    const sorted = yield* this.#sorted();

    return (network) => {
      const { cidr, origin, assignable } = network;
      const from = (offset: bigint) =>
        bisect(sorted, (each) => compare(each, { family: cidr.family, value: origin + offset }) >= 0);
      const inCidr = sorted.slice(from(assignable.space.first), from(assignable.space.last + 1n));

      // Hundreds of VRFs may have the same CIDR, as the default networks of a cloud do.
      const peers = new Set(inCidr.map(({ peer }) => peer));
      for (const peer of peers) {
        const isHere =
          peer.provider === AGENTS ? peer.region === network.vrf : isObservedIn(this.#options, peer, network);
        if (!isHere) peers.delete(peer);
      }
      return inCidr.filter(({ peer }) => peers.has(peer));
    };
  }

  *#sorted(): Steps<readonly Entry<T>[]> {
    const { version } = this.#options.observed;
    if (this.#index?.version === version) return this.#index.sorted;

    const all: Entry<T>[] = [];
    const peers = new Map<string, T>();
    for (const observation of this.#list()) {
      const { provider, account, region, resource } = observation;
      const key = [provider, account, region, resource.network_account, resource.network, resource.subnet].join('\0');
      const peer = peers.getOrInsert(key, observation);

      const address = parseAddress(resource.ip);
      if (address) all.push({ family: address.family, value: address.value, observation, peer });
      yield INDEX;
    }

    this.#index = { version, sorted: yield* sortStepwise(all, compare) };
    return this.#index.sorted;
  }
}

function compare(a: Address, b: Address): number {
  return a.family - b.family || Number(a.value - b.value);
}
