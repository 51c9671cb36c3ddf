import { describeLostQuorum, type LostQuorum } from '../base/lost-quorum.ts';
import type { ErrorBody } from '../api/schema.ts';

/** The service refused a request. The code is for programs, the message for people. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;
  readonly code: string;
  readonly details: Readonly<Record<string, unknown>>;
  readonly requestId: string;

  constructor({ error, code, status, details, request_id }: ErrorBody) {
    super(error);
    this.status = status;
    this.code = code;
    this.details = details;
    this.requestId = request_id;
  }
}

/** Returns the body of an error with a more complete description of its lost quorum. */
export function bodyWithLostQuorum({ code, status, details, requestId }: ApiError, lost_quorum: LostQuorum): ErrorBody {
  return {
    error: describeLostQuorum(lost_quorum),
    code,
    status,
    details: { ...details, lost_quorum },
    request_id: requestId,
  };
}

/** There was no complete response. The service may have made the change nevertheless. */
export class Unreachable extends Error {
  override readonly name = 'Unreachable';
  readonly server: string;
  /** Whether the connection ended after a change was sent. @internal */
  readonly isAnswerLost: boolean;

  constructor(server: string, cause: unknown, isAnswerLost = false) {
    super(`Cannot reach ${server}: ${fetchFailureOf(cause)}`, { cause });
    this.server = server;
    this.isAnswerLost = isAnswerLost;
  }
}

/** Whether the connection or a proxy has lost the response to a change. Proxies differ in the status with which they report that. */
export function isLostAnswer(error: unknown): boolean {
  if (error instanceof Unreachable) return error.isAnswerLost;
  return error instanceof ApiError && error.code === 'unknown' && error.status >= 500;
}

/**
 * Whether the service has judged a request and refused it. After any other error, an earlier attempt may have succeeded. That includes a
 * proxy's own errors, such as the 404 with which some report that the service has gone.
 */
export function isRefusal(error: unknown): boolean {
  return error instanceof ApiError && error.code !== 'unknown' && error.status < 500 && error.status !== 429;
}

/** Whether a change may have been made although it has failed. A database that does not answer may have stored it too. */
export function mayHaveTakenEffect(error: unknown): boolean {
  return isLostAnswer(error) || (error instanceof ApiError && error.code === 'store_unavailable');
}

/** The message of fetch is only "fetch failed". The reason is in its cause, or in the first error of an AggregateError. */
export function fetchFailureOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof AggregateError && error.errors.length > 0) return fetchFailureOf(error.errors[0]);
  return error.cause === undefined ? error.message : fetchFailureOf(error.cause);
}
