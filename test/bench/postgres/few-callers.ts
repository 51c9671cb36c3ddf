import type { Server } from '../../support/server.ts';
import { NODES, startNodeOn, stopNodes } from '../cluster/nodes.ts';
import { measureNodes, type Sample } from '../cluster/rates.ts';
import type { Options } from '../options.ts';
import { formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';

const CIDR = '10.0.0.0/10';
/** With few callers, so that records are small and their code is compiled too. */
const WARM_UP = { callers: 2, seconds: 8 } as const;

export interface FewCallers {
  readonly rounds: number;
  readonly seconds: number;
  readonly rows: readonly (Readonly<Record<'rate' | 'p50' | 'p99' | 'database' | 'nodes', Spread>> & {
    readonly name: string;
    /** The median latency divided by that of the first row, round by round. */
    readonly ratio: Spread;
  })[];
}

/** The latency of a single caller at each node, in a cluster of one node and in one of three. */
export async function measureFewCallers(
  flags: (schema: string) => string[],
  cpu: () => number,
  { rounds, seconds, quick, against }: Options,
  progress: Progress,
): Promise<FewCallers> {
  const servers: Server[] = [];
  try {
    const start = async (schema: string, count: number, build?: string) => {
      for (let node = 0; node < count; node++) {
        servers.push(await startNodeOn(flags(schema), { node, cidr: CIDR, build }));
      }
      return servers.slice(-count);
    };
    const single = await start('one_node', 1);
    const cluster = await start('three_nodes', NODES);
    const other = against === undefined ? undefined : await start('other_build', NODES, against);
    const sides = [
      { name: '1 of 1', measure: measureNodes(cpu, single) },
      { name: '1 of 3', measure: measureNodes(cpu, cluster, cluster.slice(0, 1)) },
      { name: '3 of 3', measure: measureNodes(cpu, cluster) },
      ...(other ? [{ name: '3 of 3, the other build', measure: measureNodes(cpu, other) }] : []),
    ].map((side) => ({ ...side, samples: [] as Sample[] }));
    if (!quick) for (const { measure } of sides) await measure(WARM_UP.callers, WARM_UP.seconds);
    for (let round = 1; round <= rounds; round++) {
      progress(`round ${round} of ${rounds}, one caller at each node`);
      for (const { measure, samples } of sides) samples.push(await measure(1, seconds));
    }
    const first = sides[0]?.samples ?? [];
    const rows = sides.map(({ name, samples }) => {
      if (samples.some(({ failed }) => failed > 0)) throw new Error(`requests failed with callers at ${name} nodes`);
      const of = (key: keyof Sample) => spreadOf(samples.map((sample) => sample[key]));
      const ratio = spreadOf(samples.map(({ p50 }, round) => p50 / (first[round]?.p50 ?? Number.NaN)));
      return {
        name,
        rate: of('rate'),
        p50: of('p50'),
        p99: of('p99'),
        database: of('database'),
        nodes: of('nodes'),
        ratio,
      };
    });
    return { rounds, seconds, rows };
  } finally {
    await stopNodes(servers);
  }
}

/** The table of {@link measureFewCallers}. */
export function fewCallersTable({ rounds, seconds, rows }: FewCallers): Table {
  return {
    title: 'One caller at each node, on PostgreSQL',
    head: [
      'nodes with a caller',
      'allocations/s',
      'p50, ms',
      'p99, ms',
      'p50 ÷ one node',
      'database, CPU µs',
      'nodes, CPU µs',
    ],
    rows: rows.map(({ name, rate, p50, p99, ratio, database, nodes }) => [
      name,
      formatSpread(rate, 0),
      formatSpread(p50, 1),
      formatSpread(p99, 1),
      formatSpread(ratio, 2),
      formatSpread(database, 0),
      formatSpread(nodes, 0),
    ]),
    notes: [
      'Each caller sends its next request as soon as it has a response. CPU: of all processes, for one allocation.',
      `Median (lowest–highest) of ${rounds} interleaved rounds of ${seconds} s, after a warm-up. Goal: at most 2 with three nodes.`,
    ],
  };
}
