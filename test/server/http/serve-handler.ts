import { type TestContext } from 'node:test';
import { listen } from '../../../src/server/http/server/server.ts';

export async function serve(t: TestContext, handler: Parameters<typeof listen>[0]) {
  const server = await listen(handler, '127.0.0.1', 0);
  t.after(() => server.close());
  return server;
}

/** The URL of a server that has just stopped, so that connections to it are refused. */
export async function closedUrl(): Promise<string> {
  const server = await listen(() => undefined, '127.0.0.1', 0);
  await server.close();
  return server.url;
}
