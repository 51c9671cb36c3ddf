import { formatAddress } from '../../../base/net/address.ts';
import { formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { formatRange, parseRange } from '../../../base/net/range.ts';
import type { EventSubjectFilter } from '../../../core/store/history.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';

/** The part of a history query that selects the events of one resource. */
export interface ResourceQuery {
  readonly about: EventSubjectFilter;
  /** If undefined, all VRFs are searched. */
  readonly vrf?: string;
}

/**
 * Builds the history query for a resource. A resource is the subject of an event, as formatted by
 * core/pool/events/event-subject.ts, or the name of a network.
 *
 * @throws PoolError `ambiguous_vrf`
 */
export function resourceQuery(
  visibility: Visibility,
  scope: Scope,
  resource: string,
  vrf: string | undefined,
): ResourceQuery {
  const range = parseRange(resource);
  const cidr = parseCidr(resource);
  const texts = [...(range ? [formatRange(range)] : []), ...(cidr ? [formatCidr(cidr)] : [])];
  if (range && !resource.includes('/')) {
    const ip = formatAddress(range.family, range.first);
    return { about: { ip, texts }, ...vrfAt(visibility, scope, ip, vrf) };
  }
  const network = visibility.findNetwork(scope, resource, vrf);
  const only = vrf ?? network?.vrf;
  // If no network matches, treat the resource as an ID, because the name of a removed network can no longer be resolved.
  return { about: { network: network?.id ?? resource, texts }, ...(only === undefined ? {} : { vrf: only }) };
}

/**
 * Returns the VRF in which to search for an address: the requested VRF, or else the only VRF in which a network now contains it.
 *
 * @returns an object without `vrf` when no network has the address any more
 * @throws PoolError `ambiguous_vrf`
 */
export function vrfAt(
  visibility: Visibility,
  scope: Scope,
  ip: string,
  vrf: string | undefined,
): { readonly vrf?: string } {
  const only = vrf ?? visibility.networkAt(scope, ip)?.vrf;
  return only === undefined ? {} : { vrf: only };
}
