import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import type { Network } from '../../pool/network/network.ts';

const DEPENDS_ON_STATE: ReadonlySet<ErrorCode> = new Set([
  'pool_exhausted',
  'allocation_not_found',
  'network_not_found',
  'reservation_not_found',
  'address_mismatch',
  'host_mismatch',
  'lifetime_mismatch',
  'address_taken',
  'address_reserved',
  'mac_taken',
  'invalid_address',
  'network_in_use',
  'ambiguous_vrf',
  'network_overlap',
  'network_exists',
  'network_draining',
  'network_realized',
  'reservation_overlap',
  'precondition_failed',
  'quota_exceeded',
]);

/** Whether an error may be due to a state that is out of date, so that the decision must be repeated on the newest state. */
export function isStaleError(error: unknown): boolean {
  return error instanceof PoolError && DEPENDS_ON_STATE.has(error.code);
}

const NEEDS_ROOM: ReadonlySet<ErrorCode> = new Set(['pool_exhausted', 'address_taken', 'mac_taken']);

/**
 * Returns the networks to sweep before a retry, because their expired leases may have caused the error.
 *
 * @param own the networks of the change
 * @param due all networks with expired leases, since a quota may span several networks
 */
export function networksToSweep(
  code: ErrorCode,
  own: Iterable<Network>,
  due: () => Iterable<Network>,
): Iterable<Network> {
  if (code === 'quota_exceeded') return due();
  return NEEDS_ROOM.has(code) ? own : [];
}
