import { PoolError } from '../../../base/errors.ts';
import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';

/**
 * Returns the network or container that an earlier request with the same idempotency key has added.
 *
 * @param id derived from that key
 * @throws PoolError `invalid_request` if that request was for another CIDR
 */
export function findAdded(
  visibility: Visibility,
  scope: Scope,
  id: string,
  { cidr, vrf = DEFAULT_VRF }: { readonly cidr: Cidr; readonly vrf?: string | undefined },
) {
  const found = visibility.findBlock(scope, id);
  if (!found || (found.cidrText === formatCidr(cidr) && found.vrf === vrf)) return found;

  const text = `Idempotency-Key is already used by ${found.kind} ${found.id} (${found.cidrText}): choose another`;
  throw new PoolError('invalid_request', text, { field: 'Idempotency-Key', network: found.id });
}
