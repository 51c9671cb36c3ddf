import type { WithheldCause } from '../../../api/values/withheld.ts';
import type { Span } from '../../../base/collections/span.ts';
import { isAtQuota } from '../../../core/pool/decide/choice/room.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Strangers } from '../../../core/pool/network/strangers.ts';

/**
 * Returns why ippool would not choose free addresses for a new VM, or undefined if it would.
 *
 * @param span one address, or several in one pool at which no device is suspected
 * @param isTenantAtQuota whether the network's tenant may have no further address
 */
export function whyWithheld(
  network: Network,
  span: Span,
  strangers: Strangers | undefined,
  isTenantAtQuota: boolean,
): WithheldCause | undefined {
  if (span.first === span.last && strangers?.findWithheld(network, span, undefined) !== undefined) {
    if (strangers.pins?.at(network, span.first)[0]) return 'pin';
    return strangers.configured?.find(network, span) === undefined ? 'device' : 'static_address';
  }
  if (network.settings.drain) return 'inactive';
  const pool = network.pools?.at(span.first);
  return isTenantAtQuota || isAtQuota(network) || (pool && isAtQuota(pool)) ? 'quota' : undefined;
}
