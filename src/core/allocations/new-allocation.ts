import { spanAt } from '../../base/collections/span.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { type AllocationSpec, needOf } from '../pool/decide/allocate.ts';
import { addressStateAt, whyUnavailable } from '../pool/decide/choice/address-state.ts';
import { demandIn, isInRegion, type Need, reservationsOf } from '../pool/decide/choice/need.ts';
import { allocationOf } from '../pool/events/event-records.ts';
import type { IpAllocated } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { describeObstacleTo } from '../engine/wording/obstacles.ts';
import type { AllocationResult, RequestPart } from './request-types.ts';

/** Returns the result of a request that gets a new address. It warns if the address is evidently not the right one for the VM. */
export function newAllocationOf(
  core: Core,
  { network, scope }: Pick<RequestPart, 'network' | 'scope'>,
  spec: AllocationSpec,
  event: IpAllocated,
): AllocationResult {
  const result = { network, allocation: allocationOf(network, event), created: true };
  const warning = spec.ip === undefined ? ofChoice(core, result, spec) : ofDemand(core, result, scope);
  return warning === undefined ? result : { ...result, warnings: [warning] };
}

/** A demand gets an address that a host lists for another VM if it is forced, or if that VM is not known to run. */
function ofDemand(
  { obstacles }: Core,
  { network, allocation }: LocatedAllocation,
  scope: Scope | undefined,
): string | undefined {
  const { offset: first, last, vm_id, attributes } = allocation;
  const rival = obstacles.in(network).listedForOther({ first, last }, { vm_id, linked_uuid: attributes.linked_uuid });
  if (!rival) return undefined;
  return `${network.ipAt(rival.offset)} is ${describeObstacleTo(scope ?? {}, rival)}. Unless that list is outdated, choose another address`;
}

function ofChoice(
  { pool, obstacles }: Core,
  { network, allocation }: LocatedAllocation,
  spec: AllocationSpec,
): string | undefined {
  if (allocation.vm_id === '') return undefined;
  const need = network.reservations.size === 0 ? undefined : needOf(pool, network, spec, obstacles, allocation.size);
  return (need && ofReservation(network, allocation, need)) ?? ofEntryWithoutVm(network, allocation);
}

function ofReservation(network: Network, allocation: Allocation, need: Need): string | undefined {
  const reserved = reservationsOf(network, need).filter(({ reservation }) => reservation.kind === 'user');
  const [span] = reserved;
  if (!span || spanAt(reserved, allocation.offset) || demandIn(span, need) !== undefined) return undefined;
  const offset = network.subnets?.vmAt(span.first) ?? span.first;
  const reason = whyPassedOver(network, offset, allocation, need);
  return reason && `${network.ipAt(offset)} is reserved for ${allocation.vm_id}, but was not chosen: ${reason}`;
}

/** Returns undefined if the address is for another NIC of the VM. It names no other VM, which the caller may not be allowed to see. */
function whyPassedOver(network: Network, offset: bigint, allocation: Allocation, need: Need): string | undefined {
  const span = { first: offset, last: offset };
  const state = addressStateAt(network, offset, need);
  if (state.kind === 'pending') return undefined;
  if (state.kind === 'allocated') {
    return isSameVm(state.allocation.vm_id, allocation.vm_id) ? undefined : 'another VM has it';
  }
  if (state.kind === 'cooling') return `it is cooling until ${new Date(state.released.cooling_until).toISOString()}`;
  if (state.kind === 'closed') return whyUnavailable(network, offset, state);
  if (!isInRegion(need.pool, span)) return 'it is not in the requested pool';
  if (need.macChoice?.findObstacle(span) !== undefined) return 'it has another fixed MAC';
  return need.size === 1n
    ? `${network.ipAt(allocation.offset)} was kept for this NIC`
    : 'the request does not fit there';
}

/** Only an agent claims such an entry by itself: a hook would release it, with all that a user has entered, when the VM stops. */
function ofEntryWithoutVm(network: Network, { vm_id, nic, offset, attributes }: Allocation): string | undefined {
  const { mac, floating } = attributes;
  const entry = mac === undefined || floating ? undefined : network.byMac(mac).find((other) => other.vm_id === '');
  if (!entry) return undefined;
  const ip = network.ipAt(entry.offset);
  const owner = `--vm ${shellWord(vm_id)}${nic === '' ? '' : ` --nic ${shellWord(nic)}`}`;
  return (
    `${ip} is entered for the MAC ${mac ?? ''} without a VM. To give it to ${vm_id}, stop the guest, and run: ` +
    `ippool release ${network.ipAt(offset)} -n ${network.id} && ippool allocation claim ${ip} ${owner} -n ${network.id}`
  );
}
