/*
 * A guest that wakes from a saved state still has its addresses. If they were released meanwhile, as happens before libvirt 10.5, which does
 * not say why a domain stops, the guest must get the same ones again, or must not wake.
 */
import { PoolError } from '../../base/errors.ts';
import type { RequestedAllocation } from '../allocations/request-types.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { addressesWithId } from '../engine/scope/vm-identity.ts';
import type { IpReleased } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { isPoolEvent } from '../pool/reducer.ts';

/** Makes the requests of a VM without fixed addresses demand those that it has released last. */
export async function withFormerAddresses(
  core: Core,
  scope: Scope,
  requests: readonly RequestedAllocation[],
  networksOf: (request: RequestedAllocation) => readonly Network[],
): Promise<readonly RequestedAllocation[]> {
  const vm_id = requests[0]?.owner.vm_id ?? '';
  await core.transactions.latest(scope);
  const present = addressesWithId(core, scope, vm_id, core.now());
  if (present.some(({ allocation }) => !allocation.attributes.floating)) return requests;

  const released: IpReleased[] = [];
  for await (const { event } of core.history.search({ types: ['ip_released'], vm_id })) {
    if (!isPoolEvent(event) || event.type !== 'ip_released' || event.floating) continue;
    if (event.at !== (released[0] ?? event).at) break;
    released.push(event);
  }

  return requests.map((request) => {
    const ofNic = released.filter(({ nic, mac }) => (mac ? mac === request.attributes.mac : nic === request.owner.nic));
    for (const network of networksOf(request)) {
      const former = ofNic.find(({ ip, vrf }) => vrf === network.vrfField?.vrf && network.offsetOf(ip) !== undefined);
      if (former) return { ...request, network: network.id, otherNetworks: [], ip: former.ip };
    }
    return request;
  });
}

/** Explains why a start has demanded an address. */
export function cannotWakeError({ code, message, details }: PoolError): PoolError {
  const text = `The saved guest cannot wake with the address that it still uses. ${message}. Discard its saved state, and boot it instead`;
  return new PoolError(code, text, details);
}
