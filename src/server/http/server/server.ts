import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { PoolError } from '../../../base/errors.ts';
import { browserHeaders } from '../browser.ts';
import { inBatches } from './batches.ts';
import { closeIfStalled, MAX_CONNECTIONS, OpenConnections, pendingResponse } from './connections.ts';
import { errorBody } from '../errors.ts';
import { oneAtATime } from './pipelining.ts';
import { REQUEST_ID_HEADER, RequestIds } from '../request-id.ts';
import { plainSocket, requireCertificate, type SecureOptions, secureServer } from './secure.ts';
import { createRefuser, type RequestHandler } from '../send.ts';
import { bindSocket } from './socket.ts';

/** Limits that disconnect slow clients, so that they can neither occupy connections nor delay a shutdown. Times are in milliseconds. */
const LIMITS = {
  maxHeaderSize: 8 * 1024,
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 200, // frequent checks close few connections at a time, so other requests wait only briefly
} as const;
/** Connections that the kernel accepts while this process is busy, as when many VMs start at once. */
const BACKLOG = 4096;
/** A client that neither sends nor reads for this long is disconnected, unless it is waiting for a response. */
const STALLED_MS = 30_000;
/** How long a shutdown waits for active requests. The whole shutdown normally takes at most 8 s, or 10 s if the node runs etcd. */
const DRAIN_MS = 6_000;

export interface RunningServer {
  readonly url: string;
  /** Stops accepting connections, and waits up to 6 s for active requests before it closes their connections. */
  close(): Promise<void>;
}

export interface ListenOptions {
  /** See {@link STALLED_MS}. */
  readonly stalledMs?: number;
  readonly mostConnections?: number;
  /** If absent, the server uses plain HTTP. */
  readonly tls?: SecureOptions | undefined;
}

/** Listens for HTTP/1.1 over TCP, or over TLS. Port 0 selects a free port. @throws PoolError `listen_failed` */
export async function listen(
  handler: RequestHandler,
  host: string,
  port: number,
  options: ListenOptions = {},
): Promise<RunningServer> {
  const { server, connections } = serverOf(handler, options);
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause) => reject(listenError(cause, host, port)));
    // Without a host, Node listens on :: too, but falls back to 0.0.0.0 if the kernel has no IPv6.
    server.listen({ port, host: host === '::' ? undefined : host, backlog: BACKLOG }, resolve);
  });
  return {
    url: urlOf(options.tls ? 'https' : 'http', server.address() as AddressInfo),
    close: () => drain(server, connections),
  };
}

/**
 * Listens for HTTP/1.1 on a Unix socket that only its user and group may open. A file left behind by a crash is replaced.
 * Closing the server removes the file.
 *
 * @throws PoolError `listen_failed`
 */
export async function listenOnSocket(handler: RequestHandler, path: string): Promise<RunningServer> {
  const { server, connections } = serverOf(handler, {});
  await bindSocket(server, path);
  return { url: `unix:${path}`, close: () => drain(server, connections) };
}

function serverOf(
  handler: RequestHandler,
  { stalledMs = STALLED_MS, mostConnections = MAX_CONNECTIONS, tls }: ListenOptions,
): { server: Server; connections: OpenConnections } {
  // The app refuses a missing Host and ignores Expect, so that all errors have the same format.
  const options = { ...LIMITS, requireHostHeader: false };
  const ids = new RequestIds();
  const secure = tls && secureServer(options, tls);
  const server = secure ?? createServer(options);
  const isPublic = tls?.certificate.current.ca === undefined;
  const admitted = !secure || isPublic ? handler : requireCertificate(secure, handler, createRefuser(ids));
  const respond = oneAtATime(inBatches(admitted));
  server.on('request', respond);
  server.on('checkExpectation', respond);
  server.on('connect', (_request, socket: Socket) =>
    refuse(socket, ids.next(), 405, 'Method Not Allowed', noProxyError()),
  );
  const connections = new OpenConnections(server, secure ? 'secureConnection' : 'connection', mostConnections);
  server.setTimeout(stalledMs, closeIfStalled);
  server.on('clientError', (cause: ParseError, socket: Socket) => refuseUnreadable(cause, socket, ids));
  return { server, connections };
}

type ParseError = Error & { readonly code?: string };

function drain(server: Server, connections: OpenConnections): Promise<void> {
  return new Promise((resolve) => {
    const timeout = setTimeout(() => {
      server.closeAllConnections();
      resolve();
    }, DRAIN_MS);
    // close() closes only the connections that are idle now; others stay open until their keep-alive timeout.
    const interval = setInterval(() => {
      server.closeIdleConnections();
      connections.closeSilent();
    }, 50);
    server.close(() => {
      clearTimeout(timeout);
      clearInterval(interval);
      resolve();
    });
  });
}

/** Responds in our error format to a request that Node cannot parse, and that therefore never reaches the app. */
function refuseUnreadable(cause: ParseError, socket: Socket, ids: RequestIds): void {
  const plain = plainSocket(cause, socket);
  if (plain) {
    refuse(plain, ids.next(), 400, 'Bad Request', noTlsError());
    return;
  }

  // Keeps a connection that has sent nothing until the stall timeout. That is cheaper than having the client reconnect.
  if (cause.code === 'ERR_HTTP_REQUEST_TIMEOUT' && socket.bytesRead === 0) return;
  if (cause.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }

  // The response to an earlier request on this connection must be sent first, or the client would mistake this error for that response.
  const earlier = pendingResponse(socket);
  if (earlier?.req.complete) {
    earlier.once('finish', () => refuseUnreadable(cause, socket, ids));
    return;
  }

  const { code = 'unknown' } = cause;
  const [status, reason, text] = OVER_LIMIT[code] ?? [
    400,
    'Bad Request',
    `The request is not valid HTTP/1.1 (${code})`,
  ];
  refuse(socket, ids.next(), status, reason, new PoolError('invalid_request', text));
}

function refuse(socket: Socket, id: string, status: number, reason: string, error: PoolError): void {
  const body = JSON.stringify(errorBody(error, status, id));
  const head = [
    `HTTP/1.1 ${status} ${reason}`,
    'Content-Type: application/json; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(body)}`,
    `${REQUEST_ID_HEADER}: ${id}`,
    ...Object.entries(browserHeaders()).map(([name, value]) => `${name}: ${value}`),
    'Connection: close',
    ...(status === 405 ? ['Allow: GET, HEAD, POST, PUT, PATCH, DELETE'] : []),
  ];
  // Node detaches the socket of a CONNECT request: it no longer handles errors, and no longer closes the socket.
  socket.on('error', () => socket.destroy());
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
  socket.destroySoon();
}

const noTlsError = () =>
  new PoolError('invalid_request', 'This port uses TLS: write https:// instead of http://', { reason: 'tls_required' });
const noProxyError = () => new PoolError('method_not_allowed', 'CONNECT is not supported: this is not a proxy');

const OVER_LIMIT: Readonly<Record<string, readonly [status: number, reason: string, text: string]>> = {
  HPE_HEADER_OVERFLOW: [
    431,
    'Request Header Fields Too Large',
    `The URL and the headers take more than ${LIMITS.maxHeaderSize / 1024} KiB together: send a shorter URL or token, or delete this host's cookies`,
  ],
  ERR_HTTP_REQUEST_TIMEOUT: [
    408,
    'Request Timeout',
    `The request arrived too slowly: send its headers within ${LIMITS.headersTimeout / 1000} s, and all of it within ${LIMITS.requestTimeout / 1000} s`,
  ],
};

function urlOf(scheme: 'http' | 'https', { address, family, port }: AddressInfo): string {
  return `${scheme}://${family === 'IPv6' ? `[${address}]` : address}:${port}`;
}

const UNKNOWN_HOST = 'the host name does not resolve: correct --host';
const LISTEN_REMEDIES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another process listens there: stop it, or choose another --port',
  EACCES: 'ports below 1024 need privileges: choose another --port',
  EADDRNOTAVAIL: 'this machine has no such address: set --host to one of its addresses, 127.0.0.1, or 0.0.0.0 for all',
  ENOTFOUND: UNKNOWN_HOST,
  EAI_AGAIN: UNKNOWN_HOST,
};

function listenError(cause: NodeJS.ErrnoException, host: string, port: number): PoolError {
  const remedy = LISTEN_REMEDIES[cause.code ?? ''] ?? cause.message;
  return new PoolError('listen_failed', `Cannot listen on ${host} port ${port}: ${remedy}`, { host, port }, cause);
}
