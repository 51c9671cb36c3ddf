import assert from 'node:assert/strict';
import { it } from 'node:test';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { startServer } from '../../support/server.ts';

it(
  'a node on PostgreSQL drops months of the history only by the stored retention, whatever its own flags',
  { skip: missingPostgres() },
  async (t) => {
    const postgres = await Postgres.start();
    t.after(() => postgres.stop());

    /** A node purges when it registers, which its stop waits for. */
    const run = async (...flags: string[]) => {
      const server = await startServer({ args: ['--postgres', postgres.url, '--node-id', 'a', ...flags] });
      await server.stop();
    };
    const addMonths = (...ages: number[]) =>
      postgres.sql(
        `SET search_path = ippool; SELECT ${ages.map((days) => `add_month(now() - interval '${days} days')`).join()}`,
      );
    const oldMonths = async () => {
      const limit = `to_char(now() - interval '40 days', '"history_"YYYY_MM')`;
      const rows = await postgres.sql(
        `SELECT tablename FROM pg_tables WHERE tablename ~ '^history_\\d' AND tablename < ${limit}`,
      );
      return rows.length;
    };

    await run();
    await addMonths(100, 1000, 5000);
    await run();
    assert.equal(await oldMonths(), 3);

    await run('--audit-retention', '3650');
    assert.equal(await oldMonths(), 2);

    await addMonths(5000);
    await run();
    assert.equal(await oldMonths(), 2);
  },
);
