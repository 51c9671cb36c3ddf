import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { PoolError } from '../../base/errors.ts';
import { browserHeaders } from './browser.ts';
import { errorBody, errorHead } from './errors.ts';
import { REQUEST_ID_HEADER, type RequestIds } from './request-id.ts';
import { JSON_TYPE } from './respond.ts';

// Sends responses directly through Node, for requests that bypass Koa.

export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => unknown;

export function sendJson(response: ServerResponse, status: number, headers: OutgoingHttpHeaders, body: object): void {
  if (response.destroyed) return;
  const text = JSON.stringify(body);
  response.writeHead(status, { ...headers, 'Content-Length': Buffer.byteLength(text) }).end(text);
}

/** Responds with an error to a request that does not reach the application. Node discards the rest of its body. */
export type Refuse = (request: IncomingMessage, response: ServerResponse, error: PoolError) => void;

export function createRefuser(ids: RequestIds): Refuse {
  const always = browserHeaders();
  return (request, response, error) => {
    const id = ids.of(request);
    const { status, headers } = errorHead(error, error);
    const all = { [REQUEST_ID_HEADER]: id, ...always, ...headers, 'Content-Type': JSON_TYPE };
    sendJson(response, status, all, errorBody(error, status, id));
  };
}
