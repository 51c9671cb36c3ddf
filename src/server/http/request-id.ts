import { randomFillSync } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { parseTraceparent } from './trace-context.ts';

/** The header with the id of the request, which is also in the log. */
export const REQUEST_ID_HEADER = 'X-Request-Id';

/** The IDs that identify a request in the log. */
export interface RequestFacts {
  readonly request_id: string;
  /** Absent if the request has no trace, or if the trace ID is also the request ID. */
  readonly trace_id?: string;
}

/** @param request_id the result of {@link RequestIds.of} */
export function requestFactsOf({ headers }: IncomingMessage, request_id: string): RequestFacts {
  const trace_id = parseTraceparent(headers.traceparent)?.trace;
  return trace_id === undefined || trace_id === request_id ? { request_id } : { request_id, trace_id };
}

const VALID = /^[\w.:-]{1,128}$/;

const BYTES = 8;

/**
 * Generates request IDs such as `9f3c0a7e51d2a1f4`. They are short, because they are stored in events. They are random, because sequential
 * numbers would reveal how many requests other callers send.
 */
export class RequestIds {
  /** A buffer of random bytes for many IDs. Getting them separately for each ID would take longer than most other steps of a request. */
  readonly #bytes = Buffer.alloc(512 * BYTES);
  #used = this.#bytes.length;

  /**
   * Returns the id that the client sent, so that both logs can be correlated; otherwise the id of its trace, so that the trace
   * leads to the log, the history, and the response; otherwise a new one.
   */
  of({ headers }: IncomingMessage): string {
    const sent = headers['x-request-id'];
    if (typeof sent === 'string' && VALID.test(sent)) return sent;
    return parseTraceparent(headers.traceparent)?.trace ?? this.next();
  }

  /** Returns a new ID. It has 64 random bits, so a collision is very unlikely, even among several processes. */
  next(): string {
    if (this.#used === this.#bytes.length) {
      randomFillSync(this.#bytes);
      this.#used = 0;
    }
    return this.#bytes.toString('hex', this.#used, (this.#used += BYTES));
  }
}
