import { isTenantEvent } from '../../../core/access/tenant-table.ts';
import { type Address, parseAddress } from '../../../base/net/address.ts';
import { DnsDomains, dnsName, isInDomain, type NameSpace, type QualifiedNames } from '../../../base/net/host-name.ts';
import { reverseName } from '../../../base/net/reverse-name.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { ownerOf } from '../../../core/pool/allocation/allocation.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { networkIdsOf } from '../../../core/engine/commit/network-events.ts';
import type { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { ServedNetworks } from '../hosts/served.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { SyncedZone } from './zone.ts';

type AddressEvent = IpAllocated | IpUpdated | IpAdopted | IpReleased;

const ADDRESS_EVENTS: ReadonlySet<string> = new Set(['ip_allocated', 'ip_updated', 'ip_adopted', 'ip_released']);
/** The cost of processing an address, in steps of the time slicer. */
const STEPS = 100;
/** The cost of skipping one. */
const SKIP_STEPS = 10;

/** The names of an address, and the target of its PTR record. */
interface Published extends QualifiedNames {
  readonly ptr: string | undefined;
}

export interface NamesOptions {
  readonly pool: AddressSpace;
  readonly renumberings: RenumberingTable;
  readonly tenants: { nameOf(network: Network): string | undefined };
  readonly vrf: string;
  readonly zones: readonly Pick<SyncedZone, 'name' | 'claim' | 'add' | 'addAlias' | 'remove'>[];
  readonly slicer: TimeSlicer;
}

/** Follows the names of the addresses in one VRF, and tells each zone which records it should have. */
export class ZoneNames {
  readonly #options: NamesOptions;
  /** The zones, longest name first, so that a subzone takes precedence. */
  readonly #zones: NamesOptions['zones'];
  readonly #byAddress = new Map<string, Published>();
  #domains = new DnsDomains();
  #served: ServedNetworks;
  #events: AddressEvent[] = [];
  #needsScan = true;
  #settling: Promise<void> | undefined;

  constructor(options: NamesOptions) {
    this.#options = options;
    this.#zones = options.zones.toSorted((a, b) => b.name.length - a.name.length);
    this.#served = new ServedNetworks([], options.renumberings);
  }

  /** Queues events that have been applied. This is the only work that a commit does for DNS. */
  note(events: readonly DomainEvent[]): void {
    for (const event of events) {
      if (!ADDRESS_EVENTS.has(event.type)) {
        this.#needsScan ||= networkIdsOf(event).length > 0 || isTenantEvent(event);
      } else if (((event as AddressEvent).vrf ?? DEFAULT_VRF) === this.#options.vrf) {
        this.#events.push(event as AddressEvent);
      }
    }
  }

  /** Resolves when all queued events have reached the zones. Until then, a name that moves may be missing at both addresses. */
  async settle(): Promise<void> {
    while (this.#settling !== undefined || this.#needsScan || this.#events.length > 0) {
      await (this.#settling ??= this.#work().finally(() => (this.#settling = undefined)));
    }
  }

  /** The tenant whose network contains an address, if any. */
  tenantAt(ip: string): string | undefined {
    const network = this.#networkAt(ip);
    return network && this.#options.tenants.nameOf(network);
  }

  async #work(): Promise<void> {
    const { slicer } = this.#options;
    const addresses = this.#needsScan ? this.#all() : this.#changedBy(this.#events);
    this.#needsScan = false;
    this.#events = [];
    for (const ip of addresses) {
      if (ip !== undefined) this.#refresh(ip);
      if (slicer.isDue(ip === undefined ? SKIP_STEPS : STEPS)) await slicer.pause();
    }
  }

  /** Yields every address that has a name or should have one. It yields undefined for a skipped address, so that the caller can pause. */
  *#all(): Generator<string | undefined> {
    const { pool, vrf, renumberings } = this.#options;
    // oxlint-disable-next-line ippool/no-unfiltered-vrf -- there is no caller: the operator has chosen this VRF
    const networks = pool.inVrf(vrf);
    const named = networks.filter((network) => domainOf(network) !== undefined);
    this.#domains = new DnsDomains(named.map((network) => this.#nameSpaceOf(network)));
    for (const domain of this.#domains.all) this.#claim(domain);
    for (const { cidr } of named) {
      this.#claim(reverseName({ family: cidr.family, value: cidr.base }, cidr.prefixLength));
    }
    // `ServedNetworks` searches its list for every address, and needs only the networks in a renumbering here, so pass only those.
    this.#served = new ServedNetworks(
      networks.filter(({ id }) => renumberings.partners.has(id)),
      renumberings,
    );
    yield* this.#byAddress.keys();
    for (const network of networks) {
      for (const { offset, attributes } of network.allocations()) {
        yield (domainOf(network) ?? attributes.meta?.ptr) === undefined ? undefined : network.ipAt(offset);
      }
    }
  }

  /** Yields the address of each event. During a renumbering, it also yields the same owner's address in the other network. */
  *#changedBy(events: readonly AddressEvent[]): Generator<string> {
    for (const event of events) {
      yield event.ip;
      const network = this.#options.pool.find(event.network);
      const partner = network && this.#served.partnerOf(network);
      if (!partner) continue;
      for (const owner of event.type === 'ip_adopted' ? [event, event.from] : [event]) {
        const other = partner.byOwner(storedOwner(partner, ownerOf(owner)));
        if (other) yield partner.ipAt(other.offset);
      }
    }
  }

  #refresh(ip: string): void {
    const before = this.#byAddress.get(ip);
    const after = this.#publishedAt(ip);
    const address = !isSame(before, after) && parseAddress(ip);
    if (!address) return;
    if (before) this.#withdraw(ip, address, before);
    if (after) this.#publish(ip, address, after);
  }

  #withdraw(ip: string, address: Address, { name, aliases, ptr }: Published): void {
    const reverse = reverseName(address);
    this.#byAddress.delete(ip);
    for (const each of [name, ...aliases]) if (each !== undefined) this.#zoneOf(each)?.remove(each, ip);
    if (ptr !== undefined) this.#zoneOf(reverse)?.remove(reverse, ptr);
  }

  #publish(ip: string, address: Address, published: Published): void {
    const { name, aliases, ptr } = published;
    const type = address.family === 4 ? 'A' : 'AAAA';
    this.#byAddress.set(ip, published);
    if (name !== undefined) this.#zoneOf(name)?.add(name, type, ip);
    for (const alias of aliases) this.#zoneOf(alias)?.addAlias(alias, type, ip);
    if (ptr === undefined) return;
    const reverse = reverseName(address);
    const zone = this.#zoneOf(reverse);
    zone?.claim(); // A network without a domain has not claimed it.
    zone?.add(reverse, 'PTR', ptr);
  }

  /** Claims the zones that can contain names of a domain; see `SyncedZone.claim`. */
  #claim(domain: string): void {
    for (const zone of this.#zones) if (isInDomain(domain, zone.name) || isInDomain(zone.name, domain)) zone.claim();
  }

  #networkAt(ip: string): Network | undefined {
    // oxlint-disable-next-line ippool/no-unfiltered-lookup -- as above
    return this.#options.pool.networksAt(ip, this.#options.vrf)[0];
  }

  #publishedAt(ip: string): Published | undefined {
    const network = this.#networkAt(ip);
    const offset = network?.offsetOf(ip);
    const allocation = offset === undefined ? undefined : network?.byOffset(offset);
    const served = allocation && network && this.#served.addressOf(network, allocation);
    if (!served) return undefined;
    const given = dnsName(domainOf(network)) === undefined ? {} : served;
    const { name, aliases } = this.#domains.qualifyAll(given, this.#nameSpaceOf(network));
    const ptr = dnsName(allocation.attributes.meta?.ptr) ?? name;
    return ptr === undefined && aliases.length === 0 ? undefined : { name, aliases, ptr };
  }

  #nameSpaceOf(network: Network): NameSpace {
    return { domain: domainOf(network), realm: this.#options.tenants.nameOf(network) };
  }

  #zoneOf(name: string): NamesOptions['zones'][number] | undefined {
    return this.#zones.find((zone) => isInDomain(name, zone.name));
  }
}

function isSame(a: Published | undefined, b: Published | undefined): boolean {
  return a?.name === b?.name && a?.ptr === b?.ptr && a?.aliases.join() === b?.aliases.join();
}

function domainOf({ settings }: Network): string | undefined {
  return settings.meta?.domain;
}
