import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'pg';
import { encodeLogRecord } from '../../../../src/features/cluster/log/record.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { until } from '../../../support/until.ts';
import { Site } from './site.ts';

describe('the lock that orders all changes', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** A client that has made a change and does not commit it. */
  async function frozen(t: TestContext, schema: string): Promise<Client> {
    const client = new Client(site.postgres.url);
    client.on('error', () => undefined);
    await client.connect();
    t.after(() => client.end());
    await client.query(`BEGIN; SELECT "${schema}".purge('1 day', '1 day')`);
    return client;
  }

  it("PostgreSQL's write lock is taken away from a frozen client", async (t) => {
    const schema = site.schema();
    const store = site.store(t, { schema });
    await store.open(() => undefined);
    const ended = new Promise<boolean>((resolve) => {
      void frozen(t, schema).then((client) => client.on('end', () => resolve(true)));
    });
    assert.ok(await Promise.race([ended, sleep(LIMIT_MS, false, { ref: false })]));
    await store.barrier();
  });

  it("after waiting for PostgreSQL's write lock, a node receives the records that other nodes wrote in the meantime", async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] }); // no poll
    const schema = site.schema();
    const engine = site.engine(schema);
    t.after(() => engine.close());
    await engine.open();
    const delivered: string[] = [];
    engine.watch(0, { put: ({ name }) => delivered.push(name), ended: assert.ifError });
    /** Returns after the queries of the watch, and after the notifications that were sent before. */
    const settled = async () => {
      await engine.ask('SELECT');
      await engine.ask('SELECT');
    };
    await settled();
    const client = await frozen(t, schema);
    const fence = ['log/fence/n', 'w'] as const;
    const appended = engine.append({
      name: 'log/record/1/1',
      value: encodeLogRecord([]),
      units: [],
      fence,
      next: 'log/x',
    });
    await site.postgres.sql(
      `INSERT INTO "${schema}".document (name, revision, value) VALUES ('log/other', 1, ''); NOTIFY "${schema}"`,
    );
    await settled();
    assert.equal(delivered.length, 0);
    await client.query('COMMIT');
    assert.equal(await appended, 'fenced');
    await settled();
    assert.deepEqual(delivered, ['log/other']);
  });

  it('a PostgreSQL session does not keep waiting for the write lock after its ippool node has timed out and disconnected', async (t) => {
    const schema = site.schema();
    const engine = site.engine(schema);
    t.after(() => engine.close());
    await engine.open();
    const client = await frozen(t, schema);
    await client.query(`SET LOCAL idle_in_transaction_session_timeout = 0`); // such as one that waits for its standby
    await assert.rejects(engine.change({ put: [['a', '1']] }), { failure: 'unknown' });
    const waiting = `SELECT FROM pg_stat_activity WHERE wait_event = 'advisory'`;
    await until('the server has ended the session', async () => (await site.postgres.sql(waiting)).length === 0);
  });
});
