import { once } from 'node:events';
import { type IncomingMessage, type OutgoingHttpHeaders, request as send, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { PEER_TIMEOUT_MS } from '../peer-port.ts';
import { sharedLookup } from '../shared-lookup.ts';

const KEEPALIVE_MS = 30_000;

/**
 * Passes a request on to another server, and streams the response back. If either connection fails, the other is cut, so that etcd sees
 * the same as without a relay.
 *
 * @param server its URL, without a path
 * @param headers are added to those of the request
 */
export async function relay(
  request: IncomingMessage,
  response: ServerResponse,
  server: string,
  headers: OutgoingHttpHeaders = {},
): Promise<void> {
  const { pathname, search } = new URL(request.url ?? '', server);
  const onward = send(server, {
    method: request.method,
    path: pathname + search,
    headers: { ...request.headers, ...headers },
    agent: false,
    lookup: sharedLookup,
    timeout: PEER_TIMEOUT_MS,
  });

  // Only connecting has a time limit. A stream lasts as long as both members run, and a snapshot may take minutes.
  onward.on('socket', (socket) => socket.once('connect', () => socket.setTimeout(0).setKeepAlive(true, KEEPALIVE_MS)));
  onward.on('timeout', () => onward.destroy());
  onward.on('error', () => response.destroy());
  response.on('close', () => onward.destroy());

  request.pipe(onward);
  const [answer] = (await once(onward, 'response')) as [IncomingMessage];
  response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
  await pipeline(answer, response);
}
