import { Postgres } from '../../support/programs/postgres.ts';
import { NODES, startNodeOn } from '../cluster/nodes.ts';
import { measureRates, type Rates, ratesTable } from '../cluster/rates.ts';
import type { Options } from '../options.ts';
import { cpuOfFamily } from '../peers/family.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { Workers } from '../cluster/workers.ts';
import { alone } from './alone.ts';
import { type FewCallers, fewCallersTable, measureFewCallers } from './few-callers.ts';
import { type HeldByPostgres, heldByPostgresTable, measureHeldByPostgres } from './full-start.ts';
import { measureStatements, type Statements, statementsTable } from './statements.ts';

interface Result {
  readonly rates: Rates;
  readonly few: FewCallers;
  readonly statements: Statements;
  readonly held: HeldByPostgres;
}

const SETTINGS = ['fsync=on', 'max_connections=900', 'shared_preload_libraries=pg_stat_statements'];

/** One server and three nodes on this machine. */
async function measure(options: Options, progress: Progress): Promise<Result> {
  const postgres = await Postgres.start({ settings: SETTINGS });
  const flags = (schema: string) => ['--postgres', postgres.url, '--postgres-schema', schema];
  const workers = await Workers.start(NODES);
  const cpu = () => cpuOfFamily(postgres.pid);
  try {
    const database = {
      name: 'PostgreSQL',
      cpu,
      alone: await alone(postgres, workers, cpu),
      note: 'two rows: three processes insert an address and its owner in one transaction for each request. SKIP LOCKED: pgbench takes the next free address of a table, with 64 connections at most.',
      nodes: (build?: string) =>
        Promise.all(
          Array.from({ length: NODES }, (_, node) =>
            startNodeOn(flags(build === undefined ? 'rates' : 'against'), { node, cidr: '10.0.0.0/10', build }),
          ),
        ),
    };
    return {
      rates: await measureRates(database, options, progress),
      few: await measureFewCallers(flags, cpu, options, progress),
      statements: await measureStatements(postgres, flags, options),
      held: await measureHeldByPostgres(postgres, flags, options, progress),
    };
  } finally {
    workers.close();
    await postgres.stop();
  }
}

function tables({ rates, few, statements, held }: Result): Table[] {
  return [ratesTable(rates), fewCallersTable(few), statementsTable(statements), heldByPostgresTable(held)];
}

export const postgres: Suite<Result> = { measure, tables };
