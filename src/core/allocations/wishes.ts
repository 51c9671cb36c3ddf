import { describeSetAside, setAsideOf } from '../../base/set-aside.ts';
import { PoolError } from '../../base/errors.ts';
import { AllocationIds } from '../pool/allocation/allocation-id.ts';
import { needOf } from '../pool/decide/allocate.ts';
import { whyNotWished } from '../pool/decide/choice/wish.ts';
import { fixedMacAt, hasFixedMacs } from '../pool/decide/fixed-macs.ts';
import { findSameMac } from '../pool/decide/mac.ts';
import type { Core } from '../engine/core.ts';
import type { Decision } from '../engine/commit/decision.ts';
import type { AllocationResult, MacVerdict, RequestedAllocation, RequestPart } from './request-types.ts';
import { describeObstacleTo } from '../engine/wording/obstacles.ts';

/** Decides a request without looking at its `wishes`. It has no side effects, so it may be called several times. */
type Decide = (part: RequestPart) => Decision<AllocationResult>;

/**
 * Decides a request with as many of its wishes as can be granted. The result has a warning for each of the others.
 *
 * @throws PoolError the errors that `decide` throws for the request without its wishes
 */
export function decideWishes(core: Core, part: RequestPart, now: number, decide: Decide): Decision<AllocationResult> {
  const { ip, mac } = part.request.wishes ?? {};
  const { macVerdict: verdict = decideMacWish([part], decide) } = part;
  const hasMac = currentMacOf(part) !== undefined;
  const request = { ...withMac(part.request, hasMac ? undefined : verdict.mac), wish: ip };
  const decision = decide({ ...part, request });
  const ofMac = (hasMac ? undefined : verdict.refusal) ?? whyMacStays(decision.result, mac);
  const ofIp = whyIpWasIgnored(core, { ...part, request }, decision.result, now);
  const warnings = [
    ...(ofMac === undefined ? [] : [`mac was ignored: ${ofMac}`]),
    ...(ofIp === undefined ? [] : [`ip was ignored: ${ofIp}`]),
    ...(decision.result.warnings ?? []),
  ];
  return warnings.length === 0 ? decision : { ...decision, result: { ...decision.result, warnings } };
}

/**
 * Decides the wish for a MAC once for a whole NIC. Its addresses without a MAC all get the MAC that another of them has, or else the wished
 * one. If a network refuses that MAC, none of them gets it.
 *
 * @param parts the NIC's request in each of its networks
 */
export function decideMacWish(parts: readonly RequestPart[], decide: Decide): MacVerdict {
  const wished = parts[0]?.request.wishes?.mac;
  if (wished === undefined) return {};
  const known = parts.flatMap((part) => currentMacOf(part) ?? []);
  const mac = known.includes(wished) ? wished : (known[0] ?? wished);
  for (const part of parts) {
    const refusal = currentMacOf(part) === undefined ? whyNotMac(part, mac, decide) : undefined;
    if (refusal !== undefined) return { refusal };
  }
  return { mac };
}

function currentMacOf({ network, request }: RequestPart): string | undefined {
  return network.byOwner(request.owner)?.attributes.mac;
}

function withMac(request: RequestedAllocation, mac: string | undefined): RequestedAllocation {
  return mac === undefined ? request : { ...request, attributes: { ...request.attributes, mac } };
}

function whyNotMac(part: RequestPart, mac: string, decide: Decide): string | undefined {
  const { network, request, scope } = part;
  const other = findSameMac(network, { vm_id: request.owner.vm_id, mac });
  if (other) return `${mac} is already used by ${scope?.host === undefined ? other.vm_id : 'another VM'}`;
  // Only fixed MACs can still stand in the way.
  if (!hasFixedMacs(network)) return undefined;
  try {
    decide({ ...part, request: withMac(request, mac) });
    return undefined;
  } catch (error) {
    // After a conflict, the request waits for the commit that gives this MAC to another VM, and is decided again.
    if (!(error instanceof PoolError) || error.code === 'conflict') throw error;
    return error.code === 'pool_exhausted' ? 'the free addresses have other fixed MACs' : error.message;
  }
}

function whyMacStays(result: AllocationResult, wished: string | undefined): string | undefined {
  const { vm_id, offset, attributes } = result.allocation;
  if (wished === undefined || wished === 'auto' || wished === attributes.mac) return undefined;
  const fact = `${vm_id} already has the MAC ${attributes.mac ?? ''}`;
  if (fixedMacAt(result.network, offset) !== undefined) return `${fact}, which is fixed to its address`;
  if (findSameMac(result.network, { vm_id, mac: wished })) return `${fact}, and another VM has ${wished}`;
  const command = `ippool allocation edit ${result.network.ipAt(offset)} --mac ${wished} -n ${result.network.id}`;
  return `${fact}; to change it, send mac with PATCH /api/v1/allocations/${new AllocationIds().of(result)}, or run: ${command}`;
}

function whyIpWasIgnored(
  { pool, obstacles }: Core,
  { network, request, scope }: RequestPart,
  { allocation, created }: AllocationResult,
  now: number,
): string | undefined {
  const wish = request.wish === undefined ? undefined : network.offsetOf(request.wish);
  if (wish === undefined || wish === allocation.offset) return undefined;
  if (!created) return `${allocation.vm_id} already has ${network.ipAt(allocation.offset)}`;
  const reason = whyNotWished(network, wish, needOf(pool, network, request, obstacles, 1n), now);
  if (typeof reason !== 'object') return reason ?? `${network.ipAt(wish)} does not suit the NIC's MAC`;
  if (!(reason instanceof PoolError)) return `${network.ipAt(wish)} is ${describeObstacleTo(scope ?? {}, reason)}`;
  // The token of a host must not learn about the VMs of other hosts.
  const isConcealed = scope?.host !== undefined && reason.code === 'address_taken';
  if (isConcealed) return `${network.ipAt(wish)} is not free`;
  // The error's remedy is of no use here, because the VM gets another address.
  const setAside = setAsideOf(reason.details);
  return setAside ? describeSetAside(setAside) : reason.message.replace(/^ip /, '');
}
