import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { Servers } from '../../../src/features/cluster/postgres/connection.ts';
import { PostgresEngine } from '../../../src/features/cluster/postgres/engine.ts';
import type { Postgres } from '../../support/programs/postgres.ts';
import { HttpLoad } from '../cluster/http-load.ts';
import { startNodeOn, stopNodes } from '../cluster/nodes.ts';
import type { Options } from '../options.ts';
import { HELD_NETWORK, heldEvents } from '../restart/full-start.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Progress } from '../suite.ts';
import type { Table } from '../table.ts';

const CALLERS = 64;

export interface HeldByPostgres {
  readonly allocations: number;
  readonly rounds: number;
  /** Seconds until a node is ready, and until COPY has written the rows. */
  readonly start: Spread;
  readonly copy: Spread;
  readonly startToCopy: Spread;
  /** The rate with an empty database divided by that with all allocations. */
  readonly emptyToFull: Spread;
}

/** What many allocations cost: a start, and the next allocation. */
export async function measureHeldByPostgres(
  postgres: Postgres,
  flags: (schema: string) => string[],
  { rounds, seconds, held, quick }: Options,
  progress: Progress,
): Promise<HeldByPostgres> {
  const allocations = held.at(-1) ?? 0;
  progress(`writing ${formatNumber(allocations, 0)} allocations`);
  await fill(postgres.url, 'held', allocations);
  await postgres.sql('VACUUM ANALYZE');
  const starts: number[] = [];
  const copies: number[] = [];
  for (let round = quick ? 1 : 0; round <= rounds; round++) {
    progress(`a node that finds them: round ${round} of ${rounds}`);
    const start = await secondsOf(async () => {
      const server = await startNodeOn(flags('held'), { node: 1, cidr: HELD_NETWORK });
      return () => server.stop();
    });
    const copy = await secondsOf(async () => {
      await postgres.run('psql', ['--output=/dev/null', '--command=COPY held.allocation TO STDOUT']);
      return () => Promise.resolve();
    });
    if (round === 0) continue;
    starts?.push(start);
    copies?.push(copy);
  }
  const servers = await Promise.all(
    ['empty', 'held'].map((schema) => startNodeOn(flags(schema), { node: 1, cidr: HELD_NETWORK })),
  );
  try {
    const loads = servers.map((server) => new HttpLoad([server]));
    const ratios: number[] = [];
    for (let round = quick ? 1 : 0; round <= rounds; round++) {
      progress(`allocations beside them: round ${round} of ${rounds}`);
      const rates: number[] = [];
      for (const load of loads) {
        const { done, seconds: took } = await load.run({ callers: CALLERS, seconds });
        rates.push(done / took);
      }
      if (round > 0) ratios.push((rates[0] ?? Number.NaN) / (rates[1] ?? Number.NaN));
    }
    return {
      allocations,
      rounds,
      start: spreadOf(starts ?? []),
      copy: spreadOf(copies ?? []),
      startToCopy: spreadOf((starts ?? []).map((start, round) => start / (copies?.[round] ?? Number.NaN))),
      emptyToFull: spreadOf(ratios),
    };
  } finally {
    await stopNodes(servers);
  }
}

/** Writes a network with its first `count` addresses, as a migration does. */
async function fill(url: string, schema: string, count: number): Promise<void> {
  const engine = new PostgresEngine({ servers: new Servers(url), schema, application: 'bench', retentionMs: () => 1 });
  try {
    const state = new ClusterState(engine, schema, 'word');
    await state.write(heldEvents(count));
    await state.publish();
  } finally {
    engine.close();
  }
}

/** @param work returns what ends it, which takes time that does not count */
async function secondsOf(work: () => Promise<() => Promise<unknown>>): Promise<number> {
  const began = performance.now();
  const end = await work();
  const seconds = (performance.now() - began) / 1000;
  await end();
  return seconds;
}

/** The table of {@link measureHeldByPostgres}. */
export function heldByPostgresTable(held: HeldByPostgres): Table {
  const { allocations, rounds, start, copy, startToCopy, emptyToFull } = held;
  return {
    title: `A database with ${formatNumber(allocations, 0)} allocations`,
    head: ['', 'median (lowest–highest)'],
    rows: [
      ['a node is ready after, s', formatSpread(start, 1)],
      ['COPY allocation TO STDOUT, s', formatSpread(copy, 1)],
      ['start ÷ COPY', formatSpread(startToCopy, 2)],
      ['time of an allocation ÷ the same in an empty database', formatSpread(emptyToFull, 2)],
    ],
    notes: [`${rounds} rounds in turn, after one that is not counted; ${CALLERS} callers.`],
  };
}
