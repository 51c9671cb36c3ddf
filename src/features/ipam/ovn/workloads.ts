import { PoolError } from '../../../base/errors.ts';
import { MAX_OVN_REFERENCES, type OvnReference } from '../../../core/own-labels.ts';
import { type Address, formatAddress } from '../../../base/net/address.ts';
import { contains } from '../../../base/net/cidr.ts';
import { ownerOf } from '../../../core/pool/allocation/allocation.ts';
import type { Decide } from '../../../core/engine/commit/decision.ts';
import type { Turn } from '../../../core/engine/commit/request-order.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { decidePart } from '../../../core/allocations/allocation-request.ts';
import type { AllocationResult, RequestedAllocation } from '../../../core/allocations/request-types.ts';
import { ownerLockKey } from '../../../core/engine/commit/inflight.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { requestPartsOf, lockKeysOf } from '../../../core/allocations/request-parts.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isSameReference, referencesIn, referencesOf } from './reference.ts';
import { isRegistered, type OvnMembership, ovnNetworksOf } from './registrations.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Forwarding } from '../../../core/allocations/forwarding.ts';

export interface WorkloadRequest extends OvnMembership, OvnReference {
  /** The object that outlives the workload, such as a VM. Its next workload gets the same addresses. */
  readonly owner: string | undefined;
  /** The VM ID that represents the owner, or the workload if there is no owner. */
  readonly vm_id: string;
  /** The exact addresses to allocate, at most one per family. If empty, the workload gets one address in each family of the network. */
  readonly addresses: readonly Address[];
}

/** The use cases of the addresses that workloads of OVN-Kubernetes have. */
export class Workloads {
  readonly #core: Core;
  readonly #forwarding: Forwarding;

  constructor(core: Core, forwarding: Forwarding) {
    this.#core = core;
    this.#forwarding = forwarding;
  }

  /**
   * Allocates the addresses of a workload, all or none. If the workload or its owner already has addresses, it returns those.
   *
   * @throws PoolError `network_not_found`; `address_taken` if two other workloads already share the address; as {@link decidePart}
   */
  async allocate(scope: Scope, request: WorkloadRequest): Promise<AllocationResult[]> {
    const { transactions } = this.#core;
    const turn = transactions.order.nextTurn();
    await transactions.latest();

    const affected = () => {
      const networks = this.#resolve(scope, request);
      for (const network of networks) refuseSubnets(network);
      const requests = requestsFor(networks, request);
      const parts = requestPartsOf(this.#forwarding, scope, requests, 'requested_ips');
      return { networks: parts.map(({ network }) => network), owners: lockKeysOf(parts), parts };
    };
    const decide: Decide<AllocationResult[], ReturnType<typeof affected>> = (origin, _earmark, { parts }) => {
      const decisions = parts.map((part) => decidePart(this.#core, part, undefined, origin));
      const results = decisions.map(({ result }) => result);
      return {
        events: decisions.flatMap(({ events }) => events),
        confirmed: results,
        workload: workloadKeyOf(request),
        result: results,
      };
    };

    return transactions.commit(scope, affected, decide, turn);
  }

  /** Removes the reference of a workload, and releases the addresses if it was the last. An unknown workload or network is no error. */
  release(scope: Scope, request: OvnMembership & OvnReference): Promise<void> {
    return this.#core.transactions.order.runRelease((turn) => this.#release(scope, turn, request));
  }

  async #release(scope: Scope, turn: Turn, request: OvnMembership & OvnReference): Promise<void> {
    const { transactions, visibility } = this.#core;
    await transactions.latest();
    const affected = () => {
      const networks = ovnNetworksOf(visibility, scope, request.name);
      const found = allocationsOf(networks, request);
      return { networks, owners: found.flatMap((each) => ownerLockKey(each.network, each.allocation) ?? []), found };
    };
    await transactions.commit(scope, affected, (origin, _earmark, { found }) => {
      const events = found.flatMap(({ network, allocation }) => {
        const others = referencesOf(allocation.attributes).filter((each) => !isSameReference(each, request));
        // The last reference stays for any later request. One of several stays only if its own workload has asked again.
        const workload = others.length > 0 ? workloadKeyOf(request) : undefined;
        if (transactions.order.isGrantedAfter(turn, { network, allocation }, workload)) return [];

        if (others.length > 0) {
          return decideUpdate(network, allocation, { meta: { marks: { ovnReferences: others } } }, origin);
        }
        return decideRelease(network, allocation, 'released', origin);
      });
      return { events, result: undefined };
    });
  }

  /** The addresses of each workload of a cluster. @throws PoolError `network_not_found` */
  async list(scope: Scope, membership: OvnMembership): Promise<Map<string, LocatedAllocation[]>> {
    await this.#core.transactions.latest(scope);
    const all = new Map<string, LocatedAllocation[]>();
    for (const network of this.#resolve(scope, membership)) {
      for (const { workload, allocation } of referencesIn(network, membership.cluster)) {
        all.getOrInsert(workload, []).push({ network, allocation });
      }
    }
    return all;
  }

  #resolve(scope: Scope, { name, cluster }: OvnMembership): Network[] {
    const networks = ovnNetworksOf(this.#core.visibility, scope, name);
    if (networks.some((network) => isRegistered(network, cluster))) return networks;
    throw new PoolError(
      'network_not_found',
      `The cluster ${cluster} has not registered the network ${name}: register it first`,
    );
  }
}

function workloadKeyOf({ cluster, workload }: OvnReference): string {
  return `${cluster} ${workload}`;
}

function refuseSubnets({ id, cidrText, subnets }: Network): void {
  if (!subnets) return;
  const text = `OVN's workloads share one subnet, but ${cidrText} gives each VM its own: run ippool network update ${id} --subnet-length none`;
  throw new PoolError('invalid_request', text, { network: id });
}

function allocationsOf(networks: readonly Network[], { cluster, workload }: OvnReference): LocatedAllocation[] {
  return networks.flatMap((network) =>
    Array.from(referencesIn(network, cluster, workload), ({ allocation }) => ({ network, allocation })),
  );
}

/** Returns a request for each network in which the workload gets an address. */
function requestsFor(networks: readonly Network[], request: WorkloadRequest): RequestedAllocation[] {
  const [known] = allocationsOf(networks, request);
  const owner = known ? ownerOf(known.allocation) : { vm_id: request.vm_id, nic: '' };
  const owned = networks.filter((network) => network.byOwner(owner));
  const places =
    request.addresses.length > 0
      ? request.addresses.map((address) => placeOf(networks, address))
      : (owned.length > 0 ? owned : networks).map((network) => ({ network, ip: undefined }));
  return places.map(({ network, ip }) => {
    const before = network.byOwner(owner)?.attributes ?? {};
    const references = referencesOf(before);
    if (!references.some((each) => isSameReference(each, request))) references.push(request);
    if (references.length > MAX_OVN_REFERENCES) {
      const text = `The address of ${request.owner ?? owner.vm_id} is already shared by ${MAX_OVN_REFERENCES} workloads, which is the limit: release one first`;
      throw new PoolError('address_taken', text, { field: 'owner' });
    }
    return {
      network: network.id,
      owner,
      ip,
      attributes: { meta: { marks: { ovnReferences: references, ovnOwner: known ? undefined : request.owner } } },
    };
  });
}

function placeOf(networks: readonly Network[], address: Address) {
  const ip = formatAddress(address.family, address.value);
  const network = networks.find(({ cidr }) => contains(cidr, address));
  if (network) return { network, ip };
  const text = `requested_ips contains ${ip}, which is outside the network: choose an address in ${networks.map(({ cidrText }) => cidrText).join(' or ')}`;
  throw new PoolError('invalid_address', text, { field: 'requested_ips' });
}
