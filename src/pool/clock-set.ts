import { AllocationIds } from './allocation-id.ts';
import { attributesOf } from './allocation.ts';
import { updateOf } from './decide/update.ts';
import { allocationAt } from './event-records.ts';
import type { Origin, PoolEvent } from './events.ts';
import type { NetworkSettings } from './network-settings.ts';
import type { Network } from './network.ts';
import { coolingAt } from './space/network-pools.ts';
import { snapshotPartsOf } from './snapshot.ts';

/** How long released addresses cool and are sticky. */
type Cooling = Pick<NetworkSettings, 'cooldown_seconds' | 'sticky_seconds'>;

/** A clock was set, and some times before that were wrong. */
export interface ClockSet {
  /** Milliseconds since 1970: what began at a wrong time begins now instead. */
  readonly now: number;
  readonly isWrong: (time: number) => boolean;
}

/**
 * Lets leases, reservations, and cool-downs of a network begin again that began at a wrong time. Each lasts as long as it was
 * granted for: how much of that has passed is unknown. The same goes for the network itself, if it is reserved until a wrong time.
 *
 * @returns groups of events; all of a group belong into one commit
 */
export function* decideClockSet(network: Network, set: ClockSet, origin: Origin): Generator<PoolEvent[]> {
  const { id, vrfField, cidrText: cidr, gatewayText: gateway = null, settings, updated_at } = network;
  if (settings.expires_at !== undefined && set.isWrong(updated_at) && set.isWrong(settings.expires_at)) {
    const expires_at = set.now + Math.max(0, settings.expires_at - updated_at);
    yield [{ type: 'network_updated', network: id, ...vrfField, cidr, gateway, ...settings, expires_at, ...origin }];
  }
  const { reservations, allocations, cooling } = snapshotPartsOf(network);
  for (const event of network.leases.next === undefined ? [] : allocations) {
    const again = beginAgain(event, set, network.settings);
    const allocation = again === event ? undefined : allocationAt(network, event);
    if (allocation) yield [updateOf(network, allocation, attributesOf(again), origin)];
  }
  for (const event of reservations) {
    const again = beginAgain(event, set, network.settings);
    const { reservation, range, vrf } = event;
    const removed = { network: network.id, ...(vrf && { vrf }), reservation, range, reason: 'removed' } as const;
    if (again !== event)
      yield [
        { type: 'reservation_removed', ...removed, ...origin },
        { ...again, ...origin },
      ];
  }
  for (const event of cooling) {
    const again = beginAgain(event, set, coolingAt(network, network.offsetOf(event.ip) ?? 0n));
    if (again !== event) yield [{ ...again, ...origin }];
  }
}

/**
 * An event of a snapshot whose lease, reservation, or cool-down begins now if it began at a wrong time; otherwise the same
 * event. A reservation ends when its client says: that time is wrong only if it fits a wrong beginning.
 *
 * @param settings of its network, by which released addresses cool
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
 * An event of a snapshot as if nothing had happened after a time: what began later begins then. An allocation keeps its id.
 *
 * @param time milliseconds since 1970
 * @param settings as for {@link beginAgain}
 * @returns the same event if nothing in it is later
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
