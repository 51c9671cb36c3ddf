import { bisect } from '../../../base/collections/bisect.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { sortStepwise } from '../../../base/collections/stepwise-sort.ts';
import type { Observed } from '../../observed/observed.ts';
import { type Address, parseAddress } from '../../../base/net/address.ts';
import type { Network } from '../../../core/pool/network/network.ts';

/** The cost of parsing one address, in the units of {@link Steps}. */
const PARSE = 2;

/** Sorts the addresses that providers report on first use, so that listing many networks reads them only once. */
export class ReportedAddresses {
  readonly #observed: Observed;
  #index: { readonly version: number; readonly sorted: readonly Address[] } | undefined;

  constructor(observed: Observed) {
    this.#observed = observed;
  }

  /** Returns the offsets of the reported addresses that lie in a network's CIDR, whichever VRF they belong to. */
  *within({ cidr: { family }, origin, assignable: { space } }: Network): Steps<bigint[]> {
    const sorted = yield* this.#sorted();
    const from = (offset: bigint) => bisect(sorted, (each) => compare(each, { family, value: origin + offset }) >= 0);
    return sorted.slice(from(space.first), from(space.last + 1n)).map(({ value }) => value - origin);
  }

  *#sorted(): Steps<readonly Address[]> {
    const { version } = this.#observed;
    if (this.#index?.version === version) return this.#index.sorted;
    const all: Address[] = [];
    for (const { resource, stale_since } of this.#observed.all()) {
      const address = resource.kind === 'address' && stale_since === undefined ? parseAddress(resource.ip) : undefined;
      if (address) all.push(address);
      yield PARSE;
    }
    this.#index = { version, sorted: yield* sortStepwise(all, compare) };
    return this.#index.sorted;
  }
}

function compare(a: Address, b: Address): number {
  return a.family - b.family || Number(a.value - b.value);
}
