// Step 3: compares a list with the allocations that it covers. It changes nothing in the pool.
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import { addressesWithId, hostsOfVm } from '../engine/scope/vm-identity.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { guestIdOf, outlivesDomain } from '../pool/owner/link.ts';
import { MovedGuests } from './moved-guests.ts';
import { factKey, type ListFact, recordedPlaceOf } from './facts.ts';
import type { ReceivedList } from './list.ts';
import { skipTestOf } from './other-programs.ts';
import type { HostListRequest } from './request.ts';

/** The cost of comparing an allocation; see {@link TimeSlicer.isDue}. */
const READ = 12;

export class ListComparison {
  /** The allocations of the list's hosts whose VM is in no list. */
  missing: LocatedAllocation[] = [];
  /** The allocations that a complete list lacks, but that another host lists, and those of VMs that are recorded on another host too. */
  readonly spared: LocatedAllocation[] = [];
  /** The allocations that are marked as missing, but whose VM is listed again. */
  readonly back: LocatedAllocation[] = [];
  /** What the list says about the allocations for which it has no entry. */
  readonly facts: ListFact[] = [];
  /** The numbers of allocations that were compared, that name no host, and that another program releases. */
  checked = 0;
  withoutHost = 0;
  skipped = 0;
  /** The listed VMs that are recorded for a host other than the request's, and those hosts. */
  readonly elsewhere = { vms: new Set<string>(), hosts: new Set<string>() };
  /** If the request names no host: the hosts that were left out of the comparison, because the list has none of their VMs. */
  unlistedHosts: string[] = [];
  readonly #hostsOfListed = new Set<string>();
  readonly #hostsOfMissing = new Set<string>();
  readonly #list: ReceivedList;
  readonly #isSkipped: (allocation: Allocation) => boolean;
  /** The numbers of facts about the list's own host, and about others. They have separate limits, so that neither crowds out the other. */
  readonly #noted = { own: 0, other: 0 };

  private constructor(list: ReceivedList) {
    this.#list = list;
    this.#isSkipped = skipTestOf(list);
  }

  static async of(list: ReceivedList): Promise<ListComparison> {
    const { core, scope, request, memory } = list;
    const networks = list.network ? [list.network] : core.visibility.networks(scope, request.vrf);
    const comparison = new ListComparison(list);
    const slicer = new TimeSlicer();

    for (const network of networks) {
      if (slicer.isDue(READ)) await slicer.pause();
      for (const allocation of network.allocations()) {
        if (allocation.vm_id !== '') comparison.#add({ network, allocation });
        if (slicer.isDue(READ + (isOnListedHost(allocation, request) ? memory.size : 0))) await slicer.pause();
      }
    }

    // An empty list is refused as a whole.
    if (!request.hosts && !request.force && list.ids.size > 0) await comparison.#spareUnlistedHosts(slicer);
    await comparison.#spareVmsElsewhere(slicer);
    await comparison.#spareMovedGuests(slicer);
    return comparison;
  }

  /** A list without a host may have been made on one host, and then knows nothing about the others. */
  async #spareUnlistedHosts(slicer: TimeSlicer): Promise<void> {
    const { ids, vms, scope } = this.#list;
    const unlisted = this.#hostsOfMissing.difference(this.#hostsOfListed);

    // A host's listed VMs may all be in networks that were not compared.
    for (const id of ids) {
      if (unlisted.size === 0) return;
      for (const { allocation } of vms.of(scope, id)) unlisted.delete(allocation.attributes.host ?? '');
      if (slicer.isDue(READ)) await slicer.pause();
    }

    const missing = await slicer.filter(
      this.missing,
      ({ allocation }) => !unlisted.has(allocation.attributes.host ?? ''),
    );
    this.checked -= this.missing.length - missing.length;
    this.missing = missing;
    this.unlistedHosts = [...unlisted].sort();
  }

  /**
   * An address may have stayed behind when its VM moved: a floating one, one that the mover's token could not see, or one in the data of an
   * earlier release. The list knows nothing about the hosts that it does not cover, so it must not release a part of a VM that is there.
   */
  async #spareVmsElsewhere(slicer: TimeSlicer): Promise<void> {
    const { core, request, source } = this.#list;
    const unlisted = new Set(this.unlistedHosts);
    if (!request.hosts && unlisted.size === 0) return;

    const isUncovered = (host: string) => (request.hosts ? !request.hosts.has(host) : unlisted.has(host));
    // The guest uses its addresses whether or not the caller may see them.
    const site = { actor: '', requestId: '' };
    const verdicts = new Map<string, boolean>();
    const livesElsewhere = ({ network, allocation }: LocatedAllocation): boolean => {
      const realm = core.realms.keyOf(network);
      const key = `${realm} ${allocation.vm_id}`;
      const verdict =
        verdicts.get(key) ??
        addressesWithId(core, site, allocation.vm_id, source.at).some(
          (other) => core.realms.keyOf(other.network) === realm && [...hostsOfVm([other])].some(isUncovered),
        );
      verdicts.set(key, verdict);
      return verdict;
    };

    await this.#spareIf(slicer, livesElsewhere);
  }

  /** A loss may have erased a migration. The hook on the guest's new host reports that with its first call; see ../hook/migrations.ts. */
  async #spareMovedGuests(slicer: TimeSlicer): Promise<void> {
    const { core, scope, source } = this.#list;
    const guests = new MovedGuests(core.roster, scope, source.host);
    // A host that no hook has ever started a VM on may never call, and must not hold up the lists of the others.
    const isUnknown = guests.awaited.some(({ has_started }) => has_started);
    await this.#spareIf(slicer, (each) => guests.isOld(each) && (isUnknown || guests.hostOf(each) !== undefined));
  }

  async #spareIf(slicer: TimeSlicer, test: (located: LocatedAllocation) => boolean): Promise<void> {
    const missing: LocatedAllocation[] = [];
    await slicer.each(this.missing, (located) => (test(located) ? this.#spare(located) : missing.push(located)), READ);
    this.missing = missing;
  }

  #spare(located: LocatedAllocation): void {
    this.spared.push(located);
    if (located.allocation.attributes.missing_since !== undefined) this.back.push(located);
  }

  #add(located: LocatedAllocation): void {
    const { ids, request, source } = this.#list;
    const { allocation } = located;
    const { host } = allocation.attributes;
    const isListed = ids.has(foldVm(allocation.vm_id)) || ids.has(guestIdOf(allocation));
    if (isListed && host !== undefined) this.#hostsOfListed.add(host);
    if (!matchesFilters(allocation, request)) return;

    if (isListed) this.#note(located, 'exists');
    else if (request.isComplete && host === source.host && !this.#isSkipped(allocation)) this.#note(located, 'missing');
    if (!listMayChange(this.#list, allocation)) return;

    if (host === undefined) this.withoutHost++;
    if (isListed) this.#addListed(located);
    if (!isOnListedHost(allocation, request)) return;

    // Looking up every listed VM would slow down a list of the whole site.
    if ((request.isComplete || !isListed) && this.#isSkipped(allocation)) {
      this.skipped++;
    } else {
      this.checked++;
      if (!isListed) this.#addUnlisted(located);
    }
  }

  #addListed(located: LocatedAllocation): void {
    const { host, migrating_to, missing_since } = located.allocation.attributes;
    if (missing_since !== undefined) this.back.push(located);

    if (host === undefined || migrating_to !== undefined || this.#list.request.hosts?.has(host) !== false) return;
    this.elsewhere.vms.add(located.allocation.vm_id);
    this.elsewhere.hosts.add(host);
  }

  #addUnlisted(located: LocatedAllocation): void {
    const { request, source, memory } = this.#list;
    const { attributes } = located.allocation;
    if (request.isComplete && memory.isListedElsewhere(located, source.host)) {
      this.#spare(located);
      return;
    }

    this.missing.push(located);
    if (attributes.host !== undefined) this.#hostsOfMissing.add(attributes.host);
  }

  #note({ network, allocation }: LocatedAllocation, says: ListFact['says']): void {
    const { source, facts, memory } = this.#list;
    const place = recordedPlaceOf(allocation);
    if (source.host === '' || this.#noted[place === source.host ? 'own' : 'other']++ > memory.maxFacts) return;

    const { vm_id, offset } = allocation;
    const { id: networkId, vrf } = network;
    const ip = network.ipAt(offset);
    const key = factKey(vrf, ip, vm_id);
    if (!facts.has(key)) this.facts.push({ source, key, vm_id, ip, vrf, networkId, says, place, since: source.number });
  }
}

/** A host's token may change only the VMs of that host, and no address that a user has entered for one; see holds/vm-ownership.ts. */
export function listMayChange({ core, scope }: ReceivedList, { attributes }: Allocation): boolean {
  return (
    scope.host === undefined || (core.visibility.canSeeAllocation(scope, attributes) && !outlivesDomain(attributes))
  );
}

export function isOnListedHost(
  { attributes: { host, migrating_to } }: Allocation,
  { hosts }: HostListRequest,
): boolean {
  return !hosts || (host !== undefined && hosts.has(host) && migrating_to === undefined);
}

function matchesFilters({ vm_id, attributes }: Allocation, { vmIdPrefix = '', tag }: HostListRequest): boolean {
  if (tag !== undefined && !attributes.tags?.includes(tag)) return false;
  return vm_id.startsWith(vmIdPrefix);
}
