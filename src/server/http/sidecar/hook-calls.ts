import type { AddressOfVm, AllocateRequest, DualAllocation, Released } from '../../../api/schema.ts';
import { PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { lengthAdvice } from '../../../base/net/cidr.ts';
import { parseMac } from '../../../base/net/mac.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { refuseRecord } from '../../../core/engine/wording/obstacles.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import type { AllocationResult, Allocations, ReleaseConditions } from '../../../core/allocations/allocations.ts';
import type { AllocationListing } from '../../../core/allocations/listing.ts';
import type { Wishes } from '../../../core/allocations/request-types.ts';
import { evenIfFull } from '../../../core/allocations/starts.ts';
import type { VmAddresses } from '../../../core/allocations/vm-addresses.ts';
import type { Wait, AllocationWaitQueue } from '../../../core/allocations/wait-queue.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../../core/pool/network/network.ts';
import { hostReportOf } from '../requests/allocation-body.ts';
import { withRecoveryNote } from '../views/recovery-note.ts';
import { Views, type Serializable } from '../views/view.ts';

export interface HookServices {
  readonly allocations: Allocations;
  readonly waitQueue: AllocationWaitQueue;
  readonly listing: AllocationListing;
  readonly vms: VmAddresses;
  readonly hostLists: HostLists;
  readonly obstacles: Obstacles;
}

/** The response to an allocation. */
interface Reply {
  readonly status: number;
  readonly body: object;
  /** Warnings that explain why valid fields of the request had no effect. */
  readonly warnings?: readonly string[] | undefined;
}

/** The value of `network` that stands for all networks. */
const ALL_NETWORKS = '*';
const ALL_NICS = '*';

interface InNetwork {
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
}

/** Allocates, gets, and releases the addresses of one VM. */
export class SidecarCalls {
  readonly #services: HookServices;
  readonly #view = new Views().sidecar;

  constructor(services: HookServices) {
    this.#services = services;
  }

  /**
   * Allocates an address for a VM.
   *
   * @param network ID, name, or CIDR; ignored if the body has `network` or `networks`
   * @param vrf may be undefined if only one VRF has such a network; the same applies to the other methods
   * @param wait created from the body's `wait`; undefined if the request does not wait
   */
  async allocate(scope: Scope, network: string, body: AllocateRequest, vrf?: string, wait?: Wait): Promise<Reply> {
    const { allocations, waitQueue, hostLists } = this.#services;
    const { vm_id, hostname, networks, lifetime } = body;
    const name = hostname === '' ? undefined : (hostname ?? undefined);
    const request = {
      network: body.network ?? network,
      vrf,
      owner: { vm_id, nic: '' },
      attributes: lifetime ? { hostname: name, lifetime } : { hostname: name },
      report: hostReportOf(body),
      pool: body.pool ?? undefined,
      takesOver: body.take_over ?? undefined,
      start: body.host ? ('marked' as const) : undefined,
      wishes: wishesOf(body),
    };

    const view = request.report ? withRecoveryNote(this.#view, hostLists, scope) : this.#view;
    if (!networks) {
      const result = await waitQueue.allocate(scope, [request], undefined, wait, () =>
        evenIfFull([request], ([each = request]) => allocations.allocate(scope, each)),
      );
      const warnings = request.wishes ? this.#warningsOf(body, [result]) : result.warnings;
      return { status: result.created ? 201 : 200, body: view(result), warnings };
    }

    const requests = networks.map((each) => ({ ...request, network: each }));
    const results = await waitQueue.allocate(scope, requests, undefined, wait, () =>
      evenIfFull(requests, (each) => allocations.allocateAll(scope, each)),
    );

    const addresses = results.map(view);
    const all = { ...addresses[0], addresses } as Serializable<DualAllocation>;
    return {
      status: results.some(({ created }) => created) ? 201 : 200,
      body: all,
      warnings: this.#warningsOf(body, results),
    };
  }

  /** Explains which fields of a request had no effect, and why. Returns undefined if all took effect. */
  #warningsOf({ ip, mac }: AllocateRequest, results: readonly AllocationResult[]): string[] | undefined {
    const warnings = new Set(results.flatMap((result) => result.warnings ?? []));
    if (ip && results.every(({ network }) => network.offsetOf(ip) === undefined)) {
      const cidrs = results.map(({ network }) => network.cidrText).join(' or ');
      const reason = parseAddress(ip) ? `${ip} is not in ${cidrs}` : `${JSON.stringify(ip)} is not an IP address`;
      warnings.add(`ip was ignored: ${lengthAdvice(ip) ?? reason}`);
    }
    if (mac && macWishOf(mac) === undefined) {
      warnings.add(
        `mac was ignored: ${JSON.stringify(mac)} is neither auto nor a unicast MAC such as 52:54:00:12:34:56`,
      );
    }
    return warnings.size === 0 ? undefined : [...warnings];
  }

  /** Looks up a VM's address in one network. Without a network, it returns the VM's main address, and prefers `default`. */
  async get(scope: Scope, vm_id: string, { network, vrf }: InNetwork): Promise<object> {
    const { listing, vms, obstacles } = this.#services;
    const owner = { vm_id, nic: '' };
    const found = await listing
      .get(scope, { network: network ?? DEFAULT_NETWORK_ID, vrf, owner })
      .catch((error: unknown) => {
        if (network !== undefined || !isNotFound(error)) throw error;
        return vms.first(scope, vm_id, vrf);
      });
    // A hook may give this address to a guest.
    refuseRecord(obstacles, scope, found);
    return this.#view(found);
  }

  /** Releases a VM's address in one network, or else the whole VM. Without a network, `ip` and `lifetime` select some of its addresses. */
  async release(
    scope: Scope,
    vmId: string,
    { network, ...options }: InNetwork & ReleaseConditions = {},
  ): Promise<object> {
    const { allocations, vms } = this.#services;
    if (network !== undefined && network !== ALL_NETWORKS) {
      return viewReleased(await allocations.release(scope, { ...options, network, owner: { vm_id: vmId, nic: '' } }));
    }

    const all = await vms.release(scope, { ...options, vmId, isSelective: network === undefined });
    const [first] = all;
    const isListed = all.length > 1 || network === ALL_NETWORKS;
    return { ...(first && viewReleased(first)), ...(isListed && { released: all.map(viewAddress) }) };
  }

  /** Releases the addresses of one NIC, or of all NICs in one network, in one commit. */
  async releaseNic(
    scope: Scope,
    vmId: string,
    { nic, network = ALL_NETWORKS, ...options }: InNetwork & ReleaseConditions & { readonly nic: string },
    findNetwork: (text: string) => Promise<Network>,
  ): Promise<object> {
    const id = network === ALL_NETWORKS ? undefined : (await findNetwork(network)).id;
    const only = (located: LocatedAllocation) =>
      (nic === ALL_NICS || located.allocation.nic === nic) && (id ?? located.network.id) === located.network.id;

    const all = await this.#services.vms.release(scope, { ...options, vmId, only });
    const [first] = all;
    return { ...(first && viewReleased(first)), released: all.map(viewAddress) };
  }
}

type ReleasedAllocation = Awaited<ReturnType<Allocations['release']>>;

function wishesOf({ ip, mac }: AllocateRequest): Wishes | undefined {
  return ip || mac ? { ip: ip ?? undefined, mac: mac ? macWishOf(mac) : undefined } : undefined;
}

export function macWishOf(text: string): string | undefined {
  return text === 'auto' ? text : parseMac(text);
}

function isNotFound(error: unknown): boolean {
  return error instanceof PoolError && (error.code === 'allocation_not_found' || error.code === 'network_not_found');
}

export function viewReleased({ network, allocation }: ReleasedAllocation): Released {
  return { message: 'IP released successfully', vm_id: allocation.vm_id, ip: network.ipAt(allocation.offset) };
}

function viewAddress({ network, allocation }: ReleasedAllocation): AddressOfVm {
  return { network_id: network.id, nic: allocation.nic, ip: network.ipAt(allocation.offset) };
}
