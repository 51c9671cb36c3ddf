/** Every error code of ippool. The list is closed. http/errors.ts maps the codes to HTTP statuses, and cli/exit.ts to exit codes. */
export type ErrorCode =
  // errors caused by the request
  | 'invalid_request'
  | 'invalid_address'
  | 'invalid_json'
  | 'payload_too_large'
  | 'unsupported_media_type'
  | 'foreign_origin'
  | 'certificate_required'
  | 'rate_limited'
  | 'unauthorized'
  | 'forbidden'
  | 'login_unavailable'
  | 'token_not_found'
  | 'token_exists'
  | 'token_expired'
  | 'last_admin'
  | 'tenant_not_found'
  | 'tenant_conflict'
  | 'quota_exceeded'
  | 'account_not_found'
  | 'recommendation_not_found'
  | 'webhook_not_found'
  | 'drift_not_found'
  | 'rule_not_found'
  | 'proposal_not_found'
  | 'proposal_conflict'
  | 'approval_required'
  | 'policy_not_found'
  | 'plan_not_found'
  | 'plan_outdated'
  | 'renumbering_not_found'
  | 'renumbering_conflict'
  | 'provider_not_found'
  | 'provider_conflict'
  | 'resource_not_found'
  | 'webhook_exists'
  | 'route_not_found'
  | 'method_not_allowed'
  | 'network_not_found'
  | 'network_overlap'
  | 'network_exists'
  | 'network_in_use'
  | 'history_incomplete'
  | 'ambiguous_vrf'
  | 'ambiguous_network'
  | 'network_draining'
  | 'network_realized'
  | 'reservation_not_found'
  | 'reservation_overlap'
  | 'allocation_not_found'
  | 'address_mismatch'
  | 'host_mismatch'
  | 'lifetime_mismatch'
  | 'host_not_found'
  | 'host_alive'
  | 'host_conflict'
  | 'fenced_group_not_found'
  | 'stale_request'
  | 'address_taken'
  | 'address_reserved'
  | 'mac_taken'
  | 'pool_exhausted'
  | 'precondition_failed'
  | 'unsafe_reconcile'
  | 'import_refused'
  | 'node_not_found'
  | 'node_exists'
  | 'quorum_at_risk'
  // errors of the service or its store, many of them temporary
  | 'loading'
  | 'overloaded'
  | 'agents_pending'
  | 'conflict'
  | 'commit_too_large'
  | 'position_gone'
  | 'store_unavailable'
  | 'service_replaced'
  | 'storage_full'
  | 'internal'
  // errors that stop the server, or a command that works on a data folder
  | 'usage'
  | 'data_corrupt'
  | 'data_io'
  | 'data_locked'
  | 'data_mismatch'
  | 'listen_failed'
  | 'member_ended'
  | 'node_removed';

/** An error with an {@link ErrorCode}. `code` is for programs; `message` is for people, and should name the field and the remedy. */
export class PoolError extends Error {
  override readonly name: string = 'PoolError';
  readonly code: ErrorCode;
  /** Facts for programs, such as `{ field: 'vm_id' }`. */
  readonly details: Readonly<Record<string, unknown>>;

  /** The CLI commands and the server are bundled separately, each with a copy of this class. `instanceof` must accept both copies. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (this !== PoolError) return super[Symbol.hasInstance](value);
    return value instanceof Error && value.name === 'PoolError';
  }

  constructor(code: ErrorCode, message: string, details: Readonly<Record<string, unknown>> = {}, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = details;
  }
}

/** Creates the error for a field of a request that cannot be accepted. @param text the whole message */
export function fieldError(field: string, text: string): PoolError {
  return new PoolError('invalid_request', text, { field });
}

/** Creates the error for an invalid field of a request. @param rule says what the value must be, or what to do */
export function invalid(field: string, rule: string): PoolError {
  return fieldError(field, `${field} is invalid: ${rule}`);
}

export function invalidCursor(): PoolError {
  return invalid('cursor', 'use the one in the Link header of the previous page');
}

/** The words with which a removed node exits. Never change them, because `setup server --undo` looks for them in the node's log. */
export const NODE_REMOVED = 'this node was removed from the cluster';
