import { isTenantEvent } from '../access/tenant-table.ts';
import { type Address, parseAddress } from '../net/address.ts';
import { Domains, isInDomain, type NameSpace } from '../net/host-name.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import type { RenumberingTable } from '../plan/renumbering/table.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { ownerOf } from '../pool/allocation.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated } from '../pool/events.ts';
import type { Network } from '../pool/network.ts';
import { storedOwner } from '../pool/normalize.ts';
import { networkIdsOf } from '../service/core/network-events.ts';
import type { TimeSlicer } from '../time-slicer.ts';
import { ServedNetworks } from '../service/hosts/served.ts';
import type { DomainEvent } from '../store/reducers.ts';
import type { Zone } from './zone.ts';

type AddressEvent = IpAllocated | IpUpdated | IpAdopted | IpReleased;

const ADDRESS_EVENTS: ReadonlySet<string> = new Set(['ip_allocated', 'ip_updated', 'ip_adopted', 'ip_released']);
/** For the time slicer: the cost of one address. */
const STEPS = 100;

export interface NamesOptions {
  readonly pool: AddressSpace;
  readonly renumberings: RenumberingTable;
  readonly tenants: { nameOf(network: Network): string | undefined };
  readonly vrf: string;
  readonly zones: readonly Pick<Zone, 'name' | 'claim' | 'add' | 'remove'>[];
  readonly slicer: TimeSlicer;
}

/** Follows the names of the addresses in one VRF, and tells each zone which records it should have. */
export class Names {
  readonly #options: NamesOptions;
  /** The longest name first, so that a subzone takes precedence. */
  readonly #zones: NamesOptions['zones'];
  readonly #byAddress = new Map<string, string>();
  #domains = new Domains();
  #served: ServedNetworks;
  #events: AddressEvent[] = [];
  #needsScan = true;
  #settling: Promise<void> | undefined;

  constructor(options: NamesOptions) {
    this.#options = options;
    this.#zones = options.zones.toSorted((a, b) => b.name.length - a.name.length);
    this.#served = new ServedNetworks([], options.renumberings);
  }

  /** Remembers events that have been applied. This is all that a commit pays. */
  note(events: readonly DomainEvent[]): void {
    for (const event of events) {
      if (!ADDRESS_EVENTS.has(event.type)) this.#needsScan ||= networkIdsOf(event).length > 0 || isTenantEvent(event);
      else if (((event as AddressEvent).vrf ?? DEFAULT_VRF) === this.#options.vrf)
        this.#events.push(event as AddressEvent);
    }
  }

  /** Resolves when the zones know of every event. Until then, a name that moves may be missing from both of its places. */
  async settle(): Promise<void> {
    while (this.#settling !== undefined || this.#needsScan || this.#events.length > 0)
      await (this.#settling ??= this.#work().finally(() => (this.#settling = undefined)));
  }

  /** The tenant whose network contains an address, if any. */
  tenantAt(ip: string): string | undefined {
    const network = this.#networkAt(ip);
    return network && this.#options.tenants.nameOf(network);
  }

  async #work(): Promise<void> {
    const { slicer } = this.#options;
    const addresses = this.#needsScan ? this.#all() : this.#changedBy(this.#events);
    [this.#needsScan, this.#events] = [false, []];
    for (const ip of addresses) {
      this.#refresh(ip);
      if (slicer.isDue(STEPS)) await slicer.pause();
    }
  }

  /** Every address that has a name, or should have one. */
  *#all(): Generator<string> {
    const { pool, vrf, renumberings } = this.#options;
    // eslint-disable-next-line ippool/no-unfiltered-vrf -- there is no caller: the operator has chosen this VRF
    const networks = pool.inVrf(vrf);
    const named = networks.filter((network) => domainOf(network) !== undefined);
    this.#domains = new Domains(named.map((network) => this.#nameSpaceOf(network)));
    for (const domain of this.#domains.all) this.#claim(domain);
    for (const { cidr } of named)
      this.#claim(reverseName({ family: cidr.family, value: cidr.base }, cidr.prefixLength));
    // It looks up only the partners of a renumbering, and does so for every address.
    this.#served = new ServedNetworks(
      networks.filter(({ id }) => renumberings.partners.has(id)),
      renumberings,
    );
    yield* this.#byAddress.keys();
    for (const network of named) for (const { offset } of network.allocations()) yield network.ipAt(offset);
  }

  /** The address of each event, and the address in the other network of a renumbering that may take its place. */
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
    const [before, name] = [this.#byAddress.get(ip), this.#nameAt(ip)];
    const address = name !== before && parseAddress(ip);
    if (!address) return;
    const reverse = reverseName(address);
    if (before !== undefined) {
      this.#byAddress.delete(ip);
      this.#zoneOf(before)?.remove(before, ip);
      this.#zoneOf(reverse)?.remove(reverse, before);
    }
    if (name === undefined) return;
    this.#byAddress.set(ip, name);
    this.#zoneOf(name)?.add(name, address.family === 4 ? 'A' : 'AAAA', ip);
    this.#zoneOf(reverse)?.add(reverse, 'PTR', name);
  }

  /** Claims the zones that can have names in a domain. */
  #claim(domain: string): void {
    for (const zone of this.#zones) if (isInDomain(domain, zone.name) || isInDomain(zone.name, domain)) zone.claim();
  }

  #networkAt(ip: string): Network | undefined {
    // eslint-disable-next-line ippool/no-unfiltered-lookup -- as above
    return this.#options.pool.networksAt(ip, this.#options.vrf)[0];
  }

  #nameAt(ip: string): string | undefined {
    const network = this.#networkAt(ip);
    const offset = network?.offsetOf(ip);
    const allocation = offset === undefined ? undefined : network?.byOffset(offset);
    if (!network || !allocation || domainOf(network) === undefined) return undefined;
    const name = this.#domains.qualify(this.#served.addressOf(network, allocation)?.name, this.#nameSpaceOf(network));
    return name?.includes('.') ? name : undefined;
  }

  #nameSpaceOf(network: Network): NameSpace {
    return { domain: domainOf(network), realm: this.#options.tenants.nameOf(network) };
  }

  #zoneOf(name: string): NamesOptions['zones'][number] | undefined {
    return this.#zones.find((zone) => isInDomain(name, zone.name));
  }
}

function domainOf({ settings }: Network): string | undefined {
  return settings.meta?.domain;
}

/** @param prefixLength for the smallest reverse domain that contains a network */
function reverseName({ family, value }: Address, prefixLength = Infinity): string {
  const [count, bits, radix, suffix] = family === 4 ? [4, 8, 10, 'in-addr.arpa'] : [32, 4, 16, 'ip6.arpa'];
  const labels = Array.from({ length: count }, (_, index) => BigInt.asUintN(bits, value >> BigInt(index * bits)));
  const fixed = labels.slice(Math.max(0, count - Math.floor(prefixLength / bits)));
  return [...fixed.map((label) => label.toString(radix)), suffix].join('.');
}
