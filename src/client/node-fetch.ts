import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http';
import type { Readable } from 'node:stream';
import type { Fetch, FetchResponse } from './fetch.ts';
import { type ClientTls, explainTls } from './tls-error.ts';

export type { ClientTls };

const FIRST_REDIRECT = 300;
const FIRST_ERROR = 400;

/**
 * Returns a fetch built on node:http. Unlike Node's own fetch, it can connect to Unix sockets, and it loads quickly, which matters for
 * short commands. It does not follow redirects, because a change could be resent as a GET; instead, the error names the address to use.
 *
 * @param socketPath the Unix socket to connect to, whatever host the URL names
 * @param tls for https URLs
 */
export function nodeFetch(socketPath?: string, tls: ClientTls = {}): Fetch {
  return async (url, { body, ...init }) => {
    const target = new URL(url);
    const { pathname, search, protocol } = target;
    const isSecure = protocol === 'https:';
    const send = isSecure ? (await import('node:https')).request : request;

    return new Promise<FetchResponse>((resolve, reject) => {
      const call =
        socketPath === undefined
          ? send(target, isSecure ? { ...init, ...tls } : init)
          : request({ socketPath, path: `${pathname}${search}`, ...init });
      call.on('error', reject);
      call.on('response', (response) => {
        const { statusCode = 0, statusMessage = '', headers } = response;
        if (statusCode >= FIRST_REDIRECT && statusCode < FIRST_ERROR && headers.location !== undefined) {
          response.resume();
          reject(new Error(`the server redirects to ${new URL(headers.location, target).origin}; use that address`));
        } else {
          resolve(toResponse({ statusCode, statusMessage, headers }, response));
        }
      });
      call.end(body);
    }).catch((error: unknown) => {
      throw isSecure && error instanceof Error ? explainTls(error, target, tls) : error;
    });
  };
}

interface Head {
  readonly statusCode: number;
  readonly statusMessage: string;
  readonly headers: IncomingHttpHeaders | OutgoingHttpHeaders;
}

export function toResponse({ statusCode: status, statusMessage, headers }: Head, body: Readable): FetchResponse {
  return {
    status,
    statusText: statusMessage,
    ok: status < FIRST_REDIRECT,
    headers: { get: (name) => (headers[name] === undefined ? null : String(headers[name])) },
    body,
    text: () =>
      new Promise((resolve, reject) => {
        let text = '';
        body.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
        body.on('error', reject).on('end', () => resolve(text));
      }),
  };
}
