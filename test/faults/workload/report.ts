import { Holds } from './checks/holds.ts';
import type { Failure } from './failure.ts';
import { type Exchange, isSuccess } from './history.ts';
import type { Json } from './node.ts';
import { operationsOn } from './operations/mix.ts';
import type { Outcome } from './run.ts';
import type { StoreName } from './site.ts';

/** Events in the trace of a failure. */
const TRACE = 6;

/** The first failure of each kind in a run, each with the requests and events that led to it. Empty if the run passed. */
export function describeFailures(store: StoreName, outcome: Outcome): string {
  const { seed, failures } = outcome;
  if (failures.length === 0) return '';
  const firsts = failures.filter((failure) => failure === failures.find(({ kind }) => kind === failure.kind));
  return [
    `seed ${seed} failed; repeat it with: node --import tsx test/faults/workload/main.ts ${store} --seeds ${seed}`,
    ...firsts.flatMap((failure) => [`  ${failure.kind}: ${failure.problem}`, ...traceOf(failure, outcome)]),
  ].join('\n');
}

function traceOf({ requests = [], ip, at = Infinity }: Failure, { exchanges, log }: Outcome): string[] {
  const ofAddress = log.filter((event) => ip !== undefined && event.ip === ip);
  const end = ofAddress.findLastIndex((event) => requests.includes(event.request_id) && event.at <= at) + 2;
  const events = ofAddress.slice(Math.max(0, end - TRACE), end);
  const ids = new Set([...requests, ...events.slice(-3).map((event) => event.request_id)]);
  const lines = [...exchanges.filter(({ id }) => ids.has(id)).map(describeExchange), ...events.map(describeEvent)];
  return lines.map((line) => `    ${line.slice(0, 500)}`);
}

export function describeExchange({ id, answered, method, url, requestBody, status, body }: Exchange): string {
  const request = `${method} ${url} ${JSON.stringify(requestBody) ?? ''}`;
  return `${id} (answered at ${answered}) ${request} -> ${status} ${JSON.stringify(body)}`;
}

export function describeEvent({ request_id, type, actor, ...rest }: Json): string {
  return `${request_id} stored ${type} ${JSON.stringify(rest)}`;
}

/** Totals of many runs. */
export class Summary {
  readonly #routes: Map<string, { sent: number; succeeded: number }>;
  readonly #seedsByKind = new Map<string, Set<number>>();
  readonly #totals = { seeds: 0, failed: 0, requests: 0, events: 0, expiries: 0 };

  constructor(store: StoreName) {
    this.#routes = new Map(operationsOn(store).map(({ route }) => [route, { sent: 0, succeeded: 0 }]));
  }

  add({ seed, failures, exchanges, log }: Outcome): void {
    const totals = this.#totals;
    totals.seeds++;
    if (failures.length > 0) totals.failed++;
    totals.requests += exchanges.length;
    totals.events += log.length;
    totals.expiries += new Holds(log).expiries;
    for (const { kind } of failures) this.#seedsByKind.set(kind, (this.#seedsByKind.get(kind) ?? new Set()).add(seed));
    for (const exchange of exchanges) {
      const counts = this.#routes.get(exchange.route ?? '');
      if (!counts) continue;
      counts.sent++;
      if (isSuccess(exchange)) counts.succeeded++;
    }
  }

  get hasFailures(): boolean {
    return this.#totals.failed > 0;
  }

  /** How many leases have expired while an agent served them. */
  get servedExpiries(): number {
    return this.#totals.expiries;
  }

  /** The routes that were always refused, or never drawn. */
  get neverSucceeded(): string[] {
    return [...this.#routes].filter(([, { succeeded }]) => succeeded === 0).map(([route]) => route);
  }

  describeRoutes(): string {
    const line = (sent: number, succeeded: number, route: string) => `${`${succeeded}/${sent}`.padStart(14)}  ${route}`;
    return [...this.#routes].map(([route, { sent, succeeded }]) => line(sent, succeeded, route)).join('\n');
  }

  describeTotals(): string {
    const { seeds, failed, requests, events, expiries } = this.#totals;
    return `${seeds} seeds, ${failed} failed; ${requests} requests, ${events} events, ${expiries} expiries of served leases`;
  }

  describe(): string {
    const routes = this.#routes.size;
    return [
      this.describeTotals(),
      `${routes - this.neverSucceeded.length} of ${routes} routes succeeded at least once`,
      ...[...this.#seedsByKind].map(
        ([kind, all]) => `${kind}: ${all.size} seeds (${[...all].slice(0, 20).join(', ')})`,
      ),
    ].join('\n');
  }
}
