import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A reverse proxy in front of a real server, as every OpenStack has one. */
export interface Proxy {
  readonly url: string;
  /** If it returns a status, the proxy responds with that by itself. */
  refuse: ((path: string, method: string) => number | undefined) | undefined;
  close(): void;
}

export async function startProxy(target: string): Promise<Proxy> {
  const server = createServer((incoming, outgoing) => {
    const { url = '', method = '', headers } = incoming;
    const status = proxy.refuse?.(url, method);
    if (status !== undefined) return void outgoing.writeHead(status).end();
    const forward = request(new URL(url, target), { method, headers, agent: false }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    incoming.pipe(forward.on('error', () => outgoing.destroy()));
  });
  // A connection that the server closes just when the client reuses it would be an attempt that no test expects.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const proxy: Proxy = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    refuse: undefined,
    close: () => server.close().closeAllConnections(),
  };
  return proxy;
}
