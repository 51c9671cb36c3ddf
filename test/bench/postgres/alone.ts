import type { Postgres } from '../../support/programs/postgres.ts';
import { NODES } from '../cluster/nodes.ts';
import type { Side } from '../cluster/rates.ts';
import type { Workers } from '../cluster/workers.ts';
import { createTable, runPgbench } from '../peers/postgres.ts';

/** More connections only take time to open. */
const MAX_CLIENTS = 64;
/** Transactions for each second of the measurement: about what it reaches. A limit by time would include the connecting. */
const RATE = 1500;
const NONE = { p50: Number.NaN, p99: Number.NaN, nodes: Number.NaN };

/** PostgreSQL without ippool. @param cpu microseconds that the server has used */
export async function alone(postgres: Postgres, workers: Workers, cpu: () => number): Promise<Side[]> {
  await workers.prepare({ kind: 'rows', endpoints: [postgres.url], prefix: '', cidr: '' });
  return [
    {
      name: 'two rows',
      measure: async (callers, seconds) => {
        const before = cpu();
        const { done, failed, seconds: took } = await workers.run({ callers, seconds });
        return { ...NONE, rate: done / took, failed, database: (cpu() - before) / done };
      },
    },
    {
      name: 'SKIP LOCKED',
      measure: async (callers, seconds) => {
        const clients = Math.min(callers * NODES, MAX_CLIENTS);
        const each = Math.ceil((RATE * seconds) / clients);
        const load = ['--client', String(clients), '--jobs', '2', '--transactions', String(each)];
        await createTable(postgres);
        const { rate, cpu: database } = await runPgbench(postgres, load);
        return { ...NONE, rate, failed: 0, database };
      },
    },
  ];
}
