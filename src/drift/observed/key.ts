import { digestOf } from '../digest.ts';
import type { Location, ResourceKind } from '../resource.ts';
import type { ListingId } from './events.ts';

/**
 * The key of an observation: `res-` and a hash of 64 bits. Among a million resources, two have the same with a probability of
 * 3e-8. Links store it, so it never changes.
 */
export function observationKey(
  provider: string,
  { account, region }: Location,
  kind: ResourceKind,
  id: string,
): string {
  // Joined, because that makes one flat text: `+` would keep its parts in RAM, too.
  return ['res-', digestOf([provider, account, region, kind, id].join('\0'))].join('');
}

/** Identifies a listing among those of its provider. Keys sort by account, region, and kind. */
export function listingKey({ account, region, kind }: ListingId): string {
  return `${account}\0${region}\0${kind}`;
}
