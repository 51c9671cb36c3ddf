import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { until } from '../../../support/until.ts';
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

  it('after the PostgreSQL store is closed, queries fail instead of opening a connection that would keep the process alive', async () => {
    const engine = site.engine();
    await engine.open();
    await engine.last();
    assert.notEqual(await connections(), 0);
    const late = engine.announce('node/n', '{}');
    engine.close();
    await assert.rejects(late);
    await assert.rejects(engine.last());
    await assert.rejects(engine.view());
    await until(async () => (await connections()) === 0);
  });
});
