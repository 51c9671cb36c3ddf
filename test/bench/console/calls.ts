import type { Browser } from 'playwright-core';
import { openPage } from '../../support/programs/chromium.ts';
import { Door } from '../connection.ts';
import type { BenchServer } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';

const API = '/api/v1';

/** A page: its name, its URL, and the elements that show that all of it has loaded. */
export type MeasuredPage = readonly [name: string, hash: string, ...selectors: string[]];

export interface PageCalls {
  readonly name: string;
  /** Compressed bytes of the page, its scripts, and its style sheet. */
  readonly bytes: number;
  /** CPU milliseconds of the server for the first load, with all calls: it fills the caches that later calls find. */
  readonly firstMs: number;
  /** CPU milliseconds of the server for each call: on a busy machine, the time until its response says little. */
  readonly calls: readonly { readonly path: string; readonly time: Spread }[];
}

/** Opens a page, notes what it requests, and times each of these calls on its own. */
export async function measureCalls(
  browser: Browser,
  server: BenchServer,
  [name, hash, ...selectors]: MeasuredPage,
  rounds: number,
): Promise<PageCalls> {
  const { url } = server;
  const { page } = await openPage(browser, 'about:blank');
  const paths: string[] = [];
  let bytes = 0;
  page.on('request', (request) => {
    const path = request.url().slice(url.length);
    if (request.resourceType() === 'fetch' && path.startsWith(API)) paths.push(path.slice(API.length));
  });
  page.on('response', (response) => {
    if (!response.url().startsWith(url + API)) bytes += Number(response.headers()['content-length'] ?? 0);
  });
  const door = new Door(server);
  const first = await door.cpuOf(async () => {
    await page.goto(`${url}/${hash}`);
    for (const selector of selectors) await page.locator(selector).first().waitFor();
  });
  await page.close();
  const calls = [];
  for (const path of paths) {
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) {
      // No call may be fast only because nothing has changed since the last one.
      await door.post('/ip/allocate', { vm_id: 'change' });
      await door.call('DELETE', '/ip/release/change');
      times.push((await door.cpuOf(() => door.get(path))) / 1000);
    }
    calls.push({ path, time: spreadOf(times) });
  }
  door.close();
  return { name, bytes, firstMs: first / 1000, calls };
}
