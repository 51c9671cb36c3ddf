import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { runCli } from '../../support/cli.ts';
import { pageText } from '../../support/page.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { startServer } from '../../support/server.ts';

// About 5 s.
describe('ippool db', { skip: missingPostgres() }, () => {
  let postgres: Postgres;
  before(async () => {
    postgres = await Postgres.start();
  });
  after(() => postgres.stop());

  const db = async (schema: string, command: string, ...more: string[]) => {
    const place = ['--postgres', postgres.url, '--postgres-schema', schema, '--json'];
    const { code, stdout, stderr } = await runCli(['db', command, ...place, ...more]);
    return {
      ...(JSON.parse(stdout || stderr) as {
        version?: number;
        newest?: number;
      }),
      code,
    };
  };

  it('ippool db creates the tables, and says whether a server can use them', async () => {
    assert.equal((await db('one', 'check')).code, 78);
    assert.equal((await db('one', 'status')).version, 0);
    const { version, newest } = await db('one', 'migrate');
    assert.equal(version, newest);
    assert.equal((await db('one', 'migrate')).code, 0);
    assert.equal((await db('one', 'check')).code, 0);
  });

  it('ippool db check refuses a newer database schema, and refuses a schema with a different checksum until ippool db stamp is run', async () => {
    await db('two', 'migrate');
    await postgres.sql(`UPDATE two.schema_info SET checksum = 'x'`);
    assert.equal((await db('two', 'check')).code, 78);
    assert.equal((await db('two', 'stamp')).code, 0);
    assert.equal((await db('two', 'check')).code, 0);
    await postgres.sql(
      `INSERT INTO two.schema_info (version, minimum, application, checksum) VALUES (99, 99, '9', '')`,
    );
    assert.equal((await db('two', 'check')).code, 78);
    await assert.rejects(
      startServer({
        args: ['--postgres', postgres.url, '--postgres-schema', 'two'],
      }),
      /78/,
    );
  });

  it("a server can allocate with a PostgreSQL role that cannot alter tables, and the manual's SQL queries run on its data", async (t) => {
    await postgres.sql('CREATE ROLE app LOGIN; CREATE ROLE reporting LOGIN');
    await db('ippool', 'migrate', '--grant', 'app');
    const url = postgres.url.replace('postgres@', 'app@');
    const server = await startServer({
      args: ['--postgres', url, '--network', '10.1.0.0/16', '--node-id', 'a'],
    });
    t.after(() => server.kill('SIGKILL'));
    const response = await fetch(new URL('/api/v1/allocations', server.url), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({
        network: 'default',
        vm_id: 'vm1',
        ip: '10.1.0.7',
      }),
    });
    assert.equal(response.status, 201);
    for (const network of [
      { cidr: '10.2.0.0/16', kind: 'container', name: 'production' },
      { cidr: '10.2.1.0/24', name: 'web' },
    ]) {
      const added = await fetch(new URL('/api/v1/networks', server.url), {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(network),
      });
      assert.equal(added.status, 201, await added.text());
    }
    const labelled = await fetch(new URL('/api/v1/networks/default', server.url), {
      method: 'PATCH',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ labels: { team: 'web' } }),
    });
    assert.equal(labelled.status, 200);
    assert.equal((await fetch(new URL('/api/v1/cluster/status', server.url))).status, 200);
    for (const text of [
      'DELETE FROM ippool.document',
      'DROP TABLE ippool.network',
      'SET search_path = ippool; SELECT apply(NULL)',
    ]) {
      await assert.rejects(postgres.sql(text, url), { code: '42501' }, text);
    }
    const queries = [...pageText('docs/operate/postgres.md').matchAll(/^```sql\n(.*?)^```/gms)].map(
      ([, text = '']) => text,
    );
    assert.ok(queries.length >= 5);
    for (const text of queries.filter((each) => each.startsWith('GRANT'))) await postgres.sql(text);
    const reader = postgres.url.replace('postgres@', 'reporting@');
    for (const text of queries.filter((each) => !each.startsWith('GRANT'))) {
      assert.ok((await postgres.sql(text, reader)).length > 0, text);
    }
  });
});
