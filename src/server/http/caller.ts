import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Context } from 'koa';
import { type OperationId, OPERATIONS_BY_ID } from '../../api/endpoints.ts';
import type { CatchUp, Scope, Sender } from '../../core/engine/scope/scope.ts';
import type { Identify } from './access.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import { catchUp, type Revisions, tryToCatchUp } from './revision.ts';
import { endWhenRefused } from './revocation.ts';
import type { StallWatch } from './stalls.ts';

/** The one read that a node answers from memory when it cannot catch up, because `status` and the console explain the outage with it. */
const SUMMARY: OperationId = 'GET /api/v1/summary';

export interface AccessRules {
  readonly identify: Identify;
  readonly limits: RateLimits | undefined;
  /** Undefined on a single server. */
  readonly revisions?: Revisions | undefined;
  readonly stalls?: StallWatch | undefined;
}

const DROPPABLE: ReadonlySet<OperationId> = new Set([
  'POST /api/v1/allocations',
  'POST /api/v1/allocations/{id}/release',
  'POST /api/v1/hook/start',
  'POST /api/v1/ip/allocate',
]);

/** The access checks of one request, and the rule that a read sees every acknowledged write. Our routes and the mounted APIs share them. */
export class Caller {
  /** The result of the last check that passed. */
  #scope: Scope | undefined;
  readonly #rules: AccessRules;
  readonly #request: IncomingMessage;
  readonly #requestId: string;
  readonly #operation: OperationId;
  readonly #sender: Sender | undefined;
  #catchUp: CatchUp | undefined;

  constructor(rules: AccessRules, request: IncomingMessage, requestId: string, operation: OperationId) {
    this.#rules = rules;
    this.#request = request;
    this.#requestId = requestId;
    this.#operation = operation;
    this.#sender = isDroppable(operation) ? rules.stalls?.senderOn(request.socket) : undefined;
  }

  /**
   * Identifies the caller, and counts the request against the caller's rate limits. For a read in a cluster, it then waits until this
   * node has caught up. Call it once, before reading the body.
   *
   * @param mayWait false for a probe or a stream that shares its operation with an ordinary read
   * @throws PoolError `rate_limited`, `store_unavailable`, or any error of {@link Identify}
   */
  async admit(ctx: Context, mayWait: boolean): Promise<Scope> {
    const { limits, revisions } = this.#rules;
    const setHeaders = (headers: Record<string, string>) => ctx.set(headers);
    try {
      const admitted = limits
        ? limits.admit(this.#request, this.#operation, () => this.identify(), setHeaders)
        : this.identify();
      if (!revisions || !catchesUp(this.#operation)) return await admitted;

      // A stream gets later writes anyway, but only from a node that still receives them.
      const isDeadStream = OPERATIONS_BY_ID[this.#operation].isStream === true && revisions.isCutOff;
      return await (mayWait || isDeadStream ? this.#caughtUp(admitted, revisions) : admitted);
    } finally {
      // The context gets the scope even if the node cannot catch up, because the error's details depend on it.
      ctx.state.scope = this.#scope;
    }
  }

  /** Checks the caller's current rights. Call it after reading a body: a token may have been revoked meanwhile, or the first one created. */
  identify(): Scope | Promise<Scope> {
    const found = this.#rules.identify(this.#request, this.#requestId, this.#operation);
    return found instanceof Promise ? found.then((scope) => this.#keep(scope)) : this.#keep(found);
  }

  /** Rechecks the caller every second, and ends a long-running response if its rights differ from those in `scope`. */
  watch(response: ServerResponse, scope: Scope): void {
    endWhenRefused(response, scope, () => this.identify());
  }

  async #caughtUp(admitted: Scope | Promise<Scope>, revisions: Revisions): Promise<Scope> {
    const { revision } = revisions;
    const scope = await admitted;
    this.#catchUp = await (this.#operation === SUMMARY ? tryToCatchUp(revisions) : catchUp(revisions));
    // A write that has arrived meanwhile may have revoked the caller's token.
    return revisions.revision === revision ? this.#keep(scope) : this.identify();
  }

  #keep(scope: Scope): Scope {
    this.#scope = scope;
    if (this.#catchUp) this.#scope = { ...scope, catchUp: this.#catchUp };
    if (this.#sender) this.#scope = { sender: this.#sender, ...this.#scope };
    return this.#scope;
  }
}

/** Whether a request may free an address, or start a VM on a host. */
function isDroppable(operation: OperationId): boolean {
  return operation.startsWith('DELETE ') || DROPPABLE.has(operation);
}

function catchesUp(operation: OperationId): boolean {
  return OPERATIONS_BY_ID[operation].catchesUp ?? operation.startsWith('GET ');
}
