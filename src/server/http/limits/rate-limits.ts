import type { IncomingMessage } from 'node:http';
import { type OperationId, OPERATIONS_BY_ID } from '../../../api/endpoints.ts';
import type { TokenTable } from '../../../core/access/token-table.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Range } from '../../../base/net/range.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { bearerOf } from '../access.ts';
import { hasSmallBody } from '../requests/small-body.ts';
import { secretDigestOf } from '../../../base/process/secret.ts';
import { clientAddress } from './client-address.ts';
import { type Counter, OWN, OWN_SECONDS, type RateCount } from './counter.ts';
import type { LimitClass, RateLimit, RateLimitProfile } from './profiles.ts';

/*
 * The files in limits/ protect the service from too many requests. `RateLimits`, in this file, refuses a caller that exceeds a quota with
 * 429; profiles.ts has the quotas, and counter.ts counts in memory or in Redis. The other limits wrap the request listener, and delay
 * requests: waiting-room.ts while the server loads, agent-pace.ts when many agents report at once, and load.ts when too many requests are
 * in flight.
 */

export interface RateLimitOptions {
  readonly quotas: RateLimitProfile;
  readonly counter: Counter;
  /** The trusted proxies, whose `X-Forwarded-For` header is believed. */
  readonly proxies: readonly Range[];
  /** Provides the request quotas of individual tokens and tenants. */
  readonly tokens: Pick<TokenTable, 'requestQuotasOf' | 'find'>;
}

/** Matches releases, which the quota of a token or tenant never refuses, because an address that cannot be released is leaked. */
const RELEASE = /release|^DELETE .*\/vms\//;

/** Limits how many requests each caller may send. The router asks it before it reads a body. */
export class RateLimits {
  readonly #quotas: RateLimitProfile;
  readonly #counter: Counter;
  readonly #proxies: readonly Range[];
  readonly #tokens: RateLimitOptions['tokens'];

  constructor({ quotas, counter, proxies, tokens }: RateLimitOptions) {
    this.#quotas = quotas;
    this.#counter = counter;
    this.#proxies = proxies;
    this.#tokens = tokens;
  }

  /**
   * Identifies the caller of a request, and counts the request against the caller's limits.
   *
   * @param set receives the rate limit headers, even if the request is refused
   * @throws PoolError `rate_limited`, or any error of `identify`
   */
  async admit(
    request: IncomingMessage,
    operation: OperationId,
    identify: () => Scope | Promise<Scope>,
    set: (headers: Record<string, string>) => void,
  ): Promise<Scope> {
    const scope = await this.#identified(request, identify, set);
    // A user's own hook may send a small bulk request for each start of a VM, so such a request counts as an allocation.
    const isSmallBulk = operation === 'POST /api/v1/allocations/bulk' && hasSmallBody(request.headers);
    const rateClass = isSmallBulk ? 'allocate' : OPERATIONS_BY_ID[operation].rateClass;
    if (rateClass === 'none') return scope;
    await this.#take(rateClass, this.callerOf(request, scope), set);
    if (scope.role !== undefined && !RELEASE.test(operation)) {
      for (const { caller, requests } of this.#tokens.requestQuotasOf(scope.actor, scope.tenant)) {
        refuseExcess(OWN, { requests, seconds: OWN_SECONDS }, await this.#counter.take(OWN, caller, requests), set);
      }
    }
    return scope;
  }

  /** Counts a sign-in request or a failed authentication. Sign-in requests are limited because each may call the OIDC provider. */
  async admitLogin(request: IncomingMessage, set: (headers: Record<string, string>) => void): Promise<void> {
    await this.#take('login', clientAddress(request, this.#proxies), set);
  }

  /**
   * Returns the key under which a caller's requests are counted: its tenant, so that more tokens do not give a tenant a larger share, or
   * else its token. Anonymous callers are counted by address, because they can claim any actor name.
   */
  callerOf(request: IncomingMessage, { role, actor, tenant }: Omit<Scope, 'requestId'>): string {
    if (tenant !== undefined) return `tenant:${tenant}`;
    return role === undefined ? clientAddress(request, this.#proxies) : `token:${actor}`;
  }

  /**
   * Like {@link callerOf}, for a request that has not been identified yet. OIDC users are counted by address here, because verifying their
   * token is work that the load limits must admit first.
   *
   * @param now milliseconds since 1970
   */
  senderOf(request: IncomingMessage, now: number): string {
    const secret = bearerOf(request);
    const token = secret === undefined ? undefined : this.#tokens.find(secretDigestOf(secret), now);
    if (!token) return clientAddress(request, this.#proxies);
    return this.callerOf(request, { actor: token.name, role: token.role, tenant: token.tenant });
  }

  /**
   * Identifies the caller. The `login` limit is checked only after a failure, so others' failures do not block a valid token here.
   */
  async #identified(
    request: IncomingMessage,
    identify: () => Scope | Promise<Scope>,
    set: (headers: Record<string, string>) => void,
  ): Promise<Scope> {
    try {
      return await identify();
    } catch (error) {
      if (error instanceof PoolError && error.code === 'unauthorized') await this.admitLogin(request, set);
      throw error;
    }
  }

  async #take(limit: LimitClass, caller: string, set: (headers: Record<string, string>) => void): Promise<void> {
    const quota = this.#quotas[limit];
    if (!quota) return;
    refuseExcess(limit, quota, await this.#counter.take(limit, caller), set);
  }
}

/** @throws PoolError `rate_limited` */
function refuseExcess(
  limit: LimitClass | typeof OWN,
  quota: RateLimit,
  { isExceeded, remaining, seconds }: RateCount,
  set: (headers: Record<string, string>) => void,
): void {
  // https://datatracker.ietf.org/doc/html/draft-ietf-httpapi-ratelimit-headers-11
  set({
    'RateLimit-Policy': `"${limit}";q=${quota.requests};w=${quota.seconds}`,
    RateLimit: `"${limit}";r=${remaining};t=${seconds}`,
  });
  if (!isExceeded) return;
  const what = limit === OWN ? 'requests from this caller' : `requests of the class ${limit}`;
  const text = `Rate limit exceeded: more than ${quota.requests} ${what} within ${quota.seconds} s; try again in ${seconds} s`;
  throw new PoolError('rate_limited', text, { limit, retry_after: seconds });
}
