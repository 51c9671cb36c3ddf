import { Amount } from './amount.ts';
import type { Attributes } from '../events.ts';

/** What allocations are counted by. */
const FACTS = ['host', 'allocated_by'] as const satisfies readonly (keyof Attributes)[];
export type TallyFact = (typeof FACTS)[number];

const NOTHING: Readonly<Amount> = new Amount();

/** How much of all networks is allocated in each VRF, on each host, and by each token with a quota. */
export class Tally {
  readonly #amounts: Readonly<Record<TallyFact, Map<string, Amount>>> = { host: new Map(), allocated_by: new Map() };
  readonly #vrfs = new Map<string, Amount>();
  readonly all = new Amount();

  /** @param size negative: the allocation ends */
  add(attributes: Attributes, size: bigint): void {
    this.all.add(attributes, size);
    for (const fact of FACTS) {
      const name = attributes[fact];
      if (name === undefined) continue;
      const amounts = this.#amounts[fact];
      const amount = amounts.get(name) ?? new Amount();
      amount.add(attributes, size);
      if (amount.addresses === 0n && amount.prefixes === 0n) amounts.delete(name);
      else amounts.set(name, amount);
    }
  }

  /** That of a VRF, which the tables of its networks maintain. */
  inVrf(vrf: string): Amount {
    let amount = this.#vrfs.get(vrf);
    if (!amount) this.#vrfs.set(vrf, (amount = new Amount()));
    return amount;
  }

  of(fact: TallyFact, name: string): Readonly<Amount> {
    return this.#amounts[fact].get(name) ?? NOTHING;
  }
}
