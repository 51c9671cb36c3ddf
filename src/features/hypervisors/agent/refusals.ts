// Tells the service's refusals from other errors. Any other error is treated as if the service had not answered, because it may come from a
// proxy, or concern only the token, the URL, or the health of the service.
import { ApiError } from '../../../client/client.ts';
import type { ErrorCode } from '../../../base/errors.ts';

/**
 * The HTTP status with which every release of the service refuses a second guest of a VM, another VM's address or MAC, and a cloned host.
 * The status alone counts as a refusal, because some proxies replace the bodies of errors.
 */
export const CONFLICT = 409;

/** The error codes, besides status 409, that refuse a VM or its host. */
const OF_A_START: ReadonlySet<string> = new Set<ErrorCode>([
  'allocation_not_found',
  'invalid_address',
  'pool_exhausted',
  'forbidden',
  'host_not_found',
]);

/** The error codes, besides status 409, that refuse an address. */
const OF_AN_ADDRESS: ReadonlySet<string> = new Set<ErrorCode>([
  'allocation_not_found',
  'invalid_address',
  'invalid_request',
  'network_not_found',
]);

/** Whether an error is the service's refusal of a start, so that the VM must not start from the cache either. */
export function refusesStart(error: ApiError): boolean {
  const { status, code, details } = error;
  if (code === 'host_conflict') return refusesMachine(error);
  // The request has collided with another one, and nothing was decided.
  if (code === 'conflict') return false;
  const isAboutNic = code === 'invalid_request' && /^(nics|networks)\b/.test(String(details.field));
  return status === CONFLICT || OF_A_START.has(code) || isAboutNic;
}

/**
 * Whether the service says that another machine is this host. A refusal that is based on a restored backup is ignored, because the backup
 * may predate a replacement of the hardware. A cloned machine still knows from its cache that it is a clone.
 */
export function refusesMachine(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'host_conflict' && error.details.is_restored !== true;
}

/** Whether the service has decided against an address that the agent registers again, or asks it to hold. */
export function refusesAddress(error: unknown): error is ApiError {
  if (!(error instanceof ApiError)) return false;
  const { status, code } = error;
  return status === CONFLICT ? code !== 'conflict' && code !== 'host_conflict' : OF_AN_ADDRESS.has(code);
}
