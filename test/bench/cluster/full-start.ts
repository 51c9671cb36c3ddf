import { startEtcd } from '../../support/programs/etcd.ts';
import type { Options } from '../options.ts';
import { HELD_NETWORK } from '../restart/full-start.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';
import { compact, databaseSize, type DatabaseSize } from './database.ts';
import { fill } from './fill.ts';
import { startNode } from './nodes.ts';

const PREFIX = '/held/';

export interface HeldByCluster {
  readonly rounds: number;
  readonly sizes: readonly {
    readonly allocations: number;
    readonly seconds: Spread;
    readonly database: DatabaseSize;
  }[];
}

/** Time until a node with many allocations is ready, and the size of etcd's database with them. */
export async function measureHeldByCluster(
  { rounds, held, quick }: Options,
  progress: Progress,
): Promise<HeldByCluster> {
  const sizes: HeldByCluster['sizes'][number][] = [];
  for (const allocations of held) {
    const etcd = await startEtcd({ members: 3 });
    try {
      progress(`writing ${formatNumber(allocations, 0)} allocations`);
      await fill(etcd, PREFIX, allocations);
      const took: number[] = [];
      for (let round = quick ? 1 : 0; round <= rounds; round++) {
        progress(`a node that finds ${formatNumber(allocations, 0)} allocations`);
        const began = performance.now();
        const server = await startNode(etcd, { prefix: PREFIX, node: 1, cidr: HELD_NETWORK });
        if (round > 0) took.push((performance.now() - began) / 1000);
        await server.stop();
      }
      await compact(etcd);
      sizes.push({ allocations, seconds: spreadOf(took), database: await databaseSize(etcd) });
    } finally {
      await etcd.stop();
    }
  }
  return { rounds, sizes };
}

/** The table of {@link measureHeldByCluster}. */
export function heldByClusterTable({ rounds, sizes }: HeldByCluster): Table {
  return {
    title: 'Start of a node that finds allocations in etcd',
    head: ['allocations', 'spawn to ready, s', 'database, MB', 'of these in use, MB'],
    rows: sizes.map(({ allocations, seconds, database: { file, used } }) => [
      formatNumber(allocations, 0),
      formatSpread(seconds, 1),
      formatNumber(file, 1),
      formatNumber(used, 1),
    ]),
    notes: [`Median (lowest–highest) of ${rounds} starts, after one that is not counted; three etcd members.`],
  };
}
