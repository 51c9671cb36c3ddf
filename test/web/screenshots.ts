// `npm run screenshots` updates the screenshots that the manual shows, in docs/images.
// `npm run screenshots -- FOLDER` captures every page of the console for review: light, dark, and narrow.
import { join } from 'node:path';
import { Client } from '../../src/client/client.ts';
import { openPage, startChromium } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { startSample } from './sample-server.ts';
import { tourOf } from './tour.ts';

const LOOKS = {
  light: { colorScheme: 'light', width: 1366, height: 768 },
  dark: { colorScheme: 'dark', width: 1366, height: 768 },
  narrow: { colorScheme: 'light', width: 360, height: 740 },
} as const;
/** The pages that the manual shows, and their files. */
const IN_MANUAL: Readonly<Record<string, string>> = { overview: 'console.png', networks: 'networks.png' };

const [reviewFolder] = process.argv.slice(2);
const browser = await startChromium();

/** Where a screenshot goes; undefined if it is not wanted. */
function pathOf(name: string, look: string): string | undefined {
  if (reviewFolder !== undefined) return join(reviewFolder, `${name}-${look}.png`);
  const file = look === 'light' ? IN_MANUAL[name] : undefined;
  return file === undefined ? undefined : join('docs/images', file);
}

async function take(name: string, url: string, selectors: readonly string[]): Promise<void> {
  if (pathOf(name, 'light') === undefined) return;
  const { page, problems } = await openPage(browser, url);
  for (const selector of selectors) await page.locator(selector).first().waitFor();
  for (const [look, { colorScheme, ...size }] of Object.entries(LOOKS)) {
    const path = pathOf(name, look);
    if (path === undefined) continue;
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(size);
    await page.waitForTimeout(500); // maps and charts are drawn again
    await page.screenshot({ path });
  }
  await page.close();
  if (problems.length > 0) process.stderr.write(`${name}: ${problems.join(', ')}\n`);
}

const { server, client } = await startSample(Date.now());
const empty = await startServer({ args: ['--memory'] });
try {
  for (const [name, [hash, ...selectors]] of Object.entries(await tourOf(client)))
    await take(name, `${server.url}/${hash}`, selectors);
  await take('one-network', empty.url, ['.fullest .calm']);
  await new Client({ server: empty.url }).networks.remove('default');
  await take('empty', empty.url, ['.first-steps']);
} finally {
  await browser.close();
  await Promise.all([server.stop(), empty.stop()]);
}
