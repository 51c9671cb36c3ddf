import { PoolError } from '../../errors.ts';
import { decideHostRelease } from '../../pool/decide/host.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { notFoundError } from './allocations.ts';
import { ownerLockKey } from '../core/inflight.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import type { Visibility } from '../core/visibility.ts';

interface VmAddressesOptions {
  readonly pool: AddressSpace;
  readonly transactions: Transactions;
  readonly visibility: Visibility;
}

/** The use cases for all addresses of a VM, in every network and for every NIC. */
export class VmAddresses {
  readonly #pool: AddressSpace;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;

  constructor({ pool, transactions, visibility }: VmAddressesOptions) {
    this.#pool = pool;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** The allocations of a VM that a scope may see. @param vrf undefined: in all VRFs */
  of(scope: Scope, vmId: string, vrf?: string): LocatedAllocation[] {
    const visibility = this.#visibility;
    return this.#pool.ofVm(vmId).filter(({ network, allocation }) => {
      if ((vrf ?? network.vrf) !== network.vrf) return false;
      return visibility.canSee(scope, network) && visibility.canSeeAllocation(scope, allocation.attributes);
    });
  }

  /**
   * Releases all allocations of a VM, or none.
   *
   * @param ip releases nothing if this is no address of the VM any more
   * @param host releases nothing if the VM runs on another host
   * @throws PoolError `allocation_not_found`, `address_mismatch`, `host_mismatch`, `storage_full`, `store_unavailable`
   */
  async release(
    scope: Scope,
    {
      vmId,
      vrf,
      ip,
      host = scope.host,
    }: { vmId: string; vrf?: string | undefined; ip?: string | undefined; host?: string | undefined },
  ): Promise<LocatedAllocation[]> {
    const affected = () => {
      const found = this.of(scope, vmId, vrf);
      const owners = found.flatMap(({ network, allocation }) => ownerLockKey(network, allocation) ?? []);
      return { networks: found.map(({ network }) => network), owners, found };
    };
    const { found, refusal } = await this.#transactions.commit(scope, affected, (origin, _earmark, { found }) => {
      if (found.length === 0) throw notFoundError({ vm_id: vmId });
      const has = found.map(({ network, allocation }) => network.ipAt(allocation.offset));
      if (ip !== undefined && !found.some(({ network, allocation }) => network.offsetOf(ip) === allocation.offset)) {
        const text = `Nothing was released: ${vmId} now has ${has.join(', ')}, not ${ip}`;
        throw new PoolError('address_mismatch', text, { vm_id: vmId, ip: has[0] });
      }
      const releases = found.map(({ network, allocation }) => decideHostRelease(network, allocation, host, origin));
      const refused = releases.filter(({ refusal }) => refusal !== undefined);
      const events = (refused.length > 0 ? refused : releases).flatMap(({ events }) => events);
      return { events, result: { found, refusal: refused[0]?.refusal } };
    });
    if (refusal) throw refusal;
    return found;
  }
}
