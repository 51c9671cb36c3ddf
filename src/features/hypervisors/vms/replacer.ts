import { isPermitted } from '../../../core/access/permissions.ts';
import { PoolError } from '../../../base/errors.ts';
import { attachmentKeysOf } from '../../../core/pool/allocation/attachment.ts';
import { leaseOf } from '../../../core/pool/decide/allocate.ts';
import { fixedMacAt } from '../../../core/pool/decide/fixed-macs.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import { type AttributesSpec, merge } from '../../../core/pool/decide/update.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { allocationOf } from '../../../core/pool/events/event-records.ts';
import type { Origin, Owner, PoolEvent, ReservationAdded } from '../../../core/pool/events/events.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Pin, Pins } from '../../../core/pool/network/pins.ts';
import { REASONS } from '../../../core/pool/reservation/reservation-kind.ts';
import type { AllocationResult } from '../../../core/allocations/request-types.ts';
import { userReservationAt } from '../holds/held-addresses.ts';
import { newId } from '../../../core/engine/id.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { decideReallocation } from './reallocation.ts';
import { isLinked, type Vm, type VmFinder } from './vm.ts';
import type { VmOptions } from './options.ts';

/** A new address for an allocation. */
export interface ReplacementAddress {
  readonly old: LocatedAllocation;
  readonly network: Network;
  readonly ip: string;
  /** The field of the request that errors name. */
  readonly field: string;
  /** A declaration may change the following fields together with the address. */
  readonly nic?: string;
  readonly pool?: string | undefined;
  readonly ttl?: number | undefined;
  readonly change?: AttributesSpec;
}

/** An address that a VM has given up. */
export interface GivenUpAddress extends LocatedAllocation {
  readonly replacedBy?: string;
  /** The ID of the reservation that keeps a replaced address from other VMs, if no agent watches its guest. */
  readonly reservation?: string | undefined;
  /** Whether that reservation has other addresses too, so that it must not be deleted for the sake of this one. */
  readonly isInReservedRange?: boolean;
}

export interface Replaced {
  readonly events: PoolEvent[];
  readonly allocated: AllocationResult;
  readonly released: GivenUpAddress;
}

/**
 * Replaces the address of an allocation, and keeps its attributes. The guest goes on using the old address for a while. If an agent watches
 * that guest, the usual hold protects the old address. Otherwise the old address is reserved, because only a user can tell when it is free.
 */
export class Replacer {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `address_mismatch`, `renumbering_conflict`, `reservation_overlap`, `forbidden`, and as an allocation */
  decide(scope: Scope, replacement: ReplacementAddress, origin: Origin): Replaced {
    const { old, network, ip, pool, nic = old.allocation.nic } = replacement;
    refuseIrreplaceable(this.#options.finder, old, replacement.field);

    const owner = { vm_id: old.allocation.vm_id, nic };
    const attributes = merge(old.allocation.attributes, { ...replacement.change, ...leaseChange(replacement, origin) });
    refuseOtherFixedMac(replacement, attributes.mac);
    const request = { network, ip, pool, owner, attributes, isReplacement: network === old.network };
    const event = decideReallocation(this.#options, request, origin);
    const allocation = allocationOf(network, event);
    const returnedTo = userReservationAt(network, allocation.offset);

    const isHeld = this.#isWatched(scope, old);
    const existing = isHeld ? undefined : userReservationAt(old.network, old.allocation.offset);
    if (existing?.expires_at !== undefined) {
      const text = `${old.network.ipAt(old.allocation.offset)} must stay reserved, but its reservation ${existing.id} expires: delete that reservation first`;
      throw new PoolError('reservation_overlap', text, { reservation: existing.id, network: old.network.id });
    }
    const added = isHeld || existing ? undefined : this.#reserve(scope, old, owner, origin);

    return {
      events: [
        ...decideRelease(old.network, old.allocation, 'released', origin),
        event,
        ...(added ? [added] : []),
        ...(returnedTo?.kind === 'former_address' ? decideUnreserve(network, returnedTo.id, 'removed', origin) : []),
      ],
      allocated: { network, allocation, created: true },
      released: {
        ...old,
        replacedBy: event.ip,
        reservation: existing?.id ?? added?.reservation,
        isInReservedRange: existing !== undefined && existing.last > existing.first,
      },
    };
  }

  /**
   * Whether the address would be held for an agent that knows its guest. An agent without a hook knows no guests, and would confirm the
   * hold at once.
   */
  #isWatched(scope: Scope, { network, allocation }: LocatedAllocation): boolean {
    const { agents, finder, realms } = this.#options;
    const own = finder
      .ofGuest(scope, guestIdOf(allocation))
      .filter((each) => realms.keyOf(each.network) === realms.keyOf(network));
    return agents.protects(network, allocation) && (hasStarted(own) || own.some(isLinked));
  }

  #reserve(scope: Scope, { network, allocation }: LocatedAllocation, owner: Owner, origin: Origin): ReservationAdded {
    const { quotas, random } = this.#options;
    const { role } = scope;
    const range = network.ipAt(allocation.offset);
    // Where a quota applies, only an operator may create this reservation. Quotas do not count reservations, so repeated replacements could
    // otherwise exhaust a network.
    if (role && !isPermitted({ role }, { permission: 'operate' }) && quotas.lockKeysOf(scope, [network]).length > 0) {
      const text = `No agent watches the guest of ${range}, so replacing that address would reserve it. Where a quota applies, that requires the role operator`;
      throw new PoolError('forbidden', text, { ip: range, network: network.id });
    }
    return {
      type: 'reservation_added',
      network: network.id,
      ...network.vrfField,
      reservation: newId('res', random),
      range,
      reason: REASONS.former_address,
      ...owner,
      ...origin,
    };
  }
}

/** @throws PoolError `address_mismatch`, `renumbering_conflict` */
export function refuseIrreplaceable(finder: VmFinder, old: LocatedAllocation, field: string): void {
  const { network, allocation } = old;
  const ip = network.ipAt(allocation.offset);
  const details = { field, network: network.id, ip };
  if (!isFixedAddress(old)) {
    const text = `${ip} is a floating address, a range, or a prefix, and cannot be replaced: release it, and allocate another`;
    throw new PoolError('address_mismatch', text, details);
  }
  if (attachmentKeysOf(allocation.attributes).length > 0) {
    throw new PoolError('address_mismatch', `${ip} is attached through CNI: stop its guest first`, details);
  }
  if (finder.isBeingRenumbered(old)) {
    const text = `${ip} is part of a renumbering, and cannot be replaced: confirm the move of this VM, or abort the renumbering`;
    throw new PoolError('renumbering_conflict', text, details);
  }
}

/** Whether an allocation is a single address that stays with its VM. */
export function isFixedAddress({ allocation: { size, attributes } }: LocatedAllocation): boolean {
  return size === 1n && attributes.prefix_length === undefined && !attributes.floating;
}

/**
 * Warns if a VM has given up an address but keeps the MAC that is fixed to it, because no other VM can then get that address. The MAC is
 * configured in the guest's device, so only a user can change it.
 */
export function keptMacWarnings({ nics }: Vm, released: readonly GivenUpAddress[]): string[] {
  return released.flatMap(({ network, allocation: { offset } }) => {
    const mac = fixedMacAt(network, offset);
    if (mac === undefined || !nics.some((nic) => nic.mac === mac)) return [];
    return `The VM keeps the MAC ${mac}, which is fixed to ${network.ipAt(offset)}, so no other VM can get that address: give the NIC another MAC`;
  });
}

/** Warns of each NIC that a static host of dnsmasq pins to an address which it does not have, because its agent then refuses the start. */
export function unmetPinWarnings(pins: Pins, { host, nics }: Vm): string[] {
  return nics.flatMap(({ mac, addresses }) =>
    [...new Set(addresses.map(({ network }) => network))].flatMap((network) => {
      const isMet = ({ offset }: Pin) =>
        addresses.some((each) => each.network === network && each.allocation.offset === offset);
      const own = mac === undefined ? [] : pins.of(network, mac);
      const pin = own.find((each) => (host === undefined || each.host === host) && !isMet(each));
      if (!pin) return [];
      return `The VM cannot start while dnsmasq has the static host ${mac ?? ''},${pin.ip}. Remove that entry, for example with virsh net-update, or give the VM ${pin.ip}`;
    }),
  );
}

/**
 * Refuses a new address whose fixed MAC differs from the NIC's MAC. The allocation would fail anyway, but its error would advise changing
 * the MAC first, which the old address may not allow.
 */
function refuseOtherFixedMac({ network, ip }: ReplacementAddress, current: string | undefined): void {
  const offset = network.offsetOf(ip);
  const mac = offset === undefined ? undefined : fixedMacAt(network, offset);
  if (mac === undefined || [undefined, 'auto', mac].includes(current)) return;
  const flags = `--nic NAME,network=${network.id},ip=${ip},mac=${mac} --replace`;
  const text = `ip ${ip} has the fixed MAC ${mac}: to change the address and the MAC together, declare all NICs with replace (${flags})`;
  throw new PoolError('address_reserved', text, { field: 'mac', ip, mac, network: network.id });
}

/**
 * Returns the lease of the new address. An agent renews a lease only in a pool that requires one, so the lease is dropped when the VM
 * leaves such pools.
 */
export function leaseChange(
  { old, network, ip, ttl }: Pick<ReplacementAddress, 'old' | 'network' | 'ttl'> & { readonly ip: string | undefined },
  { at }: Origin,
): AttributesSpec {
  if (ttl !== undefined) return leaseOf({ ttl }, undefined, at);
  const offset = ip === undefined ? undefined : network.offsetOf(ip);
  const leavesPool = requiresLease(old.network, old.allocation.offset) && !requiresLease(network, offset);
  return leavesPool ? { expires_at: null, ttl: null } : {};
}

function requiresLease({ pools }: Network, offset: bigint | undefined): boolean {
  const limits = offset === undefined ? undefined : pools?.at(offset)?.settings;
  return (limits?.ttl ?? limits?.max_ttl) !== undefined;
}
