// `npm run screenshots` updates the screenshots that the manual shows, in docs/images. They show `ippool demo` and a new site.
// `npm run screenshots -- FOLDER` captures every page of the console for review: light, dark, and narrow.
import { join } from 'node:path';
import { Client } from '../../src/client/client.ts';
import { startDemo } from '../support/demo.ts';
import { openPage, startChromium } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { startSample } from './sample-server.ts';
import { tourOf } from './tour.ts';

const LOOKS = {
  light: { colorScheme: 'light', width: 1366, height: 768 },
  dark: { colorScheme: 'dark', width: 1366, height: 768 },
  narrow: { colorScheme: 'light', width: 360, height: 740 },
} as const;
/** The pictures of the manual: the URL of each, and the elements that show that it has loaded. */
const IN_MANUAL = {
  console: ['#/', '.first-to-fill', '.latest li', 'text=Address conflict', 'text=hypervisor is offline'],
  networks: ['#/networks', '.tree'],
} as const;

const [reviewFolder] = process.argv.slice(2);
const browser = await startChromium();

/** Where a screenshot goes; undefined if it is not wanted. */
function pathOf(name: string, look: string): string | undefined {
  if (reviewFolder !== undefined) return join(reviewFolder, `${name}-${look}.png`);
  return look === 'light' ? join('docs/images', `${name}.png`) : undefined;
}

async function take(name: string, url: string, selectors: readonly string[]): Promise<void> {
  const { page, problems } = await openPage(browser, url);
  for (const selector of selectors) await page.locator(selector).first().waitFor();
  for (const [look, { colorScheme, ...size }] of Object.entries(LOOKS)) {
    const path = pathOf(name, look);
    if (path === undefined) continue;
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(size);
    // The manual shows the whole page, and the sidebar is only as high as the window.
    if (reviewFolder === undefined) {
      const height = await page.evaluate<number>('document.documentElement.scrollHeight');
      await page.setViewportSize({ ...size, height });
    }
    await page.waitForTimeout(500); // maps and charts are drawn again
    await page.screenshot({ path });
  }
  await page.close();
  if (problems.length > 0) process.stderr.write(`${name}: ${problems.join(', ')}\n`);
}

async function takeForManual(): Promise<void> {
  const [demo, empty] = await Promise.all([startDemo(), startServer({ args: ['--memory'] })]);
  try {
    await take('welcome', empty.url, ['.first-address']);
    for (const [name, [hash, ...selectors]] of Object.entries(IN_MANUAL)) {
      await take(name, `${demo.url}/${hash}`, selectors);
    }
  } finally {
    await Promise.all([demo.stop(), empty.stop()]);
  }
}

/** The sample also has what the demo lacks: clouds, proposals, plans, and awkward names. */
async function takeForReview(): Promise<void> {
  const { server, client } = await startSample(Date.now());
  const empty = await startServer({ args: ['--memory'] });
  try {
    for (const [name, [hash, ...selectors]] of Object.entries(await tourOf(client))) {
      await take(name, `${server.url}/${hash}`, selectors);
    }
    await take('welcome', empty.url, ['.first-address']);
    await new Client({ server: empty.url }).networks.remove('default');
    await take('empty', empty.url, ['.first-steps']);
  } finally {
    await Promise.all([server.stop(), empty.stop()]);
  }
}

try {
  await (reviewFolder === undefined ? takeForManual() : takeForReview());
} finally {
  await browser.close();
}
