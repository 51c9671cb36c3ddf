import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { LIMIT_MS } from '../../support/limit.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Site } from './site.ts';

describe('a closed engine of PostgreSQL', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  const connections = async () => {
    const [found] = await site.postgres.sql(
      `SELECT count(*)::int FROM pg_stat_activity WHERE application_name = 'ippool'`,
    );
    return found?.count;
  };

  it('opens no other connection, which would keep the process alive', async () => {
    const engine = site.engine();
    await engine.open();
    await engine.last();
    assert.notEqual(await connections(), 0);
    const late = engine.announce('node/n', '{}');
    engine.close();
    await assert.rejects(late);
    await assert.rejects(engine.last());
    await assert.rejects(engine.view());
    for (const end = Date.now() + LIMIT_MS; (await connections()) !== 0;)
      assert.ok(Date.now() < end, 'it is connected');
  });
});
