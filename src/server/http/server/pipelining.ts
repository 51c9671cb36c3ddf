import type { Socket } from 'node:net';
import type { RequestHandler } from '../send.ts';

/**
 * The maximum number of pipelined requests on one connection. The limit is needed because Node keeps reading requests as long as no
 * response is buffered.
 */
export const MAX_PIPELINED = 256;

/**
 * Serves the requests of a connection one at a time (RFC 9112, section 9.3.2). Node would start pipelined requests at once, but
 * if the client disconnects, it never emits `close` on responses that still wait for the connection. Whatever they hold, such as
 * a share of the load or an event stream, would never be released.
 */
export function oneAtATime(handler: RequestHandler): RequestHandler {
  const waiting = new WeakMap<Socket, { count: number }>();
  return (request, response) => {
    if (response.socket) {
      handler(request, response);
      return;
    }
    const { socket } = request;
    const queue = waiting.getOrInsertComputed(socket, () => ({ count: 0 }));
    if (++queue.count > MAX_PIPELINED) socket.destroy();
    response.once('socket', () => {
      queue.count--;
      if (!socket.destroyed) handler(request, response);
    });
  };
}
