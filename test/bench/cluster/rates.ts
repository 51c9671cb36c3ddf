import type { Server } from '../../support/server.ts';
import { cpuMicroseconds } from '../machine.ts';
import type { Options } from '../options.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';
import { HttpLoad } from './http-load.ts';
import { stopNodes } from './nodes.ts';

/** Warm-up in seconds: a commit runs much code, so its compilation takes a while. */
const WARM_UP = 10;

/** One measurement of a side. */
export interface Sample {
  /** Allocations a second. */
  readonly rate: number;
  /** Milliseconds; NaN for the database alone. */
  readonly p50: number;
  readonly p99: number;
  /** CPU of the database and of all nodes for one allocation, microseconds. */
  readonly database: number;
  readonly nodes: number;
  readonly failed: number;
}

/** What is measured in turn. */
export interface Side {
  readonly name: string;
  readonly measure: (callers: number, seconds: number) => Promise<Sample>;
}

/** The database that the nodes share. */
export interface Database {
  readonly name: string;
  /** Microseconds of CPU that it has used. */
  readonly cpu: () => number;
  /** The database without ippool. */
  readonly alone: readonly Side[];
  /** What its sides do, for the table. */
  readonly note: string;
  /** Starts the nodes of this build, or of the one in a folder. */
  readonly nodes: (build?: string) => Promise<Server[]>;
}

export interface Rates {
  readonly database: string;
  readonly note: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly steps: readonly {
    readonly callers: number;
    /** The sides that are measured in turn; this build is the last one. */
    readonly sides: readonly (Readonly<Record<keyof Sample, Spread>> & {
      readonly name: string;
      /** The rate of this build divided by that of this side, round by round. */
      readonly below: Spread;
    })[];
  }[];
}

/** The combined rate of three nodes, in turn with that of the database itself with one transaction per request. */
export async function measureRates(database: Database, options: Options, progress: Progress): Promise<Rates> {
  const { rounds, seconds, quick, against } = options;
  const servers: Server[] = [];
  const nodes = async (name: string, build?: string): Promise<Side> => {
    const started = await database.nodes(build);
    servers.push(...started);
    return { name, measure: measureNodes(database.cpu, started) };
  };
  try {
    const sides = [
      ...database.alone,
      ...(against === undefined ? [] : [await nodes('the other build', against)]),
      await nodes('ippool'),
    ];
    if (!quick) {
      progress('warming up');
      for (const { measure } of sides) await measure(64, WARM_UP);
    }
    const taken = options.callers.map((callers) => ({ callers, samples: sides.map(() => [] as Sample[]) }));
    for (let round = 1; round <= rounds; round++) {
      for (const { callers, samples } of taken) {
        progress(`round ${round} of ${rounds}, ${callers} callers a node`);
        for (const [n, { measure }] of sides.entries()) samples[n]?.push(await measure(callers, seconds));
      }
    }
    const steps = taken.map(({ callers, samples }) => {
      const ours = samples.at(-1) ?? [];
      return { callers, sides: sides.map(({ name }, n) => ({ name, ...summaryOf(samples[n] ?? [], ours) })) };
    });
    return { database: database.name, note: database.note, rounds, seconds, steps };
  } finally {
    await stopNodes(servers);
  }
}

/** @param called the nodes that get requests */
export function measureNodes(databaseCpu: () => number, servers: readonly Server[], called = servers): Side['measure'] {
  const load = new HttpLoad(called);
  return async (callers, seconds) => {
    const before = [databaseCpu(), cpuOf(servers)] as const;
    const { done, failed, seconds: took, p50, p99 } = await load.run({ callers, seconds });
    return {
      rate: done / took,
      failed,
      p50,
      p99,
      database: (databaseCpu() - before[0]) / done,
      nodes: (cpuOf(servers) - before[1]) / done,
    };
  };
}

/** Microseconds of CPU that processes have used. */
export function cpuOf(processes: readonly { readonly pid: number }[]): number {
  return processes.reduce((sum, { pid }) => sum + cpuMicroseconds(pid), 0);
}

function summaryOf(samples: readonly Sample[], ours: readonly Sample[]) {
  const of = (key: keyof Sample) => spreadOf(samples.map((sample) => sample[key]));
  return {
    rate: of('rate'),
    p50: of('p50'),
    p99: of('p99'),
    database: of('database'),
    nodes: of('nodes'),
    failed: of('failed'),
    below: spreadOf(ours.map(({ rate }, round) => rate / (samples[round]?.rate ?? Number.NaN))),
  };
}

/** The table of {@link measureRates}. */
export function ratesTable({ database, note, rounds, seconds, steps }: Rates): Table {
  const or = (spread: Spread, digits: number) => (Number.isNaN(spread.median) ? '' : formatSpread(spread, digits));
  return {
    title: `Durable allocations a second: ${database}, three nodes and their clients on this machine`,
    head: [
      'callers a node',
      '',
      'allocations/s',
      'ippool ÷ it',
      'p50, ms',
      'p99, ms',
      'database, CPU µs',
      'nodes, CPU µs',
    ],
    rows: steps.flatMap(({ callers, sides }) =>
      sides.map(({ name, rate, below, p50, p99, database, nodes }, n) => [
        formatNumber(callers, 0),
        name,
        formatSpread(rate, 0),
        n === sides.length - 1 ? '' : formatSpread(below, 2),
        or(p50, 1),
        or(p99, 1),
        or(database, 0),
        or(nodes, 0),
      ]),
    ),
    notes: [
      `${note} CPU: of all processes, for one allocation.`,
      `Median (lowest–highest) of ${rounds} rounds of ${seconds} s in turn, after a warm-up. Failed requests: ${formatNumber(failedIn(steps), 0)}.`,
    ],
  };
}

function failedIn(steps: Rates['steps']): number {
  return Math.max(0, ...steps.flatMap(({ sides }) => sides.map(({ failed }) => failed.max)));
}
