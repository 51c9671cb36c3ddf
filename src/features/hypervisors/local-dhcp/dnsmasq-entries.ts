import { isTenantEvent, type TenantTable } from '../../../core/access/tenant-table.ts';
import type { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import type { DnsmasqEntry, DnsmasqSubnet } from '../dnsmasq/entry.ts';
import { type DefaultRoute, defaultRouteOf } from '../guest/dhcp.ts';
import type { GuestNic } from '../guest/settings.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { type Allocation, ownerOf } from '../../../core/pool/allocation/allocation.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isForDhcp } from '../../../core/pool/network/network-settings.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { networkIdsOf } from '../../../core/engine/commit/network-events.ts';
import { Visibility } from '../../../core/engine/scope/visibility.ts';
import { isSharedMac, ServedNetworks } from '../hosts/served.ts';
import { guestNicOf, guestNetworkOf } from '../vms/guest-settings.ts';
import { Realms } from '../../../core/engine/scope/realms.ts';
import { VmFinder } from '../vms/vm.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';

type AddressEvent = IpAllocated | IpUpdated | IpAdopted | IpReleased;

const ADDRESS_EVENTS: ReadonlySet<string> = new Set(['ip_allocated', 'ip_updated', 'ip_adopted', 'ip_released']);

export interface DnsmasqEntriesOptions {
  readonly pool: AddressSpace;
  readonly renumberings: RenumberingTable;
  readonly tenants: TenantTable;
  readonly vrf: string;
}

/**
 * Decides what dnsmasq serves: single addresses in those networks of one VRF that enforce unique MACs and have no per-VM subnets. It is
 * limited to one VRF because the networks of different VRFs may overlap.
 */
export class DnsmasqEntries {
  readonly #options: DnsmasqEntriesOptions;
  readonly #files: Dnsmasq['files'];
  readonly #finder: VmFinder;
  #served: ServedNetworks;
  #subnets = new Map<Network, DnsmasqSubnet>();
  /** The MACs that several VMs share, because they were allocated before their network enforced unique MACs. */
  readonly #sharedMacs = new Map<Network, Set<string>>();
  /** Caches the NICs of VMs during one update, by tenant and ID. The list is empty for a VM without a primary NIC. */
  readonly #nics = new Map<string, readonly GuestNic[]>();
  #pending: AddressEvent[] = [];
  #needsRebuild = true;

  constructor(options: DnsmasqEntriesOptions, files: Dnsmasq['files']) {
    this.#options = options;
    this.#files = files;
    const { pool, tenants } = options;
    const state = { pool, visibility: new Visibility(pool, tenants), realms: new Realms(tenants) };
    this.#finder = new VmFinder(state, options.renumberings);
    this.#served = new ServedNetworks([], options.renumberings);
  }

  /** The networks that are served. */
  get served(): readonly Network[] {
    return this.#served.all;
  }

  get sharedMacs(): ReadonlyMap<Network, ReadonlySet<string>> {
    return this.#sharedMacs;
  }

  /** Whether a network is served, before or after the next {@link update}. */
  serves(id: string): boolean {
    return this.#isToServe(this.#options.pool.find(id)) || this.#served.find(id) !== undefined;
  }

  /** Remembers events that have been applied. @returns whether there is something to {@link update} */
  note(events: readonly DomainEvent[]): boolean {
    for (const event of events) {
      if (this.#needsRebuild) break;
      if (ADDRESS_EVENTS.has(event.type)) this.#pending.push(event as AddressEvent);
      else this.#needsRebuild = networkIdsOf(event).length > 0 || isTenantEvent(event);
    }
    return this.#needsRebuild || this.#pending.length > 0;
  }

  /** Brings the entries up to date with the pool. */
  update(): void {
    if (this.#needsRebuild) {
      this.#rebuild();
    } else {
      for (const event of this.#pending) this.#follow(event);
      this.#followDefaultRoutes();
    }
    if (this.#pending.length > 0) this.#serveResolvedMacs();
    this.#needsRebuild = false;
    this.#pending = [];
    this.#nics.clear();
  }

  #isToServe(network: Network | undefined): boolean {
    return network?.vrf === this.#options.vrf && isForDhcp(network);
  }

  #rebuild(): void {
    const { pool, vrf, renumberings, tenants } = this.#options;
    // oxlint-disable-next-line ippool/no-unfiltered-vrf -- there is no caller: the operator has chosen this VRF
    const networks = pool.inVrf(vrf).filter((network) => this.#isToServe(network));
    this.#sharedMacs.clear();
    this.#served = new ServedNetworks(networks, renumberings);
    this.#subnets = new Map(
      networks.map((network) => [network, { ...guestNetworkOf(network), realm: tenants.nameOf(network) }]),
    );
    const entries = networks.flatMap((network) =>
      [...network.allocations()].flatMap((allocation) => this.#entryOf(network, allocation) ?? []),
    );
    this.#files.replace([...this.#subnets.values()], entries);
  }

  /** Updates the entry for an event's address and, during a renumbering, the entry for its owner's address in the other network. */
  #follow(event: AddressEvent): void {
    const network = this.#options.pool.find(event.network);
    if (!network || !this.#subnets.has(network)) return;
    const offset = network.offsetOf(event.ip);
    if (offset !== undefined) this.#refresh(network, offset);
    const partner = this.#served.partnerOf(network);
    if (!partner) return;
    for (const owner of event.type === 'ip_adopted' ? [event, event.from] : [event]) {
      const other = partner.byOwner(storedOwner(partner, ownerOf(owner)));
      if (other) this.#refresh(partner, other.offset);
    }
  }

  /** A change of one NIC, even in a network that is not served, may move the default route from or to another NIC of its VM. */
  #followDefaultRoutes(): void {
    const owners = this.#pending.flatMap((event) => (event.type === 'ip_adopted' ? [event, event.from] : [event]));
    for (const vmId of new Set(owners.map(({ vm_id }) => vm_id))) {
      if (vmId === '') continue;
      for (const { network, allocation } of this.#options.pool.ofVm(vmId)) {
        const entry = this.#subnets.has(network) ? this.#files.get(network.ipAt(allocation.offset)) : undefined;
        if (entry && entry.defaultRoute !== this.#defaultRouteOf(network, allocation)) {
          this.#refresh(network, allocation.offset);
        }
      }
    }
  }

  #defaultRouteOf(network: Network, { vm_id, offset }: Allocation): DefaultRoute | undefined {
    if (vm_id === '') return undefined;
    const tenant = this.#options.tenants.nameOf(network);
    const key = `${tenant ?? ''} ${vm_id}`;
    const nics = this.#nics.getOrInsertComputed(key, () => this.#nicsOf(vm_id, tenant));
    return defaultRouteOf(nics, { vrf: network.vrf, ip: network.ipAt(offset) });
  }

  /** Returns a VM's NICs. The same ID counts as a different VM in another tenant, or in another VRF if a NIC name occurs in both. */
  #nicsOf(vmId: string, tenant: string | undefined): GuestNic[] {
    const { pool, tenants, vrf } = this.#options;
    const all = pool.ofVm(vmId).filter(({ network }) => tenants.nameOf(network) === tenant);
    if (!all.some(({ allocation }) => allocation.attributes.meta?.primary)) return [];
    const own = all.filter(({ network }) => network.vrf === vrf);
    const names = new Set(own.map(({ allocation }) => allocation.nic));
    const hasNamesake = all.some(({ network, allocation }) => network.vrf !== vrf && names.has(allocation.nic));
    return this.#finder.assemble(vmId, hasNamesake ? own : all).nics.map(guestNicOf);
  }

  #refresh(network: Network, offset: bigint): void {
    const macs = new Set([this.#files.get(network.ipAt(offset))?.mac, network.byOffset(offset)?.attributes.mac]);
    const sharing = [...macs].flatMap((mac) => (mac === undefined ? [] : network.byMac(mac)));
    for (const each of new Set([offset, ...sharing.map((allocation) => allocation.offset)])) {
      const allocation = network.byOffset(each);
      this.#files.set(network.ipAt(each), allocation && this.#entryOf(network, allocation));
    }
  }

  #entryOf(network: Network, allocation: Allocation): DnsmasqEntry | undefined {
    const subnet = this.#subnets.get(network);
    const address = this.#served.addressOf(network, allocation);
    const { mac } = allocation.attributes;
    if (address && mac !== undefined && isSharedMac(network, mac)) {
      this.#sharedMacs.getOrInsertComputed(network, () => new Set()).add(mac);
    }
    return (
      subnet &&
      address && { ...address, subnet, vm: allocation.vm_id, defaultRoute: this.#defaultRouteOf(network, allocation) }
    );
  }

  #serveResolvedMacs(): void {
    for (const [network, macs] of this.#sharedMacs) {
      for (const mac of macs) {
        if (isSharedMac(network, mac)) continue;
        macs.delete(mac);
        for (const { offset } of network.byMac(mac)) this.#refresh(network, offset);
      }
    }
  }
}
