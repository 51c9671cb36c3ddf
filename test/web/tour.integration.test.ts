import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertAccessible } from '../support/programs/chromium.ts';
import { callsOf } from './calls.ts';
import { consolePage } from './pages/console.ts';
import { sampleSite } from './site.ts';
import { tourOf } from './tour.ts';

const WITHOUT_CALLS = '#/access/roles';

describe('every page of the console', () => {
  it('every console page passes accessibility checks, fits a 360-pixel screen, and stays within its limits on API calls and size', async () => {
    const { client, open } = await sampleSite();
    const { page, problems } = await open(WITHOUT_CALLS);
    const { visit } = consolePage(page);
    const tooWide: string[] = [];
    const tooMany: string[] = [];
    const calls = callsOf(page);
    for (const [name, [hash, ...selectors]] of Object.entries(await tourOf(client))) {
      // Leave the last page first, so that neither its polls nor its elements count for the next one.
      await visit(WITHOUT_CALLS);
      await page.locator('.roles').waitFor();
      await page.setViewportSize({ width: 1366, height: 768 });
      calls.length = 0;
      await visit(hash);
      for (const selector of selectors) await page.locator(selector).first().waitFor();
      await assertAccessible(page);
      const commands = await page.locator('summary:not(dialog *)', { hasText: 'As a command' }).count();
      assert.ok(commands <= 1, `${name} has ${commands} commands`);
      const primary = await page.locator('.primary:not(dialog *)').count();
      assert.ok(primary <= 1, `${name} has ${primary} primary actions`);
      // Some pages poll. The overview's fourth call lists the hypervisors, whose problems are not in the summary.
      // A VM's fifth loads its labels. The names of networks are looked up once for each of at most two responses.
      const lookUps = new Set(calls.filter((call) => call.startsWith('/networks?ids='))).size;
      if (lookUps > 2 || new Set(calls).size - lookUps > ({ vm: 5, overview: 4 }[name] ?? 3)) {
        tooMany.push(`${name}: ${calls.join(' ')}`);
      }
      await page.setViewportSize({ width: 360, height: 740 });
      if ((await page.evaluate<number>('document.documentElement.scrollWidth')) > 360) tooWide.push(name);
    }
    assert.deepEqual({ tooWide, tooMany }, { tooWide: [], tooMany: [] });
    const bytes = await page.evaluate<number>(`performance.getEntriesByType('resource')
      .filter(({ name }) => name.includes('/console.'))
      .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0)`);
    assert.ok(bytes > 0 && bytes < 172_000, `${bytes} bytes`);
    assert.deepEqual(problems, []);
  });
});
