import { setTimeout as delay } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import type { PoolEvent } from '../../../src/pool/events/events.ts';
import { createDataFolder } from '../../../src/store/journal/create.ts';
import { openPage, startChromium } from '../../support/programs/chromium.ts';
import { Door } from '../connection.ts';
import type { Options } from '../options.ts';
import { type BenchServer, Servers } from '../servers.ts';
import { formatNumber, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { measureConsoles } from './allocations.ts';
import { measureCalls, type MeasuredPage } from './calls.ts';
import { framesDuring } from './frames.ts';
import { allocationEvents, networkEvents } from './sites.ts';
import { type Frames, RATE, type Result, tables } from './tables.ts';

const PAGE = '#/networks/default?tab=map';
/** How often some of the changes arrive. */
const PAUSE_MS = 100;
const LARGEST_RANGE = 65_536;
const PAGES: readonly MeasuredPage[] = [
  ['overview', '#/', '.calm, .first-to-fill'],
  ['networks', '#/networks', '.tree'],
  ['a network', '#/networks/default', '.addresses tbody'],
  ['its map', PAGE, '.legend'],
  ['its map by age', `${PAGE}&by=age&at=10.0.0.0/16`, '.legend'],
  ['allocations', '#/allocations', 'tbody'],
  ['search for an address', '#/allocations?text=10.0.9.9', 'tbody'],
  ['search for a VM', '#/allocations?text=vm-00000000009999', 'tbody'],
  ['search for two letters that nothing has', '#/allocations?text=zq', 'div.empty'],
  ['all matches of a search', '#/allocations?text=vm-00000000009999&every=true', 'tbody'],
  ['leases that expire', '#/allocations?expires_within=86400', 'tbody'],
  ['leak suspects', '#/allocations?missing=true', 'tbody'],
  ['audit', '#/audit', '.list .empty, tbody'],
  ['plans', '#/plans', '.list'],
  ['health', '#/health', '.list'],
  ['reports', '#/reports', '.chart canvas'],
];
const LISTS: readonly MeasuredPage[] = [
  ['tree of networks', '#/networks', 'tbody'],
  ['table of networks, fullest first', '#/networks?view=table&sort=-utilization_percent', 'tbody'],
  ['search for a network', '#/networks?view=table&text=rack-1', 'tbody'],
];

async function measure(options: Options, progress: Progress): Promise<Result> {
  const { realInLarge: allocations, children: networks, rounds, quick } = options;
  const servers = new Servers(options.folder);
  const browser = await startChromium();
  const start = async (events: Iterable<PoolEvent>) => {
    const data = servers.makeFolder();
    await createDataFolder(data, { families: ['pool'], events }, '2026-01-01T00:00:00.000Z');
    return servers.start('ippool', { pin: true, data });
  };
  const callsOf = async (server: BenchServer, all: readonly MeasuredPage[]) => {
    const found = [];
    for (const page of all) {
      progress(`calls: ${page[0]}`);
      found.push(await measureCalls(browser, server, page, rounds));
    }
    return found;
  };
  const [seconds, consoles] = quick ? [0.2, 2] : [10, 10];
  try {
    progress(`writing ${formatNumber(allocations, 0)} allocations`);
    const large = await start(allocationEvents(allocations));
    const pages = await callsOf(large, PAGES);
    progress('time until a page can be used');
    const [overview, map]: [number[], number[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      overview.push(await readyAfter(browser, large.url, '.fullest'));
      map.push(await readyAfter(browser, `${large.url}/${PAGE}`, '.map'));
    }
    progress('the map of a full /8, while it changes');
    await fill(large, allocations);
    const frames = [await measureFrames(browser, large, ['map of a full /8', PAGE, '.legend'], seconds)];
    await large.stop();
    // Two new ones: they must differ in nothing but the consoles.
    const [watched, alone] = [await start(allocationEvents(allocations)), await start(allocationEvents(allocations))];
    const ratio = await measureConsoles(browser, { watched, alone }, PAGE, consoles, options, progress);
    await Promise.all([watched.stop(), alone.stop()]);
    progress(`writing ${formatNumber(networks, 0)} networks`);
    const many = await start(networkEvents(networks));
    const lists = await callsOf(many, LISTS);
    for (const list of LISTS.slice(0, 2)) frames.push(await measureFrames(browser, many, list, seconds));
    await many.stop();
    return {
      allocations,
      networks,
      pages,
      lists,
      readyMs: { overview: spreadOf(overview), map: spreadOf(map) },
      frames,
      consoles,
      ratio,
    };
  } finally {
    await browser.close();
    servers.close();
  }
}

async function measureFrames(
  browser: Browser,
  server: BenchServer,
  [name, hash, ...selectors]: MeasuredPage,
  seconds: number,
): Promise<Frames> {
  const { page } = await openPage(browser, `${server.url}/${hash}`);
  for (const selector of selectors) await page.locator(selector).waitFor();
  const door = new Door(server);
  const frames = (await framesDuring(browser, page, () => change(door, seconds))).sort((a, b) => a - b);
  door.close();
  await page.close();
  return { name, p95: frames[Math.floor(frames.length * 0.95)] ?? Number.NaN, max: frames.at(-1) ?? Number.NaN };
}

/** Milliseconds from the request of a page to the end of the first frame with an element. */
async function readyAfter(browser: Browser, url: string, selector: string): Promise<number> {
  const { page } = await openPage(browser, 'about:blank');
  const session = await page.context().newCDPSession(page);
  await session.send('Emulation.setCPUThrottlingRate', { rate: 4 });
  // The page tells: a locator would first make it run 300 kB of Playwright's own code.
  await page.addInitScript(`{
    const tell = () => console.debug('ready', performance.now());
    const look = () => document.querySelector('${selector}') ? setTimeout(tell) : requestAnimationFrame(look);
    look();
  }`);
  const told = page.waitForEvent('console', (message) => message.text().startsWith('ready '));
  const [message] = await Promise.all([told, page.goto(url)]);
  await page.close();
  return Number(message.text().split(' ')[1]);
}

/** Allocates the rest of the /8 in ranges, except the last /16 and a part of the first. */
async function fill(server: BenchServer, allocations: number): Promise<void> {
  const door = new Door(server);
  for (let at = Math.ceil((allocations + 2) / LARGEST_RANGE); at < 255; at++) {
    await door.post('/allocations', {
      network: 'default',
      vm_id: `range-${at}`,
      ip: `10.${at}.0.0`,
      end_ip: `10.${at}.255.255`,
    });
  }
  door.close();
}

async function change(door: Door, seconds: number): Promise<void> {
  const began = performance.now();
  for (let done = 0; done < seconds * RATE;) {
    const due = Math.min(seconds * RATE, ((performance.now() - began) / 1000) * RATE) - done;
    const requests = Array.from({ length: Math.floor(due) }, (_, index) => ({
      network: 'default',
      vm_id: `live-${Math.round(began)}-${done + index}`,
    }));
    if (requests.length > 0) await door.bulk(requests);
    done += requests.length;
    await delay(PAUSE_MS);
  }
}

export const consoleSuite: Suite<Result> = { measure, tables, plots: () => [] };
