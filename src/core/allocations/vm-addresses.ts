import type { TenantTable } from '../access/tenant-table.ts';
import { PoolError } from '../../base/errors.ts';
import { decideHostRelease, isOnHost } from '../pool/decide/host.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import type { Origin } from '../pool/events/events.ts';
import type { Earmark } from '../engine/commit/decision.ts';
import { requireLifetime } from '../pool/allocation/lifetime.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import { outlivesDomain } from '../pool/owner/link.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { notFoundError, type ReleaseConditions } from './allocations.ts';
import { ownerLockKey } from '../engine/commit/inflight.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Transactions } from '../engine/commit/transactions.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import type { Core } from '../engine/core.ts';

interface VmRelease extends ReleaseConditions {
  readonly vmId: string;
  readonly vrf?: string | undefined;
  /** Leaves the VM's other allocations alone. */
  readonly only?: (located: LocatedAllocation) => boolean;
  /** Whether the VM has only stopped. The addresses that a user has declared then stay, but a migration still ends for them. */
  readonly isStop?: boolean | undefined;
}

/** The use cases for all addresses of a VM, in every network and for every NIC. */
export class VmAddresses {
  readonly #pool: AddressSpace;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #tenants: TenantTable;

  constructor({ pool, transactions, visibility, tenants }: Core) {
    this.#tenants = tenants;
    this.#pool = pool;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** The allocations of a VM that a scope may see. @param vrf undefined for all VRFs */
  of(scope: Scope, vmId: string, vrf?: string): LocatedAllocation[] {
    const visibility = this.#visibility;
    return this.#pool.ofVm(vmId).filter(({ network, allocation }) => {
      if ((vrf ?? network.vrf) !== network.vrf) return false;
      return visibility.canSee(scope, network) && visibility.canSeeAllocation(scope, allocation.attributes);
    });
  }

  /**
   * Returns the allocations that {@link release} would release. If `vmId` is the UUID of a domain that is linked to a VM with another ID,
   * the addresses that a user has entered are left out, because a hook that reports the domain's deletion must not release them.
   */
  releasable(scope: Scope, vmId: string, vrf?: string): LocatedAllocation[] {
    return this.of(scope, vmId, vrf).filter(
      ({ allocation }) => isSameVm(allocation.vm_id, vmId) || !outlivesDomain(allocation.attributes),
    );
  }

  /**
   * Releases all {@link releasable} allocations of a VM, or none.
   *
   * @throws PoolError `allocation_not_found`, `address_mismatch`, `host_mismatch`, `lifetime_mismatch`, `ambiguous_vrf`, `storage_full`,
   *   `store_unavailable`
   */
  async release(scope: Scope, release: VmRelease): Promise<LocatedAllocation[]> {
    const { vmId, vrf, ip, host = scope.host, lifetime, isStop, only = () => true } = release;
    const affected = () => {
      const found = this.#ofOneVm(this.releasable(scope, vmId, vrf).filter(only), { vmId, ip, host });
      const owners = found.flatMap(({ network, allocation }) => ownerLockKey(network, allocation) ?? []);
      return { networks: found.map(({ network }) => network), owners, found };
    };

    const decide = (origin: Origin, _earmark: Earmark, { found }: ReturnType<typeof affected>) => {
      if (found.length === 0) throw notFoundError({ vm_id: vmId });
      const has = found.map(({ network, allocation }) => network.ipAt(allocation.offset));
      if (ip !== undefined && !hasAddress(found, ip)) {
        const text = `Nothing was released: ${vmId} now has ${has.join(', ')}, not ${ip}`;
        throw new PoolError('address_mismatch', text, { vm_id: vmId, ip: has[0] });
      }
      for (const { allocation } of found) requireLifetime(allocation, lifetime);

      const releases = found.map(({ network, allocation }) => decideHostRelease(network, allocation, host, origin));
      const refused = releases.filter(({ refusal }) => refusal !== undefined);
      const isFreed = found.map(({ allocation }) => !isStop || declaredPosition(allocation.attributes) === undefined);
      const taken = refused.length > 0 ? refused : releases.filter((_, index) => isFreed[index]);
      const freed = found.filter((_, index) => isFreed[index]);
      return { events: taken.flatMap(({ events }) => events), result: { found: freed, refusal: refused[0]?.refusal } };
    };

    const transactions = this.#transactions;
    const { found, refusal } = await transactions.order.runRelease((turn) =>
      transactions.commit(scope, affected, decide, turn),
    );
    if (refusal) throw refusal;
    return found;
  }

  /**
   * Selects the allocations of the VM that a release refers to. Tenants choose IDs independently, so allocations with the same ID may
   * belong to several VMs. The address and the host in the request identify the VM.
   *
   * @throws PoolError `ambiguous_vrf` if the request still matches several VMs
   */
  #ofOneVm(all: LocatedAllocation[], { vmId, ip, host }: VmRelease): LocatedAllocation[] {
    const tenantOf = ({ network }: LocatedAllocation) => this.#tenants.nameOf(network);
    const tenants = [...new Set(all.map(tenantOf))];
    // If no allocation has the requested address, the release fails with `address_mismatch` anyway, so no VM has to be chosen.
    if (tenants.length < 2 || (ip !== undefined && !hasAddress(all, ip))) return all;

    const of = (tenant: string | undefined) => all.filter((located) => tenantOf(located) === tenant);
    const addressed = tenants.filter((tenant) => ip === undefined || hasAddress(of(tenant), ip));
    const local = tenants.filter((tenant) =>
      of(tenant).some(({ allocation }) => host !== undefined && isOnHost(allocation.attributes, host)),
    );
    const matching = addressed.filter((tenant) => local.includes(tenant));
    // A tenant's VM may also have a NIC in a network that belongs to no tenant.
    if (matching.length > 0 && local.length === 2 && local.includes(undefined)) return local.flatMap(of);

    const candidates = matching.length > 0 ? matching : addressed;
    const found = candidates.flatMap(of);
    // If no candidate is on the requested host and one is on another host, the release fails anyway, so no VM has to be chosen.
    const isElsewhere =
      host !== undefined &&
      matching.length === 0 &&
      found.some(({ allocation }) => allocation.attributes.host !== undefined);
    if (candidates.length === 1 || isElsewhere) return found;

    const networks = [...new Set(found.map(({ network }) => network.cidrText))];
    const text =
      `Nothing was released: ${vmId} may be several VMs, because the networks ${networks.join(', ')} do not belong to the same tenant. ` +
      'Set ip to an address of the VM, name one network, or use a token that is limited to its tenant';
    throw new PoolError('ambiguous_vrf', text, { field: 'vm_id', vm_id: vmId, networks });
  }
}

function hasAddress(all: readonly LocatedAllocation[], ip: string): boolean {
  return all.some(({ network, allocation }) => network.offsetOf(ip) === allocation.offset);
}
