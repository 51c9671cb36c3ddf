import { LAG_MS } from '../execution/timing.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import type { ObservedState } from '../../../observed/resource.ts';
import type { StoredRealization, SubnetId } from './events.ts';
import { subnetKey } from './table.ts';

export type RealizationState = StoredRealization['phase'] | 'creation_failed' | 'deletion_failed';

/** How long a cloud's listings may lack a resource that was just created, in milliseconds. */
export const LISTING_LAG_MS = 60_000;

/**
 * Returns the state of a realization (a network's subnet at a provider): its phase, or a failure if its proposal ended without success.
 * After a success, the phase stays `creating` or `deleting` until ippool has updated the network.
 */
export function stateOfRealization({ phase, outcome }: StoredRealization): RealizationState {
  if (!outcome || outcome.status === 'done') return phase;
  return phase === 'creating' ? 'creation_failed' : 'deletion_failed';
}

/** Whether the realization's proposal is still open, or is done but the network has not been updated yet. */
export function isRealizationUnderWay(realization: StoredRealization): boolean {
  return realization.phase !== 'realized' && stateOfRealization(realization) === realization.phase;
}

/** Whether a half-done proposal may have left parts of the subnet at the provider. */
export function hasLeftovers({ has_leftovers, outcome }: StoredRealization): boolean {
  return has_leftovers === true || outcome?.status === 'half_done';
}

/** Returns the ID of the subnet, or undefined if the provider's ID is not known yet. */
export function subnetOf({ provider, account, region, subnet }: StoredRealization): SubnetId | undefined {
  return subnet === undefined ? undefined : { provider, account, region, subnet };
}

/** Whether the subnet or range may exist at the provider, now or soon. @param cidr the CIDR of the network in ippool */
export function mayExist(observed: ObservedState, realization: StoredRealization, cidr: string): boolean {
  if (isRealizationUnderWay(realization)) return true;
  if (realization.phase === 'creating' && !hasLeftovers(realization)) return false;
  const id = subnetOf(realization);
  if (!id || realization.phase === 'creating') return true;
  const observation = subnetKey(id);
  if (isAwaited(observed, { ...realization, observation })) return true;
  const found = observed.find(observation);
  // Allow for a longer listing lag here (LAG_MS) than drift detection does (LISTING_LAG_MS). A drift that is reported too early resolves
  // itself, but a prefix that is freed too early may be allocated again.
  const mayLag = (observed.listedAt(id.provider, id, 'subnet') ?? 0) <= realization.at + LAG_MS;
  if (!found) return mayLag;
  const isRangeGone =
    realization.range_of !== undefined && 'cidrs' in found.resource && !found.resource.cidrs.includes(cidr);
  return found.stale_since === undefined && (mayLag || !isRangeGone);
}

/** Whether it is too early to expect a sync to have reported a subnet that ippool created at `created.at`. */
export function isAwaited(
  observed: ObservedState,
  created: Pick<ResourceLink, 'observation' | 'provider' | 'account' | 'region' | 'at'>,
): boolean {
  const staleSince = observed.find(created.observation)?.stale_since;
  if (staleSince !== undefined && staleSince >= created.at) return false;
  const listedAt = observed.listedAt(created.provider, created, 'subnet');
  return listedAt === undefined || listedAt <= created.at + LISTING_LAG_MS;
}
