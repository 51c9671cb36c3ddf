import { createHmac, timingSafeEqual } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { LIMIT_MS } from '../../support/limit.ts';

/** What a receiver is sent; the members of an event, and those of a ping. */
export interface Received {
  readonly id: string;
  readonly type: string;
  readonly resource?: string;
  readonly network_id?: string | null;
}

export const SECRET = `whsec_${Buffer.from('0123456789abcdef0123456789abcdef').toString('base64')}`;

/** A program that gets webhooks, and checks each signature as the specification says. @param respond 204 unless given */
export async function startReceiver(
  t: TestContext,
  respond: (event: Received, response: ServerResponse) => unknown = (_, response) => response.writeHead(204).end(),
) {
  const received: Received[] = [];
  const messageIds: string[] = [];
  const events = new EventEmitter<{ received: [] }>();
  const server = createServer((request, response) => {
    let body = '';
    request.setEncoding('utf8').on('data', (text: string) => (body += text));
    request.on('end', () => {
      const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature } = request.headers;
      const key = Buffer.from(SECRET.slice('whsec_'.length), 'base64');
      const expected = `v1,${createHmac('sha256', key)
        .update(`${String(id)}.${String(time)}.${body}`)
        .digest('base64')}`;
      const isSigned = timingSafeEqual(Buffer.from(expected), Buffer.from(String(signature)));
      const isNew = Math.abs(Date.now() / 1000 - Number(time)) < 300;
      const event = JSON.parse(body) as Received;
      if (!isSigned || !isNew || !String(id).startsWith(event.id)) {
        response.writeHead(401).end();
        return;
      }
      received.push(event);
      messageIds.push(String(id));
      respond(event, response);
      events.emit('received');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  /** Resolves when a condition on the received messages is true. */
  const until = async (isTrue: () => boolean) => {
    const signal = AbortSignal.timeout(LIMIT_MS);
    while (!isTrue()) await once(events, 'received', { signal });
  };
  return { url: `http://127.0.0.1:${port}/hook`, port, received, messageIds, until };
}
