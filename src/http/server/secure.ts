import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server, ServerOptions } from 'node:https';
import type { Socket } from 'node:net';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { PoolError } from '../../errors.ts';
import { PROBE } from '../origin.ts';
import type { Refuse } from '../send.ts';

/** The certificate of the server, whose files may be replaced. Config has the implementation. */
export interface Certificate {
  readonly current: SecureContextOptions;
  /** The new content of the files, after a change. Rejects if it cannot be used. */
  changed(): Promise<SecureContextOptions | undefined>;
}

export interface SecureOptions {
  readonly certificate: Certificate;
  readonly log: {
    info(facts: object, message: string): void;
    error(facts: object, message: string): void;
  };
  /** How often the files are read; milliseconds. */
  readonly checkMs?: number;
}

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

const CHECK_MS = 1_000;
const HANDSHAKE_MS = 5_000;

/**
 * Makes a server for HTTP/1.1 over TLS 1.2 or 1.3. It uses a new certificate for new connections as soon as the files have
 * changed; connections that are open stay open.
 */
export function secureServer(options: ServerOptions, { certificate, log, checkMs = CHECK_MS }: SecureOptions): Server {
  // Loaded only here, so that a server without TLS saves their memory.
  const { createServer } = process.getBuiltinModule('node:https');
  const { createSecureContext } = process.getBuiltinModule('node:tls');
  const server = createServer({
    ...options,
    ...certificate.current,
    minVersion: 'TLSv1.2',
    handshakeTimeout: HANDSHAKE_MS,
    requestCert: certificate.current.ca !== undefined,
    rejectUnauthorized: false, // see requireCertificate
  });
  const check = async () => {
    try {
      const next = await certificate.changed();
      if (!next) return;
      const secure = { ...next, minVersion: 'TLSv1.2' } as const;
      createSecureContext(secure); // throws before the server has taken anything over
      server.setSecureContext(secure);
      log.info({}, 'reloaded the certificate: new connections use it');
    } catch (error) {
      log.error(
        { err: error },
        `could not load the new certificate, keeping the previous one: ${(error as Error).message}`,
      );
    }
  };
  const timer = setInterval(() => void check(), checkMs).unref();
  server.on('close', () => clearInterval(timer));
  return server;
}

/**
 * Refuses requests on connections without a certificate of the client's authorities. The handshake does not, so that the client
 * gets an error that it can read, and probes work: kubelet and the health check of a container have no certificate.
 */
export function requireCertificate(server: Server, handler: Handler, refuse: Refuse): Handler {
  const certified = new WeakSet<Socket>();
  server.on('secureConnection', (socket: TLSSocket) => {
    // `authorized` alone is not enough: it is also true for a session that was begun without a certificate and is resumed.
    if (socket.authorized && socket.getPeerX509Certificate() !== undefined) certified.add(socket);
  });
  return (request, response) => {
    const { socket, url = '' } = request;
    if (certified.has(socket) || PROBE.test(url)) return handler(request, response);
    const reason = 'authorizationError' in socket ? String(socket.authorizationError) : 'none was sent';
    const message = `The connection needs a client certificate that --tls-client-ca accepts (${reason})`;
    refuse(request, response, new PoolError('certificate_required', message));
    return undefined;
  };
}

/** The connection below TLS, on which a client has sent plain HTTP; undefined for any other error. */
export function plainSocket(cause: { readonly code?: string }, socket: Socket): Socket | undefined {
  if (cause.code !== 'ERR_SSL_HTTP_REQUEST') return undefined;
  // Node has no public way to it.
  const { _handle } = socket as { _handle?: { readonly _parentWrap?: Socket } | null };
  return _handle?._parentWrap;
}
