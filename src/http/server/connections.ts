import type { ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';

/** Each connection needs 9 KB of memory. */
export const MAX_CONNECTIONS = 16_384;
/** Connections that are still in their TLS handshake, or just being closed. */
const SPARE = 4096;

/** The connections of a server on which HTTP may be spoken. */
export class Connections {
  readonly #open = new Set<Socket>();

  /**
   * Bounds their number: a new one closes the oldest that has no request. Idle clients can therefore not lock out those that have
   * something to say.
   *
   * @param event of the server that passes a connection to HTTP
   */
  constructor(server: Server, event: 'connection' | 'secureConnection', most: number) {
    server.maxConnections = most + SPARE;
    server.on(event, (socket: Socket) => {
      this.#open.add(socket);
      socket.once('close', () => this.#open.delete(socket));
      if (this.#open.size > most) this.#closeOldest(socket);
    });
  }

  /** Closes those on which nothing was ever received. */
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

/** The response that is due on a connection. Node has no public way to ask. */
export function pendingResponse(socket: Socket): ServerResponse | undefined {
  return (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;
}

/** Whether the client has sent its whole request, and has taken everything that was written to it. */
export function isWaitingForServer(socket: Socket): boolean {
  return pendingResponse(socket)?.req.complete === true && socket.writableLength === 0;
}
