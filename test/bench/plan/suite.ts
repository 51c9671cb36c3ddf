import { finish } from '../../../src/collections/steps.ts';
import { draft } from '../../../src/plan/draft.ts';
import { PLAN_STRATEGIES, type PlanStrategy } from '../../../src/plan/place.ts';
import type { PlannedNetwork } from '../../../src/plan/planned-network.ts';
import { AddressSpace } from '../../../src/pool/address-space.ts';
import { backtest, generatedCases, recordedCases } from '../../plan/backtest.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type Applied, applyUnderLoad, RATE } from './under-load.ts';
import { type Read, readYear } from './year.ts';

const ORIGIN = { at: 1_767_225_600_000, actor: 'bench', request_id: 'bench' };
const CONTAINERS = ['10.0.0.0/8', '2001:db8::/32'] as const;

interface Figures {
  readonly container: string;
  readonly strategy: PlanStrategy;
  /** Milliseconds of CPU. */
  readonly time: Spread;
}

interface Result {
  readonly count: number;
  readonly figures: readonly Figures[];
  readonly applied: readonly Applied[];
  readonly changes: number;
  readonly reads: readonly Read[];
  readonly forecasts: readonly (ReturnType<typeof backtest> & { readonly name: string })[];
}

/** Networks of 1 to 1,500 hosts, with five priorities, in 100 containers. */
function wantedOf(count: number): PlannedNetwork[] {
  const settings = {};
  const sites = Array.from({ length: 100 }, (_, nth): PlannedNetwork => ({
    ref: `site-${nth}`,
    kind: 'container',
    settings,
  }));
  const networks = Array.from({ length: count - sites.length }, (_, nth): PlannedNetwork => {
    const size = { minHosts: 1 + ((nth * 7919) % 1500), priority: nth % 5 };
    return { ref: `net-${nth}`, parent: `site-${nth % 100}`, name: `net-${nth}`, kind: 'network', ...size, settings };
  });
  return [...sites, ...networks];
}

async function measure({ rounds, quick, folder }: Options, progress: Progress): Promise<Result> {
  const count = quick ? 200 : 10_000;
  const wanted = wantedOf(count);
  const figures = CONTAINERS.flatMap((container) =>
    PLAN_STRATEGIES.map((strategy): Figures => {
      progress(`${container}, ${strategy}`);
      const pool = new AddressSpace();
      pool.apply({ ...ORIGIN, type: 'container_added', network: 'all', cidr: container });
      const where = { pool, vrf: 'default', container: pool.tree.container('all'), defaultGateway: undefined };
      const times = Array.from({ length: rounds }, () => {
        let last = 0;
        const before = process.cpuUsage();
        const { blocks } = finish(draft({ ...where, strategy, wanted, newId: () => `new-${last++}` }));
        const { user, system } = process.cpuUsage(before);
        if (blocks.length !== count) throw new Error(`Only ${blocks.length} of ${count} have a place in ${container}`);
        return (user + system) / 1000;
      });
      return { container, strategy, time: spreadOf(times) };
    }),
  );
  const forecasts = Object.entries({ generated: generatedCases, recorded: recordedCases }).flatMap(([name, casesOf]) =>
    [30, 90].map((days) => ({
      name: `${name}, ${days} days`,
      ...backtest(casesOf(days).slice(0, quick ? 2 : undefined), days),
    })),
  );
  const servers = new Servers(folder);
  try {
    progress('plans under load');
    const applied = await applyUnderLoad(servers, count / 10, quick ? 50 : 1000);
    progress('a year of changes');
    const changes = quick ? 4000 : 1_000_000;
    return { count, figures, applied, changes, reads: await readYear(servers, changes, rounds), forecasts };
  } finally {
    servers.close();
  }
}

function tables({ count, figures, applied, changes, reads, forecasts }: Result): Table[] {
  return [
    {
      title: `Planning ${formatNumber(count, 0)} networks and containers, without HTTP and disk`,
      head: ['container', 'strategy', 'CPU ms'],
      rows: figures.map(({ container, strategy, time }) => [container, strategy, formatSpread(time, 0)]),
      notes: [
        'Finding room for all of them, and deciding what would be added. Median (lowest–highest). Goal: 2,000 ms.',
      ],
    },
    {
      title: `Applying a plan during ${RATE} changes a second elsewhere`,
      head: ['plan', 'added', 'without room', 'apply, ms', 'changes/s', 'failed changes', 'slowest change, ms'],
      rows: applied.map(({ name, added, unsatisfied, time, rate, failed, slowest }) => [
        name,
        ...[added, unsatisfied, time, rate, failed, slowest].map((value) => formatNumber(value, 0)),
      ]),
      notes: ['Over HTTP, with a journal. What is added includes the container.'],
    },
    {
      title: `Use over a year of ${formatNumber(changes, 0)} changes in ten networks`,
      head: ['request', 'ms'],
      rows: reads.map(({ name, time }) => [name, formatSpread(time, 0)]),
      notes: ['Over HTTP. The first request also counts the newest journals, which have no index yet. Goal: 300 ms.'],
    },
    {
      title: 'Mean error of forecasts, %',
      head: ['series', 'ippool', 'DotMac', 'least squares', 'no change', 'within the 90 % interval'],
      rows: forecasts.map(({ name, ours, dotmac, line, same, within }) => [
        name,
        ...[ours, dotmac, line, same, within].map((value) => formatNumber(value, 1)),
      ]),
      notes: [
        "Recorded: AFRINIC's delegations in 41.76.0.0/14. CloudPAM has no formula; least squares stands in for it.",
      ],
    },
  ];
}

export const plan: Suite<Result> = { measure, tables, plots: () => [] };
