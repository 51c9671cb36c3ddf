import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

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
      if (!isSigned || !isNew || event.id !== id) {
        response.writeHead(401).end();
        return;
      }
      received.push(event);
      respond(event, response);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  /** Resolves when it has got something. */
  const until = async (isTrue: () => boolean, ms = 30_000) => {
    for (const end = performance.now() + ms; !isTrue();) {
      if (performance.now() > end) throw new Error(`it has got ${received.length} messages only`);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  };
  return { url: `http://127.0.0.1:${port}/hook`, port, received, until };
}
