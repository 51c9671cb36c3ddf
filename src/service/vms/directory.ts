import { isOnHost } from '../../pool/decide/host.ts';
import { isSameHost } from '../../pool/normalize.ts';
import { formatListPosition } from '../allocations/list-position.ts';
import type { Listing } from '../allocations/listing.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import { isSameAllocation, type Vm, type VmFinder, vmNotFoundError, type VmReference } from './vm.ts';

/** A VM is listed if one of its allocations matches every member. */
interface VmFilter {
  /** ID, name, or CIDR. */
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  /** The VM runs there, or migrates there. */
  readonly host?: string | undefined;
  readonly hostname?: string | undefined;
  /** Only VMs after this position. */
  readonly after?: string | undefined;
}

interface ListedVm {
  readonly vm: Vm;
  readonly position: string;
}

interface VmDirectoryOptions {
  readonly finder: VmFinder;
  readonly listing: Listing;
  readonly transactions: Transactions;
}

/** The use cases that read VMs. */
export class VmDirectory {
  readonly #finder: VmFinder;
  readonly #listing: Listing;
  readonly #transactions: Transactions;

  constructor({ finder, listing, transactions }: VmDirectoryOptions) {
    this.#finder = finder;
    this.#listing = listing;
    this.#transactions = transactions;
  }

  /** @throws PoolError `allocation_not_found` */
  async get(scope: Scope, reference: VmReference): Promise<Vm> {
    await this.#transactions.latest();
    const allocations = this.#current(scope, reference);
    if (allocations.length === 0) throw vmNotFoundError(reference.vmId);
    return this.#finder.assemble(reference.vmId, allocations);
  }

  /**
   * VMs in the order of their first matching address, so that a page needs no sorting. They come in slices, between which other
   * requests are served.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async *list(scope: Scope, { host, ...filter }: VmFilter): AsyncGenerator<ListedVm[]> {
    const { vrf, hostname } = filter;
    const named =
      filter.network === undefined ? undefined : await this.#transactions.resolveNetwork(scope, filter.network, vrf);
    const matches = ({ network, allocation: { attributes } }: LocatedAllocation) =>
      (named ?? network).id === network.id &&
      (host === undefined || isOnHost(attributes, host)) &&
      (hostname === undefined || isSameHost(attributes.hostname, hostname));
    for await (const slice of this.#listing.list(scope, filter)) {
      yield slice.filter(matches).flatMap((located) => {
        const vmId = located.allocation.vm_id;
        const allocations = this.#current(scope, { vmId, vrf });
        const first = allocations.find(matches);
        if (!first || !isSameAllocation(first, located)) return [];
        return [{ vm: this.#finder.assemble(vmId, allocations), position: formatListPosition(located) }];
      });
    }
  }

  #current(scope: Scope, reference: VmReference): LocatedAllocation[] {
    const now = this.#transactions.now();
    const visible = this.#finder.visible(scope, reference);
    return visible.filter(({ allocation }) => (allocation.attributes.expires_at ?? Infinity) > now);
  }
}
