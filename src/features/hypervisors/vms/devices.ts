import { invalid, PoolError } from '../../../base/errors.ts';
import { lengthAdvice } from '../../../base/net/cidr.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { ownerOf } from '../../../core/pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AllocationSpec } from '../../../core/pool/decide/allocate.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { merge } from '../../../core/pool/decide/update.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { notFoundError } from '../../../core/allocations/address-errors.ts';
import { decideRequest } from '../../../core/allocations/allocation-request.ts';
import { affectedByAll, type Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import type { VmOptions } from './options.ts';
import { leaseChange, refuseIrreplaceable } from './replacer.ts';

/** Where a device goes, within its VRF. */
interface NewPlace extends Pick<AllocationSpec, 'ip' | 'outsideRanges' | 'inReservation'> {
  /** An ID, a name, or a CIDR. The default is the network that contains `ip`. */
  readonly network: string | undefined;
}

/**
 * Replaces the address of a device, which is an allocation without a VM. Unlike a VM's (replacer.ts), the old address is simply released,
 * because the user who replaces it also configures the device.
 */
export class Devices {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `allocation_not_found`, `address_mismatch`, `renumbering_conflict`, and as an allocation */
  async replaceAddress(scope: Scope, id: string, place: NewPlace, options: ChangeOptions): Promise<LocatedAllocation> {
    const { transactions, visibility } = this.#options;
    // ippool never chooses an address that is set aside, so the terms for one apply only to `ip`.
    const wanted = place.ip === undefined ? { network: place.network } : place;
    const affected = () => {
      const old = visibility.findAllocation(scope, id);
      if (!old) throw notFoundError({ id: id.slice(0, 64) });
      const network = this.#networkOf(scope, place, old.network.vrf);
      return { ...affectedByAll([old]), networks: [...new Set([old.network, network])], old, network };
    };
    return commitOnLatest(
      transactions,
      scope,
      affected,
      (origin, _earmark, { old, network }) => this.#decide(old, network, wanted, origin),
      options,
    );
  }

  #networkOf(scope: Scope, { ip, network }: NewPlace, vrf: string): Network {
    const { visibility } = this.#options;
    if (network !== undefined) return visibility.resolveNetwork(scope, network, vrf);
    if (ip === undefined) throw invalid('ip', 'send the new address, or send network to get its next free address');
    const found = visibility.networkAt(scope, ip, vrf);
    if (found) return found;
    const text = parseAddress(ip)
      ? `${ip} is not in any network of the VRF ${vrf}: choose another address, or add its network first`
      : (lengthAdvice(ip) ?? `${JSON.stringify(ip)} is not an IP address`);
    throw new PoolError('invalid_address', text, { field: 'ip', ip });
  }

  #decide(old: LocatedAllocation, network: Network, place: NewPlace, origin: Origin): Decision<LocatedAllocation> {
    const { allocation } = old;
    if (allocation.vm_id !== '') {
      const text = `This address belongs to the VM ${allocation.vm_id}: use POST /api/v1/vms/{vm_id}/replace-addresses`;
      throw new PoolError('address_mismatch', text, { field: 'id', vm_id: allocation.vm_id });
    }
    const { ip } = place;
    const isReplacement = network === old.network;
    if (isReplacement && ip !== undefined && network.offsetOf(ip) === allocation.offset) {
      return { events: [], result: old };
    }
    refuseIrreplaceable(this.#options.finder, old, 'id');
    // An idempotency key identifies an allocation only within its network.
    const owner = isReplacement ? ownerOf(allocation) : { vm_id: '', nic: '' };
    const kept = merge(allocation.attributes, leaseChange({ old, network, ip }, origin));
    const { expires_at, ttl, missing_since, ...attributes } = kept;
    const request = { ...place, network: network.id, owner, attributes, expires_at, ttl, isReplacement };
    const part = { network, request, index: 0, subject: undefined, scope: undefined, isForwarded: false };
    const { events, result } = decideRequest(this.#options, part, undefined, origin);
    return { events: [...decideRelease(old.network, allocation, 'released', origin), ...events], result };
  }
}
