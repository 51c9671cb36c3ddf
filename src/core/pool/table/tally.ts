import { attachedHostsOf } from '../allocation/attachment-hosts.ts';
import { Amount } from './amount.ts';
import type { Attributes } from '../events/events.ts';

/** The attributes by which allocations are totaled. */
const FACTS = ['host', 'allocated_by'] as const satisfies readonly (keyof Attributes)[];
export type TallyFact = (typeof FACTS)[number];

const NOTHING: Readonly<Amount> = new Amount();

/** The totals of allocations across all networks: for each VRF, each host, and each token with a quota. */
export class AllocationTally {
  readonly #amounts: Readonly<Record<TallyFact, Map<string, Amount>>> = { host: new Map(), allocated_by: new Map() };
  readonly #vrfs = new Map<string, Amount>();
  /** The number of CNI attachments on each host. */
  readonly #attachments = new Map<string, number>();
  readonly all = new Amount();

  /** @param size the allocation's number of addresses, negated when it is removed */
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

    if (!attributes.meta?.labels) return;
    for (const host of attachedHostsOf(attributes.meta)) {
      const count = this.attachmentsOn(host) + (size < 0n ? -1 : 1);
      if (count === 0) this.#attachments.delete(host);
      else this.#attachments.set(host, count);
    }
  }

  attachmentsOn(host: string): number {
    return this.#attachments.get(host) ?? 0;
  }

  /** Returns the total of a VRF, which the allocation tables of its networks update directly. */
  inVrf(vrf: string): Amount {
    let amount = this.#vrfs.get(vrf);
    if (!amount) this.#vrfs.set(vrf, (amount = new Amount()));
    return amount;
  }

  has(fact: TallyFact, name: string): boolean {
    return this.#amounts[fact].has(name);
  }

  namesOf(fact: TallyFact): Iterable<string> {
    return this.#amounts[fact].keys();
  }

  of(fact: TallyFact, name: string): Readonly<Amount> {
    return this.#amounts[fact].get(name) ?? NOTHING;
  }
}
