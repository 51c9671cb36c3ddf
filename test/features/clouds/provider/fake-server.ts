import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

/** What a fake of a cloud responds. `cut` ends the connection in the middle of the body. */
export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly cut?: boolean;
}

export interface FakeServer {
  readonly url: string;
  close(): Promise<void>;
}

/** Serves a fake on a free port of the loopback interface. What `respond` throws is a bug of the fake, and ends the test. */
export async function serve(
  respond: (request: IncomingMessage, body: string) => Reply | Promise<Reply>,
  tls?: { readonly cert: Buffer; readonly key: Buffer },
): Promise<FakeServer> {
  const listener: RequestListener = (request, response) => {
    void text(request).then(
      async (received) => {
        const { status, headers, body, cut } = await respond(request, received);
        response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) });
        if (cut) response.write(body.slice(0, body.length / 2), () => response.destroy());
        else response.end(body);
      },
      () => response.destroy(), // the client has given up
    );
  };
  const server = tls ? createSecureServer(tls, listener) : createServer(listener);
  // A connection that the server closes just when the client reuses it would be an attempt that no test expects.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async close() {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}
