import type { AllocateRequest, Allocation, DualAllocation, Released, Stats } from '../api/schema.ts';
import { type IfExists, ignoringNotFound, type MustExist } from './if-exists.ts';
import type { Transport } from './transport.ts';

/**
 * Selects a network by id, name, or CIDR. The default is the network `default`, but for `get` and `release` the whole VM, and for
 * `releaseByIp` the address's network.
 */
export interface InNetwork {
  readonly network?: string | undefined;
}

/** The address is released only if all of the given conditions are true. */
interface ReleaseConditions {
  /** The address must be in this VRF. */
  readonly vrf?: string | undefined;
  /** The VM must still have this address. Its other addresses stay. */
  readonly ip?: string | undefined;
  /** Only the addresses of this NIC, or with `*` of any NIC, in `network` if that is given. */
  readonly nic?: string | undefined;
  /** The VM must not run on a host other than this one. */
  readonly host?: string | undefined;
  /** The allocation must have this lifetime. */
  readonly if_lifetime?: Allocation['lifetime'] | undefined;
}

/** One address per VM, for lifecycle hooks. */
export class Addresses {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Returns the existing allocation if the VM has one. With `networks`, the result has an item of `addresses` for each network. */
  allocate(request: AllocateRequest & { readonly networks: string[] }, options?: InNetwork): Promise<DualAllocation>;
  allocate(request: AllocateRequest, options?: InNetwork): Promise<Allocation>;
  allocate(request: AllocateRequest, { network }: InNetwork = {}): Promise<Allocation> {
    return this.#transport.json('POST /api/v1/ip/allocate', { body: request, query: { network }, isRepeatable: true });
  }

  get(vmId: string, { network }: InNetwork = {}): Promise<Allocation> {
    return this.#transport.json('GET /api/v1/ip/{vm_id}', { params: { vm_id: vmId }, query: { network } });
  }

  /** Releases the VM's addresses. With `ifExists`, the result is undefined if the VM has no address left. */
  release(vmId: string, options?: InNetwork & ReleaseConditions & MustExist): Promise<Released>;
  release(vmId: string, options: InNetwork & ReleaseConditions & IfExists): Promise<Released | undefined>;
  // oxlint-disable-next-line typescript/unified-signatures -- see MustExist
  release(vmId: string, options?: InNetwork & ReleaseConditions): Promise<Released>;
  release(
    vmId: string,
    options: InNetwork & ReleaseConditions & (IfExists | MustExist) = {},
  ): Promise<Released | undefined> {
    const { network, nic, vrf, ip, host, if_lifetime, ifExists } = options;
    const released = this.#transport.json('DELETE /api/v1/ip/release/{vm_id}', {
      params: { vm_id: vmId },
      query: { network, nic, vrf, ip, host, if_lifetime },
      isRepeatable: true,
    });
    return ifExists ? ignoringNotFound(released) : released;
  }

  releaseByIp(ip: string, { network }: InNetwork = {}): Promise<Released> {
    return this.#transport.json('DELETE /api/v1/ip/release-by-ip/{ip}', { params: { ip }, query: { network } });
  }

  stats({ network }: InNetwork = {}): Promise<Stats> {
    return this.#transport.json('GET /api/v1/ip/stats', { query: { network } });
  }
}
