import type { Etcd } from '../../support/programs/etcd.ts';
import type { Options } from '../options.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';
import { NODES } from './nodes.ts';
import type { Count } from './worker.ts';
import type { Workers } from './workers.ts';

const CALLERS = 64;
/** Seconds within which a /20 must be full. */
const LIMIT = 120;
const CASES = [
  { name: '/20, 1 node', cidr: '10.0.0.0/20', nodes: 1 },
  { name: `/20, ${NODES} nodes`, cidr: '10.0.0.0/20', nodes: NODES },
  { name: `/16, ${NODES} nodes`, cidr: '10.0.0.0/16', nodes: NODES },
] as const;

export interface Contention {
  readonly rounds: number;
  readonly seconds: number;
  readonly cases: readonly {
    readonly name: string;
    /** Allocations in one round. */
    readonly done: Spread;
    /** Allocations a second. */
    readonly rate: Spread;
    /** Percentage of allocations that conflicted with another node and were decided again. */
    readonly conflicts: Spread;
    readonly failed: number;
    /** The slowest request, milliseconds. */
    readonly worst: number;
  }[];
}

/** How often nodes conflict while all of them allocate from one network, until it is full. */
export async function measureContention(
  etcd: Etcd,
  workers: Workers,
  options: Options,
  progress: Progress,
): Promise<Contention> {
  const { rounds, seconds, quick } = options;
  const taken = CASES.map((of) => ({ ...of, counts: [] as Count[] }));
  for (let round = quick ? 1 : 0; round <= rounds; round++) {
    for (const { name, cidr, nodes, counts } of taken) {
      progress(round === 0 ? `${name}: warming up` : `${name}: round ${round} of ${rounds}`);
      const prefix = `/hot-${cidr.slice(-2)}-${nodes}-${round}/`;
      await workers.prepare({ kind: 'service', endpoints: etcd.endpoints, prefix, cidr }, nodes);
      const untilFull = cidr.endsWith('/20') && !quick && round > 0;
      const count = await workers.run({ callers: CALLERS, seconds: untilFull ? LIMIT : seconds }, nodes);
      if (round > 0) counts.push(count);
    }
  }
  return {
    rounds,
    seconds,
    cases: taken.map(({ name, counts }) => ({
      name,
      done: spreadOf(counts.map(({ done }) => done)),
      rate: spreadOf(counts.map(({ done, seconds }) => done / seconds)),
      conflicts: spreadOf(counts.map(({ done, conflicts }) => (100 * conflicts) / done)),
      failed: counts.reduce((sum, { failed }) => sum + failed, 0),
      worst: Math.max(...counts.map(({ worst }) => worst)),
    })),
  };
}

/** The table of {@link measureContention}. */
export function contentionTable({ rounds, seconds, cases }: Contention): Table {
  return {
    title: 'Contention on one network',
    head: ['network', 'allocations/s', 'decided anew, %', 'allocations', 'slowest, ms', 'failed'],
    rows: cases.map(({ name, done, rate, conflicts, failed, worst }) => [
      name,
      formatSpread(rate, 0),
      formatSpread(conflicts, 2),
      formatSpread(done, 0),
      formatNumber(worst, 0),
      formatNumber(failed, 0),
    ]),
    notes: [
      `${CALLERS} callers a node, without HTTP. The /20 from empty until it is full, the /16 for ${seconds} s. Decided anew: another node had just given the address.`,
      `Median (lowest–highest) of ${rounds} rounds in turn, each in a new network, after a warm-up.`,
    ],
  };
}
