import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { startServer } from '../../support/server.ts';
import { ippool, startService } from '../in-process.ts';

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

it('a restore to PostgreSQL fills the table history, and keeps revocations', { skip: missingPostgres() }, async (t) => {
  const postgres = await Postgres.start();
  const home = mkdtempSync(join(tmpdir(), 'ippool-past-'));
  t.after(() => postgres.stop().finally(() => rmSync(home, { recursive: true })));
  const [data, older, newer] = ['data', 'older.gz', 'newer.gz'].map((name) => join(home, name));
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await ippool(args);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  await (await startService({ data })).stop();
  await run('allocate', '--vm', 'gone', '--db', data);
  await run('release', '--vm', 'gone', '--db', data);
  await run('token', 'create', 'root', '--role', 'admin', '--db', data);
  const { secret } = JSON.parse(await run('token', 'create', 'leaver', '--role', 'admin', '--db', data, '--json'));
  await run('backup', older, '--db', data);
  await run('token', 'revoke', 'leaver', '--db', data);
  await run('backup', newer, '--db', data);

  await run('restore', older, '--postgres', postgres.url, '--revocations-from', newer);
  assert.notEqual((await ippool(['restore', newer, '--postgres', postgres.url])).code, 0);
  const rows = await postgres.sql(
    `SELECT type FROM ippool.history WHERE (vm_id = 'gone' OR type = 'token_revoked') AND recorded = at ORDER BY recorded, type`,
  );
  assert.deepEqual(rows.flatMap(Object.values), ['ip_allocated', 'ip_released', 'token_revoked']);

  const server = await startServer({ args: ['--postgres', postgres.url, '--node-id', 'a'] });
  const response = fetch(`${server.url}/api/v1/networks`, { headers: { Authorization: `Bearer ${secret}` } });
  assert.equal((await response.finally(() => server.stop())).status, 401);
});
