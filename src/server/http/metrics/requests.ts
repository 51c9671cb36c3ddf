import type { Context, Middleware } from 'koa';
import type { IncomingMessage } from 'node:http';
import type { OperationId } from '../../../api/endpoints.ts';
import { Histogram } from '../../../base/collections/histogram.ts';

/** Records finished requests as spans of a trace. */
export interface RequestTracer {
  /** @param began the value of `performance.now()` when the request began */
  add(request: IncomingMessage, id: string, route: string, status: number, began: number): void;
}

/** The bucket bounds in milliseconds. An allocation takes one or two disk syncs, or one write to the database of a cluster. */
const BOUNDS = [0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 1000, 2500, 10_000] as const;

const RATE_LIMITED = 429;
/** The route label of a request that matched no operation. */
export const UNKNOWN = 'other';
type Route = OperationId | typeof UNKNOWN;

/**
 * Counts requests and measures their duration. It only updates plain numbers, which a scrape reads later. Counting with labels and strings
 * would cost as much as a tenth of an allocation.
 */
export class Requests {
  /** Histograms of request durations in milliseconds, by route and status. */
  readonly routes = new Map<Route, Map<number, Histogram>>();
  #begun = 0;
  #ended = 0;
  /** The number of requests that were refused because the service was overloaded. */
  shed = 0;

  readonly #spans: RequestTracer | undefined;

  /** @param spans undefined if requests are not traced */
  constructor(spans?: RequestTracer) {
    this.#spans = spans;
  }

  /** The number of requests that have no response yet. */
  get active(): number {
    return this.#begun - this.#ended;
  }

  /** The number of requests that a rate limit has refused. */
  get limited(): number {
    const refused = [...this.routes.values()].map((times) => times.get(RATE_LIMITED)?.count ?? 0);
    return refused.reduce((sum, count) => sum + count, 0);
  }

  /** @returns the time, for {@link end} */
  begin(): number {
    this.#begun++;
    return performance.now();
  }

  /** @param id the request ID */
  end(request: IncomingMessage, id: string, route: Route, status: number, began: number): void {
    this.#ended++;
    this.#spans?.add(request, id, route, status, began);
    let times = this.routes.get(route);
    if (!times) this.routes.set(route, (times = new Map<number, Histogram>()));
    let histogram = times.get(status);
    if (!histogram) times.set(status, (histogram = new Histogram(BOUNDS)));
    histogram.add(performance.now() - began);
  }
}

/** Counts the requests of the Koa application. The router leaves the operation in `ctx.state.operation`. */
export function countRequests(requests: Requests): Middleware {
  return async (ctx: Context, next) => {
    const began = requests.begin();
    try {
      await next();
    } finally {
      const { operation = UNKNOWN, requestId } = ctx.state as { operation?: OperationId; requestId: string };
      requests.end(ctx.req, requestId, operation, ctx.status, began);
    }
  };
}
