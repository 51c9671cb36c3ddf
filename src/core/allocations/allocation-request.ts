import { type AllocationSpec, decideAllocate, leaseOf, macFor } from '../pool/decide/allocate.ts';
import { isOnHost, type VmHostReport } from '../pool/decide/host.ts';
export type { VmHostReport };
import { PoolError } from '../../base/errors.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { decideAdopt } from '../pool/decide/adopt.ts';
import type { RequestedNics } from '../pool/owner/nic-identity.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { strategyIn } from '../pool/space/network-pools.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { strategyNamed } from '../pool/space/strategy.ts';
import { leaseWithin } from '../pool/decide/lease.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import type { Decision } from '../engine/commit/decision.ts';
import type { Forwarding } from './forwarding.ts';
import { ownerLockKey } from '../engine/commit/inflight.ts';
import { AllocationIds } from '../pool/allocation/allocation-id.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { requireOverrideAccess, type Scope } from '../engine/scope/scope.ts';
import { handOverError, namesakeNetworksOf, permittedReport, vmAllocationsOf } from '../engine/scope/host-token.ts';
import { withVmHost } from '../engine/scope/vm-host.ts';
import { newAllocationOf } from './new-allocation.ts';
import { allocationFor, withStoredNic } from './nic-requests.ts';
import type { AllocationResult, RequestedAllocation, RequestPart } from './request-types.ts';
import { admitStart } from './starts.ts';
import { decideWishes } from './wishes.ts';
import type { Core } from '../engine/core.ts';
import { refuseRecord } from '../engine/wording/obstacles.ts';

/** The outcome of one request in a bulk allocation: its result, or its error. */
export type AllocationOutcome = AllocationResult | { readonly error: PoolError };

/**
 * @param nics all NICs of the VM, if several requests are decided together
 * @throws PoolError `network_not_found`, `ambiguous_vrf`, `forbidden`
 */
export function partOf(
  forwarding: Forwarding,
  scope: Scope,
  request: RequestedAllocation,
  index: number,
  nics?: RequestedNics,
): RequestPart {
  if (request.inReservation) requireOverrideAccess(scope, 'in_reservation');
  if (request.isForced && !request.isRepair) requireOverrideAccess(scope, 'force');
  const { network, isForwarded } = forwarding.resolve(scope, request, (each) => allocationFor(each, request, nics));
  const stored = withStoredNic(network, request, nics);
  const { host } = scope;
  const own = host === undefined ? stored : { ...stored, report: permittedReport(host, request.report) };
  return { network, request: own, index, subject: ownerLockKey(network, own.owner), scope, isForwarded };
}

/** @throws PoolError `host_mismatch` if the caller is limited to a host, and the request is for an allocation that is not on that host */
function refuseOtherHost(core: Core, { network, request, scope }: RequestPart, at: number): void {
  if (scope?.host === undefined) return;
  const allocation = network.byOwner(request.owner) ?? claimedBy(network, request);
  if (!allocation || isOnHost(allocation.attributes, scope.host)) return;

  const { vm_id } = allocation;
  if (vm_id === '' || vm_id !== request.owner.vm_id) {
    const text =
      'This token cannot take over an address that is not on its host: use a token that is not limited to a host';
    throw new PoolError('host_mismatch', text, { field: 'vm_id' });
  }
  const all = vmAllocationsOf(core, scope, { network: network.id, vrf: network.vrf, vm_id, at });
  const refused = { network, allocation };
  throw handOverError(scope.host, refused, all, namesakeNetworksOf(core, scope, refused));
}

/** Returns the granted lease in seconds if it differs from the requested lease, and otherwise undefined. */
export function limitedTtl(
  { ttl, expires_at }: Pick<AllocationSpec, 'ttl' | 'expires_at'>,
  { attributes }: Allocation,
): number | undefined {
  const isAsRequested =
    ttl === undefined ? (expires_at ?? attributes.expires_at) === attributes.expires_at : attributes.ttl === ttl;
  return isAsRequested ? undefined : attributes.ttl;
}

/**
 * Decides a request whose network is resolved: returns the events to commit, and the result for the caller.
 *
 * @param mac used for `auto`: the MAC of the same NIC in another network
 * @throws PoolError as {@link decideAllocate}
 */
export function decidePart(
  core: Core,
  requested: RequestPart,
  mac: string | undefined,
  origin: Origin,
): Decision<AllocationResult> {
  refuseOtherHost(core, requested, origin.at);
  const kept = requested.request.keepsExisting ? decideKept(core, requested, origin) : undefined;
  const decision = kept ?? decideAdmitted(core, requested, mac, origin);
  if (!decision.result.created) refuseRecord(core.obstacles, requested.scope ?? {}, decision.result);
  return decision;
}

/** Decides a request within the limits of its host, and with its wishes. */
function decideAdmitted(
  core: Core,
  requested: RequestPart,
  mac: string | undefined,
  origin: Origin,
): Decision<AllocationResult> {
  const part = admitStart(core, requested, origin.at);
  if (part.request.isRepair && (part.network.byOwner(part.request.owner) || claimedBy(part.network, part.request))) {
    throw new PoolError('address_mismatch', 'The NIC or the address already has an allocation');
  }
  const decision = part.request.wishes
    ? decideWishes(core, part, origin.at, (each) => decideRequest(core, each, mac, origin))
    : decideRequest(core, part, mac, origin);
  const ttl = limitedTtl(part.request, decision.result.allocation);
  return ttl === undefined ? decision : { ...decision, result: { ...decision.result, limitedTtl: ttl } };
}

/** Answers a request with its owner's allocation, and changes nothing. An expired lease counts as gone. */
function decideKept(core: Core, part: RequestPart, origin: Origin): Decision<AllocationResult> | undefined {
  const { network, request } = part;
  const allocation = network.byOwner(request.owner);
  if (!allocation || (allocation.attributes.expires_at ?? Infinity) <= origin.at) return undefined;

  // This refuses a request for another address or size.
  const bare = { ...request, attributes: {}, ttl: undefined, expires_at: undefined, report: undefined };
  decideRequest(core, { ...part, request: bare }, undefined, origin);
  return confirmingDecisionOf(network, allocation, []);
}

/** As {@link decidePart}, but ignores the request's wishes and the limits of its host. */
export function decideRequest(
  core: Core,
  { network, request: requested, scope }: RequestPart,
  mac: string | undefined,
  origin: Origin,
): Decision<AllocationResult> {
  const { pool, random, obstacles } = core;
  const request = scope
    ? withVmHost(core, scope, network, withSiblingHost(core, scope, network, requested), origin.at)
    : requested;
  const strategy = strategyNamed(strategyIn(network, request.pool), random);
  const isAuto = mac !== undefined && request.attributes.mac === 'auto';
  const spec = isAuto ? { ...request, attributes: { ...request.attributes, mac } } : request;
  const claimed = claimedBy(network, request);
  if (claimed) return decideClaim(pool, { network, allocation: claimed }, spec, origin);
  const events = decideAllocate(pool, network, spec, strategy, origin, obstacles);
  const [event] = events;
  if (event?.type === 'ip_allocated') return { events, result: newAllocationOf(core, { network, scope }, spec, event) };
  const allocation = network.byOwner(request.owner);
  if (!allocation) throw new PoolError('internal', 'Nothing was decided for an owner without an allocation');
  return confirmingDecisionOf(network, allocation, events);
}

function withSiblingHost(
  core: Core,
  scope: Scope,
  network: Network,
  request: RequestedAllocation,
): RequestedAllocation {
  if (!request.siblings) return request;
  const networkOf = (row: RequestedAllocation) => core.visibility.resolveNetwork(scope, row.network, row.vrf);
  return { ...request, report: request.siblings.reportOf(core.realms, network, request, networkOf) };
}

/**
 * Returns the existing allocation that a request takes over: an allocation without a VM that the request claims or names by its ID, or a
 * floating address that moves to the request's VM.
 */
export function claimedBy(
  network: Network,
  { claim, attributes, id, ip, owner }: RequestedAllocation,
): Allocation | undefined {
  const { floating } = attributes;
  const isPossible =
    owner.vm_id === '' ? id !== undefined && owner.key === undefined : claim === true || floating === true;
  const offset = isPossible && ip !== undefined ? network.offsetOf(ip) : undefined;
  const allocation = offset === undefined ? undefined : network.byOffset(offset);
  if (!allocation || allocation.offset !== offset) return undefined;
  if (floating && allocation.attributes.floating && allocation.nic === owner.nic) return allocation;
  if (allocation.vm_id !== '' || (owner.vm_id !== '' && !claim)) return undefined;
  return owner.vm_id !== '' || new AllocationIds().of({ network, allocation }) === id ? allocation : undefined;
}

function decideClaim(
  pool: AddressSpace,
  { network, allocation }: LocatedAllocation,
  { owner, attributes, report, ...spec }: RequestedAllocation,
  origin: Origin,
): Decision<AllocationResult> {
  const { offset } = allocation;
  const lease = leaseWithin(network, offset, leaseOf(spec, allocation, origin.at), origin.at, false);
  const isAuto = attributes.mac === 'auto';
  const mac = isAuto ? (allocation.attributes.mac ?? macFor(pool, network, offset, { attributes })) : attributes.mac;
  const changed = { ...attributes, mac, ...lease };
  const events =
    owner.vm_id === ''
      ? decideUpdate(network, allocation, changed, origin)
      : decideAdopt(
          network,
          allocation,
          { owner, attributes: changed, force: attributes.floating === true, report },
          origin,
        );
  return confirmingDecisionOf(network, allocation, events);
}

/** Returns the decision that answers a request with an existing allocation, which the events may change. */
export function confirmingDecisionOf(
  network: Network,
  allocation: Allocation,
  events: readonly PoolEvent[],
): Decision<AllocationResult> {
  const result = { network, allocation: allocationAfter(allocation, events[0]), created: false };
  return { events, confirmed: [result], result };
}

/** Returns the state that an allocation has after an event that changes it. */
export function allocationAfter(allocation: Allocation, event: PoolEvent | undefined): Allocation {
  if (event?.type === 'ip_updated') return allocation.with(event);
  return event?.type === 'ip_adopted' ? allocation.with(event, event) : allocation;
}
