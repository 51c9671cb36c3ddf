import assert from 'node:assert/strict';
import { it } from 'node:test';
import { timeScaleEnv } from '../../support/limit.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { type Server, startServer } from '../../support/server.ts';
import { eventually } from '../../support/until.ts';

const REVISION = 'X-Ippool-Revision';

// About 15 s.
it(
  'a node connected to a PostgreSQL standby serves reads, also after the standby is promoted',
  { skip: missingPostgres() },
  async (t) => {
    const first = await Postgres.start();
    t.after(() => first.stop());
    const standby = await first.standby();
    t.after(() => standby.stop());
    // One request below waits for the whole time limit.
    const serve = async (...args: string[]) => {
      const server = await startServer({ args, env: timeScaleEnv(4) });
      t.after(() => server.kill('SIGKILL'));
      return server;
    };
    const allocate = ({ url }: Server, vm_id: string) =>
      fetch(new URL('/api/v1/ip/allocate', url), {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ vm_id }),
      });

    const writer = await serve('--postgres', first.url, '--node-id', 'a', '--network', '10.1.0.0/24');
    // A reader does not start without the tables that the writer has just created.
    const [{ lsn }] = await first.sql('SELECT pg_current_wal_flush_lsn() AS lsn');
    await eventually(async () =>
      assert.deepEqual(await standby.sql(`SELECT pg_last_wal_replay_lsn() >= '${lsn}' AS reached`), [
        { reached: true },
      ]),
    );
    const reader = await serve('--postgres-read', standby.url, '--node-id', 'r', '--network', '10.1.0.0/24');
    const readAt = (revision: string, path: string) =>
      fetch(new URL(path, reader.url), { headers: { [REVISION]: revision } });
    for (let n = 0; n < 20; n++) {
      const revision = (await allocate(writer, `vm${n}`)).headers.get(REVISION) ?? '';
      const list = await readAt(revision, '/api/v1/allocations');
      assert.equal(((await list.json()) as unknown[]).length, n + 1);
      assert.match(list.headers.get('Warning') ?? '', /110/);
    }
    const history = await fetch(new URL('/api/v1/history?vm_id=vm7', reader.url));
    assert.equal(((await history.json()) as unknown[]).length, 1);
    const refused = await allocate(reader, 'vm99');
    assert.equal(refused.status, 503);
    assert.match(await refused.text(), /is read-only/);
    const unknown = await fetch(new URL('/api/v1/allocations', reader.url), { headers: { [REVISION]: '999999999' } });
    assert.equal(unknown.status, 503);

    await first.kill('SIGKILL');
    await standby.sql('SELECT pg_promote()');
    const next = await serve('--postgres', standby.url, '--node-id', 'a');
    const revision = (await allocate(next, 'later')).headers.get(REVISION) ?? '';
    const found = await readAt(revision, '/api/v1/ip/later');
    assert.equal(found.status, 200);
  },
);
