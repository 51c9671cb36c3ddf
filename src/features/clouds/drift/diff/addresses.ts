import { type Address, parseAddress } from '../../../../base/net/address.ts';
import { DAY_MS } from '../../../../base/time-units.ts';
import { isSighted } from '../../../observed/agents.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import { findEffect } from '../../../observed/records/rules.ts';
import type { Observation, ObservedAddress } from '../../../observed/resource.ts';
import type { DesiredAllocation, DesiredBlock } from '../../../observed/desired.ts';
import { isUntouched } from './domain.ts';
import type { MappedDomain } from '../../../observed/routing-domain.ts';
import type { Difference, DiffInput, DiffSteps } from './drift.ts';

/** An allocated address is reported as unseen after this many days without use, unless a rule sets another number. */
const UNSEEN_DAYS = 7;

/** An address that is in use where the plan has no network. */
export interface Unplanned {
  readonly observation: Observation;
  readonly vrf: string;
  readonly address: Address;
}

/** The collected reports about one address or allocation of the plan. */
interface Use {
  /** The most informative report that contradicts the plan. */
  difference: Difference | undefined;
  /** Whether a report has the MAC of the allocation. */
  isOwnerSeen: boolean;
  /** When providers stopped reporting the address, in milliseconds since 1970. Infinity while a provider still reports it. */
  unseenSince: number;
}

/** Compares the addresses that are in use with the allocations of the plan. */
export class AddressDiff {
  readonly unplanned: Unplanned[] = [];
  readonly #input: DiffInput;
  /** The collected reports, by network ID and then by address. */
  readonly #uses = new Map<string, Map<string, Use>>();
  /** {@link Use.unseenSince} by address, for reports that name no network and so may concern any VRF. */
  readonly #loose = new Map<string, number>();
  /**
   * For each shared network, by ID: when the other accounts that use it last had their addresses listed completely. Only the oldest of
   * those times is kept, in milliseconds since 1970.
   */
  readonly #listedAt = new Map<string, number>();

  constructor(input: DiffInput) {
    this.#input = input;
  }

  /** Collects the addresses of a domain. @param isContested whether the domain overlaps another domain in its VRF */
  *collect(domain: MappedDomain, isContested: boolean): DiffSteps {
    if (domain.addresses.length === 0) return;

    const { desired, records } = this.#input;
    const links = new Map<string, ResourceLink>();
    const reserved = new Set<string | undefined>();
    for (const { key, resource, stale_since } of domain.subnets) {
      for (const link of records.linksOf(key)) links.set(link.block, link);
      if (stale_since === undefined) {
        for (const ip of [resource.gateway, ...(resource.reserved ?? [])]) reserved.add(ip);
      }
      yield;
    }

    const vrfs = domain.linkedVrfs.length > 1 ? domain.linkedVrfs : [];
    for (const observation of domain.addresses) {
      yield;
      const address = parseAddress(observation.resource.ip);
      if (!address) continue;
      if (domain.id === '') this.#noteLoose(observation);

      const moved = vrfs.map((vrf) => desired.findNetworkAt(address, vrf)).find((each) => each && links.has(each.id));
      const block = moved ?? (isUntouched(domain) ? undefined : desired.findNetworkAt(address, domain.vrf));
      const link = block && links.get(block.id);
      if (isContested && !link) continue;

      if (link && observation.account !== link.account) this.#noteListing(link, observation);
      const isReserved = reserved.has(observation.resource.ip);
      if (block) {
        this.#note(observation, address, block, link, isReserved);
      } else if (!isReserved && observation.stale_since === undefined) {
        this.unplanned.push({ observation, vrf: domain.vrf, address });
      }
    }
  }

  /** Yields the differences between the collected addresses and the plan. Call it after {@link collect} has run for every domain. */
  *compare(): DiffSteps {
    const { desired, records } = this.#input;
    yield* this.#collectWire();

    const shown = new Set<Use | undefined>();
    for (const declined of records.declined) {
      const block = desired.find(declined.block);
      const address = parseAddress(declined.address);
      if (!block || !address || !desired.isExcluded(block, address)) continue;

      const use = this.#uses.get(block.id)?.get(declined.address);
      const allocation = desired.findAllocation(block, address);
      const observation = use?.difference?.observation;
      const isOfProvider = ({ provider }: ResourceLink) => provider === declined.provider;
      const link = observation ? use.difference?.link : records.links.get(block.id)?.find(isOfProvider);
      const remedies = observation ? [] : (['release'] as const); // an address that is still in use must not be released
      if (!allocation) shown.add(use); // declining an allocated address does not end its conflict
      yield {
        kind: 'declined',
        vrf: block.vrf,
        subject: declined.address,
        remedies,
        observation,
        block,
        allocation,
        link,
        declined,
      };
    }

    const vms = this.#uses.size + records.links.size === 0 ? new Set<string>() : yield* this.#findVms();
    for (const uses of this.#uses.values()) {
      for (const use of uses.values()) yield shown.has(use) ? undefined : this.#finish(use, vms);
    }

    yield* this.#findUnseen(vms);
  }

  *#collectWire(): DiffSteps {
    const { desired, wire } = this.#input;
    for (const { observation, block, isDoubted, isOwnerSeen, vms } of wire?.findings() ?? []) {
      yield;
      const { ip: subject } = observation.resource;
      const address = parseAddress(subject);
      const allocation = address && desired.findAllocation(block, address);
      const use = this.#useOf(block, subject);
      use.isOwnerSeen ||= isOwnerSeen;
      const rival = use.difference?.isDoubted ? undefined : use.difference?.observation;
      if (isDoubted ? (allocation ?? rival) : rival && !tellsMore(observation, rival)) continue;
      const kind = allocation ? 'mac_mismatch' : 'in_use_but_free';
      const link = use.difference?.link;
      use.difference = {
        kind,
        vrf: block.vrf,
        subject,
        remedies: [],
        observation,
        block,
        allocation,
        link,
        isDoubted,
        vms,
      };
    }
  }

  #noteLoose({ resource: { ip }, stale_since = Infinity }: Observation<ObservedAddress>): void {
    this.#loose.set(ip, Math.max(stale_since, this.#loose.get(ip) ?? 0));
  }

  /**
   * Records when the addresses of another account that uses a shared network were last listed. That account's listings may fail while those
   * of the network's owner succeed, and its addresses must not look unused because of that.
   */
  #noteListing({ block }: ResourceLink, observation: Observation): void {
    if (observation.stale_since !== undefined) return;
    const at = this.#input.observed.listedAt(observation.provider, observation, 'address') ?? Infinity;
    this.#listedAt.set(block, Math.min(at, this.#listedAt.get(block) ?? at));
  }

  #note(
    observation: Observation<ObservedAddress>,
    address: Address,
    block: DesiredBlock,
    link: ResourceLink | undefined,
    isReserved: boolean,
  ): void {
    const { observed, desired } = this.#input;
    const { ip: subject, mac } = observation.resource;
    const allocation = desired.findAllocation(block, address);
    const use = this.#useOf(block, allocation?.ip ?? subject);
    use.unseenSince = Math.max(use.unseenSince, observation.stale_since ?? Infinity);
    if (observation.stale_since !== undefined || isReserved) return;
    if (allocation) {
      if (mac === allocation.mac) use.isOwnerSeen = true;
      if (mac === undefined || (allocation.mac ?? mac) === mac || allocation.isShared) return;
      if (observed.lastSeen(observation) < allocation.allocated_at) return; // the report is about the previous owner
    }
    if (use.difference?.observation && !tellsMore(observation, use.difference.observation)) return;
    const kind = allocation ? 'mac_mismatch' : 'in_use_but_free';
    use.difference = { kind, vrf: block.vrf, subject, remedies: [], observation, block, allocation, link };
  }

  #finish({ difference, isOwnerSeen }: Use, vms: ReadonlySet<string>): Difference | undefined {
    const address = difference && parseAddress(difference.subject);
    if (!difference?.block || !address) return undefined;
    const { desired } = this.#input;
    if (!difference.allocation) {
      // An agent's sighting is known to be newer than the release of the address, so it also counts during the cool-down.
      const isOpen =
        desired.isFree(difference.block, address) || (difference.observation && isSighted(difference.observation));
      return isOpen ? { ...difference, remedies: ['import', 'decline'] } : undefined;
    }
    // If the owner responds too, two machines are using the address, and the second machine must not adopt it.
    const adopt =
      !isOwnerSeen && mayAdopt(difference.allocation, difference.observation, vms) ? (['adopt'] as const) : [];
    return { ...difference, remedies: desired.isExcluded(difference.block, address) ? adopt : [...adopt, 'decline'] };
  }

  /**
   * Finds allocations that have not been seen for too long. Time is measured up to the last complete listing, so an unreachable provider
   * does not make addresses look unused.
   */
  *#findUnseen(vms: ReadonlySet<string>): DiffSteps {
    const { desired, records } = this.#input;
    if (records.links.size === 0) return;

    for (const block of desired.networks()) {
      yield;
      const watch = block.count === 0 ? undefined : this.#findWatch(block);
      if (!watch || watch.link.at > watch.latest) continue;

      const { link, latest } = watch;
      const uses = this.#uses.get(block.id);
      for (const allocation of desired.allocations(block)) {
        const { ip: subject, allocated_at } = allocation;
        const since = Math.max(
          link.at,
          allocated_at,
          uses?.get(subject)?.unseenSince ?? 0,
          this.#loose.get(subject) ?? 0,
          this.#input.wire?.lastSeen(block, subject) ?? 0,
        );
        // Skip shared allocations: providers never report ranges or prefixes, and seldom report an address that moves between VMs.
        const isUnseen = since <= latest && !allocation.isShared && !hasVm(vms, allocation);
        yield isUnseen
          ? { kind: 'unseen', vrf: block.vrf, subject, remedies: ['release'], block, allocation, link, since }
          : undefined;
      }
    }
  }

  /**
   * Returns the network's first link whose addresses have been listed completely, and the cutoff time: an address that was last seen at or
   * before `latest` counts as unseen.
   */
  #findWatch({ id }: DesiredBlock): { readonly link: ResourceLink; readonly latest: number } | undefined {
    const { observed, records } = this.#input;
    for (const link of records.links.get(id) ?? []) {
      const listedAt = observed.listedAt(link.provider, link, 'address');
      if (listedAt === undefined) continue;
      const days = findEffect(records.rules, 'unseen_days', observed.find(link.observation) ?? link, 'unseen');
      const oldest = Math.min(listedAt, this.#listedAt.get(id) ?? listedAt);
      return { link, latest: oldest - (days ?? UNSEEN_DAYS) * DAY_MS };
    }
    return undefined;
  }

  /** The ids and names of the VMs that exist, in lower case. */
  *#findVms(): DiffSteps<Set<string>> {
    const vms = new Set<string>();
    for (const { resource, stale_since } of this.#input.observed.all()) {
      if (resource.kind === 'vm' && stale_since === undefined) {
        vms.add(resource.id.toLowerCase()).add((resource.name ?? resource.id).toLowerCase());
      }
      yield;
    }
    return vms;
  }

  #useOf({ id }: DesiredBlock, ip: string): Use {
    const uses = this.#uses.getOrInsertComputed(id, () => new Map());
    return uses.getOrInsertComputed(ip, () => ({ difference: undefined, isOwnerSeen: false, unseenSince: 0 }));
  }
}

/** Whether a provider still reports the allocation's VM. If so, the address is not unseen, because a VM that is switched off keeps it. */
function hasVm(vms: ReadonlySet<string>, { vm_id }: DesiredAllocation): boolean {
  return vms.has(vm_id.toLowerCase());
}

/**
 * Whether an allocation may be changed to match a report. The record of a VM follows only a report about that VM, or a provider's word
 * that the address is now another VM's, if nothing suggests that the first VM still exists.
 */
function mayAdopt(allocation: DesiredAllocation, report: Observation | undefined, vms: ReadonlySet<string>): boolean {
  if (allocation.vm_id === '') return true;
  if (report?.resource.kind !== 'address' || isSighted(report)) return false;
  const { vm, hostname, source } = report.resource;
  if ([vm, hostname].some((name) => name?.toLowerCase() === allocation.vm_id.toLowerCase())) return true;
  return (vm !== undefined || source === 'interface') && allocation.host === undefined && !hasVm(vms, allocation);
}

/** Whether report `a` is more informative than `b`. A VM counts more than a MAC, and the key breaks ties so that order does not matter. */
function tellsMore(a: Observation, b: Observation): boolean {
  const rank = ({ resource }: Observation) => ('vm' in resource ? 2 : 0) + ('mac' in resource ? 1 : 0);
  return rank(a) === rank(b) ? a.key < b.key : rank(a) > rank(b);
}
