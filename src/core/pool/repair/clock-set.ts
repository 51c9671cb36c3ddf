import { AllocationIds } from '../allocation/allocation-id.ts';
import { attributesOf } from '../allocation/allocation.ts';
import { updateOf } from '../decide/update.ts';
import { allocationAt } from '../events/event-records.ts';
import type { Origin, PoolEvent } from '../events/events.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { Network } from '../network/network.ts';
import { coolingAt } from '../space/network-pools.ts';
import { snapshotPartsOf } from '../snapshot/snapshot.ts';

/** The settings that say how long released addresses cool down and stay sticky. */
type Cooling = Pick<NetworkSettings, 'cooldown_seconds' | 'sticky_seconds'>;

/** A correction of the system clock, which showed that some recorded times are wrong. */
export interface ClockSet {
  /** The correct time, in milliseconds since 1970. Periods that began at a wrong time are restarted at this time. */
  readonly now: number;
  readonly isWrong: (time: number) => boolean;
}

/**
 * Restarts the leases, reservations, and cool-downs of a network that began at a wrong time. Each gets its full duration again, because
 * it is unknown how much of it has passed. The expiry of a network with the status `reserved` is corrected in the same way.
 *
 * @returns groups of events; the events of one group must be in the same commit
 */
export function* decideClockSet(network: Network, set: ClockSet, origin: Origin): Generator<PoolEvent[]> {
  const { id, vrfField, cidrText: cidr, gatewayText: gateway = null, settings, updated_at } = network;
  if (settings.expires_at !== undefined && set.isWrong(updated_at) && set.isWrong(settings.expires_at)) {
    const expires_at = set.now + Math.max(0, settings.expires_at - updated_at);
    yield [{ type: 'network_updated', network: id, ...vrfField, cidr, gateway, ...settings, expires_at, ...origin }];
  }

  const { reservations, allocations, cooling } = snapshotPartsOf(network);
  if (network.leases.next !== undefined) {
    for (const event of allocations) {
      const again = beginAgain(event, set, network.settings);
      const allocation = again === event ? undefined : allocationAt(network, event);
      if (allocation) yield [updateOf(network, allocation, attributesOf(again), origin)];
    }
  }

  for (const event of reservations) {
    const again = beginAgain(event, set, network.settings);
    const { reservation, range, vrf } = event;
    const removed = { network: network.id, ...(vrf && { vrf }), reservation, range, reason: 'removed' } as const;
    if (again !== event) {
      yield [
        { type: 'reservation_removed', ...removed, ...origin },
        { ...again, ...origin },
      ];
    }
  }

  for (const event of cooling) {
    const again = beginAgain(event, set, coolingAt(network, network.offsetOf(event.ip) ?? 0n));
    if (again !== event) yield [{ ...again, ...origin }];
  }
}

/**
 * Returns a snapshot event with its lease, reservation, or cool-down restarted at `now` if it began at a wrong time, and otherwise the
 * same object. A client chooses the expiry of a reservation, so the expiry is moved only if both it and the creation time are wrong.
 *
 * @param settings the cool-down and sticky periods that apply to the event's address
 */
export function beginAgain<E extends PoolEvent>(event: E, { now, isWrong }: ClockSet, settings: Cooling): E {
  switch (event.type) {
    case 'ip_allocated': {
      const { expires_at, ttl } = event;
      if (expires_at === undefined || ttl === undefined || !isWrong(expires_at - ttl * 1000)) return event;
      return { ...event, expires_at: now + ttl * 1000 };
    }
    case 'reservation_added': {
      const { at, created_at = at, expires_at } = event;
      if (expires_at === undefined || !isWrong(created_at) || !isWrong(expires_at)) return event;
      return { ...event, expires_at: now + Math.max(0, expires_at - created_at) };
    }
    case 'ip_remembered': {
      const { cooldown_seconds = 0, sticky_seconds = 0 } = settings;
      const { cooling_until, sticky_until } = event;
      const isCoolingWrong = cooling_until !== undefined && isWrong(cooling_until - cooldown_seconds * 1000);
      const isStickyWrong = sticky_until !== undefined && isWrong(sticky_until - sticky_seconds * 1000);
      if (!isCoolingWrong && !isStickyWrong) return event;
      return {
        ...event,
        ...(isCoolingWrong && { cooling_until: now + cooldown_seconds * 1000 }),
        ...(isStickyWrong && { sticky_until: now + sticky_seconds * 1000 }),
      };
    }
    default:
      return event;
  }
}

/**
 * Rewrites a snapshot event so that anything that happened after `time` happens at `time` instead. An allocation keeps its ID.
 *
 * @param time milliseconds since 1970
 * @param settings as for {@link beginAgain}
 * @returns the same object if nothing in the event happened after `time`
 */
export function notAfter(event: PoolEvent, time: number, settings: Cooling = {}): PoolEvent {
  const again = beginAgain(event, { now: time, isWrong: (other) => other > time }, settings);
  const { at = 0 } = again;
  switch (again.type) {
    case 'ip_allocated': {
      const { missing_since = 0 } = again;
      const known = missing_since > time ? { ...again, missing_since: time } : again;
      return at > time ? { ...known, id: new AllocationIds().ofEvent(again), at: time } : known;
    }
    case 'network_added':
    case 'container_added': {
      const { updated_at = at } = again;
      if (updated_at <= time) return again;
      const { updated_at: _, ...added } = again;
      const retired = 'retired' in added && added.retired.map((each) => ({ ...each, at: Math.min(each.at, time) }));
      return { ...added, ...(retired && { retired }), at: Math.min(at, time), ...(at < time && { updated_at: time }) };
    }
    default:
      return at > time ? { ...again, at: time } : again;
  }
}
