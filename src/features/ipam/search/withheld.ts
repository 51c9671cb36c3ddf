import type { WithheldCause } from '../../../api/values/withheld.ts';
import type { Span } from '../../../base/collections/span.ts';
import type { FindQuotas, RemainingQuota } from '../../../core/pool/decide/choice/room.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { serverOffsetsIn, strangerAt, type Strangers } from '../../../core/pool/network/strangers.ts';

/**
 * Returns why ippool would not choose free addresses for a new VM, or undefined if it would.
 *
 * @param span one address, or several in one pool at which no device is suspected
 */
export function whyWithheld(
  network: Network,
  span: Span,
  strangers: Strangers | undefined,
  quotasOf: FindQuotas,
): WithheldCause | undefined {
  const stranger = span.first === span.last ? strangerAt(network, span.first, strangers) : undefined;
  if (stranger) return stranger;
  if (span.first === span.last && serverOffsetsIn(network, strangers).includes(span.first)) return 'server';
  if (network.settings.drain) return 'inactive';
  return reachedQuotaAt(network, span.first, quotasOf) && 'quota';
}

/** Returns a quota that allows no allocation at an offset. Those of the tenant and the network come before that of a pool. */
export function reachedQuotaAt(network: Network, offset: bigint, quotasOf: FindQuotas): RemainingQuota | undefined {
  return quotasOf(network, network.pools?.at(offset)).find(({ left }) => left === 0n);
}
