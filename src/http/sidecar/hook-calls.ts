import type { AddressOfVm, AllocateRequest, DualAllocation, Released } from '../../api/schema.ts';
import type { Scope } from '../../service/core/scope.ts';
import type { Allocations } from '../../service/allocations/allocations.ts';
import type { Listing } from '../../service/allocations/listing.ts';
import type { VmAddresses } from '../../service/allocations/vm-addresses.ts';
import type { Wait, AllocationWaitQueue } from '../../service/allocations/wait-queue.ts';
import { hostReportOf } from '../requests/allocation-body.ts';
import { Views, type Serializable } from '../views/view.ts';

export interface HookServices {
  readonly allocations: Allocations;
  readonly waitQueue: AllocationWaitQueue;
  readonly listing: Listing;
  readonly vms: VmAddresses;
}

/** The response to a successful call. */
export interface Reply {
  readonly status: number;
  readonly body: object;
}

/** The value of `network` that stands for all networks. */
export const ALL_NETWORKS = '*';

interface ReleaseOptions {
  /** Release only if this is still the address of the VM. */
  readonly ip?: string | undefined;
  readonly vrf?: string | undefined;
  /** Release only if the VM runs on no other host. */
  readonly host?: string | undefined;
}

/** The most frequent calls, those of lifecycle hooks. They are independent of Koa: the routes and the hot path share them. */
export class HookCalls {
  readonly #services: HookServices;
  readonly #view = new Views().sidecar;

  constructor(services: HookServices) {
    this.#services = services;
  }

  /**
   * @param network id, name, or CIDR; ignored if the body has `network` or `networks`
   * @param vrf may be undefined if only one VRF has such a network; the same applies to the other methods
   * @param wait that of the body; undefined: it has none
   */
  async allocate(
    scope: Scope,
    network: string,
    { vm_id, hostname, network: ownNetwork, pool: poolName, networks, host, migrating }: AllocateRequest,
    vrf?: string,
    wait?: Wait,
  ): Promise<Reply> {
    const { allocations, waitQueue } = this.#services;
    const owner = { vm_id, nic: '' };
    const attributes = { hostname: hostname === '' ? undefined : (hostname ?? undefined) };
    const report = hostReportOf({ host, migrating });
    const pool = poolName ?? undefined;
    if (!networks) {
      const request = { network: ownNetwork ?? network, vrf, owner, attributes, report, pool };
      const allocation = await waitQueue.allocate(scope, [request], undefined, wait, () =>
        allocations.allocate(scope, request),
      );
      return { status: allocation.created ? 201 : 200, body: this.#view(allocation) };
    }
    const requests = networks.map((name) => ({ network: name, vrf, owner, attributes, report, pool }));
    const allocated = await waitQueue.allocate(scope, requests, undefined, wait, () =>
      allocations.allocateAll(scope, requests),
    );
    const addresses = allocated.map(this.#view);
    const body = { ...addresses[0], addresses } as Serializable<DualAllocation>;
    return { status: allocated.some(({ created }) => created) ? 201 : 200, body };
  }

  async get(scope: Scope, network: string, vm_id: string, vrf?: string): Promise<Reply> {
    const owner = { vm_id, nic: '' };
    return { status: 200, body: this.#view(await this.#services.listing.get(scope, { network, vrf, owner })) };
  }

  async release(scope: Scope, network: string, vm_id: string, options: ReleaseOptions = {}): Promise<Reply> {
    const { allocations, vms } = this.#services;
    const released = await allocations.release(scope, { ...options, network, owner: { vm_id, nic: '' } });
    const remaining = vms.of(scope, vm_id).map(viewAddress);
    return { status: 200, body: { ...viewReleased(released), ...(remaining.length > 0 ? { remaining } : {}) } };
  }

  /** Releases the addresses of a VM in all networks and for all NICs. */
  async releaseAll(scope: Scope, vmId: string, options: ReleaseOptions): Promise<Reply> {
    const released = await this.#services.vms.release(scope, { ...options, vmId });
    const [first] = released;
    return { status: 200, body: { ...(first && viewReleased(first)), released: released.map(viewAddress) } };
  }
}

type ReleasedAllocation = Awaited<ReturnType<Allocations['release']>>;

export function viewReleased({ network, allocation }: ReleasedAllocation): Released {
  return { message: 'IP released successfully', vm_id: allocation.vm_id, ip: network.ipAt(allocation.offset) };
}

function viewAddress({ network, allocation }: ReleasedAllocation): AddressOfVm {
  return { network_id: network.id, nic: allocation.nic, ip: network.ipAt(allocation.offset) };
}
