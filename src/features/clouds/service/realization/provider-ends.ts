import type { Observed } from '../../../observed/observed.ts';
import type { Ends } from '../../../../core/pool/decide/carve.ts';

/**
 * The number of host addresses that each provider type reserves at the start and the end of a subnet, including its router. The writers
 * list these addresses (`reservedIn`), but only for a given CIDR, and a network must be sized before it has a CIDR.
 */
const ENDS: ReadonlyMap<string, Ends> = new Map([
  ['aws', { first: 3, last: 0 }],
  ['azure', { first: 3, last: 0 }],
  ['gcp', { first: 1, last: 1 }],
]);
/** The other provider types reserve only the gateway. */
const NONE: Ends = { first: 0, last: 0 };
const MOST: Ends = { first: 3, last: 1 };

/** @param provider undefined if the provider is chosen later, so that the network must be large enough for any provider */
export function endsKeptBy(observed: Observed, provider: string | undefined): Ends {
  const type = provider === undefined ? undefined : observed.sources.get(provider)?.spec.provider_type;
  return type === undefined ? MOST : (ENDS.get(type) ?? NONE);
}
