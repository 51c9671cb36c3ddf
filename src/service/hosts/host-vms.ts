import { PoolError } from '../../errors.ts';
import { leaseOf } from '../../pool/decide/allocate.ts';
import { decideHostRelease } from '../../pool/decide/host.ts';
import { leaseWithin } from '../../pool/decide/lease.ts';
import { decideRelease } from '../../pool/decide/release.ts';
import { type AttributesSpec, decideUpdate } from '../../pool/decide/update.ts';
import type { Attributes, Origin, PoolEvent } from '../../pool/events.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Assurances } from '../core/decision.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import { affectedOf, type VmChanges } from '../vms/changes.ts';
import { requireRegistered } from './access.ts';
import { declarationFor, type LocalDeclarationOptions, type LocalRequest } from './local-declaration.ts';
import { type LocalVm, LocalVms, type LocalVmsOptions, renewalOf } from './local-vm.ts';

interface LocalChange {
  /** Undefined: unchanged. */
  readonly hostname?: string | undefined;
  /** How a migration to this host has ended. It is ignored if none is pending. */
  readonly migration?: 'completed' | 'aborted' | undefined;
  /** Whether to renew the leases that are due; see {@link renewalOf}. */
  readonly renew?: boolean | undefined;
}

export interface HostVmsOptions extends LocalDeclarationOptions, LocalVmsOptions {
  readonly vmChanges: VmChanges;
  readonly transactions: Transactions;
}

/** The use cases with which an agent reports the VMs of its host. All throw as {@link requireRegistered}. */
export class HostVms {
  readonly #options: HostVmsOptions;

  constructor(options: HostVmsOptions) {
    this.#options = options;
  }

  async get(scope: Scope, host: string, vmId: string): Promise<LocalVm> {
    await this.#options.transactions.latest();
    return this.#local(scope, host).get(vmId);
  }

  /** Gives the NICs of a VM their addresses, and releases nothing. @throws PoolError as {@link declarationFor} and {@link VmChanges.add} */
  async declare(scope: Scope, host: string, request: LocalRequest): Promise<LocalVm> {
    const { hosts, vmChanges } = this.#options;
    const declaration = () => declarationFor(this.#options, scope, requireRegistered(hosts, scope, host), request);
    await vmChanges.add(scope, declaration, { isRecovery: request.reason === 'recover' });
    return this.#local(scope, host).get(request.vmId);
  }

  update(scope: Scope, host: string, vmId: string, { hostname, migration, renew }: LocalChange): Promise<LocalVm> {
    const changeOf = ({ floating, migrating_to }: Attributes): AttributesSpec => ({
      hostname: floating ? undefined : hostname,
      ...(migration && migrating_to === host && { migrating_to: null, ...(migration === 'completed' && { host }) }),
    });
    return this.#change(scope, host, vmId, {}, (all, origin) =>
      all.flatMap(({ network, allocation }) => {
        const change = {
          ...changeOf(allocation.attributes),
          ...(renew && renewed({ network, allocation }, origin.at)),
        };
        return decideUpdate(network, allocation, change, origin);
      }),
    );
  }

  /**
   * Releases the addresses that a VM has on a host, whose agent has already stopped serving them. Addresses on other hosts stay.
   * If the VM is migrating away, the target gets it instead, and nothing is released.
   *
   * @param mac only those of this NIC
   * @throws PoolError `host_mismatch` for a NIC during a migration, and on its target
   */
  release(scope: Scope, host: string, vmId: string, mac: string | undefined): Promise<LocalVm> {
    return this.#change(scope, host, vmId, { withdrawnOn: host }, (all, origin) => {
      const moving = all.filter(({ allocation }) => allocation.attributes.migrating_to !== undefined);
      if (moving.some(({ allocation }) => mac !== undefined || allocation.attributes.host !== host)) {
        const text = `Nothing was released: ${vmId} is migrating. Try again when the migration has ended`;
        throw new PoolError('host_mismatch', text, { vm_id: vmId });
      }
      if (moving.length > 0)
        return moving.flatMap(({ network, allocation }) => decideHostRelease(network, allocation, host, origin).events);
      return all.flatMap(({ network, allocation }) => {
        const { attributes } = allocation;
        const isReleased = mac === undefined || (attributes.mac === mac && !attributes.floating);
        return isReleased ? decideRelease(network, allocation, 'released', origin) : [];
      });
    });
  }

  async #change(
    scope: Scope,
    host: string,
    vmId: string,
    assurances: Assurances,
    decide: (all: readonly LocatedAllocation[], origin: Origin) => PoolEvent[],
  ): Promise<LocalVm> {
    const { transactions } = this.#options;
    const affected = () => {
      const all = this.#local(scope, host).allocationsOf(vmId);
      return { ...affectedOf(vmId, all, []), all };
    };
    await transactions.latest();
    await transactions.commit(scope, affected, (origin, _earmark, { all }) => {
      return { events: decide(all, origin), assurances, result: undefined };
    });
    return this.#local(scope, host).get(vmId);
  }

  #local(scope: Scope, host: string): LocalVms {
    return new LocalVms(this.#options, scope, requireRegistered(this.#options.hosts, scope, host));
  }
}

/** A lease that is not due stays, or an agent whose clock is ahead would renew it again after each renewal. */
function renewed({ network, allocation }: LocatedAllocation, now: number): AttributesSpec {
  if (now < (renewalOf({ network, allocation }) ?? Infinity)) return {};
  return leaseWithin(network, allocation.offset, leaseOf({ ttl: allocation.attributes.ttl }, allocation, now), now);
}
