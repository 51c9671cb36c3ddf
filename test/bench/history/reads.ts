import assert from 'node:assert/strict';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { createTestApp } from '../../support/app.ts';
import { reducersOf } from '../../support/reducers.ts';
import { type Spread, spreadOf } from '../spread.ts';
import { writeQuietDays, writeVms } from './events.ts';
import { backgroundDone, cpuMs, type StoreName, withStore } from './stores.ts';

const SCOPE = { actor: 'bench', requestId: 'bench' };
const PAGE = 100;

/** The CPU time of a read in milliseconds, that of its baseline, and their ratio. */
export interface Comparison {
  readonly what: string;
  readonly time: Spread;
  readonly baseline: Spread;
  readonly ratio: Spread;
}

export interface Sizes {
  readonly releases: number;
  readonly days: number;
  readonly rounds: number;
  /** A measurement repeats a read until it has used this much CPU time. It must be long, or one garbage collection decides the result. */
  readonly sampleMs: number;
}

/** Measures searches by host name, and then the audit log after quiet days. */
export function measureReads(name: StoreName, dir: string, sizes: Sizes): Promise<Comparison[]> {
  const { releases, days } = sizes;
  const pool = new AddressSpace();
  return withStore(name, { dir, reducers: reducersOf(pool) }, async (store) => {
    const { history } = await createTestApp({ store, pool });
    const begin = Date.now() - days * DAY_MS;
    const { vmId, hostname } = await writeVms(store, releases, begin);
    await backgroundDone();
    const past = (count: number, filter: object) => () => expect(count, history.ended(SCOPE, filter, undefined));
    const unknown = await compare(sizes, past(0, { hostname: 'typo' }), past(0, { vmId: 'typo' }));
    const deleted = await compare(sizes, past(1, { hostname }), past(1, { vmId }));

    await writeQuietDays(store, days, begin);
    await backgroundDone();
    const page = (after?: string) => expect(PAGE, history.audit(SCOPE, { after }));
    const [newest] = await page();
    const audit = await compare(sizes, page, () => page(newest.id));
    return [
      { what: 'an unknown host name ÷ ID', ...unknown },
      { what: "a deleted VM's host name ÷ ID", ...deleted },
      { what: `audit log after ${days} quiet days ÷ before`, ...audit },
    ];
  });
}

/** Reads a page, which must have this many entries. */
async function expect<T>(count: number, entries: AsyncIterable<T>): Promise<T[]> {
  const page: T[] = [];
  for await (const entry of entries) if (page.push(entry) === PAGE) break;
  assert.equal(page.length, count);
  return page;
}

/** Alternates between two reads. The first round warms up, and is not counted. */
async function compare({ rounds, sampleMs }: Sizes, read: () => Promise<unknown>, baseline: () => Promise<unknown>) {
  const pairs: [number, number][] = [];
  while (pairs.length <= rounds) pairs.push([await cpuOf(read, sampleMs), await cpuOf(baseline, sampleMs)]);
  pairs.shift();
  return {
    time: spreadOf(pairs.map(([time]) => time)),
    baseline: spreadOf(pairs.map(([, time]) => time)),
    ratio: spreadOf(pairs.map(([above, below]) => above / below)),
  };
}

async function cpuOf(read: () => Promise<unknown>, sampleMs: number): Promise<number> {
  const before = cpuMs();
  let count = 0;
  for (; cpuMs() - before < sampleMs; count++) await read();
  return (cpuMs() - before) / count;
}
