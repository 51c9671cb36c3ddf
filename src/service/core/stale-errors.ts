import type { ErrorCode } from '../../errors.ts';
import type { Network } from '../../pool/network.ts';

/** Errors that are valid only for the newest state: the decision is repeated after a barrier. */
export const NEEDS_BARRIER: ReadonlySet<ErrorCode> = new Set([
  'pool_exhausted',
  'allocation_not_found',
  'network_not_found',
  'reservation_not_found',
  'address_mismatch',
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

const NEEDS_ROOM: ReadonlySet<ErrorCode> = new Set(['pool_exhausted', 'address_taken', 'mac_taken']);

/**
 * The networks whose expired leases may cause an error.
 *
 * @param own those of the change
 * @param due those with expired leases, of which a quota may count some
 */
export function networksToSweep(
  code: ErrorCode,
  own: Iterable<Network>,
  due: () => Iterable<Network>,
): Iterable<Network> {
  if (code === 'quota_exceeded') return due();
  return NEEDS_ROOM.has(code) ? own : [];
}
