import type { IncomingMessage, ServerResponse } from 'node:http';
import { PoolError } from '../../../base/errors.ts';
import { PROBE } from '../origin.ts';
import type { Refuse, RequestHandler } from '../send.ts';
import { CallerQueue } from './caller-queue.ts';

export interface LoadBounds {
  /** Maximum number of requests that are served at the same time. A request with a large body counts as several. */
  readonly active: number;
  /** Maximum number of requests that wait to be served. Their bodies are not read, so they need little memory. */
  readonly queued: number;
  /** Maximum time in the queue, in milliseconds. Most clients have a longer timeout. */
  readonly waitMs: number;
  /** Maximum number of bytes in the long lists of VMs that are served at the same time. A single list always fits. */
  readonly listBytes?: number | undefined;
  /** Returns the caller whose share a request counts against. If absent, one caller may use the whole capacity. */
  readonly callerOf?: (request: IncomingMessage) => string;
}

export const LOAD_BOUNDS: LoadBounds = { active: 1024, queued: 4096, waitMs: 4_000 };

/**
 * The event that a response emits when it becomes a long-lived stream or starts to wait. It then no longer counts as active, because it is
 * mostly idle and would keep other requests out.
 */
export const ENDLESS = 'endless';

/** A request counts as one more for each BODY_UNIT bytes of its body. So eight bodies of 8 MiB fill the 1,024 active slots. */
export const BODY_UNIT = 64 * 1024;
const MAX_UNITS = 128;

// The priorities of requests. A request with a higher rank is served first, and is shed last.
const OTHER = 0;
const ALLOCATE = 1;
const RELEASE = 2;
type Rank = typeof OTHER | typeof ALLOCATE | typeof RELEASE;
/** Matches the path of a VM, in the API for users or for agents. */
const VM_PATH = /^\/api\/v1\/(?:hosts\/[^/]+\/)?vms\//;

interface Waiting {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly caller: string;
  readonly weight: number;
  readonly timeout: NodeJS.Timeout;
}

/**
 * Limits the number of requests in flight, so that overload does not exhaust memory. Further requests wait in a queue. When the queue is
 * full, requests are refused with 503: first reads and other requests, then allocations, and releases last. Probes always pass.
 *
 * A caller that already has an active request gets at most half of the capacity that other callers leave free, so that its slow requests
 * cannot lock them out.
 */
export function bounded(handler: RequestHandler, refuse: Refuse, bounds = LOAD_BOUNDS): RequestHandler {
  const queues = [new CallerQueue<Waiting>(), new CallerQueue<Waiting>(), new CallerQueue<Waiting>()] as const;
  const activeOf = new Map<string, number>();
  let active = 0;
  let queued = 0;
  let listBytes = 0;

  const count = (caller: string, weight: number) => {
    active += weight;
    const own = (activeOf.get(caller) ?? 0) + weight;
    if (own === 0) activeOf.delete(caller);
    else activeOf.set(caller, own);
  };

  const fits = (request: IncomingMessage, caller: string, weight: number): boolean => {
    const bytes = listBytesOf(request, weight);
    if (bytes > 0 && listBytes > 0 && listBytes + bytes > (bounds.listBytes ?? Infinity)) return false;

    const free = bounds.active - active - weight;
    const own = bounds.callerOf && activeOf.get(caller);
    return free >= (own === undefined ? 0 : own + weight);
  };

  const serve = (request: IncomingMessage, response: ServerResponse, caller: string, weight: number) => {
    count(caller, weight);
    const bytes = listBytesOf(request, weight);
    listBytes += bytes;
    let counted = weight;
    const leave = () => {
      count(caller, -counted);
      if (counted > 0) listBytes -= bytes;
      counted = 0;
      if (queued > 0) serveWaiting();
    };
    response.once('close', leave).once(ENDLESS, leave);
    return handler(request, response);
  };

  const remove = (rank: Rank, waiting: Waiting) => {
    if (!queues[rank].delete(waiting)) return;
    queued--;
    clearTimeout(waiting.timeout);
  };

  const shed = (rank: Rank, waiting: Waiting) => {
    remove(rank, waiting);
    refuse(waiting.request, waiting.response, overloaded());
  };

  const serveWaiting = () => {
    for (const rank of [RELEASE, ALLOCATE, OTHER] as const) {
      for (const waiting of queues[rank].heads()) {
        if (active >= bounds.active) return;
        if (!fits(waiting.request, waiting.caller, waiting.weight)) continue;
        remove(rank, waiting);
        void serve(waiting.request, waiting.response, waiting.caller, waiting.weight);
      }
    }
  };

  /** Whether the queue has room for a request. If the queue is full, this sheds a request of the lowest rank below `rank`, if any. */
  const hasRoom = (rank: Rank): boolean => {
    if (queued < bounds.queued) return true;
    for (const lower of [OTHER, ALLOCATE] as const) {
      const [first] = lower < rank ? queues[lower].heads() : [];
      if (!first) continue;
      shed(lower, first);
      return true;
    }
    return false;
  };

  return (request, response) => {
    if (PROBE.test(request.url ?? '')) return handler(request, response);

    const weight = Math.min(weightOf(request), bounds.active);
    const caller = bounds.callerOf?.(request) ?? '';
    const isNext = queued === 0 || !queues.slice(rankOf(request)).some((queue) => queue.has(caller));
    if (isNext && fits(request, caller, weight)) return serve(request, response, caller, weight);

    const rank = rankOf(request);
    if (!hasRoom(rank)) {
      refuse(request, response, overloaded());
      return undefined;
    }

    const timeout = setTimeout(() => {
      shed(rank, waiting);
      serveWaiting(); // smaller requests may have waited behind it
    }, bounds.waitMs);
    const waiting: Waiting = { request, response, caller, weight, timeout };
    queues[rank].add(waiting);
    queued++;
    response.once('close', () => remove(rank, waiting)); // the client has gone
    return undefined;
  };
}

function rankOf({ method = '', url = '' }: IncomingMessage): Rank {
  const path = url.split('?', 1)[0] ?? '';
  if (method === 'DELETE' && path.startsWith('/api/v1/ip/release')) return RELEASE;
  if (method === 'DELETE' && path === '/api/v1/hook/release') return RELEASE;
  if (method === 'DELETE' && VM_PATH.test(path)) return RELEASE;
  if (method === 'PUT' && VM_PATH.test(path)) return ALLOCATE;
  if (method !== 'POST') return OTHER;
  if (path.endsWith('/release')) return RELEASE;
  // After a loss, allocations wait for the offers.
  if (path.startsWith('/api/v1/hook/') || path === '/api/v1/reconcile/offer') return ALLOCATE;
  // A user's own hook may allocate a VM's NICs in bulk.
  return path === '/api/v1/ip/allocate' || path.startsWith('/api/v1/allocations') ? ALLOCATE : OTHER;
}

/** Returns how many slots a request takes, which depends on the size of its body. */
export function weightOf({ headers }: IncomingMessage): number {
  if (headers['content-encoding'] !== undefined) return MAX_UNITS; // 8 KiB may inflate to 8 MiB
  const length = headers['content-length'];
  if (length === undefined) return headers['transfer-encoding'] === undefined ? 1 : MAX_UNITS;
  return Math.min(MAX_UNITS, 1 + Math.floor(Number(length) / BODY_UNIT));
}

/** Returns the size of a list of VMs, rounded down, and 0 for other requests. Timers tend to send their lists at the same moment. */
function listBytesOf({ url = '' }: IncomingMessage, weight: number): number {
  return weight > 1 && url === '/api/v1/reconcile' ? (weight - 1) * BODY_UNIT : 0;
}

function overloaded(): PoolError {
  return new PoolError('overloaded', 'The service is overloaded: try again');
}
