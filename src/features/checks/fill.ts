// Finds the networks and pools that run out of addresses, for `ippool check` and `ippool status`. shortage-words.ts describes them.
import { isScarce, type NetworkRoom, type Room, servingPoolOf } from '../../core/pool/decide/choice/room.ts';
import type { Counts } from '../../core/pool/space/counts.ts';

/** A network, or a part of one, that is full or nearly full. */
export interface AddressShortage {
  readonly room: Room;
  /** The counts that show the shortage best. */
  readonly counts: Counts;
  /** Whether the counts are those of the addresses outside the pools. */
  readonly isOutsidePools: boolean;
  /** Whether the network's allocated addresses alone make it nearly full. */
  readonly isMostlyAllocated: boolean;
}

/**
 * Returns the shortages of a network and of its pools. There is one if under a tenth still fits. A network also has one if enough addresses
 * are allocated, either overall or outside the pools. The pools of a full network are left out.
 *
 * @param percent the share of allocated addresses from which a network is nearly full
 */
export function shortagesOf(room: NetworkRoom, percent: number): AddressShortage[] {
  const { network, whole, region, fits, limit, isWatched } = room;
  const isShort = ({ used, capacity }: Counts) => used > 0n && used * 100n >= capacity * BigInt(percent);
  const isOutsidePools =
    network.pools !== undefined && !servingPoolOf(room) && (!isShort(whole) || (fits === 0n && limit === 'pools'));
  const counts = isOutsidePools ? region : whole;
  const isMostlyAllocated = isShort(counts);

  const shortages: AddressShortage[] = [];
  if (isWatched && (isScarce(room) || isMostlyAllocated)) {
    shortages.push({ room, counts, isOutsidePools, isMostlyAllocated });
  }
  if (isWatched && fits === 0n) return shortages;

  for (const pool of room.pools.filter(isScarce)) {
    shortages.push({ room: pool, counts: pool.region, isOutsidePools: false, isMostlyAllocated: false });
  }
  return shortages;
}
