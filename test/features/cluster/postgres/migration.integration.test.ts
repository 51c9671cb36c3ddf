import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Servers } from '../../../../src/features/cluster/postgres/connection.ts';
import { migrateSchema, NEWEST_SCHEMA } from '../../../../src/features/cluster/postgres/migration.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { Site } from './site.ts';

// Every step of the schema needs a fixture.
for (let step = 1; step <= NEWEST_SCHEMA; step++) {
  describe(`a database with step ${step} of the schema`, { skip: missingPostgres() }, () => testUpgrade(step));
}

function testUpgrade(step: number): void {
  let site: Site;
  /** The attempt of a role that may only serve. */
  let unprivileged: Promise<unknown>;
  const rows = async (text: string) => (await site.postgres.sql(text)).map((row) => Object.values(row).join(' '));

  before(async () => {
    site = await Site.start();
    await site.postgres.sql('CREATE ROLE owner; CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO owner');
    const dump = readFileSync(new URL(`fixture-${step}.sql`, import.meta.url), 'utf8');
    // PostgreSQL 13 has no multiranges, and later versions choose the same names by themselves.
    await site.postgres.sql(`SET ROLE owner; ${dump.replaceAll(/,\s+multirange_type_name = [\w.]+/g, '')}`);
    await site.postgres.sql('GRANT USAGE ON SCHEMA ippool TO app; GRANT SELECT ON ippool.schema_info TO app');
    const session = await new Servers(site.postgres.url.replace('postgres@', 'app@')).connect(60_000);
    unprivileged = migrateSchema(session, 'ippool', 'test').finally(() => session.destroy());
    await Promise.allSettled([unprivileged]);
    for (const engine of [site.engine('ippool'), site.engine('fresh')]) {
      await engine.open().finally(() => engine.close());
    }
  });
  after(() => site.stop());

  it('an upgraded PostgreSQL database keeps its networks and addresses, and accepts more', async (t) => {
    const reducers = reducersOf(new AddressSpace());
    const store = site.store(t, { schema: 'ippool', reducers });
    await store.open(({ events }) => {
      for (const event of events) reducers.apply(event);
    });
    const event = {
      type: 'ip_allocated',
      network: 'default',
      vm_id: 'vm3',
      nic: '',
      at: 1,
      actor: 'test',
      request_id: 'r',
    } as const;
    await assert.rejects(store.commit([{ ...event, ip: '10.1.0.7' }]), { code: 'conflict' });
    await store.commit([{ ...event, ip: '10.1.0.8' }]);
    assert.deepEqual(
      await rows(
        `SELECT ip, vm_id, status FROM ippool.v_address AS a JOIN ippool.network AS n ON n.id = a.network
          WHERE subnet IS NULL ORDER BY ip`,
      ),
      ['10.1.0.7 vm1 active', '10.1.0.8 vm3 active', 'fd00:1::7 vm2 deprecated'],
    );
    assert.deepEqual(
      await rows('SELECT ip, vm_id, subnet FROM ippool.v_address WHERE subnet IS NOT NULL'),
      step < 3 ? [] : ['10.200.0.206 job 10.200.0.204/30'],
    );
  });

  it('an upgraded PostgreSQL database accepts a network without a status from a node that still uses the first schema version', async () => {
    const times = { created_at: 'now', updated_at: 'now' };
    const event = {
      type: 'network_added',
      id: 'old',
      vrf: 'default',
      cidr: '10.9.0.0/24',
      strategy: 'lowest',
      drain: true,
      ...times,
    };
    const added = `BEGIN; SET search_path = ippool; SELECT begin_change(NULL, NULL), add_month(now()), apply('${JSON.stringify(event)}')`;
    assert.deepEqual(await rows(`${added}; SELECT status FROM network WHERE id = 'old'`), ['deprecated']);
  });

  it('an upgraded database has the same columns, indexes, constraints, and functions as a new one', async () => {
    // A restored dump groups the terms of a constraint differently, so parentheses are ignored.
    const shapeOf = (schema: string) =>
      rows(String.raw`SELECT table_name || '.' || column_name AS name, data_type || is_nullable FROM information_schema.columns
          WHERE table_schema = '${schema}' AND table_name NOT LIKE 'history\_%'
        UNION SELECT indexname, replace(indexdef, '${schema}.', '') FROM pg_indexes
          WHERE schemaname = '${schema}' AND tablename NOT LIKE 'history\_%'
        UNION SELECT conname, translate(replace(pg_get_constraintdef(oid), '${schema}.', ''), '()', '') FROM pg_constraint
          WHERE connamespace = '${schema}'::regnamespace AND contype <> 'n'
        UNION SELECT proname, md5(prosrc) FROM pg_proc WHERE pronamespace = '${schema}'::regnamespace ORDER BY 1, 2`);
    assert.deepEqual(await shapeOf('ippool'), await shapeOf('fresh'));
  });

  it('a node that may not upgrade an outdated PostgreSQL schema is told what to run', async () => {
    if (step === NEWEST_SCHEMA) await assert.doesNotReject(unprivileged);
    else await assert.rejects(unprivileged, { code: 'data_mismatch', message: /ippool db migrate/ });
  });

  it('a schema upgrade by a superuser keeps one owner for all tables', async () => {
    assert.deepEqual(await rows("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'ippool'"), ['owner']);
  });

  it('the SQL migration steps still have their released checksums', async () => {
    assert.deepEqual(await rows('SELECT checksum FROM ippool.schema_info ORDER BY version'), [
      'cb98397444f296ed',
      'a0313c69666203e4',
      'faf5386c7a69ab1f',
    ]);
  });
}
