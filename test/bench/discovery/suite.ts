import type { Options } from '../options.ts';
import { pinning, ratio, type Sample } from '../sample.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type Diffed, measureDiff } from './diff.ts';
import { allocateMeanwhile, CONNECTIONS, REGIONS, SUBNETS, type Synced, syncTwice } from './syncs.ts';

interface Result {
  readonly accounts: number;
  readonly pinned: boolean;
  readonly syncs: readonly (readonly [first: Synced, second: Synced])[];
  /** Those with the same index were measured next to each other. */
  readonly without: readonly Sample[];
  readonly during: readonly Sample[];
  readonly diffs: readonly Diffed[];
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  const { rounds, quick, folder } = options;
  const accounts = quick ? 2 : 200;
  const servers = new Servers(folder);
  const syncs: Result['syncs'][number][] = [];
  const without: Sample[] = [];
  const during: Sample[] = [];
  try {
    for (let round = 1; round <= rounds; round++) {
      progress(`round ${round} of ${rounds}: two syncs`);
      syncs.push(await syncTwice(servers, accounts));
      progress(`round ${round} of ${rounds}: allocations during a sync`);
      const samples = await allocateMeanwhile(servers, options);
      without.push(...samples.without);
      during.push(...samples.during);
    }
  } finally {
    servers.close();
  }
  progress('the diff');
  return { accounts, pinned: servers.pinned, syncs, without, during, diffs: await measureDiff(accounts, rounds) };
}

function tables({ accounts, pinned, syncs, without, during, diffs }: Result): Table[] {
  const subnets = formatNumber(accounts * REGIONS * SUBNETS, 0);
  const cell = <T>(all: readonly T[], read: (each: T) => number, digits: number) =>
    formatSpread(spreadOf(all.map(read)), digits);
  const syncRow = (name: string, at: 0 | 1) => [
    name,
    ...(['seconds', 'cpu'] as const).map((key) => cell(syncs, (both) => both[at][key], 1)),
    ...(['peak', 'written', 'hold'] as const).map((key) => cell(syncs, (both) => both[at][key], 0)),
  ];
  const loadRow = (name: string, samples: readonly Sample[]) => [
    name,
    ...(['p50', 'p99'] as const).map((key) => cell(samples, (sample) => sample[key], 2)),
    cell(samples, ({ rate }) => 1e6 / rate, 1),
    cell(samples, ({ cpu }) => cpu, 1),
  ];
  const ratios = [
    ratio(during, without, 'p50'),
    ratio(during, without, 'p99'),
    ratio(without, during, 'rate'),
    ratio(during, without, 'cpu'),
  ];
  return [
    {
      title: `Syncing ${accounts} accounts × ${REGIONS} regions × ${SUBNETS} subnets`,
      head: ['sync', 's', 'CPU s', 'peak memory, MB', 'journal, kB', 'longest hold of the event loop, ms'],
      rows: [syncRow('first', 0), syncRow('unchanged', 1)],
      notes: ['A fake site in the same process, which responds at once. Median (lowest–highest). Goal: 512 MB.'],
    },
    {
      title: 'Allocating during a first sync',
      head: ['sync', 'p50, ms', 'p99, ms', 'µs for each allocation', 'of which CPU, µs'],
      rows: [
        loadRow('without', without),
        loadRow('during', during),
        ['during ÷ without', ...ratios.map((each) => formatSpread(each, 2))],
      ],
      notes: [
        `As fast as ${CONNECTIONS} connections can, with a journal. ${pinning(pinned)} Goal: 1.05 for each allocation.`,
      ],
    },
    {
      title: `The diff of ${subnets} subnets and ${subnets} networks of the plan`,
      head: ['state', 'drifts', 'ms', 'CPU ms'],
      rows: diffs.map(({ name, drifts, time, cpu }) => [
        name,
        formatNumber(drifts, 0),
        formatSpread(time, 0),
        formatSpread(cpu, 0),
      ]),
      notes: ['Without HTTP. Each region also has a network, and a container for it. Goal: 2,000 ms.'],
    },
  ];
}

export const discovery: Suite<Result> = { measure, tables };
