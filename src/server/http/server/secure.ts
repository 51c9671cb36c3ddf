import type { Server, ServerOptions } from 'node:https';
import type { Socket } from 'node:net';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { PoolError } from '../../../base/errors.ts';
import { PROBE } from '../origin.ts';
import type { Refuse, RequestHandler } from '../send.ts';

/** The server's certificate, whose files may be replaced while the server runs. config/ and auto-tls/ implement this interface. */
export interface Certificate {
  readonly current: SecureContextOptions;
  /** Resolves with the new content of the files, or with undefined if they are unchanged. Rejects if the content is unusable. */
  changed(): Promise<SecureContextOptions | undefined>;
}

export interface SecureOptions {
  readonly certificate: Certificate;
  readonly log: {
    info(facts: object, message: string): void;
    error(facts: object, message: string): void;
  };
  /** How often the files are checked for changes, in milliseconds. */
  readonly checkMs?: number;
}

const CHECK_MS = 1_000;
const HANDSHAKE_MS = 5_000;

/**
 * Makes a server for HTTP/1.1 over TLS 1.2 or 1.3. It checks periodically for a new certificate, and uses it for new
 * connections; connections that are open stay open.
 */
export function secureServer(options: ServerOptions, { certificate, log, checkMs = CHECK_MS }: SecureOptions): Server {
  // These modules are loaded only here, so that a server without TLS uses less memory.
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
      createSecureContext(secure); // validates the files before the server uses them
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
 * Refuses requests on connections without a client certificate from a trusted CA. The TLS handshake accepts such connections, so that the
 * client gets a readable error, and so that probes work: kubelet and a container's health check have no certificate.
 */
export function requireCertificate(server: Server, handler: RequestHandler, refuse: Refuse): RequestHandler {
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

/** Returns the underlying TCP socket if the error means that a client sent plain HTTP to the TLS port, and undefined otherwise. */
export function plainSocket(cause: { readonly code?: string }, socket: Socket): Socket | undefined {
  if (cause.code !== 'ERR_SSL_HTTP_REQUEST') return undefined;
  // Node has no public API for the underlying socket.
  const { _handle } = socket as { _handle?: { readonly _parentWrap?: Socket } | null };
  return _handle?._parentWrap;
}
