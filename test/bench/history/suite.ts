import { DAY_MS } from '../../../src/base/time-units.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread } from '../spread.ts';
import type { Suite } from '../suite.ts';
import { idleYearOf, measureChanges, type Size } from './disk.ts';
import { HOSTS } from './events.ts';
import { type Comparison, measureReads } from './reads.ts';
import { type StoreName, STORES } from './stores.ts';

interface Result {
  readonly reads: readonly (Comparison & { readonly store: StoreName })[];
  readonly sizes: readonly Size[];
}

/** What searches of a long history cost in each store, and how fast a data folder grows. */
export const history: Suite<Result> = {
  async measure({ folder, quick, rounds, allocations, only }, progress) {
    const servers = new Servers(folder);
    const reads: Result['reads'][number][] = [];
    const sizes: Size[] = [];
    try {
      for (const store of STORES.filter((name) => only?.test(name) ?? true)) {
        progress(store);
        // A cluster keeps its history for 30 days.
        const share = store === 'journal' ? 1 : 1 / 3;
        const dir = servers.makeFolder();
        const days = Math.round((quick ? 3 : 90) * share);
        const sampleMs = quick ? 100 : 1000;
        const measured = await measureReads(store, dir, { releases: allocations * share, days, rounds, sampleMs });
        reads.push(...measured.map((comparison) => ({ ...comparison, store })));
        const idleYear = store === 'journal' ? idleYearOf(dir, Date.now() - days * DAY_MS) : undefined;
        if (idleYear) sizes.push(idleYear); // the days of a quick run do not fill a file
      }
      if (only?.test('disk') ?? true) {
        progress('disk');
        sizes.push(...(await measureChanges(servers.makeFolder(), quick ? 5 : 300)));
      }
      return { reads, sizes };
    } finally {
      servers.close();
    }
  },
  tables: ({ reads, sizes }) => [
    {
      title: 'CPU time of reading the history',
      head: ['store', 'read', 'ms', 'baseline, ms', 'ratio'],
      rows: reads.map(({ store, what, time, baseline, ratio }) => [
        store,
        what,
        formatSpread(time, 1),
        formatSpread(baseline, 1),
        formatSpread(ratio, 2),
      ]),
      notes: [
        `The service's CPU, without HTTP and the database. A cluster has a third of the journal's releases. ${HOSTS} hosts are idle.`,
      ],
    },
    {
      title: 'Growth of a data folder',
      head: ['what', 'bytes'],
      rows: sizes.map(({ what, bytes }) => [what, formatNumber(bytes, 0)]),
      notes: ['Journals, history, and indexes. Each VM has one address, a UUID, a host name, and a MAC.'],
    },
  ],
};
