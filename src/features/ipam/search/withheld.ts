import type { Span } from '../../../base/collections/span.ts';
import type { FindQuotas, RemainingQuota } from '../../../core/pool/decide/choice/room.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { NetworkObstacles, Obstacle } from '../../../core/pool/network/obstacles.ts';

/**
 * Returns why ippool would not choose free addresses for a new VM, or undefined if it would.
 *
 * @param span one address, or several in one pool without any obstacle
 */
export function whyWithheld(
  network: Network,
  span: Span,
  obstacles: NetworkObstacles,
  quotasOf: FindQuotas,
): Obstacle | 'inactive' | 'quota' | undefined {
  const obstacle = span.first === span.last ? obstacles.withholding(span.first) : undefined;
  if (obstacle) return obstacle;
  if (network.settings.drain) return 'inactive';
  return reachedQuotaAt(network, span.first, quotasOf) && 'quota';
}

/** Returns a quota that allows no allocation at an offset. Those of the tenant and the network come before that of a pool. */
export function reachedQuotaAt(network: Network, offset: bigint, quotasOf: FindQuotas): RemainingQuota | undefined {
  return quotasOf(network, network.pools?.at(offset)).find(({ left }) => left === 0n);
}
