import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { Servers } from '../../../../src/features/cluster/postgres/connection.ts';
import { PostgresEngine } from '../../../../src/features/cluster/postgres/engine.ts';
import { encodeLogRecord } from '../../../../src/features/cluster/log/record.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { until } from '../../../support/until.ts';
import { Site } from './site.ts';

// About 4 s.
describe('a PostgreSQL with settings of its own', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    process.env['LANGUAGE'] = 'de'; // the server speaks German, if it can
    site = await Site.start({ settings: ['lc_messages=C.UTF-8'] });
  });
  after(() => site.stop());

  /** An engine with a role that has settings. */
  async function engineWith(t: TestContext, role: string, settings: readonly string[]): Promise<PostgresEngine> {
    await site.postgres.sql(`CREATE ROLE ${role} LOGIN SUPERUSER`);
    for (const setting of settings) await site.postgres.sql(`ALTER ROLE ${role} SET ${setting}`);
    const servers = new Servers(site.postgres.url.replace('postgres@', `${role}@`));
    const options = {
      servers,
      schema: site.schema(),
      application: 'test',
      retentionMs: () => 1000,
      changeMs: LIMIT_MS,
    };
    const engine = new PostgresEngine(options);
    t.after(() => engine.close());
    return engine;
  }

  it('PostgreSQL with non-default settings stores texts and bytes unchanged', async (t) => {
    const engine = await engineWith(t, 'old', [
      'standard_conforming_strings = off',
      'escape_string_warning = off',
      'bytea_output = escape',
      `"DateStyle" = 'SQL, DMY'`,
      `"TimeZone" = 'Asia/Kolkata'`,
      'search_path = nowhere',
    ]);
    await engine.open();
    const value = Buffer.from([0, 1, 0x5c, 0x27, 0x80, 0xff]);
    await engine.change({ put: [[String.raw`log/fence/\'`, 'w'], ['a', value]] }); // prettier-ignore
    const record = { name: String.raw`log/record/1/\'`, value: encodeLogRecord([]), units: [], next: 'log/segment/2' };
    assert.equal(await engine.append({ ...record, fence: [String.raw`log/fence/\'`, 'w'] }), 'appended');
    assert.deepEqual((await (await engine.view()).get('a'))?.value, value);
  });

  it('a PostgreSQL commit that gave up waiting for its standby does not count as successful', async (t) => {
    const engine = await engineWith(t, 'quiet', ['client_min_messages = error', 'synchronous_commit = local']);
    await engine.open();
    const awaitStandby = async (name: string) => {
      await site.postgres.sql(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
      await site.postgres.sql('SELECT pg_reload_conf()');
    };
    await awaitStandby('none');
    t.after(() => awaitStandby(''));
    /** Cancels the wait of a commit for its standby. @returns whether it has waited */
    const cancelWait = async (commit: Promise<unknown>) => {
      const cancel = `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
      let isSettled = false;
      let hasWaited = false;
      void Promise.allSettled([commit]).then(() => (isSettled = true));
      while (!isSettled) if ((await site.postgres.sql(cancel)).length > 0) hasWaited = true;
      return hasWaited;
    };
    // Commits wait only after the server's checkpointer has read the new setting.
    await until('a commit waits for the standby', () =>
      cancelWait(site.postgres.sql('CREATE TABLE probe (); DROP TABLE probe')),
    );
    const change = engine.change({ put: [['a', '']] }); // prettier-ignore
    await cancelWait(change);
    await assert.rejects(change, { failure: 'unknown', message: /repli[ck]ation/i });
  });

  it("the store recognizes that PostgreSQL has refused a change, whatever the language of the database's messages", async (t) => {
    const engine = await engineWith(t, 'strict', []);
    await assert.rejects(engine.change({}), { failure: 'refused' });
  });

  it("a node's connection to PostgreSQL keeps working when the database's clock jumps a day ahead", async (t) => {
    const schema = site.schema();
    const one = site.engine(schema);
    const other = site.engine(schema);
    t.after(() => [one, other].forEach((engine) => engine.close()));
    await one.open();
    await one.change({ put: [['a', '']] }); // prettier-ignore
    await other.last();
    await site.postgres.sql(`UPDATE "${schema}".change SET at = at - interval '1 day'`);
    await one.announce('node/one', '');
    await other.last();
  });

  it("each month of history in PostgreSQL begins at midnight UTC, whatever the server's settings", async (t) => {
    const engine = await engineWith(t, 'indian', [`"DateStyle" = 'SQL, DMY'`, `"TimeZone" = 'Asia/Kolkata'`]);
    await engine.open();
    await engine.announce('node/one', '');
    const [bounds] = await site.postgres.sql(`SET "TimeZone" = 'UTC'; SELECT pg_get_expr(relpartbound, oid) AS text
      FROM pg_class WHERE relispartition AND relkind = 'r' ORDER BY oid DESC LIMIT 1`);
    assert.match(String(bounds?.['text']), /-01 00:00:00\+00'\) TO \('\d+-\d+-01 00:00:00\+00'/);
  });

  it('the PostgreSQL schema may already exist and contain objects of other programs', async (t) => {
    const engine = await engineWith(t, 'owner', []);
    const schema = `test ${Number(site.schema().slice(5)) - 1}`;
    await site.postgres.sql(`ALTER ROLE owner NOSUPERUSER; CREATE SCHEMA "${schema}" AUTHORIZATION owner;
      SET search_path = "${schema}"; CREATE FUNCTION theirs() RETURNS int LANGUAGE sql AS 'SELECT 1'; ALTER FUNCTION theirs OWNER TO owner`);
    await engine.open();
    const may = `SELECT has_function_privilege('quiet', '"${schema}".theirs()', 'EXECUTE') AS theirs`;
    assert.deepEqual(await site.postgres.sql(may), [{ theirs: true }]);
  });
});
