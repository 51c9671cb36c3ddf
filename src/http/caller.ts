import type { IncomingMessage, ServerResponse } from 'node:http';
import type { OperationId } from '../api/endpoints.ts';
import type { Scope } from '../service/core/scope.ts';
import type { Identify } from './access.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import { endWhenRefused } from './revocation.ts';

export interface AccessRules {
  readonly identify: Identify;
  readonly limits: RateLimits | undefined;
}

/** The access checks of one request. The hot path, Koa's routes, and the mounted APIs all use them. */
export class Caller {
  /** The result of the last check that passed. */
  scope: Scope | undefined;
  readonly #rules: AccessRules;
  readonly #request: IncomingMessage;
  readonly #requestId: string;
  readonly #operation: OperationId;

  constructor(rules: AccessRules, request: IncomingMessage, requestId: string, operation: OperationId) {
    this.#rules = rules;
    this.#request = request;
    this.#requestId = requestId;
    this.#operation = operation;
  }

  /**
   * Identifies the caller, and counts the request against the caller's rate limits. Call it once, before reading the body.
   *
   * @param setHeaders receives the rate limit headers, even if the request is refused
   * @throws PoolError `rate_limited`, or any error of {@link Identify}
   */
  admit(setHeaders: (headers: Record<string, string>) => void): Scope | Promise<Scope> {
    const { limits } = this.#rules;
    return limits ? limits.admit(this.#request, this.#operation, () => this.identify(), setHeaders) : this.identify();
  }

  /** Checks the caller's current rights. Call it after reading a body: a token may have been revoked meanwhile, or the first one created. */
  identify(): Scope | Promise<Scope> {
    const found = this.#rules.identify(this.#request, this.#requestId, this.#operation);
    return found instanceof Promise ? found.then((scope) => (this.scope = scope)) : (this.scope = found);
  }

  /** Rechecks the caller every second, and ends a long-running response if its rights differ from those in `scope`. */
  watch(response: ServerResponse, scope: Scope): void {
    endWhenRefused(response, scope, () => this.identify());
  }
}
