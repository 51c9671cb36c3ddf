import { PoolError } from '../../../base/errors.ts';
import { type AllocationSpec, decideAllocate } from '../../../core/pool/decide/allocate.ts';
import type { Attributes, IpAllocated, Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { lowest } from '../../../core/pool/space/strategy.ts';
import type { Core } from '../../../core/engine/core.ts';

interface Reallocation extends Pick<AllocationSpec, 'owner' | 'count' | 'pool' | 'isReplacement' | 'inReservation'> {
  readonly network: Network;
  readonly ip: string;
  readonly attributes: Attributes;
}

/**
 * Allocates an address with the attributes of an earlier allocation, except `missing_since`. The usual rules for a requested address apply,
 * but the address may lie outside the network's ranges.
 *
 * @throws PoolError as {@link decideAllocate}
 */
export function decideReallocation({ pool, obstacles }: Core, request: Reallocation, origin: Origin): IpAllocated {
  const { network, owner, count } = request;
  const { expires_at, ttl, prefix_length, missing_since, ...attributes } = request.attributes;
  const spec = {
    ...request,
    owner: storedOwner(network, owner),
    attributes,
    outsideRanges: true,
    ...(expires_at !== undefined && { expires_at, ttl }),
    count: prefix_length === undefined ? count : undefined,
    prefixLength: prefix_length,
  };
  const [event] = decideAllocate(pool, network, spec, lowest, origin, obstacles);
  if (event?.type !== 'ip_allocated') throw new PoolError('internal', 'The owner of a reallocation has an address');
  return event;
}
