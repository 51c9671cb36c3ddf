import type { IncomingMessage, OutgoingHttpHeader, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { PoolError } from '../../base/errors.ts';
import { browserHeaders } from './browser.ts';
import { errorBody, errorHead } from './errors.ts';
import { REQUEST_ID_HEADER, type RequestIds } from './request-id.ts';
import { JSON_TYPE } from './respond.ts';

// Sends responses directly through Node, for requests that bypass Koa.

/** Headers as a list in which each name is followed by its value. Node reads such a list faster than an object. */
type HeaderList = OutgoingHttpHeader[];

/** Creates a function that lists the headers with which every response begins. */
export function commonHeaderLister(): (requestId: string) => HeaderList {
  const always = Object.entries(browserHeaders()).flat();
  return (requestId) => [REQUEST_ID_HEADER, requestId, ...always];
}

/** @param list the first headers, to which `headers` are appended */
export function sendJson(
  response: ServerResponse,
  status: number,
  headers: OutgoingHttpHeaders,
  body: object,
  list: HeaderList = [],
): void {
  if (response.destroyed) return;
  const text = JSON.stringify(body);
  headers['Content-Length'] = Buffer.byteLength(text);
  for (const name in headers) list.push(name, headers[name] ?? '');
  response.writeHead(status, list);
  // `end(text)` would write an additional empty chunk.
  response.cork();
  response.write(text);
  response.uncork();
  response.end();
}

/** Responds with an error to a request that does not reach the application. Node discards the rest of its body. */
export type Refuse = (request: IncomingMessage, response: ServerResponse, error: PoolError) => void;

export function createRefuser(ids: RequestIds): Refuse {
  const commonHeaders = commonHeaderLister();
  return (request, response, error) => {
    const id = ids.of(request);
    const { status, headers } = errorHead(error, error);
    const all = { ...headers, 'Content-Type': JSON_TYPE };
    sendJson(response, status, all, errorBody(error, status, id), commonHeaders(id));
  };
}
