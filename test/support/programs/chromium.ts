import assert from 'node:assert/strict';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';
import { LIMIT_MS } from '../limit.ts';
import { RUN_SETUP } from './cache.ts';
import { pathOf } from './tools.ts';

/** Debian's Chromium without its own user interface, which halves the CPU time of a page. scripts/test-setup.sh installs it. */
export async function startChromium(): Promise<Browser> {
  const executablePath = pathOf('chromium-headless-shell');
  if (executablePath === undefined) throw new Error(`chromium-headless-shell was not found. ${RUN_SETUP}`);
  return chromium.launch({ executablePath, args: ['--no-sandbox'] });
}

export interface OpenPage {
  readonly page: Page;
  /** Errors in its console, windows of scripts, and requests to other origins. */
  readonly problems: readonly string[];
}

/** Opens a page in a session of its own, and notes what should never happen. */
export async function openPage(browser: Browser, url: string): Promise<OpenPage> {
  const page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  page.setDefaultTimeout(LIMIT_MS);
  const problems: string[] = [];
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('dialog', (dialog) => void dialog.dismiss().then(() => problems.push('a dialog')));
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) problems.push(`request to ${request.url()}`);
  });
  await page.goto(url);
  return { page, problems };
}

/** Asserts that axe finds nothing, in light and in dark. */
export async function assertAccessible(page: Page): Promise<void> {
  if (await page.evaluate('window.axe === undefined')) await page.evaluate(axe.source);
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    // Only colors differ in dark, and describing the elements that pass takes most of axe's time.
    const options = {
      resultTypes: ['violations'],
      ...(colorScheme === 'dark' && { runOnly: ['color-contrast', 'link-in-text-block'] }),
    };
    const found = await page.evaluate(
      `axe.run(${JSON.stringify(options)}).then(({ violations }) => violations.map(({ id, nodes }) => id + ': ' + nodes[0].html))`,
    );
    assert.deepEqual(found, [], `${page.url()} ${colorScheme}`);
  }
}
