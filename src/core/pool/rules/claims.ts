import { type CommitRequirement, type EncodedAddress, INTACT, type Requirements, spanClaim } from '../../claim.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';
import { subnetsOf } from '../../../base/net/subnets.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { ownerKey } from '../allocation/allocation.ts';
import { AllocationIds } from '../allocation/allocation-id.ts';
import { Assignable } from '../space/assignable.ts';
import type { Span } from '../../../base/collections/span.ts';
import {
  claimSpanOf,
  containerOf,
  encodeClaimAddress,
  fixedMacsOf,
  freezeClaim,
  type LimitsOf,
  networksAspectOf,
  shapeOf,
} from './claim-keys.ts';
import { IDS, MACS, NETWORKS_KEY, OWNERS } from './claimed-pool.ts';
import { fixedIn, fixedMacAt } from '../decide/fixed-macs.ts';
import { findSameMac } from '../decide/mac.ts';
import { ipFieldsOf } from '../decide/release.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated, NetworkUpdated, PoolEvent } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import type { AddressSpace } from '../address-space.ts';
import { reshapeRequirements } from './reshape-claims.ts';
import { declaredPosition } from '../allocation/declaration.ts';
import { foldCapitals, storedOwner } from '../owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';

/** Derives the claims of a commit from its events; see {@link ../../claim.ts}. @param pool the state on which the commit was decided */
export function requirementsOf(pool: AddressSpace, events: readonly PoolEvent[], limitsOf?: LimitsOf): Requirements {
  const [first] = events;
  // A split, merge, or move is the only event here, because the gate refuses a commit that combines it with others.
  if (first?.type === 'networks_reshaped') return reshapeRequirements(pool, first, limitsOf);
  const draft = new Draft(pool, limitsOf);
  for (const event of events) draft.add(event);
  return { claims: draft.claims, changes: draft.changes ? [...draft.changes] : [] };
}

function isDeclared(event: PoolEvent): event is IpAllocated | IpUpdated | IpAdopted | IpReleased {
  return 'meta' in event && 'vm_id' in event && declaredPosition(event) !== undefined;
}

/** Returns the addresses that the event's owner has under a different spelling of its UUID, if any. */
function otherSpellingOf(network: Network, event: IpAllocated | IpAdopted): ReturnType<typeof ipFieldsOf> | undefined {
  const owner = storedOwner(network, { vm_id: event.vm_id, nic: event.nic });
  const allocation = owner.vm_id === event.vm_id ? undefined : network.byOwner(owner);
  return allocation && ipFieldsOf(network, allocation);
}

function addressesOf([first, last]: readonly [EncodedAddress, EncodedAddress]): Span {
  return { first: BigInt(first), last: BigInt(last) };
}

class Draft {
  readonly claims: CommitRequirement[] = [];
  changes: Set<string> | undefined;
  readonly #pool: AddressSpace;
  readonly #limitsOf: LimitsOf | undefined;
  readonly #same = new Set<string>();
  /** The networks that this commit adds. Events in them need almost no claims, because no other commit can refer to these networks yet. */
  #added: Set<string> | undefined;
  /**
   * The owner keys and IDs that this commit frees. It must not claim them as unused, because they are still in use when the claims are
   * tested.
   */
  #freed: Set<string> | undefined;
  /** The addresses that the commit itself releases. */
  readonly #released: (Span & { readonly network: string })[] = [];

  constructor(pool: AddressSpace, limitsOf?: LimitsOf) {
    this.#pool = pool;
    this.#limitsOf = limitsOf;
  }

  add(event: PoolEvent): void {
    if (event.type === 'time_told') return;
    const { network, vrf = DEFAULT_VRF } = event;
    if (event.type === 'ip_allocated' && this.#limitsOf) {
      for (const limit of this.#limitsOf({ id: network, vrf, actor: event.actor })) this.#change(limit);
    }

    if (event.type === 'network_added') {
      (this.#added ??= new Set()).add(network);
      this.#own(NETWORKS_KEY, network);
      this.#change(networksAspectOf(vrf));
      this.#keep(containerOf(network)); // IDs are unique across all VRFs
      (this.changes ??= new Set()).add(shapeOf(network));
      return;
    }
    if (this.#added?.has(network)) {
      if (event.type === 'ip_allocated') this.#own(IDS, event.id);
      return;
    }

    // Make concurrent declarations of one VM conflict. If they involve different networks, no other claim would.
    if (isDeclared(event)) this.#change(`vm/${foldVm(event.vm_id)}`);
    // Make concurrent links to one domain conflict, so that two VMs cannot both be linked to it.
    if ('linked_uuid' in event) this.#change(`vm/${event.linked_uuid}`);
    // Make concurrent adoptions under one VM ID conflict. Two domains could choose the same new ID, because it comes from the host names of
    // their addresses.
    if (event.type === 'ip_adopted' && 'linked_uuid' in event) this.#change(`vm/${foldVm(event.vm_id)}`);

    switch (event.type) {
      case 'ip_allocated':
        this.#allocate(event);
        return;
      case 'ip_updated':
        if (event.before?.mac !== undefined) this.#keep(fixedMacsOf(network));
        this.#requireIntact(event);
        this.#ownMac(event);
        return;
      case 'ip_adopted':
        this.#keep(fixedMacsOf(network));
        this.#requireIntact(event);
        this.#free(OWNERS + network, ownerKey(event.from));
        this.#ownOwner(event, this.#pool.find(network));
        this.#ownMac(event);
        return;
      case 'ip_released':
        this.#requireIntact(event);
        this.#free(OWNERS + network, ownerKey(event));
        this.#free(IDS, new AllocationIds().ofEvent(event));
        this.#released.push({ network, ...addressesOf(claimSpanOf(event)) });
        return;
      case 'cursor_moved':
        this.#keep(shapeOf(network));
        return;
      case 'ip_remembered':
        this.#keep(shapeOf(network));
        if (event.cooling_until !== undefined) this.claims.push(['clear', network, ...claimSpanOf(event)]);
        return;
      case 'reservation_added': {
        this.#change(shapeOf(network));
        const range = parseRange(event.range);
        const subnets = subnetsOf(this.#pool.find(network)?.settings.subnet_length, 0n);
        if (range) this.#freeze(network, subnets?.around(range) ?? range);
        return;
      }
      case 'reservation_removed':
        this.#change(shapeOf(network));
        return;
      case 'network_removed': {
        const cidr = this.#pool.find(network)?.cidr;
        this.#change(shapeOf(network));
        this.#change(networksAspectOf(vrf));
        if (cidr) {
          this.#free(NETWORKS_KEY, network);
          this.claims.push([
            'clear',
            network,
            encodeClaimAddress(cidr, cidr.base),
            encodeClaimAddress(cidr, lastAddress(cidr)),
          ]);
        } else {
          this.#own(NETWORKS_KEY, network); // an import records a network that was deleted elsewhere
        }
        return;
      }
      case 'network_updated':
        this.#update(event);
        return;
      case 'container_added':
        this.#own(NETWORKS_KEY, network);
        this.#changeContainer(network, vrf);
        return;
      case 'container_updated':
      case 'container_removed':
        this.#changeContainer(network, vrf);
    }
  }

  /** Claims a change of a container. It also changes the VRF's aspect, because containers limit which networks can be added. */
  #changeContainer(id: string, vrf: string): void {
    this.#change(networksAspectOf(vrf));
    this.#change(containerOf(id));
  }

  #allocate(event: IpAllocated): void {
    const { network } = event;
    const span = claimSpanOf(event);
    const [first, last] = span;
    const stored = this.#pool.find(network);
    const { max_addresses, max_prefixes } = stored?.settings ?? {};
    // If the network has a quota, concurrent allocations must conflict, so each counts as a change of the network's shape.
    if ((max_addresses ?? max_prefixes) === undefined) this.#keep(shapeOf(network));
    else this.#change(shapeOf(network));
    const offset = stored?.pools && stored.offsetOf(event.ip);
    const pool = offset === undefined ? undefined : stored?.pools?.at(offset)?.settings;
    if (pool?.max_addresses !== undefined) this.#change(`pool/${network}/${pool.name}`);
    // If this commit has released the address itself, the address is still allocated when the claims are tested, and `take` would fail.
    if (this.#releases(network, span)) this.claims.push(['clear', network, first, last]);
    else this.claims.push(spanClaim('take', network, span));
    this.#own(IDS, event.id);
    const owner = ownerKey(event);
    this.#ownOwner(event, event.requested ? stored : undefined);
    // Make concurrent allocations for this owner conflict, because another node may choose a different network for it at the same time.
    if (event.selected && owner !== undefined) this.#change(`selected/${foldCapitals(owner)}`);
    this.#ownMac(event);
  }

  #releases(network: string, span: readonly [EncodedAddress, EncodedAddress]): boolean {
    if (this.#released.length === 0) return false;
    const { first, last } = addressesOf(span);
    return this.#released.some((each) => each.network === network && each.first <= last && each.last >= first);
  }

  /**
   * Claims that the event's owner has no allocation yet. An import may contain the same UUID in both lower and upper case, and an `own`
   * claim would then fail because it ignores case. In that situation, claim instead that the allocation under the other spelling is
   * intact.
   *
   * @param network undefined if the event cannot come from such an import
   */
  #ownOwner(event: IpAllocated | IpAdopted, network: Network | undefined): void {
    const otherSpelling = network && otherSpellingOf(network, event);
    if (otherSpelling) this.#requireIntact({ network: event.network, ...otherSpelling });
    else this.#own(OWNERS + event.network, ownerKey(event));
  }

  /**
   * In a network with `unique_mac`, claims that no other VM has the event's MAC. If VMs already share that MAC, nothing is claimed, so that
   * they can keep it.
   */
  #ownMac(event: IpAllocated | IpUpdated | IpAdopted): void {
    const network = this.#pool.find(event.network);
    if (!network?.settings.unique_mac || event.mac === undefined || event.vm_id === '') return;
    if (!findSameMac(network, event)) this.#own(MACS + event.network, `${event.mac}\0${event.vm_id}`);
  }

  #own(space: string, key: string | undefined): void {
    if (key !== undefined && !this.#freed?.delete(`${space}\0${key}`)) this.claims.push(['own', space, key]);
  }

  #free(space: string, key: string | undefined): void {
    if (key !== undefined) (this.#freed ??= new Set()).add(`${space}\0${key}`);
  }

  #requireIntact(event: { readonly network: string; readonly ip: string; readonly end_ip?: string }): void {
    this.claims.push(spanClaim(INTACT, event.network, claimSpanOf(event)));
  }

  #update(event: NetworkUpdated): void {
    const network = this.#pool.find(event.network);
    if (!network) return;
    const { id, vrf, settings } = network;
    this.#change(shapeOf(id));

    for (const { first, mac } of fixedIn(network, event.meta)) {
      if (mac === fixedMacAt(network, first)) continue;
      this.#change(fixedMacsOf(id));
      this.#freeze(id, { first: network.origin + first, last: network.origin + first });
    }

    const cidr = (event.cidr === undefined ? undefined : parseCidr(event.cidr)) ?? network.cidr;
    const gateway = event.gateway === undefined ? network.gatewayText : (event.gateway ?? undefined);
    const isMoved = event.cidr !== undefined && event.cidr !== network.cidrText;
    const isReshaped = isMoved || gateway !== network.gatewayText || String(event.ranges) !== String(settings.ranges);
    // Removing an exclusion affects the whole VRF, because the exclusion may protect another network's on-link gateway.
    const losesExclusion = settings.excluded.some((range) => !event.excluded.includes(range));
    if (isReshaped || losesExclusion || event.name !== settings.name) this.#change(networksAspectOf(vrf));

    if (event.subnet_length !== settings.subnet_length) {
      this.#freeze(id, { first: network.cidr.base, last: lastAddress(network.cidr) });
    }
    if (isReshaped) {
      const value = gateway === undefined ? undefined : parseAddress(gateway)?.value;
      this.#freezeOutside(
        network,
        new Assignable(cidr, value, { ...event, excluded: [], meta: {} }, [], network.origin),
      );
    }
  }

  /**
   * Claims that the allocations are unchanged at all addresses that the network will no longer assign, so that a concurrent allocation
   * there conflicts.
   */
  #freezeOutside(network: Network, assignable: Assignable): void {
    const { base } = network.cidr;
    let next = base;
    for (const { first, last } of assignable.spans) {
      if (network.origin + first > next) this.#freeze(network.id, { first: next, last: network.origin + first - 1n });
      if (network.origin + last >= next) next = network.origin + last + 1n;
    }
    const end = lastAddress(network.cidr);
    if (next <= end) this.#freeze(network.id, { first: next, last: end });
  }

  #freeze(id: string, span: Span): void {
    const network = this.#pool.find(id);
    if (network) this.claims.push(freezeClaim(network, span));
  }

  #keep(aspect: string): void {
    if (this.#same.has(aspect)) return;
    this.#same.add(aspect);
    this.claims.push(['same', aspect]);
  }

  #change(aspect: string): void {
    this.#keep(aspect);
    (this.changes ??= new Set()).add(aspect);
  }
}
