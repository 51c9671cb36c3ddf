import type { Cidr } from '../../../base/net/cidr.ts';
import type { NetworkPart, NetworkUpdated } from '../events/events.ts';
import { announcedBy } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import { isInside } from './announced.ts';

interface Change {
  /** The network that changes or splits, or the networks that merge. */
  readonly before: readonly Network[];
  /** The CIDR afterwards. */
  readonly cidr: Cidr;
  /** The network and broadcast addresses that become host addresses. */
  readonly ends: readonly string[];
  /** Milliseconds since 1970. */
  readonly at: number;
}

/**
 * Returns the new settings of a network with an updated `retired` list; see {@link ../space/retired.ts}. If the network has allocations,
 * the list gains the addresses that their guests may still rely on: the former network and broadcast addresses, and the gateways, next
 * hops, and servers that are no longer announced. Entries that are no longer in effect are dropped, except in a merge.
 */
export function withRetired<After extends NetworkUpdated | NetworkPart>(
  after: After,
  { before, cidr, ends, at }: Change,
): After {
  const known = before.flatMap(({ gatewayText, settings }) => [gatewayText ?? [], announcedBy(settings.meta)].flat());
  // A split can separate a retired address from the allocations that rely on it, and a merge brings them together again.
  const kept = before.flatMap(({ retired, settings }) => (before.length > 1 ? (settings.retired ?? []) : retired));
  const times = new Map(kept.map((each) => [each.ip, each.at]));
  if (before.some(({ count }) => count > 0)) for (const ip of [...ends, ...known]) times.set(ip, at);
  const current = [after.gateway, ...announcedBy(after.meta)];
  const retired = Array.from(times, ([ip, time]) => ({ ip, at: time })).filter(
    ({ ip }) => isInside(cidr, ip) && !current.includes(ip),
  );
  const changed: After = { ...after, retired };
  if (retired.length === 0) Reflect.deleteProperty(changed, 'retired');
  return changed;
}
