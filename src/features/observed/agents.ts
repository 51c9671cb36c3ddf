// How the sightings of agents are stored: as the resources of one push provider, with a region for each VRF. All hosts share it,
// so a device on a shared segment is stored once.
import { DAY_MS } from '../../base/time-units.ts';
import type { Observation, ObservedAddress, ObservedState, ResourceKind } from './resource.ts';
import type { ListingId } from './events.ts';
import { observationKey } from './key.ts';

/** The name of the provider. */
export const AGENTS = 'ippool-agents';
/** A sighting that is not repeated stops counting after this time; milliseconds. */
export const LAPSE_MS = DAY_MS;

/** An address that has answered with a MAC. */
export interface SightedAddress extends ObservedAddress {
  readonly mac: string;
  readonly tags: {
    readonly host: string;
    /** Identifies the owner that the address had in ippool when it was seen. The sighting counts only while the owner is unchanged. */
    readonly tenure: string;
    /** `no` if the address was neither allocated nor kept for a host, or if the MAC that answered is not expected for its owner. */
    readonly expected: 'yes' | 'no';
  };
}

/**
 * Returns the interval at which an ongoing address conflict is stored again, so that `ippool why` can tell whether it has ended. The
 * interval grows from 25 seconds to 5 minutes, because a conflict that nobody repairs must not fill the journal.
 */
export function conflictRenewalMs({
  first_seen,
  seen_at,
}: {
  readonly first_seen: number;
  readonly seen_at: number;
}): number {
  return Math.min(Math.max((seen_at - first_seen) / 10, 25_000), 300_000);
}

export function agentListing(vrf: string, kind: ResourceKind): ListingId {
  return { account: 'onprem:agents', region: vrf, kind };
}

export function isSighted(observation: Observation): observation is Observation<SightedAddress> {
  return observation.provider === AGENTS && observation.resource.tags?.tenure !== undefined;
}

interface GuestNetwork {
  readonly id: string;
  readonly vrf: string;
}

/**
 * Returns the ID under which a guest is stored. It includes the network, because tenants may share a VRF and a host may report only on the
 * networks that it serves.
 */
export function guestId(network: GuestNetwork, mac: string): string {
  return `${network.id}/${mac}`;
}

/** Returns the stored sighting of the guest with this MAC. It is stored as a VM resource whose tag `host` names the guest's host. */
export function findGuest(observed: ObservedState, network: GuestNetwork, mac: string): Observation | undefined {
  return observed.find(observationKey(AGENTS, agentListing(network.vrf, 'vm'), 'vm', guestId(network, mac)));
}

/**
 * Returns the host whose agent last saw a MAC as its own guest, on a local port or with a lease. A MAC that the agent only saw as a
 * neighbor on the network does not count. Returns undefined if the sighting has expired, or if ippool already placed the MAC on that host.
 *
 * @param now milliseconds since 1970
 */
export function hostOfGuest(
  observed: ObservedState,
  network: GuestNetwork,
  mac: string,
  now: number,
): string | undefined {
  const guest = findGuest(observed, network, mac);
  return guest && now - observed.lastSeen(guest) < LAPSE_MS ? guest.resource.tags?.host : undefined;
}
