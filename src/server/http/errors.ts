import type { Context } from 'koa';
import type { ErrorBody } from '../../api/schema.ts';
import { type ErrorCode, PoolError } from '../../base/errors.ts';
import { respondJson } from './respond.ts';

/** The HTTP status of each error code. Codes that are not meant for responses, such as those of a failed start, have 500. */
export const STATUS = {
  invalid_request: 400,
  invalid_address: 400,
  invalid_json: 400,
  unauthorized: 401,
  forbidden: 403,
  login_unavailable: 503,
  foreign_origin: 403,
  certificate_required: 403,
  route_not_found: 404,
  network_not_found: 404,
  allocation_not_found: 404,
  reservation_not_found: 404,
  node_not_found: 404,
  token_not_found: 404,
  method_not_allowed: 405,
  address_mismatch: 409,
  host_mismatch: 409,
  lifetime_mismatch: 409,
  host_alive: 409,
  host_conflict: 409,
  stale_request: 409,
  host_not_found: 404,
  address_taken: 409,
  address_reserved: 409,
  mac_taken: 409,
  network_overlap: 409,
  network_exists: 409,
  network_in_use: 409,
  history_incomplete: 409,
  ambiguous_vrf: 409,
  ambiguous_network: 409,
  network_draining: 409,
  network_realized: 409,
  reservation_overlap: 409,
  unsafe_reconcile: 409,
  import_refused: 409,
  node_exists: 409,
  token_exists: 409,
  token_expired: 409,
  last_admin: 409,
  tenant_not_found: 404,
  tenant_conflict: 409,
  account_not_found: 404,
  fenced_group_not_found: 404,
  recommendation_not_found: 404,
  webhook_not_found: 404,
  drift_not_found: 404,
  rule_not_found: 404,
  proposal_not_found: 404,
  proposal_conflict: 409,
  approval_required: 409,
  policy_not_found: 404,
  plan_not_found: 404,
  plan_outdated: 409,
  renumbering_not_found: 404,
  renumbering_conflict: 409,
  provider_not_found: 404,
  provider_conflict: 409,
  resource_not_found: 404,
  webhook_exists: 409,
  quota_exceeded: 409,
  quorum_at_risk: 409,
  conflict: 409,
  position_gone: 410,
  precondition_failed: 412,
  payload_too_large: 413,
  commit_too_large: 413,
  unsupported_media_type: 415,
  rate_limited: 429,
  pool_exhausted: 503,
  loading: 503,
  overloaded: 503,
  agents_pending: 503,
  store_unavailable: 503,
  service_replaced: 503,
  storage_full: 507,
  internal: 500,
  usage: 500,
  data_corrupt: 500,
  data_io: 500,
  data_locked: 500,
  data_mismatch: 500,
  listen_failed: 500,
  member_ended: 500,
  node_removed: 500,
} as const satisfies Record<ErrorCode, number>;

/** Seconds to wait before a retry. */
const RETRY_AFTER: Readonly<Partial<Record<ErrorCode, number>>> = {
  pool_exhausted: 5,
  loading: 1,
  overloaded: 1,
  agents_pending: 5,
  conflict: 1,
  store_unavailable: 1,
  login_unavailable: 10,
  storage_full: 5,
};

/** Our codes for the statuses of errors that other middleware throws. */
const CODES: ReadonlyMap<number, ErrorCode> = new Map([
  [404, 'route_not_found'],
  [413, 'payload_too_large'],
  [415, 'unsupported_media_type'],
]);

/** The errors that Koa's middleware throws: https://github.com/jshttp/http-errors */
interface HttpError extends Error {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
}

function isClientError(thrown: unknown): thrown is HttpError {
  const { status, expose } = (thrown ?? {}) as { status?: unknown; expose?: unknown };
  return thrown instanceof Error && expose === true && typeof status === 'number' && status >= 400 && status < 500;
}

/** Converts any thrown value to a PoolError. A message that clients must not see is kept only in the cause, for the log. */
export function toPoolError(thrown: unknown): PoolError {
  if (thrown instanceof PoolError) return thrown;
  if (isClientError(thrown)) return new PoolError(CODES.get(thrown.status) ?? 'invalid_request', thrown.message);
  return new PoolError('internal', 'Internal error', {}, thrown);
}

/** The status and headers of an error response. @param thrown the value that the error was converted from */
export function errorHead(error: PoolError, thrown: unknown): { status: number; headers: Record<string, string> } {
  const http = isClientError(thrown) ? thrown : undefined;
  const { retry_after, allow } = error.details;
  const retry = typeof retry_after === 'number' ? retry_after : RETRY_AFTER[error.code];
  const headers: Record<string, string> = { ...http?.headers };
  if (retry !== undefined) headers['Retry-After'] = String(retry);
  if (error.code === 'unauthorized') headers['WWW-Authenticate'] = 'Bearer';
  if (Array.isArray(allow)) headers.Allow = allow.join(', ');
  return { status: http?.status ?? STATUS[error.code], headers };
}

/** Responds with an error in our format. @param thrown the value that the error was converted from */
export function respondError(ctx: Context, error: PoolError, thrown: unknown): void {
  const { status, headers } = errorHead(error, thrown);
  ctx.remove('Content-Encoding'); // it described a body that is not sent
  ctx.set(headers);
  ctx.type = 'json';
  respondJson(ctx, status, errorBody(error, status, ctx.state.requestId as string));
}

export function errorBody(error: PoolError, status: number, requestId: string): ErrorBody {
  return { error: error.message, code: error.code, status, details: error.details, request_id: requestId };
}
