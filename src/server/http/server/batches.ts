import type { IncomingMessage, ServerResponse } from 'node:http';
import type { RequestHandler } from '../send.ts';

type Batch = (readonly [IncomingMessage, ServerResponse])[];

/** Larger batches are no faster, and keep more memory in use. */
export const MAX_BATCH = 32;

/**
 * Starts similar requests together, after the event loop has read all that have arrived. They then take each step in a row, while its code
 * is in the processor's cache. That saves a busy server about a third of its CPU time, and a lone request waits for nothing.
 *
 * Routes differ in the number of steps before their decision, so within one batch, a release could overtake an allocation. A request of
 * another kind therefore begins the next batch, and Node starts that only when the earlier requests have to wait.
 */
export function inBatches(handler: RequestHandler): RequestHandler {
  let newest: Batch = [];

  const start = (batch: Batch): void => {
    for (const [request, response] of batch.splice(0)) {
      // A handler would wait forever for a `close` event that has passed.
      if (!response.destroyed) handler(request, response);
    }
  };

  return (request, response) => {
    const first = newest[0]?.[0];
    if (!first || newest.length === MAX_BATCH || !areSimilar(first, request)) {
      newest = [];
      setImmediate(start, newest);
    }
    newest.push([request, response]);
  };
}

/** Reads and deletions have the name of their object in the URL, and their order among themselves does not matter. */
function areSimilar({ method, url }: IncomingMessage, other: IncomingMessage): boolean {
  return method === other.method && (url === other.url || method === 'GET' || method === 'DELETE');
}
