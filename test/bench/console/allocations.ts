import { setTimeout as delay } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { openPage } from '../../support/chromium.ts';
import { Door } from '../connection.ts';
import type { Options } from '../options.ts';
import type { BenchServer } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import { CONSOLES } from './tables.ts';

/** Allocations between which consoles are opened or closed: they take about as long as the longest pause of a page. */
export const BATCH = 50_000;
const AT_ONCE = 32;
/** A page shows the last change about so long after it. Without pages, the server is watched as long: it collects garbage. */
const AFTER_MS = 1500;
const SLOW = { timeout: 120_000 };

/**
 * CPU time of an allocation of a busy server with open consoles ÷ the same without, in turn. It counts from when the consoles have
 * loaded until all of them show the last allocation, so that a page gains nothing by putting its work off.
 *
 * @param hash of the page of the default network
 */
export async function measureConsoles(
  browser: Browser,
  server: BenchServer,
  hash: string,
  options: Pick<Options, 'quick' | 'rounds'>,
  progress: Progress,
): Promise<Spread> {
  const count = options.quick ? 64 : BATCH;
  const first = new Door(server);
  const doors = [first, ...Array.from({ length: AT_ONCE - 1 }, () => new Door(server))];
  let vm = 0;
  /** @returns the VM of the last one */
  const allocate = async () => {
    const last = vm + count - 1;
    const next = async (door: Door) => {
      while (vm < last) await door.post('/ip/allocate', { vm_id: `console-${vm++}` });
    };
    await Promise.all(doors.map(next));
    await first.post('/ip/allocate', { vm_id: `console-${vm++}` });
    return `console-${last}`;
  };
  const measureAlone = () => first.cpuOf(() => allocate().then(() => delay(options.quick ? 0 : AFTER_MS)));
  await measureAlone();
  const ratios = [];
  for (let round = 0; round < options.rounds; round++) {
    progress(`allocating with ${CONSOLES} open consoles, round ${round + 1} of ${options.rounds}`);
    const alone = await measureAlone();
    const open = await Promise.all(Array.from({ length: CONSOLES }, () => openPage(browser, `${server.url}/${hash}`)));
    for (const { page } of open) {
      for (const part of ['.legend', '.chart canvas', '.changes li']) await page.locator(part).first().waitFor(SLOW);
    }
    const watched = await first.cpuOf(async () => {
      const hasText = await allocate();
      for (const { page } of open) await page.locator('.changes', { hasText }).waitFor(SLOW);
    });
    ratios.push(watched / alone);
    await Promise.all(open.map(({ page }) => page.close()));
  }
  for (const door of doors) door.close();
  return spreadOf(ratios);
}
