import type { IncomingMessage } from 'node:http';
import { type OperationId, OPERATIONS_BY_ID } from '../../api/endpoints.ts';
import type { TokenTable } from '../../access/token-table.ts';
import { PoolError } from '../../errors.ts';
import type { Range } from '../../net/range.ts';
import type { Scope } from '../../service/core/scope.ts';
import { bearerOf } from '../access.ts';
import { digestOf } from '../secret.ts';
import { clientAddress } from './client-address.ts';
import { type Count, type Counter, OWN, OWN_SECONDS } from './counter.ts';
import type { LimitClass, Quota, Quotas } from './profiles.ts';

export interface RateLimitOptions {
  readonly quotas: Quotas;
  readonly counter: Counter;
  /** Whose `X-Forwarded-For` is true. */
  readonly proxies: readonly Range[];
  /** Who has a limit of its own. */
  readonly tokens: Pick<TokenTable, 'requestQuotasOf' | 'find'>;
}

/** Never refused by a limit of a caller's own: an address that cannot be released is lost. */
const RELEASE = /release|^DELETE .*\/vms\//;

/** Limits how many requests each caller may send. The hot path and the router ask it before they read a body. */
export class RateLimits {
  readonly #quotas: Quotas;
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
   * Identifies the caller of a request, and counts it.
   *
   * @param set receives the headers of the response, also of a refusal
   * @throws PoolError `rate_limited`, or what `identify` throws
   */
  async admit(
    request: IncomingMessage,
    operation: OperationId,
    identify: () => Scope | Promise<Scope>,
    set: (headers: Record<string, string>) => void,
  ): Promise<Scope> {
    const scope = await this.#identified(request, identify, set);
    const { rateClass } = OPERATIONS_BY_ID[operation];
    if (rateClass === 'none') return scope;
    await this.#take(rateClass, this.callerOf(request, scope), set);
    if (scope.role !== undefined && !RELEASE.test(operation)) {
      for (const { caller, requests } of this.#tokens.requestQuotasOf(scope.actor, scope.tenant)) {
        refuseExcess(OWN, { requests, seconds: OWN_SECONDS }, await this.#counter.take(OWN, caller, requests), set);
      }
    }
    return scope;
  }

  /** Counts a request of the pages that sign people in: each may ask the provider. */
  async admitLogin(request: IncomingMessage, set: (headers: Record<string, string>) => void): Promise<void> {
    await this.#take('login', clientAddress(request, this.#proxies), set);
  }

  /**
   * Whose requests count together: those of a tenant, so that more tokens give it no larger share, otherwise those of a token.
   * Without one, those of the same address, because an actor is then only a claim.
   */
  callerOf(request: IncomingMessage, { role, actor, tenant }: Omit<Scope, 'requestId'>): string {
    if (tenant !== undefined) return `tenant:${tenant}`;
    return role === undefined ? clientAddress(request, this.#proxies) : `token:${actor}`;
  }

  /**
   * As {@link callerOf}, before a request is identified. People count by their address here: to verify their token is work that
   * the bounds on the load have to admit first.
   *
   * @param now milliseconds since 1970
   */
  senderOf(request: IncomingMessage, now: number): string {
    const secret = bearerOf(request);
    const token = secret === undefined ? undefined : this.#tokens.find(digestOf(secret), now);
    if (!token) return clientAddress(request, this.#proxies);
    return this.callerOf(request, { actor: token.name, role: token.role, tenant: token.tenant });
  }

  /** Only wrong tokens count here, so that they never delay a right one from the same address. */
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
  quota: Quota,
  { isExceeded, remaining, seconds }: Count,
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
