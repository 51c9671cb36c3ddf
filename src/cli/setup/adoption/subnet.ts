import { HIDDEN_VM } from '../../../core/pool/owner/hidden-vm.ts';
import type { Reservation } from '../../../api/schemas/reservations.ts';
import { VM_ID } from '../../../api/values/vm-id.ts';
import type { Client, Network, NetworkAllocation, NetworkRequest } from '../../../client/client.ts';
import { isInRanges } from '../../../base/net/range.ts';
import { rangesOf } from '../../../core/pool/network/ranges.ts';
import { findNetwork } from '../networks.ts';
import { ifPermitted } from '../service.ts';
import type { ExistingVm } from './evidence.ts';

export interface AdoptionSite {
  readonly client: Client;
  readonly host: string;
  /** The networks that exist in the service. */
  readonly networks: readonly Network[];
}

/** ippool's settings, allocations, and reservations for one network of a bridge. The network need not have been created yet. */
export class AdoptionSubnet {
  readonly cidr: string;
  readonly vrf: string;
  readonly gateway: string | null | undefined;
  readonly excluded: readonly string[];
  /** The ranges from which new VMs get addresses. An empty list means the whole network. */
  readonly forNewVms: readonly string[];
  /** Whether `--range` limits a network that has no limit yet, such as one from an import. */
  readonly needsLimit: boolean;
  /** The allocations of single addresses, by address. Ranges and prefixes are in `#blocks`. */
  readonly #allocations = new Map<string, NetworkAllocation>();
  readonly #blocks: NetworkAllocation[] = [];
  readonly #exists: boolean;
  #reservations: readonly Reservation[] = [];

  constructor(request: NetworkRequest, vrf: string, networks: readonly Network[]) {
    const network = findNetwork(networks, request.cidr, vrf);
    const limit = network ? rangesOf(network) : [];
    this.cidr = request.cidr;
    this.vrf = vrf;
    this.gateway = (network ?? request).gateway;
    this.excluded = [...(network?.excluded ?? []), ...(request.excluded ?? [])];
    this.forNewVms = limit.length > 0 ? limit : (request.ranges ?? []);
    this.needsLimit = network !== undefined && limit.length === 0 && this.forNewVms.length > 0;
    this.#exists = network !== undefined;
  }

  /** Reads the allocations and reservations. @param vms the VMs of this host */
  async load(client: Client, vms: readonly ExistingVm[]): Promise<void> {
    if (!this.#exists) return;
    const { cidr: network, vrf } = this;
    for await (const allocation of client.allocations.list({ network, vrf })) {
      if (allocation.end_ip === undefined) this.#allocations.set(allocation.ip, allocation);
      else this.#blocks.push(allocation);
    }
    this.#reservations = (await ifPermitted(client.networks.reservations(network, { vrf }))) ?? [];
    if (this.fixed.some(({ vm_id }) => vm_id === HIDDEN_VM)) await this.#findHidden(client, vms);
  }

  /**
   * With a join secret, the VMs of other hosts are hidden unless a query has both their ID and their MAC. This makes such a query for each
   * VM that is defined on this host.
   */
  async #findHidden(client: Client, vms: readonly ExistingVm[]): Promise<void> {
    const { cidr: network, vrf } = this;
    for (const { id, name, macs } of vms) {
      for (const mac of macs) {
        for (const vm_id of [name, id].filter((each) => VM_ID.test(each))) {
          for await (const allocation of client.allocations.list({ network, vrf, vm_id, mac })) {
            if (this.#allocations.get(allocation.ip)?.vm_id === HIDDEN_VM) {
              this.#allocations.set(allocation.ip, allocation);
            }
          }
        }
      }
    }
  }

  /** The allocations that can be the address of a NIC: single addresses that do not float. */
  get fixed(): NetworkAllocation[] {
    return [...this.#allocations.values()].filter(({ floating }) => floating !== true);
  }

  allocationAt(ip: string): NetworkAllocation | undefined {
    return this.#allocations.get(ip) ?? this.#blocks.find((each) => isInRanges([`${each.ip}-${each.end_ip}`], ip));
  }

  reservationAt(ip: string): Reservation | undefined {
    return this.#reservations.find(({ range }) => isInRanges([range], ip));
  }

  /** Whether a new VM could be given this address. */
  isOffered(ip: string): boolean {
    if (!isInRanges(this.forNewVms.length > 0 ? this.forNewVms : [this.cidr], ip)) return false;
    return ip !== this.gateway && !isInRanges(this.excluded, ip) && !this.allocationAt(ip) && !this.reservationAt(ip);
  }
}
