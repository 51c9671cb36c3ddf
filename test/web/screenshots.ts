// Takes pictures of every page of the console, light, dark, and narrow: `npm run screenshots` into docs/images/console, and
// `npm run screenshots -- FOLDER` elsewhere.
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
/** The light pictures that README.md shows, and their files. Only these are in the package. */
const IN_README: Readonly<Record<string, string>> = { overview: 'console.png', networks: 'networks.png' };

const [folder = 'docs/images'] = process.argv.slice(2);
const browser = await startChromium();

async function take(name: string, url: string, selectors: readonly string[]): Promise<void> {
  const { page, problems } = await openPage(browser, url);
  for (const selector of selectors) await page.locator(selector).first().waitFor();
  for (const [look, { colorScheme, ...size }] of Object.entries(LOOKS)) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(size);
    await page.waitForTimeout(500); // maps and charts are drawn again
    const file = (look === 'light' ? IN_README[name] : undefined) ?? `console/${name}-${look}.png`;
    await page.screenshot({ path: join(folder, file) });
  }
  await page.close();
  if (problems.length > 0) process.stderr.write(`${name}: ${problems.join(', ')}\n`);
}

const { server, client } = await startSample(Date.now());
const empty = await startServer({ args: ['--memory'] });
try {
  for (const [name, [hash, ...selectors]] of Object.entries(await tourOf(client)))
    await take(name, `${server.url}/${hash}`, selectors);
  await take('one-network', empty.url, ['.filling .empty']);
  await new Client({ server: empty.url }).networks.remove('default');
  await take('empty', empty.url, ['.first']);
} finally {
  await browser.close();
  await Promise.all([server.stop(), empty.stop()]);
}
