import type { Postgres } from '../../support/programs/postgres.ts';
import type { Server } from '../../support/server.ts';
import { HttpLoad } from '../cluster/http-load.ts';
import { startNodeOn } from '../cluster/nodes.ts';
import type { Options } from '../options.ts';
import { formatNumber } from '../spread.ts';
import type { Table } from '../table.ts';

const BULK = 50;

export interface Statements {
  readonly rows: readonly { readonly what: string; readonly allocations: number; readonly statements: number }[];
}

/** How many statements one node sends to PostgreSQL for its allocations; those that it sends anyway are included. */
export async function measureStatements(
  postgres: Postgres,
  flags: (schema: string) => string[],
  { seconds, quick }: Options,
): Promise<Statements> {
  await postgres.sql('CREATE EXTENSION IF NOT EXISTS pg_stat_statements');
  const lone = quick ? 5 : 100;
  const rows: Statements['rows'][number][] = [];
  const count = async (what: string, work: () => Promise<number>) => {
    await postgres.sql('SELECT pg_stat_statements_reset()');
    const allocations = await work();
    const [found] = await postgres.sql(
      `SELECT sum(calls)::int AS calls FROM pg_stat_statements WHERE toplevel AND query NOT LIKE '%pg_stat_statements%'`,
    );
    rows.push({ what, allocations, statements: Number(found?.calls) });
  };
  for (const size of ['10.0.0.0/24', '10.0.0.0/16', '10.0.0.0/8']) {
    const server = await startNodeOn(flags(`statements_${size.split('/')[1] ?? ''}`), { node: 0, cidr: size });
    try {
      const length = size.slice(size.indexOf('/'));
      await count(`a lone request in a ${length}`, async () => {
        for (let n = 0; n < lone; n++) await allocate(server, [`lone-${n}`]);
        return lone;
      });
      if (length === '/24') continue;
      const vms = Array.from({ length: BULK }, (_, n) => `bulk-${n}`);
      await count(`a bulk of ${BULK} in a ${length}`, () => allocate(server, vms));
      const load = new HttpLoad([server]);
      await count(`64 callers in a ${length}`, async () => (await load.run({ callers: 64, seconds })).done);
    } finally {
      await server.stop();
    }
  }
  return { rows };
}

async function allocate(server: Server, vms: readonly string[]): Promise<number> {
  const response = await fetch(new URL('/api/v1/allocations/bulk', server.url), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ requests: vms.map((vm_id) => ({ network: 'default', vm_id })) }),
  });
  const { created } = (await response.json()) as { created?: number };
  if (created !== vms.length) throw new Error(`${response.status}: ${created ?? 0} of ${vms.length} allocations`);
  return created;
}

/** The table of {@link measureStatements}. */
export function statementsTable({ rows }: Statements): Table {
  return {
    title: 'Statements that a node sends to PostgreSQL',
    head: ['', 'allocations', 'statements', 'statements per allocation'],
    rows: rows.map(({ what, allocations, statements }) => [
      what,
      formatNumber(allocations, 0),
      formatNumber(statements, 0),
      formatNumber(statements / allocations, 3),
    ]),
    notes: ['Counted by pg_stat_statements. Those that a node sends anyway, about two a second, are included.'],
  };
}
