import type { Browser, Response } from 'playwright-core';
import { Client, type NetworkSummary } from '../../../src/client/client.ts';
import { openPage } from '../../support/programs/chromium.ts';
import { Door } from '../connection.ts';
import { cpuMicroseconds } from '../machine.ts';
import type { Options } from '../options.ts';
import type { BenchServer } from '../servers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';

/** Allocations of a round: they take longer than the longest pause of a page. */
const BATCH = 50_000;
const AT_ONCE = 32;
const SLOW = { timeout: 120_000 };

/**
 * CPU time of an allocation of a busy server with open consoles ÷ the same without. Two servers with the same data get the same
 * requests at the same time on one core, so that the noise of the machine, which is larger than the goal, is the same for both. It
 * counts from when the consoles have loaded until all of them list and count the last allocation, so that a page gains nothing by
 * putting its work off.
 *
 * @param hash of the page of the default network
 */
export async function measureConsoles(
  browser: Browser,
  { watched, alone }: Readonly<Record<'watched' | 'alone', BenchServer>>,
  hash: string,
  consoles: number,
  options: Pick<Options, 'quick' | 'rounds'>,
  progress: Progress,
): Promise<Spread> {
  const count = options.quick ? 64 : BATCH;
  const open = await Promise.all(Array.from({ length: consoles }, () => openPage(browser, `${watched.url}/${hash}`)));
  for (const { page } of open) await page.locator('.legend').first().waitFor(SLOW);
  const cpuOf = ({ pid }: BenchServer) => cpuMicroseconds(pid);
  const ratios = [];
  // Round 0 does not count: V8 compiles the code for the consoles then.
  for (let round = options.quick ? 1 : 0; round <= options.rounds; round++) {
    progress(`allocating with ${consoles} open consoles, round ${round} of ${options.rounds}`);
    const { allocated_ips } = await new Client({ server: watched.url }).networks.stats('default');
    const before = [cpuOf(watched), cpuOf(alone)] as const;
    await Promise.all([
      ...open.map(({ page }) =>
        page.waitForResponse((response) => counts(response, Number(allocated_ips) + count), SLOW),
      ),
      ...[watched, alone].map((server) => allocate(server, round * count, count)),
    ]);
    if (round > 0) ratios.push((cpuOf(watched) - before[0]) / (cpuOf(alone) - before[1]));
  }
  await Promise.all(open.map(({ page }) => page.close()));
  return spreadOf(ratios);
}

/** Whether a response is the summary of a network with so many addresses in use. */
async function counts(response: Response, addresses: number): Promise<boolean> {
  if (!response.url().includes('/summary')) return false;
  return ((await response.json()) as NetworkSummary).addresses?.stats.allocated_ips === addresses;
}

/** @param from the number of the first VM */
async function allocate(server: BenchServer, from: number, count: number): Promise<void> {
  const doors = Array.from({ length: AT_ONCE }, () => new Door(server));
  let vm = from;
  const next = async (door: Door) => {
    while (vm < from + count) await door.post('/ip/allocate', { vm_id: `console-${vm++}` });
  };
  await Promise.all(doors.map(next));
  for (const door of doors) door.close();
}
