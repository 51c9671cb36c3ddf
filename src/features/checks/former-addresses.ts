import type { Network } from '../../core/pool/network/network.ts';
import { type CheckFinding, findingOf } from './finding.ts';

/** Finds the replaced addresses that are still reserved for VMs which are gone. */
export function checkFormerAddresses(network: Network, hasAddress: (vmId: string) => boolean): CheckFinding[] {
  return [...network.reservations.values()].flatMap(({ id, kind, first, owner }) => {
    if (kind !== 'former_address' || !owner || hasAddress(owner.vm_id)) return [];
    const at = network.ipAt(first);
    return findingOf(
      'former_address',
      [{ kind: 'reservation', id, vrf: network.vrf, at }],
      `${at} is still reserved as the former address of ${owner.vm_id}, which no longer has any address`,
      ['Delete the reservation if that VM is gone', `ippool reservation delete ${id} -n ${network.id}`],
      { key: `${network.id}:${id}` },
    );
  });
}
