import { LAG_MS } from '../execution/timing.ts';
import type { Link } from '../records/events.ts';
import type { ObservedState } from '../resource.ts';
import type { Realization, SubnetId } from './events.ts';
import { subnetKey } from './table.ts';

export type RealizationState = Realization['phase'] | 'creation_failed' | 'deletion_failed';

/** For how long the listings of a cloud may lack what it has just created; milliseconds. */
export const LISTING_LAG_MS = 60_000;

/** One whose proposal is done keeps its phase until the network has followed. */
export function stateOfRealization({ phase, outcome }: Realization): RealizationState {
  if (!outcome || outcome.status === 'done') return phase;
  return phase === 'creating' ? 'creation_failed' : 'deletion_failed';
}

/** Whether its proposal is open, or is done and the network has yet to follow. */
export function isUnderWay(realization: Realization): boolean {
  return realization.phase !== 'realized' && stateOfRealization(realization) === realization.phase;
}

/** Whether a proposal has left it unclear what the provider has. */
export function hasLeftovers({ has_leftovers, outcome }: Realization): boolean {
  return has_leftovers === true || outcome?.status === 'half_done';
}

/** Undefined: the provider's id is not known yet. */
export function subnetOf({ provider, account, region, subnet }: Realization): SubnetId | undefined {
  return subnet === undefined ? undefined : { provider, account, region, subnet };
}

/** Whether the provider may have the subnet or the range, now or soon. @param cidr that of its network */
export function mayExist(observed: ObservedState, realization: Realization, cidr: string): boolean {
  if (isUnderWay(realization)) return true;
  if (realization.phase === 'creating' && !hasLeftovers(realization)) return false;
  const id = subnetOf(realization);
  if (!id || realization.phase === 'creating') return true;
  const observation = subnetKey(id);
  if (isAwaited(observed, { ...realization, observation })) return true;
  const found = observed.find(observation);
  // A drift that comes too early ends by itself, but a prefix that is freed too early may be given away.
  const mayLag = (observed.listedAt(id.provider, id, 'subnet') ?? 0) <= realization.at + LAG_MS;
  if (!found) return mayLag;
  const isRangeGone =
    realization.range_of !== undefined && 'cidrs' in found.resource && !found.resource.cidrs.includes(cidr);
  return found.stale_since === undefined && (mayLag || !isRangeGone);
}

/** Whether no sync can be expected to have reported yet what ippool created at a time. */
export function isAwaited(
  observed: ObservedState,
  created: Pick<Link, 'observation' | 'provider' | 'account' | 'region' | 'at'>,
): boolean {
  const staleSince = observed.find(created.observation)?.stale_since;
  if (staleSince !== undefined && staleSince >= created.at) return false;
  const listedAt = observed.listedAt(created.provider, created, 'subnet');
  return listedAt === undefined || listedAt <= created.at + LISTING_LAG_MS;
}
