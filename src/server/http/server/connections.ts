import type { ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';

/** Each connection needs 9 KB of memory. */
export const MAX_CONNECTIONS = 16_384;
/** Extra room for connections that are still in their TLS handshake, or are being closed. */
const SPARE = 4096;

/** Tracks the open connections of a server that are ready for HTTP, and limits their number. */
export class OpenConnections {
  readonly #open = new Set<Socket>();

  /**
   * When there are more than `most` connections, a new one closes the oldest that has no active request. So idle clients cannot lock out
   * active ones.
   *
   * @param event the server's event that hands a connection to HTTP
   */
  constructor(server: Server, event: 'connection' | 'secureConnection', most: number) {
    server.maxConnections = most + SPARE;
    server.on(event, (socket: Socket) => {
      this.#open.add(socket);
      socket.once('close', () => this.#open.delete(socket));
      if (this.#open.size > most) this.#closeOldest(socket);
    });
  }

  /** Closes the connections on which nothing was ever received. */
  closeSilent(): void {
    for (const socket of this.#open) if (socket.bytesRead === 0) socket.destroy();
  }

  #closeOldest(newest: Socket): void {
    for (const socket of this.#open) {
      if (socket !== newest && pendingResponse(socket)) continue;
      this.#open.delete(socket);
      socket.destroy();
      return;
    }
  }
}

/** Returns the response in progress on a connection, if any. Node has no public API for this. */
export function pendingResponse(socket: Socket): ServerResponse | undefined {
  return (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;
}

/**
 * Closes a connection whose timeout has passed, unless its client is waiting for the server. It first lets the event loop read once more,
 * because timers run before I/O: after a pause of this process, a request that came in time may still be unread.
 */
export function closeIfStalled(socket: Socket): void {
  if (isWaitingForServer(socket)) return;
  const { bytesRead } = socket;
  setImmediate(() => {
    if (socket.bytesRead === bytesRead) socket.destroy();
  });
}

/** Whether the client has sent its whole request, and no output is still buffered for it. */
function isWaitingForServer(socket: Socket): boolean {
  return pendingResponse(socket)?.req.complete === true && socket.writableLength === 0;
}
