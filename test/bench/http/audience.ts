import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { BenchServer } from '../servers.ts';

const STREAMS = 10;

/** Ten programs that read the event stream of a server, and one that gets its webhooks. */
export interface Audience {
  /** Bytes of all streams, and messages. */
  received(): { readonly bytes: number; readonly messages: number };
  close(): void;
}

/** @param server that may reach 127.0.0.1 with webhooks */
export async function startAudience({ url }: BenchServer): Promise<Audience> {
  let bytes = 0;
  let messages = 0;
  const receiver = createServer((incoming, response) => {
    messages++;
    incoming.resume().once('end', () => response.writeHead(204).end());
  });
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  const { port } = receiver.address() as AddressInfo;
  const added = await fetch(`${url}/api/v1/webhooks`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ url: `http://127.0.0.1:${port}/` }),
  });
  if (added.status !== 201) throw new Error(await added.text());
  const streams = await Promise.all(
    Array.from({ length: STREAMS }, async () => {
      const stream = request(`${url}/api/v1/events`, { headers: { Accept: 'text/event-stream' }, agent: false });
      await new Promise<void>((resolve, reject) => {
        stream.once('error', reject).once('response', (response) => {
          response.on('error', () => undefined).on('data', (chunk: Buffer) => (bytes += chunk.length));
          resolve();
        });
        stream.end();
      });
      return stream;
    }),
  );
  return {
    received: () => ({ bytes, messages }),
    close: () => {
      for (const stream of streams) stream.destroy();
      receiver.close();
      receiver.closeAllConnections();
    },
  };
}
