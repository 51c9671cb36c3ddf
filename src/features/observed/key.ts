import { shortDigestOf } from '../../base/collections/short-digest.ts';
import type { Location, ResourceKind } from './resource.ts';
import type { ListingId } from './events.ts';

/**
 * Returns the key of an observation: `res-` and a 64-bit hash. Among a million resources, the probability of a collision is 3e-8. Links
 * store the key, so its derivation must never change.
 */
export function observationKey(
  provider: string,
  { account, region }: Location,
  kind: ResourceKind,
  id: string,
): string {
  // join() produces one flat string, whereas `+` would also keep the parts in memory.
  return ['res-', shortDigestOf([provider, account, region, kind, id].join('\0'))].join('');
}

/** Identifies a listing among those of its provider. Keys sort by account, region, and kind. */
export function listingKey({ account, region, kind }: ListingId): string {
  return `${account}\0${region}\0${kind}`;
}
