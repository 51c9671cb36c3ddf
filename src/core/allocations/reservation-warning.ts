import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { addressStateAt, whyUnavailable } from '../pool/decide/choice/address-state.ts';
import { recordsOutsideRanges } from '../pool/decide/outside-ranges.ts';
import type { Owner } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { isReservedFor } from '../pool/reservation/owners.ts';
import type { Reservation } from '../pool/reservation/reservation.ts';
import { shellWord } from '../../base/shell-quote.ts';

/**
 * Returns why a new reservation for a VM will not take effect by itself, and what to do about that.
 *
 * @param ofVm the allocations of the reservation's VM in all networks
 */
export function reservationWarningOf(
  network: Network,
  reservation: Reservation,
  ofVm: readonly LocatedAllocation[],
): string | undefined {
  const { owner, first, last } = reservation;
  if (!owner || network.within(reservation)) return undefined;

  const linked = ofVm.find((each) => each.network.vrf === network.vrf && !isSameVm(each.allocation.vm_id, owner.vm_id));
  if (linked) {
    return `The guest ${owner.vm_id} has the VM ID ${linked.allocation.vm_id}: delete this reservation, and make it for that ID`;
  }

  const open = network.requestable.including([{ first, last, reservation }]).nextAssignable(first);
  const isOpen = open !== undefined && open <= last;
  const offset = isOpen ? open : (network.subnets?.vmAt(first) ?? first);
  const ip = network.ipAt(offset);
  const state = addressStateAt(network, offset);
  const isOutside = network.assignable.unassignableAt(offset) === 'outside the ranges' && recordsOutsideRanges(network);
  const isBarred = state.kind === 'cooling' ? !isReservedFor(reservation, state.released) : !isOpen && !isOutside;
  if (isBarred) return `${owner.vm_id} cannot get ${ip} now, because ${whyUnavailable(network, offset, state) ?? ''}`;

  const own = ofVm.filter(
    (each) => each.network === network && each.allocation.size === 1n && !each.allocation.attributes.floating,
  );
  const current = own.find(({ allocation }) => isReservedFor(reservation, allocation))?.allocation;
  if (current) {
    const nic = own.length > 1 ? ` --nic ${shellWord(current.nic || (current.attributes.mac ?? ''))}` : '';
    const vrf = ofVm.some((each) => each.network.vrf !== DEFAULT_VRF) ? ` --vrf ${shellWord(network.vrf)}` : '';
    const command = `ippool vm set ${shellWord(owner.vm_id)} --ip ${ip} --replace${nic}${vrf}`;
    const outside = isOpen ? '' : `, and ${ip} is outside the ranges, so it will not be chosen`;
    return `${owner.vm_id} keeps ${network.ipAt(current.offset)}${outside}. To change its address, run: ${command}`;
  }

  if (isOpen) return undefined;
  // The VM may have several NICs, so the command is complete only if the reservation names one, or the VM is new.
  const remedy =
    ofVm.length === 0 || owner.nic !== ''
      ? `run: ${declarationOf(network, owner, ip)}`
      : 'name it when you add the network to a NIC (vm set --ip or --nic)';
  return `${ip} is outside the ranges of the network, and will not be chosen. To give it to ${owner.vm_id}, ${remedy}`;
}

function declarationOf({ id }: Network, { vm_id, nic }: Owner, ip: string): string {
  const flags = nic === '' ? `--ip ${ip} --network ${id}` : `--nic ${shellWord(`${nic},network=${id},ip=${ip}`)}`;
  return `ippool vm set ${shellWord(vm_id)} ${flags}`;
}
