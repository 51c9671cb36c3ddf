import type { TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { consoleSite } from './site.ts';

/** Starts a new installation for one test, and opens a page of its console. */
export async function openNewSite(t: TestContext, hash: string, args: readonly string[] = []) {
  const server = await startServer({ args: ['--memory', ...args] });
  t.after(() => server.stop());
  const opened = await openPage((await consoleSite()).browser, `${server.url}/${hash}`);
  return { server, client: new Client({ server: server.url }), ...opened };
}
