import { spanAt } from '../../collections/span.ts';
import { PoolError } from '../../errors.ts';
import { fixedMacAt } from '../../pool/decide/fixed-macs.ts';
import { findSameMac } from '../../pool/decide/mac.ts';
import type { Network } from '../../pool/network/network.ts';
import { isOnRequest } from '../../pool/space/assignable.ts';
import type { Decision } from '../core/decision.ts';
import type { AllocationResult, RequestedAllocation, RequestPart } from './request-types.ts';
import type { Strangers } from '../../pool/network/strangers.ts';

type Decide = (request: RequestedAllocation) => Decision<AllocationResult>;

/** A request, and what was decided for it. */
interface Attempt {
  readonly request: RequestedAllocation;
  readonly decision: Decision<AllocationResult>;
}

/**
 * Decides a request with as many of its wishes as can be granted. The result has a warning for each of the others.
 *
 * @param decide has no side effects, so it may be called several times
 * @throws PoolError the errors that `decide` throws for the request without its wishes
 */
export function decideWishes(strangers: Strangers, part: RequestPart, decide: Decide): Decision<AllocationResult> {
  const { ip, mac } = part.request.wishes ?? {};
  const warnings: string[] = [];
  const withMac = mac === undefined ? undefined : tryMac(part, mac, decide);
  if (typeof withMac === 'string') warnings.push(`mac was ignored: ${withMac}`);
  const usual = typeof withMac === 'object' ? withMac : { request: part.request, decision: decide(part.request) };
  const withIp = ip === undefined ? undefined : tryIp(strangers, part, ip, usual, decide);
  if (typeof withIp === 'string') warnings.push(`ip was ignored: ${withIp}`);
  const { decision } = typeof withIp === 'object' ? withIp : usual;
  return warnings.length === 0 ? decision : { ...decision, result: { ...decision.result, warnings } };
}

/**
 * Tries the request with the preferred MAC. Returns the attempt, or the reason why the MAC cannot be used. Returns undefined if the
 * allocation already has that MAC, or has any MAC and the wish is `auto`.
 */
function tryMac({ network, request, host }: RequestPart, mac: string, decide: Decide): Attempt | string | undefined {
  const { owner } = request;
  const current = network.byOwner(owner)?.attributes.mac;
  if (current !== undefined)
    return mac === 'auto' || mac === current ? undefined : `${owner.vm_id} already has the MAC ${current}`;
  const other = findSameMac(network, { vm_id: owner.vm_id, mac });
  if (other) return `${mac} is already used by ${host === undefined ? other.vm_id : 'another VM'}`;
  const attempt = tryRequest({ ...request, attributes: { ...request.attributes, mac } }, decide);
  if (!(attempt instanceof PoolError)) return attempt;
  // Another VM is getting this MAC. The request waits for that commit, and is decided again.
  if (attempt.code === 'conflict') throw attempt;
  return attempt.code === 'pool_exhausted' ? 'the free addresses have other fixed MACs' : attempt.message;
}

/**
 * Tries the request with the preferred address. Returns the attempt, or the reason why the address cannot be used. Returns undefined if
 * there is nothing to change or to report.
 */
function tryIp(
  strangers: Strangers,
  { network, host }: RequestPart,
  ip: string,
  { request, decision }: Attempt,
  decide: Decide,
): Attempt | string | undefined {
  const { allocation, created } = decision.result;
  const offset = network.offsetOf(ip);
  if (offset === undefined || offset === allocation.offset) return undefined;
  const { vm_id } = allocation;
  const usual = network.ipAt(allocation.offset);
  if (!created) return `${vm_id} already has ${usual}`;
  if (isReservedFor(network, allocation.offset, request) && !isReservedFor(network, offset, request))
    return `${usual} is reserved for ${vm_id}`;
  const { mac } = request.attributes;
  if (mac !== undefined && mac === fixedMacAt(network, allocation.offset)) return `the MAC ${mac} belongs to ${usual}`;
  const attempt = tryRequest({ ...request, ip }, decide);
  if (attempt instanceof PoolError) {
    // The token of a host must not learn about the VMs of other hosts.
    const isConcealed = host !== undefined && attempt.code === 'address_taken';
    return isConcealed ? `${ip} is not free` : attempt.message.replace(/^ip /, '');
  }
  const reason = whyNotChosen(strangers, network, offset, request);
  return reason === undefined ? attempt : `${ip} ${reason}`;
}

/**
 * Returns the reason why automatic allocation would skip an address, even if a request could ask for it explicitly. Returns undefined if
 * ippool could choose the address.
 */
function whyNotChosen(
  strangers: Strangers,
  network: Network,
  offset: bigint,
  request: RequestedAllocation,
): string | undefined {
  const span = { first: offset, last: offset };
  const mac = request.attributes.mac ?? undefined;
  if ((strangers.findWithheld(network, span, mac) ?? strangers.configured?.find(network, span)) !== undefined)
    return 'is used by another device';
  if (isReservedFor(network, offset, request)) return undefined;
  if (strangers.findSuspected(network, span) !== undefined && strangers.hasSeenOther(network, offset, mac))
    return 'may be used by another device';
  const closed = network.requestable.unassignableAt(offset);
  if (closed !== undefined)
    return `${isOnRequest(closed) ? 'is or was a router or server of the network' : 'is reserved'}; only POST /api/v1/allocations allocates it`;
  const { pools, cooldown } = network;
  if (pools && request.pool === undefined && !spanAt(pools.usual.spans, offset)) {
    const name = pools.at(offset)?.settings.name;
    return name === undefined
      ? 'is outside the default pool'
      : `is in the pool ${name}, which the request does not name`;
  }
  const isOwn = cooldown.of(request.owner)?.offset === offset;
  return isOwn || cooldown.sticky.preferred.next(offset) === offset ? undefined : 'is kept for its previous owner';
}

function isReservedFor({ assignable }: Network, offset: bigint, { owner }: RequestedAllocation): boolean {
  return spanAt(assignable.reservedFor(owner), offset) !== undefined;
}

function tryRequest(request: RequestedAllocation, decide: Decide): Attempt | PoolError {
  try {
    return { request, decision: decide(request) };
  } catch (error) {
    if (error instanceof PoolError) return error;
    throw error;
  }
}
