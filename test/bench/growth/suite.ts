import { formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';
import { ratioOf } from '../guard/figure.ts';
import { completeList, dryRun, exportDuringChanges, firstPageOfVms, runCase, sharedStaticAddress } from './cases.ts';

interface Row {
  readonly what: string;
  /** Milliseconds of CPU. */
  readonly cost: Spread;
  readonly ratio: Spread;
  readonly goal: number;
}

const CASES = {
  export: exportDuringChanges,
  import: dryRun,
  hosts: sharedStaticAddress,
  vms: firstPageOfVms,
  list: completeList,
};

function cpuMilliseconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Costs that must not grow with the site, or with what happens beside them. */
export const growth: Suite<readonly Row[]> = {
  async measure({ rounds, quick, only }, progress) {
    const rows: Row[] = [];
    for (const [name, each] of Object.entries(CASES)) {
      if (only && !only.test(name)) continue;
      progress(name);
      const results = await runCase(each, { divisor: quick ? 50 : 1, meter: cpuMilliseconds }, rounds);
      for (const { what, limit } of results[0] ?? []) {
        const figures = results.flat().filter((figure) => figure.what === what);
        const cost = spreadOf(figures.map((figure) => figure.cost));
        rows.push({ what, cost, ratio: spreadOf(figures.map(ratioOf)), goal: limit });
      }
    }
    return rows;
  },
  tables: (rows) => [
    {
      title: 'Costs that must not grow',
      head: ['what', 'CPU ms', 'ratio', 'goal'],
      rows: rows.map(({ what, cost, ratio, goal }) => [what, formatSpread(cost, 1), formatSpread(ratio, 2), `${goal}`]),
      notes: ['A service without a disk and its client, in one process. The first round is not counted.'],
    },
  ],
};
