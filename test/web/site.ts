import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach } from 'node:test';
import type { Browser } from 'playwright-core';
import { Client } from '../../src/client/client.ts';
import { openPage, type OpenPage, startChromium } from '../support/programs/chromium.ts';
import { type Server, startServer } from '../support/server.ts';
import { startSample } from './sample-server.ts';

/** A browser, and a server without tokens. Both take a second to start, so all tests share them: each adds its own networks. */
interface Site {
  readonly browser: Browser;
  readonly server: Server;
  readonly client: Client;
  /** Opens a page of the console, such as `#/networks`, in a session of its own. */
  readonly open: (hash: string) => Promise<OpenPage>;
}

/** The time at which the history of the sample ends. */
export const SAMPLE_TIME = Date.now();
export const MARKUP = '<img src=x onerror=alert(1)>';

const folder = mkdtempSync(join(tmpdir(), 'ippool-console-'));
let chromium: Promise<Browser> | undefined;
let plain: Promise<Site> | undefined;
let observed: Promise<Site> | undefined;
let sample: Promise<Site> | undefined;

/** The site that starts with an empty journal. */
export function consoleSite(): Promise<Site> {
  return (plain ??= startServer({ args: ['--data', join(folder, 'plain')] }).then(siteOf));
}

/** Another empty site, because what providers report would overlap the networks of the other tests. */
export function discoverySite(): Promise<Site> {
  return (observed ??= startServer({ args: ['--data', join(folder, 'observed')] }).then(siteOf));
}

/** The site with weeks of history. */
export function sampleSite(): Promise<Site> {
  return (sample ??= startSample(SAMPLE_TIME).then(({ server }) => siteOf(server)));
}

async function siteOf(server: Server): Promise<Site> {
  const browser = await (chromium ??= startChromium()).catch(async (error: unknown) => {
    await server.stop();
    throw error;
  });
  const open = (hash: string) => openPage(browser, `${server.url}/${hash}`);
  return { browser, server, client: new Client({ server: server.url }), open };
}

// A page that stays open loads again after each change of the later tests, and slows them down.
afterEach(async () => {
  for (const context of (await chromium)?.contexts() ?? []) await context.close();
});

after(async () => {
  await (await chromium?.catch(() => undefined))?.close();
  for (const site of [plain, observed, sample]) await (await site?.catch(() => undefined))?.server.stop();
  rmSync(folder, { recursive: true });
});
