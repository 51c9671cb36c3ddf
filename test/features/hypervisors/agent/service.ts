import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { type AppOptions, createTestApp, type TestApp } from '../../../support/app.ts';
import { seededRandom } from '../../../support/site.ts';

/** The service in this process, on a port, with tokens and the network `lan`: 10.9.0.2 to 10.9.0.6. */
export async function startLan(t: TestContext, options: AppOptions = {}) {
  const lan = { name: 'lan', cidr: '10.9.0.0/29', strategy: 'lowest', sticky_seconds: 0, unique_mac: true } as const;
  const app = await createTestApp({ ...lan, ...options, random: seededRandom() });
  app.clock.now = Date.now();
  const server = createServer((request, response) => void app.handler(request, response)).listen(0, '127.0.0.1');
  server.keepAliveTimeout = 0; // after a pause, the timer could close a connection with an unread request
  await once(server, 'listening');
  t.after(() => {
    app.feed.close();
    server.close();
    server.closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clientWith = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
  const admin = clientWith((await clientWith().tokens.create({ name: 'root', role: 'admin' })).secret);
  const tokenOf = async (name: string) => (await admin.tokens.create({ name, role: 'allocator', own: true })).secret;
  return { app, url, admin, clientWith, tokenOf };
}

/** Makes the service wait for hosts, as the restore of a backup does. */
export function awaitHosts(app: TestApp, ...names: string[]): void {
  app.pass(1000);
  const restored = { networks: ['default'], problems: [], restored_at: app.clock.now };
  const origin = { at: app.clock.now, actor: 'test', request_id: 'restore' };
  for (const name of names) app.reducers.apply({ type: 'host_reported', name, ...restored, ...origin });
}
