import type { SearchTerms } from '../../../base/net/search-text.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import { canonicalHost } from '../../../base/net/host-name.ts';
import { isSameHost } from '../../../core/pool/owner/normalize.ts';
import type { HostTable } from '../host-state/table.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { formatListPosition } from '../../../core/allocations/list-position.ts';
import type { AllocationListing } from '../../../core/allocations/listing.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { findsAllocation } from '../../../core/engine/queries/allocation-search.ts';
import { isKnownAs, stemOf, storedNamesFor } from '../../../core/engine/queries/known-names.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import {
  formatSortKey,
  type Keyed,
  type SortDirection,
  type SortedPage,
  type SortKey,
  sortList,
} from '../../../core/engine/queries/sorted-list.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import { refuseRecord } from '../../../core/engine/wording/obstacles.ts';
import { SortedWindows, type VmSorting, WINDOW_SIZE } from './sorted-windows.ts';
import {
  addressesOfVm,
  isSameAllocation,
  type Vm,
  type VmFinder,
  vmHostFieldsOf,
  vmNotFoundError,
  type VmReference,
} from './vm.ts';
import { findGuests, onlyGuest } from './vmids.ts';
import type { VmOptions } from './options.ts';

/** A VM is listed if one of its allocations matches every field of the filter. */
interface VmFilter {
  /** ID, name, or CIDR. */
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  /** Only VMs that run on this host, or are migrating to it. */
  readonly host?: string | undefined;
  readonly hostname?: string | undefined;
  /** A DNS name of the VM, or its name in a hypervisor; see {@link isKnownAs}. */
  readonly name?: string | undefined;
  readonly search?: SearchTerms | undefined;
  /** Only VMs after this position. */
  readonly after?: string | undefined;
}

interface VmOrder extends SortedPage {
  /** The name of a VM is its host name, or else its ID. */
  readonly sort: 'name' | '-name' | 'host' | '-host';
}

/** All allocations of a VM, and the first that matches a filter. */
interface Match {
  readonly first: LocatedAllocation;
  readonly allocations: readonly LocatedAllocation[];
}

interface ListedVm {
  readonly vm: Vm;
  readonly position: string;
}

/**
 * To list each VM only once without remembering all of them, a listing looks the VM up at each of its addresses, and yields it at the
 * first. VMs with more than this many addresses are remembered instead, to avoid the repeated lookups.
 */
const FEW_ADDRESSES = 8;
/** How many VMs of a window are read in one turn of the event loop. */
const SLICE = 128;

/** The use cases that read VMs. */
export class VmDirectory {
  readonly #finder: VmFinder;
  readonly #hosts: HostTable;
  readonly #listing: AllocationListing;
  readonly #obstacles: Obstacles;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #windows: SortedWindows;

  constructor({ finder, hosts, listing, pool, obstacles, transactions, visibility }: VmOptions) {
    this.#finder = finder;
    this.#hosts = hosts;
    this.#listing = listing;
    this.#obstacles = obstacles;
    this.#transactions = transactions;
    this.#visibility = visibility;
    this.#windows = new SortedWindows(pool);
  }

  /** @throws PoolError `allocation_not_found` */
  async get(scope: Scope, reference: VmReference): Promise<Vm> {
    await this.#transactions.latest(scope);
    const allocations = this.#current(scope, reference);
    if (allocations.length === 0) throw vmNotFoundError(reference.vmId);
    return this.#assemble(reference.vmId, allocations);
  }

  /** As {@link get}, for a caller who will give the addresses to a guest. @throws PoolError also `agents_pending` */
  async getForGuest(scope: Scope, reference: VmReference): Promise<Vm> {
    const vm = await this.get(scope, reference);
    for (const address of addressesOfVm(vm)) refuseRecord(this.#obstacles, scope, address);
    return vm;
  }

  /** Finds a guest of Proxmox by its VMID. @throws PoolError `allocation_not_found`, and as {@link onlyGuest} */
  async getByVmid(scope: Scope, { vmId: number, vrf }: VmReference): Promise<Vm> {
    await this.#transactions.latest(scope);
    const allocationsOf = (vmId: string) => this.#current(scope, { vmId, vrf });
    const guest = onlyGuest(
      findGuests(this.#hosts, ({ vmid, vm_id }) => vmid === number && allocationsOf(vm_id).length > 0),
    );
    if (!guest) throw vmNotFoundError(number);
    return this.#assemble(guest.vm_id, allocationsOf(guest.vm_id));
  }

  /**
   * Lists VMs in the order of their first matching address, so that a page needs no sorting. They come in slices, between which other
   * requests are served.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async *list(scope: Scope, filter: VmFilter): AsyncGenerator<ListedVm[]> {
    for await (const slice of this.#matching(scope, filter)) {
      yield slice.map(({ first, allocations }) => ({
        vm: this.#assemble(first.allocation.vm_id, allocations),
        position: formatListPosition(first),
      }));
    }
  }

  /**
   * Lists VMs sorted by name or by host. Ordinary pages come from {@link SortedWindows}. A search and a very large page are seldom
   * repeated, so they read all matching VMs. So does a request with a join secret, because only the listing hides owners from it.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async *sorted(scope: Scope, filter: Omit<VmFilter, 'after'>, order: VmOrder): AsyncGenerator<ListedVm[]> {
    const { sort, limit = Infinity } = order;
    const isSearch = (filter.search ?? filter.name ?? filter.hostname) !== undefined;
    const slices =
      isSearch || limit >= WINDOW_SIZE || scope.join
        ? sortList(() => this.#keyed(scope, filter, sort, (match) => match), directionOf(sort), order)
        : this.#fromWindows(scope, filter, order);
    for await (const found of slices) {
      yield found.map(({ key, entry: { first, allocations } }) => ({
        vm: this.#assemble(first.allocation.vm_id, allocations),
        position: formatSortKey(key),
      }));
    }
  }

  /** Lists the addresses that store a full DNS name, or its first label, as one of their names. @param name in lower case */
  addressesNamed(scope: Scope, name: string, vrf: string): AsyncGenerator<LocatedAllocation[]> {
    const [label = ''] = name.split('.', 1);
    return this.#listing.list(scope, { vrf, names: [canonicalHost(name), label], text: label });
  }

  /** Returns the VMID of the Proxmox guest that has an allocation. */
  vmidOf({ allocation }: LocatedAllocation): string | undefined {
    const { host } = allocation.attributes;
    return host === undefined ? undefined : this.#hosts.inventories.get(host)?.guestWith(guestIdOf(allocation))?.vmid;
  }

  #assemble(vmId: string, allocations: readonly LocatedAllocation[]): Vm {
    const vm = this.#finder.assemble(vmId, allocations);
    const vmid = allocations.map((each) => this.vmidOf(each)).find((each) => each !== undefined);
    return vmid === undefined ? vm : { ...vm, vmid };
  }

  async *#fromWindows(scope: Scope, filter: VmFilter, { sort, after }: VmOrder): AsyncGenerator<Keyed<Match>[]> {
    const { vrf, host } = filter;
    const named = await this.#namedNetwork(scope, filter);
    const matchOf = (vmId: string): Match | undefined => {
      const allocations = this.#current(scope, { vmId, vrf });
      const first = allocations.find((located) => isAt(located, named, host));
      return first?.allocation.vm_id === vmId ? { first, allocations } : undefined;
    };

    // Include the visible networks in the query that identifies a window, because a VM's name or host may come from any of them.
    const visible = this.#visibility.ordered(scope, vrf).map(({ sequence }) => sequence);
    const sorting: VmSorting = {
      query: JSON.stringify([sort, host, named?.id, scope.host, vrf, visible]),
      direction: directionOf(sort),
      all: () => this.#keyed(scope, filter, sort, ({ first }) => first.allocation.vm_id),
      keysOf: (vmId) => {
        const ids = new Set([vmId, ...this.#current(scope, { vmId, vrf }).map(({ allocation }) => allocation.vm_id)]);
        return [...ids].map((id) => {
          const match = matchOf(id);
          return [id, match && keyOf(match, sort)];
        });
      },
    };

    const slicer = new TimeSlicer(scope.isAbandoned);
    let last = after;
    do {
      const { vms, end } = await this.#windows.after(sorting, last);
      for (let start = 0; start < vms.length; start += SLICE) {
        if (start > 0) await slicer.pause();
        yield vms.slice(start, start + SLICE).flatMap(({ key, entry: vmId }) => {
          const entry = matchOf(vmId); // Check again: the window does not notice an expired lease until it is released.
          return entry ? [{ key, entry }] : [];
        });
      }
      last = end;
    } while (last);
  }

  async *#keyed<Entry>(
    scope: Scope,
    filter: VmFilter,
    sort: VmOrder['sort'],
    entryOf: (match: Match) => Entry,
  ): AsyncGenerator<Keyed<Entry>[]> {
    for await (const slice of this.#matching(scope, filter)) {
      yield slice.map((match) => ({ key: keyOf(match, sort), entry: entryOf(match) }));
    }
  }

  async #namedNetwork(scope: Scope, { network, vrf }: VmFilter): Promise<Network | undefined> {
    return network === undefined ? undefined : this.#transactions.resolveNetwork(scope, network, vrf);
  }

  /** Yields each matching VM once, at its first matching address. */
  async *#matching(scope: Scope, { name, ...filter }: VmFilter): AsyncGenerator<Match[]> {
    const { vrf, host, hostname, search } = filter;
    const named = await this.#namedNetwork(scope, filter);
    const lookup = name === undefined ? undefined : storedNamesFor(name, this.#visibility.ordered(scope, vrf));
    const names = lookup && (await new TimeSlicer(scope.isAbandoned).run(lookup));

    const matches = ({ network, allocation }: LocatedAllocation) =>
      isAt({ network, allocation }, named, host) &&
      (hostname === undefined || isSameHost(allocation.attributes.hostname, hostname)) &&
      (name === undefined || isKnownAs({ network, allocation }, name)) &&
      (!search || findsAllocation(search, { network, allocation }));

    const large = new Set<string>(); // VMs with many addresses that were already listed, on this page or an earlier one
    for await (const slice of this.#listing.list(scope, { ...filter, text: name && stemOf(name), names })) {
      const found: Match[] = [];
      for (const located of slice) {
        const vmId = located.allocation.vm_id;
        if (vmId === '' || large.has(vmId) || !matches(located)) continue;
        const allocations = this.#current(scope, { vmId, vrf });
        if (allocations.length > FEW_ADDRESSES) large.add(vmId);
        const first = allocations.find(matches);
        if (first && isSameAllocation(first, located)) found.push({ first: located, allocations });
      }
      yield found;
    }
  }

  #current(scope: Scope, reference: VmReference): LocatedAllocation[] {
    const now = this.#transactions.now();
    const visible = this.#finder.visible(scope, reference);
    return visible.filter(({ allocation }) => (allocation.attributes.expires_at ?? Infinity) > now);
  }
}

/** Whether an allocation is in a network and on a host. Undefined stands for any. */
function isAt(
  { network, allocation }: LocatedAllocation,
  named: Network | undefined,
  host: string | undefined,
): boolean {
  return (named ?? network).id === network.id && (host === undefined || isOnHost(allocation.attributes, host));
}

function directionOf(sort: VmOrder['sort']): SortDirection {
  return sort.startsWith('-') ? 'descending' : 'ascending';
}

function keyOf({ first, allocations }: Match, sort: VmOrder['sort']): SortKey {
  const id = first.allocation.vm_id;
  const { hostname = id, host = '' } = vmHostFieldsOf(allocations);
  return sort.endsWith('name') ? [hostname, id] : [host, `${hostname} ${id}`];
}
