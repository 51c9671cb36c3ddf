import { parseCidr } from '../../../base/net/cidr.ts';
import { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { allocationOf, storedGatewayOf } from '../../../core/pool/events/event-records.ts';
import type { IpAdopted, IpAllocated, IpUpdated, NetworkPart, PoolEvent } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { networkSettingsOf } from '../../../core/pool/network/network-settings.ts';
import { Network } from '../../../core/pool/network/network.ts';
import { AllocationRecords } from '../../../core/pool/table/allocation-records.ts';

/** What a caller sees of networks and VMs. */
export interface GuestState {
  network(id: string): Network | undefined;
  allocationsOf(vmId: string): LocatedAllocation[];
}

type Assignment = IpAllocated | IpUpdated | IpAdopted;

/** The state as it would be after a dry run. A network that the run changes is an empty copy with the new settings. */
export class DryRunState implements GuestState {
  readonly #stored: GuestState;
  readonly #records = new AllocationRecords();
  readonly #networks = new Map<string, Network>();
  /** The last event of each changed address; see {@link keyOf}. */
  readonly #latest = new Map<string, PoolEvent>();
  readonly #byVm = new Map<string, Assignment[]>();

  constructor(stored: GuestState) {
    this.#stored = stored;
  }

  apply(event: PoolEvent): void {
    switch (event.type) {
      case 'network_added':
        this.#setNetwork(event, event.gateway, event.vrf);
        return;
      case 'network_updated': {
        const before = this.network(event.network);
        if (!before) return;
        const { cidr = before.cidrText, gateway = before.gatewayText } = event;
        this.#setNetwork({ ...event, cidr }, gateway, before.vrf);
        return;
      }
      case 'networks_reshaped':
        for (const part of event.parts) this.#setNetwork(part, part.gateway, event.to_vrf ?? event.vrf);
        return;
      case 'ip_released':
        this.#latest.set(keyOf(event.network, event.ip), event);
        return;
      case 'ip_allocated':
      case 'ip_updated':
      case 'ip_adopted': {
        this.#latest.set(keyOf(event.network, event.ip), event);
        const ofVm = this.#byVm.get(event.vm_id);
        if (ofVm) ofVm.push(event);
        else this.#byVm.set(event.vm_id, [event]);
      }
    }
  }

  network(id: string): Network | undefined {
    return this.#networks.get(id) ?? this.#stored.network(id);
  }

  allocationsOf(vmId: string): LocatedAllocation[] {
    const kept = this.#stored
      .allocationsOf(vmId)
      .filter(({ network, allocation }) => !this.#latest.has(keyOf(network.id, network.ipAt(allocation.offset))));
    const assigned = (this.#byVm.get(vmId) ?? []).flatMap((event) => {
      const network = this.network(event.network);
      if (!network || this.#latest.get(keyOf(network.id, event.ip)) !== event) return [];
      return { network, allocation: allocationOf(network, { ...event, type: 'ip_allocated' }) };
    });
    return [...kept.map((located) => this.#inCopy(located)), ...assigned];
  }

  /**
   * Moves an allocation into the preview's copy of its network. The offsets are shifted, because a resized copy may have another origin.
   */
  #inCopy({ network: stored, allocation }: LocatedAllocation): LocatedAllocation {
    const network = this.#networks.get(stored.id) ?? stored;
    const shift = stored.origin - network.origin;
    const { offset, last, allocated_at, attributes } = allocation;
    return { network, allocation: new Allocation(allocation, offset + shift, last + shift, allocated_at, attributes) };
  }

  #setNetwork(part: Omit<NetworkPart, 'gateway'>, gateway: string | null | undefined, vrf: string | undefined): void {
    const cidr = parseCidr(part.cidr);
    if (!cidr) return;
    const shape = { cidr, gateway: storedGatewayOf(gateway), settings: networkSettingsOf(part) };
    this.#networks.set(part.network, new Network(part.network, shape, this.#records, 0, vrf));
  }
}

function keyOf(network: string, ip: string): string {
  return `${network} ${ip}`;
}
