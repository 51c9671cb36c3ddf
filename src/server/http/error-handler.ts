import type { IncomingMessage } from 'node:http';
import type Koa from 'koa';
import type { Context, Middleware } from 'koa';
import type { PoolError } from '../../base/errors.ts';
import { browserHeaders } from './browser.ts';
import { respondError, STATUS, toPoolError } from './errors.ts';
import { REQUEST_ID_HEADER, type RequestFacts, requestFactsOf, RequestIds } from './request-id.ts';

/** How long a refused client may continue to send its body before it gets the response anyway. */
const DISCARD_MS = 1_000;

export interface HttpLog {
  debug(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

/**
 * The middleware around all checks and routes. It sets the common response headers, and turns errors into responses and log entries. A
 * handler that reports errors in its own response, such as for the items of a bulk request, puts them in `ctx.state.refusals` to have them
 * logged.
 *
 * @param logRequests whether to log every request; internal errors are always logged
 */
export function errorHandler(log: HttpLog, logRequests: boolean): Middleware {
  const ids = new RequestIds();
  const always = Object.entries(browserHeaders());
  return async (ctx, next) => {
    const started = logRequests ? performance.now() : 0;
    const id = ids.of(ctx.req);
    const facts = traced(log, ctx.req, id);
    ctx.state.requestId = id;
    const { res } = ctx;
    res.setHeader(REQUEST_ID_HEADER, id);
    for (const [name, value] of always) res.setHeader(name, value);
    try {
      await next();
      for (const error of (ctx.state.refusals ?? []) as readonly PoolError[]) logFailure(log, error, facts);
    } catch (thrown) {
      if (!isRead(ctx.req)) await discard(ctx.req);
      if (!isRead(ctx.req)) ctx.set('Connection', 'close');
      const error = toPoolError(thrown);
      respondError(ctx, error, thrown);
      logFailure(log, error, facts);
    }
    if (logRequests) logRequest(log, ctx, facts, started);
  };
}

/**
 * Logs errors that occur after the middleware has finished, while a body is streamed. They close the connection, so that the
 * client sees that the body is incomplete. A client that disconnects is not an error.
 */
export function logLateErrors(app: Koa, log: HttpLog): void {
  const logged = new WeakSet<Error>(); // the stream, the response, and the socket report the same error
  app.on('error', (error: Error & { code?: string }, ctx?: Context) => {
    if (CLIENT_ERROR.test(error.code ?? '') || logged.has(error)) return;
    logged.add(error);
    const id = String(ctx?.state.requestId);
    logFailure(log, toPoolError(error), ctx ? requestFactsOf(ctx.req, id) : { request_id: id });
  });
}

/**
 * Returns the IDs that identify a request in the log. The log line of a change has only the request ID, so this function logs an extra line
 * that links a trace ID to the request ID.
 */
function traced(log: HttpLog, request: IncomingMessage, id: string): RequestFacts {
  const facts = requestFactsOf(request, id);
  if (facts.trace_id !== undefined) log.debug(facts, 'a request belongs to a trace');
  return facts;
}

/** Codes with which Node reports that the client disconnected or sent invalid HTTP. */
const CLIENT_ERROR = /^(?:ECONNRESET|EPIPE|ETIMEDOUT|ERR_STREAM_PREMATURE_CLOSE|HPE_\w+)$/;

/**
 * Logs internal errors and exhausted networks, and ignores other errors. Koa's `error` event cannot do this, because it is emitted only for
 * errors that no middleware catches.
 */
function logFailure(log: HttpLog, error: PoolError, request: RequestFacts): void {
  if (error.code === 'pool_exhausted') {
    logExhausted(log, error, request);
    return;
  }
  const status = STATUS[error.code];
  if (status < 500 || status === 503 || status === 507) return; // expected; the store logs a full disk once
  log.error({ err: error.cause ?? error, code: error.code, ...request }, error.message);
}

function logExhausted(log: HttpLog, { message, details }: PoolError, request: RequestFacts): void {
  const { network, vrf, cidr, vm_id, nic } = details as Readonly<Record<string, string | undefined>>;
  const owner = vm_id === undefined ? 'an owner without vm_id' : `${vm_id}${nic ? `/${nic}` : ''}`;
  const text = `${message}: network ${network ?? ''} (${cidr ?? ''}, VRF ${vrf ?? ''}), for ${owner}`;
  log.warn({ network, vrf, cidr, vm_id, nic, ...request }, text);
}

function logRequest(log: HttpLog, ctx: Context, request: RequestFacts, started: number): void {
  const path = ctx.req.url?.split('?', 1)[0];
  const ms = Math.round((performance.now() - started) * 1000) / 1000;
  const facts = { method: ctx.method, path, status: ctx.status, ms, ...request };
  log.debug(facts, 'request');
}

/** Whether the body was read to its end. A request that is injected in this process never becomes `complete`. */
function isRead({ complete, readableEnded }: IncomingMessage): boolean {
  return complete || readableEnded;
}

/**
 * Reads and discards the rest of a refused request. Closing the connection while the client sends its body would reset it,
 * and the client would never see the response.
 */
function discard(request: IncomingMessage): Promise<void> {
  return new Promise((resolve) => {
    if (request.destroyed) {
      resolve();
      return;
    }
    const timeout = setTimeout(resolve, DISCARD_MS);
    const finish = () => {
      clearTimeout(timeout);
      resolve();
    };
    request.once('end', finish).once('close', finish);
    request.unpipe();
    request.resume();
  });
}
